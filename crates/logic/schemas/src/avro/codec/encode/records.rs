//! Writes the members of an object as the fields of a record, and the defaults of the missing ones.

use super::{Encoder, Place, Spelling};
use crate::avro::codec::deeper;
use crate::avro::model::{Record, TypeId};
use crate::data::{Checked, Fault, Named, Writer};
use crate::json::{Json, excerpt, quoted};

impl Encoder<'_> {
    pub(super) fn record<T: Named>(
        &mut self,
        Place { id, depth }: Place,
        record: &Record,
        members: &[T],
        mut write: impl FnMut(&mut Self, Place, &T) -> Checked,
    ) -> Checked {
        let depth = deeper(depth)?;
        let (in_place, moved) = self.in_order(members, id, record)?;
        for (at, field) in record.fields.iter().enumerate() {
            let place = Place { id: field.type_id, depth };
            let given = if at < in_place { members.get(at) } else { moved.get(at).copied().flatten() };
            let written = match (given, &field.default) {
                (Some(member), _) => write(self, place, member),
                (None, Some(default)) if self.spelling != Spelling::Avro => self.default(default, place),
                (None, _) => return Err(self.wrong_field(id, "needs the field", &field.name)),
            };
            written.map_err(|fault| fault.in_member(&field.name))?;
        }
        Ok(())
    }

    /// The number of members at the start that are in the order of the fields, and the other members by the position of their field.
    fn in_order<'m, T: Named>(
        &mut self,
        members: &'m [T],
        id: TypeId,
        record: &Record,
    ) -> Checked<(usize, Vec<Option<&'m T>>)> {
        self.steps.spend(record.fields.len() / 16)?;
        let (mut in_place, mut moved) = (0, Vec::new());
        for (at, member) in members.iter().enumerate() {
            let name = member.name();
            self.steps.read(name)?;
            if at == in_place && record.fields.get(at).is_some_and(|field| field.name == name) {
                in_place += 1;
                continue;
            }
            moved.resize(record.fields.len(), None);
            match record.positions.get(name) {
                Some(&position) => moved[position] = Some(member),
                None if self.spelling == Spelling::Default => {}
                None => return Err(self.wrong_field(id, "has no field", name)),
            }
        }
        Ok((in_place, moved))
    }

    fn wrong_field(&self, record: TypeId, verb: &str, name: &str) -> Fault {
        Fault::invalid(format!(
            "the record {} {verb} {}",
            excerpt(&self.codec.plans[record].label),
            quoted(name)
        ))
    }

    fn default(&mut self, default: &Json, place: Place) -> Checked {
        let outer = std::mem::replace(&mut self.spelling, Spelling::Default);
        let written = self.json(place, default);
        self.spelling = outer;
        written.map_err(|fault| fault.after("the default in the schema cannot be used: "))
    }
}
