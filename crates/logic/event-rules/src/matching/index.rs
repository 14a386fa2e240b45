//! Finds the branches that an event can match. Each branch is filed under the values, prefixes or suffixes of its rarest field.
//!
//! The index has only hashes. A collision costs a needless search, and changes no result.

use core::net::IpAddr;
use std::hash::BuildHasher;

use foldhash::fast::FixedState;
use hashbrown::HashMap;

use super::Branch;
use super::leaves::{Leaf, Leaves};
use super::paths::PathId;
use crate::json::Scalar;
use crate::pattern::{Case, Field, Number, Pattern, Test, address};

#[derive(Debug, Default)]
pub(super) struct Index {
    filed: HashMap<u64, Vec<usize>, FixedState>,
    /// For each path, the kinds of keys that are filed for it.
    shapes: Vec<Vec<Shape>>,
    /// The branches without a field that has keys. They are candidates for each event.
    unfiled: Vec<usize>,
}

/// What a value must have to pass a test.
#[derive(Hash)]
enum Key<'a> {
    Whole(&'a [u8]),
    Prefix(&'a [u8]),
    Suffix(&'a [u8]),
    Number(u64),
    Address(IpAddr),
}

/// How to make a key of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Shape {
    Whole,
    /// With the length in bytes.
    Prefix(usize),
    Suffix(usize),
    Number,
    Address,
}

impl Index {
    pub fn new(branches: &[Branch], paths: usize) -> Self {
        let mut counts = HashMap::<u64, usize, FixedState>::default();
        for (path, field) in branches.iter().flat_map(|branch| &branch.fields) {
            keys(field).iter().flatten().for_each(|key| *counts.entry(key.hash_at(*path)).or_default() += 1);
        }
        let mut index = Self { shapes: vec![Vec::new(); paths], ..Self::default() };
        for (number, branch) in branches.iter().enumerate() {
            let fields = branch.fields.iter().filter_map(|(path, field)| Some((*path, keys(field)?)));
            let rarest =
                fields.min_by_key(|(path, keys)| keys.iter().map(|key| counts[&key.hash_at(*path)]).max());
            match rarest {
                Some((path, keys)) => keys.iter().for_each(|key| index.file(path, key, number)),
                None => index.unfiled.push(number),
            }
        }
        index
    }

    /// The numbers of branches, ascending.
    pub fn candidates(&self, leaves: &Leaves<'_>) -> Vec<usize> {
        // An event can have one value many times, so each list is taken once.
        let mut hashes = Vec::new();
        for leaf in &leaves.all {
            let keys = self.shapes[leaf.path.0].iter().filter_map(|shape| shape.key(leaf));
            hashes
                .extend(keys.map(|key| key.hash_at(leaf.path)).filter(|hash| self.filed.contains_key(hash)));
        }
        hashes.sort_unstable();
        hashes.dedup();
        let mut candidates = self.unfiled.clone();
        hashes.iter().for_each(|hash| candidates.extend_from_slice(&self.filed[hash]));
        candidates.sort_unstable();
        candidates.dedup();
        candidates
    }

    fn file(&mut self, path: PathId, key: &Key<'_>, branch: usize) {
        self.filed.entry(key.hash_at(path)).or_default().push(branch);
        if !self.shapes[path.0].contains(&key.shape()) {
            self.shapes[path.0].push(key.shape());
        }
    }
}

impl Pattern {
    /// Whether each alternative has a field with only exact values, prefixes or suffixes. If not, a matcher tries it for every event.
    pub fn is_indexed(&self) -> bool {
        self.branches.iter().all(|fields| fields.iter().any(|field| keys(field).is_some()))
    }
}

/// `None` unless each way to match the field has a key.
fn keys(field: &Field) -> Option<Vec<Key<'_>>> {
    if field.may_be_absent { None } else { field.tests.iter().map(Key::of).collect() }
}

impl<'a> Key<'a> {
    /// A longer prefix or suffix is cut, which limits the shapes of a path.
    const PART_BYTES_MAX: usize = 48;

    fn of(test: &'a Test) -> Option<Self> {
        let length = |text: &str| Some(text.len().min(Self::PART_BYTES_MAX)).filter(|length| *length > 0);
        let prefix = |text: &'a str| Some(Self::Prefix(&text.as_bytes()[..length(text)?]));
        let suffix = |text: &'a str| Some(Self::Suffix(&text.as_bytes()[text.len() - length(text)?..]));
        match test {
            Test::Equals(text, Case::Exact) | Test::Word(text) => Some(Self::Whole(text.as_bytes())),
            Test::Prefix(text, Case::Exact) => prefix(text),
            Test::Suffix(text, Case::Exact) => suffix(text),
            Test::Wildcard(wildcard) => match (wildcard.parts.first()?, wildcard.parts.last()?) {
                (first, last) if first.len() >= last.len() => prefix(first),
                (_, last) => suffix(last),
            },
            Test::Number(number) => Some(Self::Number(number.double.to_bits())),
            Test::Address(address) => Some(Self::Address(*address)),
            _ => None,
        }
    }

    fn shape(&self) -> Shape {
        match self {
            Self::Whole(_) => Shape::Whole,
            Self::Prefix(bytes) => Shape::Prefix(bytes.len()),
            Self::Suffix(bytes) => Shape::Suffix(bytes.len()),
            Self::Number(_) => Shape::Number,
            Self::Address(_) => Shape::Address,
        }
    }

    fn hash_at(&self, path: PathId) -> u64 {
        FixedState::default().hash_one((path, self))
    }
}

impl Shape {
    fn key<'a>(self, leaf: &'a Leaf<'_>) -> Option<Key<'a>> {
        Some(match (self, &leaf.value) {
            (Self::Whole, Scalar::Text(text)) => Key::Whole(text.as_bytes()),
            (Self::Whole, Scalar::Word(word)) => Key::Whole(word.as_bytes()),
            (Self::Prefix(length), Scalar::Text(text)) => Key::Prefix(text.as_bytes().get(..length)?),
            (Self::Suffix(length), Scalar::Text(text)) => {
                Key::Suffix(&text.as_bytes()[text.len().checked_sub(length)?..])
            }
            (Self::Number, _) => Key::Number(Number::double(leaf.number()?).to_bits()),
            (Self::Address, Scalar::Text(text)) => Key::Address(address(text)?),
            _ => return None,
        })
    }
}
