//! The fields of a message, for programs that map Protobuf to another data model.

use std::collections::BTreeMap;

use super::ProtobufSchema;
use super::pool::{ROOT, Slot, Type};
use super::setting::Value;
use super::tree::Field;

/// A field of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldOutline {
    /// The name in the schema.
    pub name: String,
    /// The name in decoded data.
    pub json_name: String,
    /// The number on the wire.
    pub number: i32,
    /// The type of a value.
    pub holds: FieldType,
    /// Whether the field is a list or a map.
    pub is_repeated: bool,
    /// Whether the default value differs from no value.
    pub has_presence: bool,
    /// The index and the name of the field's oneof.
    pub oneof: Option<(usize, String)>,
    /// The `params` of the option `(confluent.field_meta)`. Fields of imported files have none.
    pub parameters: BTreeMap<String, String>,
}

/// The type of a field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FieldType {
    /// A type of the language, such as `sint32`.
    Scalar(&'static str),
    /// An enum, with the name of its number 0. `NullValue` has none, because it stands for null.
    Enum(Option<String>),
    /// A message or a group, by its full name.
    Message(String),
    /// A map, by the full name of the message with its key and its value.
    Map(String),
}

impl ProtobufSchema {
    /// The fields of the message with this full name, in the order of their declaration, without extensions.
    pub fn fields(&self, message: &str) -> Option<Vec<FieldOutline>> {
        let pool = &self.linked.pool;
        let id = pool.child(ROOT, message)?;
        let local_name = pool.local_name(id);
        let body =
            (pool.child(self.linked.package, &local_name) == Some(id)).then_some(&self.linked.file.body);
        let body = body.and_then(|body| {
            local_name.split('.').try_fold(body, |outer, name| outer.nested().find(|it| it.name == name))
        });
        let written: BTreeMap<_, _> =
            body.iter().flat_map(|body| &body.fields).map(|field| (field.number, field)).collect();
        let mut slots: Vec<_> = pool.slots_of(id).filter(|slot| slot.extension.is_none()).collect();
        slots.sort_by_key(|slot| slot.position);
        let outline = |slot: &Slot| FieldOutline {
            name: slot.name.clone(),
            json_name: slot.json_name.clone(),
            number: slot.number,
            holds: match slot.holds {
                Type::Scalar(scalar) => FieldType::Scalar(scalar.name()),
                Type::Enum(id) if pool.full_name(id) == "google.protobuf.NullValue" => FieldType::Enum(None),
                Type::Enum(id) => FieldType::Enum(pool.constants.get(&(id, 0)).cloned()),
                Type::Message(id) if pool.map(slot).is_some() => FieldType::Map(pool.full_name(id)),
                Type::Message(id) | Type::Group(id) => FieldType::Message(pool.full_name(id)),
            },
            is_repeated: slot.is_repeated(),
            has_presence: slot.has_presence,
            oneof: slot.oneof.and_then(|index| Some((index, pool[id].oneofs.get(index)?.clone()))),
            parameters: written.get(&slot.number).map(|field| parameters(field)).unwrap_or_default(),
        };
        Some(slots.into_iter().map(outline).collect())
    }
}

fn parameters(field: &Field) -> BTreeMap<String, String> {
    let options = field.options.iter().filter(|option| option.name.ends_with("confluent.field_meta)"));
    let metas: Vec<_> = options.map(|option| option.whole_value()).collect();
    let text = |entry: &Value, name| match members(entry, name).next()? {
        Value::Text(bytes) => Some(String::from_utf8_lossy(bytes).into_owned()),
        _ => None,
    };
    let entries = metas.iter().flat_map(|meta| members(meta, "params"));
    entries.filter_map(|entry| Some((text(entry, "key")?, text(entry, "value")?))).collect()
}

fn members<'a>(value: &'a Value, name: &'static str) -> impl Iterator<Item = &'a Value> {
    let members = if let Value::Message(members) = value { &members[..] } else { &[] };
    members.iter().filter(move |member| member.0 == name).flat_map(|member| member.1.items())
}
