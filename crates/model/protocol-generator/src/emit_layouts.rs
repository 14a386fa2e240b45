//! Prints the layouts of records as a table, for the interpreter in `protocol::layout`.

use std::fmt::Write;

use crate::schema::{Default, Field, Kind, Message, Type};

/// The expression of a slice with a `Layout` for each of the `messages` that Kafka's commands show.
pub fn emit_layouts(messages: &[Message]) -> String {
    let mut out = String::from("&[\n");
    for message in messages.iter().filter(|message| message.kind != Kind::RemoteLog) {
        let _ = writeln!(
            out,
            "Layout {{ family: Family::{:?}, key: {}, name: {:?}, version_max: {}, flexible_since: {}, fields: {} }},",
            message.kind,
            message.key.unwrap_or(-1),
            message.name,
            message.valid.high,
            message.flexible_since.unwrap_or(i16::MAX),
            fields(message, &message.name)
        );
    }
    out + "]\n"
}

fn fields(message: &Message, name: &str) -> String {
    let fields: String = message.find(name).fields.iter().map(|it| field(message, it)).collect();
    format!("&[\n{fields}]")
}

fn field(message: &Message, field: &Field) -> String {
    let is_simple = !field.rigid && field.nullable.is_none_or(|nullable| nullable == field.versions);
    assert!(is_simple, "a field of a record has one encoding, unlike {}", field.name);
    let (is_list, element) = match &field.ty {
        Type::Array(element) => (true, &**element),
        single => (false, single),
    };
    let element = match element {
        Type::Struct(name) => format!("Struct({})", fields(message, name)),
        plain => format!("{plain:?}"),
    };
    let default = match &field.default {
        Default::Zero => "Some(0)".to_owned(),
        Default::Null => "None".to_owned(),
        Default::Value(value) => format!("Some({})", value.replace("true", "1")),
    };
    format!(
        "Field {{ name: {:?}, element: Element::{element}, is_list: {is_list}, is_nullable: {}, versions: [{}, {}], \
         tag: {:?}, default: {default} }},\n",
        field.json_name(),
        field.nullable.is_some(),
        field.versions.low,
        field.versions.high,
        field.tag,
    )
}
