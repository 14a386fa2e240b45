//! Finds the branches of a union that may read a type, so that two large unions are not compared pair by pair.

use super::model::{Type, TypeId};
use super::name::Name;

/// A short name and a namespace. For a type without a name: nothing, and the word for its kind.
type Key<'a> = (&'a str, &'a str);

/// The branches of a union, sorted by their names and aliases.
pub(super) struct Branches<'a>(Vec<(Key<'a>, TypeId)>);

impl<'a> Branches<'a> {
    pub fn new(types: &'a [Type], branches: &[TypeId]) -> Self {
        let mut entries = Vec::new();
        for &id in branches {
            entries.push((key(&types[id]), id));
            entries.extend(types[id].aliases().iter().map(|alias| (name_key(alias), id)));
        }
        entries.sort();
        Self(entries)
    }

    /// The number of names and aliases.
    pub fn size(&self) -> usize {
        self.0.len()
    }

    /// The branches with the short name of `written`, or all without a name if it has none. An exact match comes first.
    pub fn candidates(&self, written: &Type) -> impl Iterator<Item = TypeId> {
        let wanted = key(written);
        let start = self.0.partition_point(|(key, _)| key.0 < wanted.0);
        let exact = self.0.partition_point(|(key, _)| *key < wanted);
        let end = self.0.partition_point(|(key, _)| key.0 <= wanted.0);
        (exact..end).chain(start..exact).map(|at| self.0[at].1)
    }
}

fn key(branch: &Type) -> Key<'_> {
    branch.name().map_or(("", branch.kind.word()), name_key)
}

fn name_key(name: &Name) -> Key<'_> {
    (&name.short, &name.namespace)
}
