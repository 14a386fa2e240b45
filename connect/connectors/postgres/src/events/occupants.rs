//! With a `DEFERRABLE` key, a row can take a key before its former row leaves it, as in `SET id = id + 1`. For consumers, a delete
//! of the former row would then remove the new one.

use std::collections::BTreeMap;

use connector::Notices;
use md5::{Digest, Md5};

use super::member::Member;
use crate::relation::{Cell, Relation};

const KEYS_MAX: usize = 100_000;

type Checksum = [u8; 16];

/// For each key of a table, the row that the present transaction has last written there.
pub(super) struct Occupants {
    key_places: Vec<usize>,
    xid: Option<i64>,
    rows: BTreeMap<Checksum, Checksum>,
    subject: String,
    notices: Notices,
}

impl Occupants {
    /// `None` unless the key is deferrable, and the stream has whole old rows.
    pub(super) fn of(relation: &Relation, key: &[Member], notices: &Notices) -> Option<Self> {
        let is_needed = !key.is_empty()
            && key.iter().all(|member| relation.columns[member.at].is_deferrable)
            && relation.columns.iter().all(|column| !column.is_outside_identity);
        is_needed.then(|| Self {
            key_places: key.iter().map(|member| member.at).collect(),
            xid: None,
            rows: BTreeMap::new(),
            subject: format!("the deferrable key of {}", relation.name),
            notices: notices.clone(),
        })
    }

    pub(super) fn enter(&mut self, xid: Option<i64>, row: &[Cell<'_>]) {
        if std::mem::replace(&mut self.xid, xid) != xid {
            self.rows.clear();
        }
        self.rows.insert(self.key(row), checksum(row));
        if self.rows.len() > KEYS_MAX {
            self.rows.pop_last();
            self.warn();
        }
    }

    /// Returns whether another row is known to keep the key.
    pub(super) fn leave(&mut self, xid: Option<i64>, row: &[Cell<'_>]) -> bool {
        let Some(last) = self.rows.remove(&self.key(row)).filter(|_| self.xid == xid) else { return false };
        let is_other = last != checksum(row);
        if !is_other {
            // The stream does not tell whether an earlier row is still there.
            self.warn();
        }
        is_other
    }

    fn key(&self, row: &[Cell<'_>]) -> Checksum {
        checksum(&Vec::from_iter(self.key_places.iter().map(|at| row[*at])))
    }

    fn warn(&self) {
        let text = "if rows have shared a key within a transaction, consumers may have deleted both; see message.key.columns";
        self.notices.warn(&self.subject, text);
    }
}

fn checksum(cells: &[Cell<'_>]) -> Checksum {
    Md5::digest(format!("{cells:?}")).into()
}
