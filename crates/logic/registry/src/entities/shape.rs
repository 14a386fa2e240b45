//! Metadata, rules and configs are mostly stored and passed on, so they stay JSON. A shape describes such a value, and
//! brings it into one normal form, in which equal meanings are equal values.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use md5::{Digest, Md5};
use schemas::json::Json;

use crate::json::{Malformed, present, typed};

pub(super) enum Shape {
    Text,
    Flag,
    /// One of these words.
    Word(&'static [&'static str]),
    /// Texts, sorted and unique.
    Set,
    /// Members with any names, sorted.
    Map(&'static Shape),
    /// Objects in their given order, which are told apart by their `name`.
    List(&'static Shape),
    /// These members in this order. Unknown and empty members are left out.
    Object(&'static [(&'static str, Shape)]),
    /// A member with the value that it has when it is missing.
    Or(&'static Shape, &'static str),
}

impl Shape {
    /// The normal form of `json`. The name is for errors.
    pub fn read(&self, json: &Json, name: &str) -> Result<Json, Malformed> {
        let items = |shape: &Self| -> Result<Vec<Json>, Malformed> {
            typed::<&[Json]>(json, name)?.iter().map(|item| shape.read(item, name)).collect()
        };
        let members = || typed::<&[(String, Json)]>(json, name);
        Ok(match self {
            Self::Text => typed::<&str>(json, name)?.into(),
            Self::Flag => Json::Bool(typed(json, name)?),
            Self::Word(words) => words[position_of(typed(json, name)?, words, name)?].into(),
            Self::Set => sorted_set(items(&Self::Text)?),
            Self::List(shape) => Json::Array(items(shape)?),
            Self::Map(shape) => {
                let read = members()?.iter().map(|(key, value)| Ok((key.clone(), shape.read(value, key)?)));
                sorted_map(read.collect::<Result<_, _>>()?)
            }
            Self::Object(shapes) => {
                let mut read = Vec::with_capacity(members()?.len().min(shapes.len()));
                for (name, shape) in *shapes {
                    let value = match (present(json, name), shape) {
                        (Some(value), _) => shape.read(value, name)?,
                        (None, Self::Or(_, default)) => shape.read(&(*default).into(), name)?,
                        (None, _) => continue,
                    };
                    if !shape.is_empty(&value) {
                        read.push(((*name).to_owned(), value));
                    }
                }
                Json::Object(read)
            }
            Self::Or(shape, _) => shape.read(json, name)?,
        })
    }

    /// Combines two values in normal form. Where both have a member or a name, `upper` wins.
    pub fn merge(&self, lower: &Json, upper: &Json) -> Json {
        match (self, lower, upper) {
            (Self::Set, Json::Array(lower), Json::Array(upper)) => sorted_set([&upper[..], lower].concat()),
            (Self::Map(_), Json::Object(lower), Json::Object(upper)) => {
                sorted_map([&upper[..], lower].concat())
            }
            (Self::List(_), Json::Array(lower), Json::Array(upper)) => {
                let replaced: BTreeSet<_> = upper.iter().map(|item| text(item, "name")).collect();
                let kept = lower.iter().filter(|item| !replaced.contains(text(item, "name")));
                Json::Array(kept.chain(upper).cloned().collect())
            }
            (Self::Object(shapes), ..) => {
                let members = shapes.iter().filter_map(|(name, shape)| {
                    let value = match (lower.get(name), upper.get(name)) {
                        (Some(lower), Some(upper)) => shape.merge(lower, upper),
                        (lower, upper) => lower.or(upper)?.clone(),
                    };
                    Some(((*name).to_owned(), value))
                });
                Json::Object(members.collect())
            }
            _ => upper.clone(),
        }
    }

    /// Adds a value in normal form to a GUID: its texts and the keys of its maps, and a byte 1 for `true`.
    pub fn digest(&self, json: &Json, md5: &mut Md5) {
        match (self, json) {
            (_, Json::String(text)) => md5.update(text),
            (_, Json::Bool(true)) => md5.update([1]),
            (Self::Set, Json::Array(items)) => items.iter().for_each(|item| Self::Text.digest(item, md5)),
            (Self::List(shape), Json::Array(items)) => items.iter().for_each(|item| shape.digest(item, md5)),
            (Self::Map(shape), Json::Object(members)) => {
                for (key, value) in members {
                    md5.update(key);
                    shape.digest(value, md5);
                }
            }
            (Self::Object(shapes), _) => {
                for (name, shape) in *shapes {
                    shape.digest(json.get(name).unwrap_or(&Json::Null), md5);
                }
            }
            _ => {}
        }
    }

    pub fn has_member(&self, name: &str) -> bool {
        matches!(self, Self::Object(shapes) if shapes.iter().any(|(known, _)| *known == name))
    }

    fn is_empty(&self, json: &Json) -> bool {
        match (self, json) {
            (_, Json::String(text)) => text.is_empty(),
            (_, Json::Array(items)) => items.is_empty(),
            (Self::Map(_), Json::Object(members)) => members.is_empty(),
            _ => false,
        }
    }
}

/// A text of an object in normal form, in which missing and empty are the same.
pub(super) fn text<'a>(object: &'a Json, name: &str) -> &'a str {
    object.get(name).and_then(Json::as_str).unwrap_or_default()
}

/// Finds a word in upper or lower case. The name is for the error.
pub(super) fn position_of(word: &str, words: &[&str], name: &str) -> Result<usize, Malformed> {
    let position = words.iter().position(|known| known.eq_ignore_ascii_case(word));
    position.ok_or_else(|| Malformed::member(name, &format!("one of {}", words.join(", "))))
}

/// GUIDs depend on the order of Java's strings, which differs from the order of UTF-8 above U+D7FF.
pub(super) fn java_order(first: &str, second: &str) -> Ordering {
    first.encode_utf16().cmp(second.encode_utf16())
}

fn sorted_set(mut items: Vec<Json>) -> Json {
    items.sort_by(|first, second| java_order(first.as_str().unwrap_or(""), second.as_str().unwrap_or("")));
    items.dedup();
    Json::Array(items)
}

/// Of two members with the same name, the first stays.
fn sorted_map(mut members: Vec<(String, Json)>) -> Json {
    members.sort_by(|first, second| java_order(&first.0, &second.0));
    members.dedup_by(|second, first| first.0 == second.0);
    Json::Object(members)
}
