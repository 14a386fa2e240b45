//! Writes the values of options and defaults for a descriptor. Each function returns `None` if a value does not fit its field.

use crate::protobuf::escapes;
use crate::protobuf::pool::{Id, Pool, ROOT, Slot, Type};
use crate::protobuf::scalar::Scalar;
use crate::protobuf::setting::{Value, decimal, extension_name};
use crate::protobuf::wire::Item;

/// Appends a field with this value. The names of extensions in the value are resolved in `scope`.
pub(super) fn write_field(
    pool: &Pool,
    scope: Id,
    slot: &Slot,
    value: &Value,
    out: &mut Vec<u8>,
) -> Option<()> {
    for item in value.items() {
        let (bits, bytes) = match (slot.holds, item) {
            (Type::Scalar(Scalar::String), Value::Text(bytes)) => (0, str::from_utf8(bytes).ok()?.into()),
            (Type::Scalar(Scalar::Bytes), Value::Text(bytes)) => (0, bytes.clone()),
            (Type::Scalar(scalar), Value::Word(word)) => (bits(scalar, word)?, Vec::new()),
            (Type::Enum(id), Value::Word(word)) => (
                pool.number(id, word).map(|number| number as u64).or_else(|| bits(Scalar::Int32, word))?,
                Vec::new(),
            ),
            (holds, _) => (0, message(pool, scope, holds.message()?, item)?),
        };
        Item { bits, bytes: &bytes, ..slot.empty() }.write(out);
    }
    Some(())
}

/// The text of a default in a descriptor.
pub(super) fn default_text(pool: &Pool, holds: Type, value: &Value) -> Option<Vec<u8>> {
    match (holds, value) {
        (Type::Scalar(Scalar::String), Value::Text(bytes)) => Some(bytes.clone()),
        (Type::Scalar(Scalar::Bytes), Value::Text(bytes)) => Some(escapes::ascii(bytes).into()),
        (Type::Scalar(scalar), Value::Word(word)) => {
            Some(scalar.text(bits(scalar, word)?).trim_end_matches(".0").to_ascii_lowercase().into())
        }
        (Type::Enum(id), Value::Word(word)) => pool.number(id, word).map(|_| word.clone().into()),
        _ => None,
    }
}

fn message(pool: &Pool, scope: Id, id: Id, value: &Value) -> Option<Vec<u8>> {
    let Value::Message(members) = value else { return None };
    let mut out = Vec::new();
    for (name, value) in members {
        // The content of an `Any` has the URL of its type as its name.
        if let Some(url) = extension_name(name)
            && let Some((_, type_name)) = url.split_once('/')
        {
            Item::sized(1, url.as_bytes()).write(&mut out);
            Item::sized(2, &message(pool, scope, pool.child(ROOT, type_name)?, value)?).write(&mut out);
        } else {
            // A group is written with the name of its message.
            let slot = pool
                .member(id, scope, name)
                .or_else(|| pool.member(id, scope, &name.to_ascii_lowercase()))?;
            write_field(pool, scope, slot, value, &mut out)?;
        }
    }
    Some(out)
}

fn bits(scalar: Scalar, word: &str) -> Option<u64> {
    match (scalar, word) {
        (Scalar::Bool, "True" | "t" | "1") => Some(1),
        (Scalar::Bool, "False" | "f" | "0") => Some(0),
        _ => scalar.bits(&decimal(word)).or_else(|| scalar.bits(word.strip_suffix(['f', 'F'])?)),
    }
}
