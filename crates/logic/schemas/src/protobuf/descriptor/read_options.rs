//! Reads the options of a descriptor.
//!
//! Only Protobuf's and Confluent's own options are read, as in Confluent's registry. With any other option in the text, a serializer
//! would no longer find the schema that it has registered there.

use super::options_of;
use crate::protobuf::built_in::POOL;
use crate::protobuf::pool::{Id, Slot, Type};
use crate::protobuf::scalar::Scalar;
use crate::protobuf::setting::{Setting, Value};
use crate::protobuf::wire::{self, Item};

/// The options in the field `number` of the descriptor of an `owner`.
pub(super) fn options(
    descriptor: &[Item<'_>],
    number: i32,
    owner: &str,
) -> Result<Vec<Setting>, &'static str> {
    let (occurrences, mut options) = (wire::all(descriptor, number), Vec::new());
    if occurrences.is_empty() {
        return Ok(options);
    }
    for (slot, value) in members(options_of(owner), &occurrences)? {
        let name = slot.extension.map_or_else(|| slot.name.clone(), |id| format!("({})", POOL.full_name(id)));
        if !matches!(&value, Value::Message(members) if members.is_empty()) {
            options.extend(value.into_items().into_iter().map(|item| Setting::new(&name, item)));
        }
    }
    Ok(options)
}

/// The known fields in the order of their declaration. The depth is bounded, because no built-in option is recursive.
fn members(message: Id, occurrences: &[Item<'_>]) -> Result<Vec<(&'static Slot, Value)>, &'static str> {
    let (items, mut members) = (wire::items(occurrences)?, Vec::new());
    for slot in POOL.slots_of(message) {
        let mut own = wire::all(&items, slot.number);
        own.retain(|item| item.wire_type == slot.empty().wire_type);
        if own.is_empty() {
            continue;
        }
        let list = || own.chunks(1).map(|item| value(slot, item)).collect::<Result<_, _>>().map(Value::List);
        members.push((slot, if slot.is_repeated() { list() } else { value(slot, &own) }?));
    }
    members.sort_by_key(|(slot, _)| (slot.extension, slot.position));
    Ok(members)
}

fn value(slot: &Slot, occurrences: &[Item<'_>]) -> Result<Value, &'static str> {
    let Item { bits, bytes, .. } = wire::last(occurrences, slot.number);
    Ok(match slot.holds {
        Type::Scalar(Scalar::String | Scalar::Bytes) => Value::Text(bytes.to_vec()),
        Type::Scalar(scalar) => Value::Word(scalar.text(bits)),
        Type::Enum(id) => Value::Word(
            POOL.constants.get(&(id, bits as i32)).cloned().unwrap_or_else(|| Scalar::Int32.text(bits)),
        ),
        Type::Message(id) | Type::Group(id) => {
            let mut members: Vec<_> = members(id, occurrences)?
                .into_iter()
                .map(|(slot, value)| (slot.name.clone(), value))
                .collect();
            // Confluent's text has the value before the key in the two parameters of a decimal.
            if slot.name == "params"
                && matches!(&members[..], [(_, Value::Text(key)), _] if key == b"precision" || key == b"scale")
            {
                members.reverse();
            }
            Value::Message(members)
        }
    })
}
