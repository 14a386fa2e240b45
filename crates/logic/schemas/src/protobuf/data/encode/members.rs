//! Finds the fields for the members of an object, checks them, and writes them in the order of their numbers.

use std::collections::BTreeMap;

use super::{Encoder, Place, Role};
use crate::data::{Checked, Fault, Named};
use crate::protobuf::data::UNKNOWN;
use crate::protobuf::data::well_known::has_null;
use crate::protobuf::pool::{Id, Pool, ROOT, Slot, Type};
use crate::protobuf::scalar::Scalar;

/// Members mostly follow the order of the fields. A member's name is compared with this many fields before it is looked up.
const GUESSES_MAX: usize = 8;

impl<'a> Encoder<'a> {
    /// `place` is inside the message `id`.
    pub(super) fn members<T: Named>(
        &mut self,
        place: Place<'a>,
        id: Id,
        members: &[T],
        mut write: impl FnMut(&mut Self, Place<'a>, &T) -> Checked,
    ) -> Checked {
        let (pool, mut ahead) = (place.pool, place.pool.plan(id));
        let (mut fields, mut oneofs, mut unknown) =
            (Vec::with_capacity(members.len()), BTreeMap::new(), None);
        for member in members {
            let name = member.name();
            if name == UNKNOWN {
                unknown = Some(member);
                continue;
            }
            let slot = find(pool, id, name, &mut ahead)?;
            if member.is_null() && (slot.is_repeated() || !has_null(pool, slot.holds)) {
                continue;
            }
            fields.push((slot, member));
            let earlier = slot.oneof.and_then(|oneof| oneofs.insert(oneof, (slot.number, name)));
            if let Some((_, other)) = earlier.filter(|(number, _)| *number != slot.number) {
                return Err(Fault::invalid(format!(
                    "only one of '{other}' and '{name}' can be set, because both are in one oneof"
                )));
            }
        }
        if !fields.is_sorted_by_key(|(slot, _)| slot.number) {
            fields.sort_by_key(|(slot, _)| slot.number);
        }
        if let Some(pair) = fields.windows(2).find(|pair| pair[0].0.number == pair[1].0.number) {
            return Err(Fault::invalid(format!("the field '{}' is given twice", pair[0].0.name)));
        }
        let is_missing =
            |number: &&i32| fields.binary_search_by_key(*number, |(slot, _)| slot.number).is_err();
        if let Some(number) = pool[id].required.iter().find(is_missing) {
            let name = &pool.slots[&(id, *number)].name;
            return Err(Fault::invalid(format!("the required field '{name}' is missing")));
        }
        for (slot, member) in fields {
            write(self, place.at(Role::Field, slot), member).map_err(|fault| fault.inside(member.name()))?;
        }
        let rest = Place { holds: Type::Scalar(Scalar::Bytes), role: Role::Unknown, ..place };
        unknown.map_or(Ok(()), |member| write(self, rest, member))
    }
}

/// The field with this name. `ahead` has the fields after the one that was found last.
#[inline]
fn find<'a>(pool: &'a Pool, id: Id, name: &str, ahead: &mut &'a [(Slot, bool)]) -> Checked<&'a Slot> {
    let is_meant =
        |(slot, owns_names): &(Slot, bool)| *owns_names && (slot.json_name == name || slot.name == name);
    let fields = *ahead;
    if let Some(at) = fields.iter().take(GUESSES_MAX).position(is_meant) {
        *ahead = &fields[at + 1..];
        return Ok(&fields[at].0);
    }
    let missing = || Fault::invalid(format!("{} has no field '{name:.100}'", pool.full_name(id)));
    let (slot, plan) = (pool.member(id, ROOT, name).ok_or_else(missing)?, pool.plan(id));
    *ahead = &plan[plan.partition_point(|(known, _)| known.number <= slot.number)..];
    Ok(slot)
}
