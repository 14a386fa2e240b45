//! Turns `shapes.txt` into JSON Schema. The header of that file explains its notation.

use crate::json::{Json, object};

/// The schemas of all bodies, by their names.
pub(super) fn all() -> Json {
    definitions().fold(object! {}, |all, (name, shape)| {
        all.with(name, &if shape.contains([' ', ':']) { of_fields(shape) } else { of_type(shape) })
    })
}

pub(super) fn of_type(text: &str) -> Json {
    let inside = |open, close| text.strip_prefix(open)?.strip_suffix(close);
    let choices = || text.split('|');
    if let Some(item) = inside('[', ']') {
        object! { "type": "array", "items": of_type(item) }
    } else if let Some(value) = inside('{', '}') {
        object! { "type": "object", "additionalProperties": of_type(value) }
    } else if !text.contains(char::is_lowercase) {
        object! { "type": "string", "enum": choices().collect::<Vec<_>>() }
    } else if text.contains('|') {
        object! { "anyOf": choices().map(of_type).collect::<Vec<_>>() }
    } else if text.starts_with(char::is_uppercase) {
        object! { "$ref": format!("#/components/schemas/{text}") }
    } else {
        match text {
            "any" => object! {},
            "integer" => object! { "type": text, "format": "int64" },
            _ => object! { "type": text },
        }
    }
}

fn of_fields(shape: &'static str) -> Json {
    let (mut properties, mut required) = (object! {}, Vec::new());
    for field in fields(shape) {
        let (name, kind) = field.split_once(':').unwrap_or((field, "string"));
        properties = match name.strip_suffix('?') {
            Some(name) => properties.with(name, &object! { "anyOf": vec![of_type(kind), of_type("null")] }),
            None => {
                required.push(name);
                properties.with(name, &of_type(kind))
            }
        };
    }
    object! { "type": "object", "properties": properties, "required": required }
}

fn fields(shape: &'static str) -> Vec<&'static str> {
    let included =
        |name| definitions().find(|(known, _)| *known == name).expect("an included body is defined").1;
    shape
        .split(' ')
        .flat_map(|field| field.strip_prefix('+').map_or(vec![field], |it| fields(included(it))))
        .collect()
}

fn definitions() -> impl Iterator<Item = (&'static str, &'static str)> {
    include_str!("shapes.txt")
        .lines()
        .filter(|line| !line.starts_with('#'))
        .filter_map(|line| line.split_once(" = "))
}
