//! Numbers all values of a schema and its references, so that they can be visited in any order and without recursion.

use std::cell::Cell;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::{Index, Range};

use crate::SchemaError;
use crate::json::Json;

/// Many short `$ref`s can each repeat one long `$id`, so the size of a schema does not bound what is copied from it.
const COPIED_BYTES_MAX: usize = 32 << 20;

/// The number of a value. The schema is 0, its references follow, and every other value comes after its parent.
pub type At = usize;

/// A value in a document.
pub struct Place<'a> {
    pub json: &'a Json,
    /// The name of the member or of the reference; else empty.
    pub name: &'a str,
    pub parent: Option<At>,
    pub children: Range<At>,
    /// A hash of the value.
    pub fingerprint: u64,
}

pub struct Places<'a> {
    all: Vec<Place<'a>>,
    copied_bytes: Cell<usize>,
}

impl<'a> Places<'a> {
    /// `documents` are the schema and its references, each with its name and with sorted members.
    pub fn new(documents: &'a [(&'a str, Json)]) -> Self {
        let place = |name, json, parent| Place { json, name, parent, children: 0..0, fingerprint: 0 };
        let mut all: Vec<_> = documents.iter().map(|(name, json)| place(*name, json, None)).collect();
        let mut at = 0;
        while at < all.len() {
            let first = all.len();
            match all[at].json {
                Json::Array(items) => all.extend(items.iter().map(|item| place("", item, Some(at)))),
                Json::Object(members) => {
                    all.extend(members.iter().map(|(name, value)| place(name, value, Some(at))))
                }
                _ => {}
            }
            all[at].children = first..all.len();
            at += 1;
        }
        for at in (0..all.len()).rev() {
            let mut hasher = DefaultHasher::new();
            match &all[all[at].children.clone()] {
                [] => all[at].json.hash(&mut hasher),
                children => {
                    std::mem::discriminant(all[at].json).hash(&mut hasher);
                    children.iter().for_each(|child| (child.name, child.fingerprint).hash(&mut hasher));
                }
            }
            all[at].fingerprint = hasher.finish();
        }
        Self { all, copied_bytes: Cell::new(0) }
    }

    pub fn count(&self) -> usize {
        self.all.len()
    }

    /// The member of an object with this name, or the item of an array with this index.
    pub fn child(&self, at: At, name: &str) -> Option<At> {
        let children = &self[at].children;
        let position = match self[at].json {
            Json::Object(members) => members.binary_search_by(|(known, _)| known.as_str().cmp(name)).ok()?,
            _ => name.parse().ok().filter(|index| *index < children.len())?,
        };
        Some(children.start + position)
    }

    /// The member with this name, if it is a string.
    pub fn text(&self, at: At, name: &str) -> Option<&'a str> {
        self[self.child(at, name)?].json.as_str()
    }

    pub fn copied_bytes(&self) -> usize {
        self.copied_bytes.get()
    }

    /// Counts bytes that are copied for the value at `at`, and fails when the sum is too large.
    pub fn count_copy(&self, at: At, bytes: usize) -> Result<(), SchemaError> {
        self.copied_bytes.set(self.copied_bytes.get() + bytes);
        if self.copied_bytes.get() <= COPIED_BYTES_MAX {
            return Ok(());
        }
        Err(self
            .error(at, format!("the full addresses and the constants exceed {} MiB", COPIED_BYTES_MAX >> 20)))
    }

    /// An error with the path and the document of a value.
    pub fn error(&self, mut at: At, reason: String) -> SchemaError {
        let mut segments = Vec::new();
        while let Some(parent) = self[at].parent {
            segments.push(match self[parent].json {
                Json::Array(_) => (at - self[parent].children.start).to_string(),
                _ => self[at].name.to_owned(),
            });
            at = parent;
        }
        segments.reverse();
        let error = SchemaError::Invalid { path: format!("#/{}", segments.join("/")), reason };
        if at == 0 { error } else { in_reference(self[at].name, error) }
    }
}

pub fn in_reference(name: &str, error: SchemaError) -> SchemaError {
    SchemaError::InReference { name: name.to_owned(), error: Box::new(error) }
}

impl<'a> Index<At> for Places<'a> {
    type Output = Place<'a>;

    fn index(&self, at: At) -> &Place<'a> {
        &self.all[at]
    }
}
