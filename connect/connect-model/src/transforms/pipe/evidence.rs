//! What the records have shown about one path to hide.
//!
//! A key can hold a hidden value under any name, or as plain text. One record proves nothing, because an id and a quantity can be
//! equal by chance. But if the key is made of the field, no record has a key without it. The same holds for each header.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cel_filter::Node;

use super::parts::{Part, paths};
use crate::{Schema, Text, Value};

#[derive(Default)]
pub(super) struct Evidence {
    /// A record has had the field.
    pub(super) is_found: bool,
    pub(super) key: Exposure,
    pub(super) headers: BTreeMap<Bytes, Exposure>,
    /// The paths of all fields in the schemas that have the field, and of those that the pipe sets.
    companions: BTreeSet<String>,
}

/// What the records that have a key, or those that have one header, have shown.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Exposure {
    #[default]
    Unknown,
    /// Each of them has had the field's value there.
    Shown,
    /// One of them has not.
    Apart,
}

impl Exposure {
    /// Takes the values that a record has at the path. `others` are the parts of its key, or one header.
    /// Returns whether they are apart.
    pub(super) fn weigh(&mut self, found: &[Part<'_>], others: &[Part<'_>]) -> bool {
        let mut texts = BTreeSet::new();
        found.iter().for_each(|part| leaves(*part, &mut |leaf| texts.extend(text_of(leaf))));
        let mut is_shown = false;
        let mut compare =
            |leaf: &Value| is_shown |= texts.iter().take(TEXTS_MAX).any(|text| shows(leaf, text));
        others.iter().for_each(|part| leaves(*part, &mut compare));
        if !texts.is_empty() && !others.is_empty() {
            *self = (*self).max(if is_shown { Self::Shown } else { Self::Apart });
        }
        !texts.is_empty() && !others.is_empty() && !is_shown
    }
}

impl Evidence {
    /// As [`Exposure::weigh`]. Beyond [`HEADERS_MAX`] names, it keeps only those that show the value.
    pub(super) fn weigh_header(&mut self, name: &[u8], found: &[Part<'_>], values: &[Part<'_>]) -> bool {
        if let Some(exposure) = self.headers.get_mut(name) {
            return exposure.weigh(found, values);
        }
        let mut exposure = Exposure::Unknown;
        let is_apart = exposure.weigh(found, values);
        let is_kept = self.headers.len() < HEADERS_MAX || exposure == Exposure::Shown;
        self.headers.extend(is_kept.then(|| (Bytes::copy_from_slice(name), exposure)));
        is_apart && is_kept
    }

    pub(super) fn is_apart_from_header(&self, name: &[u8]) -> bool {
        self.headers.get(name) == Some(&Exposure::Apart)
    }

    /// The key or the header that has had the field's value in each record.
    pub(super) fn shown_by(&self) -> Option<String> {
        let header = self.headers.iter().find(|(_, exposure)| **exposure == Exposure::Shown);
        let header = header.map(|(name, _)| format!("the header {:.200}", String::from_utf8_lossy(name)));
        header.or_else(|| (self.key == Exposure::Shown).then(|| "the key".into()))
    }

    /// Takes a schema that has the field, and the paths that the pipe adds to it.
    pub(super) fn add_schema(&mut self, schema: &Schema, assigned: &[String]) {
        self.is_found = true;
        self.companions.extend(paths(schema).into_iter().chain(assigned.iter().cloned()));
    }

    /// Whether a schema without the field only lacks it, as one from before the field was added does. In any other one, the field
    /// may have another name.
    pub(super) fn excuses(&self, schema: &Schema) -> bool {
        !self.companions.is_empty() && paths(schema).iter().all(|path| self.companions.contains(path))
    }
}

/// Keeps the time for a record linear in its size.
const TEXTS_MAX: usize = 64;
const HEADERS_MAX: usize = 256;

fn leaves<'a>(part: Part<'a>, visit: &mut dyn FnMut(&'a Value)) {
    visit(part.value);
    part.children().for_each(|(_, child)| leaves(child, visit));
}

/// `None` for values that identify nothing.
fn text_of(value: &Value) -> Option<Text> {
    let text = value.as_str().map(Text::new).or_else(|| Some(value.as_i64()?.to_string().into()))?;
    Some(text).filter(|text| !matches!(text.as_str(), "" | "0"))
}

/// Whether `other` has the text as a whole word in any case, is that number in binary, or has either behind a schema id.
fn shows(other: &Value, text: &str) -> bool {
    let bytes = match other {
        Value::String(text) => text.as_bytes(),
        Value::Bytes(bytes) => bytes,
        number => return text_of(number).is_some_and(|number| number == text),
    };
    let binary =
        bytes.try_into().map(i64::from_be_bytes).or(bytes.try_into().map(i32::from_be_bytes).map(i64::from));
    let (other, lower) = (String::from_utf8_lossy(bytes).to_lowercase(), text.to_lowercase());
    let is_word = |(at, _)| {
        !other[..at].ends_with(char::is_alphanumeric)
            && !other[at + lower.len()..].starts_with(char::is_alphanumeric)
    };
    binary.is_ok_and(|number| text.parse() == Ok(number))
        || other.match_indices(&lower).any(is_word)
        || matches!(bytes, [0, _, _, _, _, data @ ..] if encodes(data, text))
}

/// Whether Avro or Protobuf data can have this string or integer.
fn encodes(data: &[u8], text: &str) -> bool {
    let has = |part: &[u8]| data.windows(part.len()).any(|window| window == part);
    let varint = |number: u64| {
        let rests = std::iter::successors(Some(number), |rest| Some(rest >> 7).filter(|rest| *rest > 0));
        Vec::from_iter(rests.map(|rest| rest as u8 & 0x7f | u8::from(rest > 0x7f) << 7))
    };
    let in_varint =
        |number: i64| [number, number << 1 ^ number >> 63].iter().any(|it| has(&varint(*it as u64)));
    has(text.as_bytes()) || text.parse().is_ok_and(in_varint)
}
