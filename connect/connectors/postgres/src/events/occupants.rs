//! With a `DEFERRABLE` key, a row can take a key before its former row leaves it, as in `SET id = id + 1`. For consumers, a delete
//! of the former row would then remove the new one.

use std::collections::BTreeMap;

use md5::{Digest, Md5};

use super::member::Member;
use crate::relation::{Cell, Relation};

const KEYS_MAX: usize = 100_000;

type Checksum = [u8; 16];

/// For each key of a table, the row that the present transaction has last written there after a row has arrived.
pub(super) struct Occupants {
    key_places: Vec<usize>,
    xid: Option<i64>,
    rows: BTreeMap<Checksum, Checksum>,
    /// Whether `rows` lacks some keys, because there were too many.
    is_partial: bool,
}

impl Occupants {
    /// `None` unless the key is deferrable, and the stream has whole old rows.
    pub(super) fn of(relation: &Relation, key: &[Member]) -> Option<Self> {
        let is_needed = !key.is_empty()
            && key.iter().all(|member| relation.columns[member.at].is_deferrable)
            && relation.columns.iter().all(|column| !column.is_outside_identity);
        is_needed.then(|| Self {
            key_places: key.iter().map(|member| member.at).collect(),
            xid: None,
            rows: BTreeMap::new(),
            is_partial: false,
        })
    }

    /// `has_arrived` is false for an update that keeps the key, which cannot cause rows to share it.
    pub(super) fn enter(&mut self, xid: Option<i64>, row: &[Cell<'_>], has_arrived: bool) {
        if std::mem::replace(&mut self.xid, xid) != xid {
            self.rows.clear();
            self.is_partial = false;
        }
        let key = self.key(row);
        if has_arrived || self.rows.contains_key(&key) {
            self.rows.insert(key, checksum(row));
        }
        if self.rows.len() > KEYS_MAX {
            self.rows.pop_last();
            self.is_partial = true;
        }
    }

    /// Whether the stream does not tell if another row remains when `row` leaves its key.
    pub(super) fn is_in_doubt(&self, xid: Option<i64>, row: &[Cell<'_>]) -> bool {
        self.xid == xid
            && self.rows.get(&self.key(row)).map_or(self.is_partial, |last| *last == checksum(row))
    }

    /// Returns whether another row is known to keep the key.
    pub(super) fn leave(&mut self, xid: Option<i64>, row: &[Cell<'_>]) -> bool {
        self.rows.remove(&self.key(row)).is_some_and(|last| self.xid == xid && last != checksum(row))
    }

    fn key(&self, row: &[Cell<'_>]) -> Checksum {
        checksum(&Vec::from_iter(self.key_places.iter().map(|at| row[*at])))
    }
}

fn checksum(cells: &[Cell<'_>]) -> Checksum {
    Md5::digest(format!("{cells:?}")).into()
}
