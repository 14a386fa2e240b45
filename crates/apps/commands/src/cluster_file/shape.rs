//! What a part of the file may contain. The validation here and the JSON Schema come from the same tables.

use terminal::failure::Failure;
use terminal::output::suggest::{nearest, or_nearest};

use super::node::{Content, Node};

/// Top-level keys with this prefix are ignored, so that they can hold anchors.
pub(super) const EXTENSION: &str = "x-";

#[derive(Clone, Copy)]
pub(super) enum Shape {
    /// Any scalar, as it is written.
    Text,
    /// A text that is not empty.
    Name,
    Flag,
    /// Only `true`, for a field that selects something.
    True,
    /// The minimum and the maximum.
    Integer(i64, i64),
    Number,
    Word(&'static [&'static str]),
    /// A text, or a [`REFERENCE`].
    Setting,
    /// Only a [`REFERENCE`].
    Secret,
    /// Any JSON.
    Any,
    List(&'static Shape),
    /// A list with at least one item.
    Several(&'static Shape),
    /// Any keys.
    Map(&'static Shape),
    Object(&'static [Field]),
}

#[derive(Clone, Copy)]
pub(super) struct Field {
    pub(super) name: &'static str,
    pub(super) shape: Shape,
    pub(super) presence: Presence,
    /// The description in the JSON Schema.
    pub(super) about: &'static str,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Presence {
    Optional,
    Required,
    /// An object has at least one of its fields with this mark.
    AnyOf,
    /// An object has exactly one of its fields with this mark.
    OneOf,
}

pub(super) const POSITIVE: Shape = Shape::Integer(1, i32::MAX as i64);

pub(super) const REFERENCE: &[Field] = &[
    one_of("env", Shape::Name, "The environment variable of milena apply that has the secret."),
    one_of("file", Shape::Name, "The file that has the secret, relative to this file."),
];

pub(super) const fn optional(name: &'static str, shape: Shape, about: &'static str) -> Field {
    Field { name, shape, presence: Presence::Optional, about }
}

pub(super) const fn required(name: &'static str, shape: Shape, about: &'static str) -> Field {
    Field { name, shape, presence: Presence::Required, about }
}

pub(super) const fn any_of(name: &'static str, shape: Shape, about: &'static str) -> Field {
    Field { name, shape, presence: Presence::AnyOf, about }
}

pub(super) const fn one_of(name: &'static str, shape: Shape, about: &'static str) -> Field {
    Field { name, shape, presence: Presence::OneOf, about }
}

/// All mistakes in the structure of a document with these sections.
pub(super) fn check_document(document: &Node, sections: &[Field]) -> Vec<Failure> {
    let mut mistakes = Vec::new();
    match &*document.content {
        Content::Map(_) => check_fields(document, sections, Some(EXTENSION), &mut mistakes),
        _ => mistakes.push(document.mistake("expected sections, such as topics:")),
    }
    mistakes
}

/// `name` is the key of the node, or of its list. No error repeats a value that may be a secret.
fn check(name: &str, node: &Node, shape: Shape, mistakes: &mut Vec<Failure>) {
    let text = node.as_text().filter(|_| !node.is_null());
    let expected = match (shape, &*node.content) {
        (Shape::Any, _) => return,
        (Shape::List(item) | Shape::Several(item), Content::List(items))
            if !items.is_empty() || matches!(shape, Shape::List(_)) =>
        {
            return items.iter().for_each(|it| check(name, it, *item, mistakes));
        }
        (Shape::Map(value), Content::Map(members)) => {
            return members.iter().for_each(|(key, it)| check(key, it, *value, mistakes));
        }
        (Shape::Object(fields), Content::Map(_)) => return check_fields(node, fields, None, mistakes),
        (Shape::Setting | Shape::Secret, Content::Map(_)) => {
            return check_fields(node, REFERENCE, None, mistakes);
        }
        (Shape::Text | Shape::Setting, _) if text.is_some() => return,
        (Shape::Name, _) if text.is_some_and(|text| !text.is_empty()) => return,
        (Shape::Flag, _) if node.as_flag().is_some() => return,
        (Shape::True, _) if node.as_flag() == Some(true) => return,
        (Shape::Integer(min, max), _) if integer(node).is_some_and(|it| (min..=max).contains(&it)) => return,
        (Shape::Number, _) if matches!(node.as_json(), schemas::json::Json::Number(_)) => return,
        (Shape::Word(words), _) if text.is_some_and(|text| words.contains(&text)) => return,
        (Shape::Text | Shape::Setting, Content::List(_)) => {
            "one string, with commas between items".to_owned()
        }
        (Shape::Text | Shape::Setting, _) => "a string or a number; an empty string is \"\"".to_owned(),
        (Shape::Name, _) => "a name".to_owned(),
        (Shape::Flag, _) => "true or false".to_owned(),
        (Shape::True, _) => "true".to_owned(),
        (Shape::Integer(min, max), _) => {
            format!("an integer from {min} to {max}, without quotes or leading zeros")
        }
        (Shape::Number, _) => "a number".to_owned(),
        (Shape::Word(words), _) => format!("one of {}", words.join(", ")),
        (Shape::Secret, _) => "a reference to the secret: {env: VARIABLE} or {file: PATH}".to_owned(),
        (Shape::List(_), _) => "a list; an empty list is []".to_owned(),
        (Shape::Several(_), _) => "a list with at least one item".to_owned(),
        (Shape::Map(_) | Shape::Object(_), _) => "a mapping of keys to values".to_owned(),
    };
    mistakes.push(node.mistake(format!("{}: expected {expected}", name.escape_debug())));
}

/// YAML 1.1 reads `010` as 8, and YAML 1.2 as 10.
fn integer(node: &Node) -> Option<i64> {
    let text = node.as_plain()?;
    text.parse().ok().filter(|number: &i64| number.to_string() == text)
}

fn check_fields(node: &Node, fields: &[Field], ignored: Option<&str>, mistakes: &mut Vec<Failure>) {
    let before = mistakes.len();
    for (key, value) in node.as_members() {
        match fields.iter().find(|field| field.name == key) {
            Some(field) => check(key, value, field.shape, mistakes),
            None if ignored.is_some_and(|prefix| key.starts_with(prefix)) => {}
            None => {
                let names = Vec::from_iter(fields.iter().map(|field| field.name));
                let hint = match nearest(key, names.iter().copied()) {
                    None => format!("; expected one of {}", names.join(", ")),
                    meant => or_nearest(meant),
                };
                mistakes.push(value.mistake(format!("unknown key {key:?}{hint}")));
            }
        }
    }
    // A misspelled key is one mistake, and not also a missing one.
    if mistakes.len() > before {
        return;
    }
    for presence in [Presence::Required, Presence::AnyOf, Presence::OneOf] {
        let names = Vec::from_iter(fields.iter().filter(|it| it.presence == presence).map(|it| it.name));
        let (given, missing): (Vec<&str>, Vec<&str>) =
            names.iter().partition(|name| node.get(name).is_some());
        let reason = match (presence, given.len()) {
            (Presence::Required, _) if !missing.is_empty() => format!("missing {}", missing.join(" and ")),
            (_, 0) if !names.is_empty() => format!("missing one of {}", names.join(", ")),
            (Presence::OneOf, 2..) => format!("{} cannot be combined", given.join(" and ")),
            _ => continue,
        };
        mistakes.push(node.mistake(reason));
    }
}
