//! The indexes of a table, with the names and the order that the server gives them. Together they decide the key of its records.

use super::column::Column;
use super::tokens::Tokens;

const PRIMARY: &str = "PRIMARY";
/// The letters of utf8mb4 that fit into an index of InnoDB. MariaDB indexes a longer string by a hash.
const INDEXED_LENGTH_MAX: u32 = 768;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Role {
    Primary,
    Unique,
    Plain,
    /// The server adds it for a foreign key, and removes it when another index can take its place.
    Implied,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Index {
    /// Empty until the table has named it.
    name: String,
    pub(super) role: Role,
    /// The name of each column, and the length of its indexed prefix. An expression has an empty name, which no column has.
    parts: Vec<(String, Option<u32>)>,
    /// With `USING HASH`.
    is_hash: bool,
}

/// What one statement does to the indexes of a table.
#[derive(Debug, Default)]
pub(super) struct IndexChanges {
    dropped: Vec<(String, Removal)>,
    renamed: Vec<(String, String)>,
    added: Vec<(Index, Addition)>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Removal {
    Index,
    IfExists,
    /// The name can also be that of a foreign key or a check.
    Constraint,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Addition {
    Always,
    IfNotExists,
}

impl Index {
    /// `tokens` has the columns in its first group.
    pub(super) fn read(name: Option<&str>, role: Role, mut tokens: Tokens<'_>) -> Option<Self> {
        let is_hash = tokens.before("using hash").0.len() < tokens.0.len();
        let group = loop {
            match tokens.group() {
                Some(group) => break group,
                None => tokens.next()?,
            };
        };
        let part = |mut part: Tokens<'_>| {
            let name = part.name().filter(|_| !part.is_at(&["without overlaps"])).unwrap_or_default();
            (name.to_owned(), part.group().and_then(|mut length| length.name()?.parse().ok()))
        };
        let parts = Vec::from_iter(group.parts().map(part));
        (!parts.is_empty()).then(|| Self { name: name.unwrap_or_default().into(), role, parts, is_hash })
    }

    pub(super) fn of_column(name: &str, role: Role) -> Self {
        Self { name: String::new(), role, parts: vec![(name.into(), None)], is_hash: false }
    }

    /// The places of those parts that are columns.
    pub(super) fn places(&self, columns: &[Column]) -> Vec<usize> {
        self.parts.iter().filter_map(|(name, _)| columns.iter().position(|column| column.is(name))).collect()
    }

    /// Whether it tells all rows apart by the values of columns.
    pub(super) fn is_key(&self, columns: &[Column]) -> bool {
        let places = self.places(columns);
        self.role <= Role::Unique
            && places.len() == self.parts.len()
            && places.iter().all(|at| columns[*at].is_required)
    }

    /// How many columns the server may hide for it: MySQL one for each expression, and MariaDB one for a hash.
    pub(super) fn hidden_columns_max(&self, columns: &[Column]) -> usize {
        let is_long = |column: &Column, prefix: Option<u32>| {
            prefix.is_none() && (is_blob(column) || column.length > Some(INDEXED_LENGTH_MAX))
        };
        let may_hash = self.role == Role::Unique && (self.is_hash || self.has_part(columns, is_long));
        self.parts.len() - self.places(columns).len() + usize::from(may_hash)
    }

    /// Whether one of its columns passes the test, together with the length of its prefix.
    fn has_part(&self, columns: &[Column], test: fn(&Column, Option<u32>) -> bool) -> bool {
        self.parts.iter().any(|(name, prefix)| columns.iter().any(|it| it.is(name) && test(it, *prefix)))
    }

    /// The server sorts by it after each statement, and keeps the order of equal indexes.
    fn rank(&self, columns: &[Column]) -> (Role, [bool; 3]) {
        let is_hashed = self.has_part(columns, |column, prefix| is_blob(column) && prefix.is_none());
        let has_nulls = self.has_part(columns, |column, _| !column.is_required);
        let has_prefix = self.has_part(columns, |column, prefix| {
            prefix.is_some() && (is_blob(column) || prefix < column.length)
        });
        (self.role.min(Role::Plain), [is_hashed, has_nulls, has_prefix])
    }

    /// Whether a foreign key can use this index instead of `other`.
    fn covers(&self, other: &Self) -> bool {
        let mut pairs = self.parts.iter().zip(&other.parts);
        self.parts.len() >= other.parts.len()
            && pairs.all(|((own, prefix), (name, _))| prefix.is_none() && own.eq_ignore_ascii_case(name))
    }

    /// Its name, or else the one that the server tries first.
    fn preferred_name(&self) -> &str {
        match (self.role, self.name.as_str(), self.parts[0].0.as_str()) {
            (Role::Primary, ..) => PRIMARY,
            (_, "", "") => "functional_index",
            (_, "", name) | (_, name, _) => name,
        }
    }

    fn is(&self, name: &str) -> bool {
        self.name.to_lowercase() == name.to_lowercase()
    }
}

impl IndexChanges {
    pub(super) fn add(&mut self, index: Index, addition: Addition) {
        self.added.push((index, addition));
    }

    pub(super) fn remove(&mut self, name: &str, removal: Removal) {
        self.dropped.push((name.into(), removal));
    }

    pub(super) fn rename(&mut self, old: &str, new: &str) {
        self.renamed.push((old.into(), new.into()));
    }

    pub(super) fn can_change_key(&self) -> bool {
        !self.dropped.is_empty() || self.added.iter().any(|(index, _)| index.role <= Role::Unique)
    }

    /// The new indexes. `new_name` has the name of a column after the statement, unless it is dropped. The columns of the primary key
    /// become required.
    ///
    /// `None` if the statement names an unknown index that may be a unique one, which the server has then numbered differently.
    pub(super) fn apply(
        &self,
        old: &[Index],
        new_name: &dyn Fn(&str) -> Option<String>,
        columns: &mut [Column],
    ) -> Option<Vec<Index>> {
        let required = self.dropped.iter().filter(|(_, removal)| *removal == Removal::Index);
        for name in required.map(|(name, _)| name).chain(self.renamed.iter().map(|(name, _)| name)) {
            let is_similar = |index: &Index| index.role == Role::Unique && stem(&index.name) == stem(name);
            if !old.iter().any(|index| index.is(name)) && old.iter().any(is_similar) {
                return None;
            }
        }
        let mut indexes = Vec::from_iter(old.iter().filter_map(|index| self.kept(index, new_name)));
        for (at, (index, addition)) in self.added.iter().enumerate() {
            // The server tests the condition before it drops anything.
            let name = index.preferred_name();
            let exists = old.iter().any(|other| other.is(name))
                || self.added[..at]
                    .iter()
                    .any(|(other, _)| other.preferred_name().eq_ignore_ascii_case(name));
            // `MODIFY IF EXISTS` can declare an index of a missing column.
            let has_columns =
                index.parts.iter().all(|(name, _)| name.is_empty() || columns.iter().any(|it| it.is(name)));
            if has_columns && !(exists && *addition == Addition::IfNotExists) {
                indexes.push(index.clone());
            }
        }
        for at in (0..indexes.len()).rev() {
            let replaces = |(other, index): (usize, &Index)| other != at && index.covers(&indexes[at]);
            if indexes[at].role == Role::Implied && indexes.iter().enumerate().any(replaces) {
                indexes.remove(at);
            }
        }
        for at in 0..indexes.len() {
            indexes[at].name = free_name(&indexes[at], &indexes[..at]);
        }
        for index in indexes.iter().filter(|index| index.role == Role::Primary) {
            index.places(columns).into_iter().for_each(|at| columns[at].is_required = true);
        }
        indexes.sort_by_key(|index| index.rank(columns));
        Some(indexes)
    }

    /// What is left of an old index.
    fn kept(&self, index: &Index, new_name: &dyn Fn(&str) -> Option<String>) -> Option<Index> {
        let is_dropped = self.dropped.iter().any(|(name, removal)| {
            index.is(name) && (*removal != Removal::Constraint || index.role <= Role::Unique)
        });
        let name = self.renamed.iter().find(|(old, _)| index.is(old)).map_or(&index.name, |(_, new)| new);
        let parts =
            Vec::from_iter(index.parts.iter().filter_map(|(name, prefix)| Some((new_name(name)?, *prefix))));
        (!is_dropped && !parts.is_empty()).then(|| Index { name: name.clone(), parts, ..*index })
    }
}

/// An index without a name gets that of its first column, with a number from 2 on if an earlier index has it.
fn free_name(index: &Index, earlier: &[Index]) -> String {
    let (preferred, mut number) = (index.preferred_name(), 1);
    let is_taken =
        |name: &str| name.eq_ignore_ascii_case(PRIMARY) || earlier.iter().any(|other| other.is(name));
    let mut name = preferred.to_owned();
    while index.name.is_empty() && index.role != Role::Primary && is_taken(&name) {
        number += 1;
        name = format!("{preferred}_{number}");
    }
    name
}

/// A name without the number that the server may have added.
fn stem(name: &str) -> String {
    let numbered = name.rsplit_once('_').filter(|(_, number)| number.parse::<u8>().is_ok());
    numbered.map_or(name, |(stem, _)| stem).to_lowercase()
}

fn is_blob(column: &Column) -> bool {
    column.kind.ends_with("text") || column.kind.ends_with("blob") || column.kind == "json"
}
