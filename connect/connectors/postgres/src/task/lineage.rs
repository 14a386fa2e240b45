//! Decides whether the large values in a row of the table are still those of an update, from the messages that follow the update.
//!
//! *Invariant:* they are rejected only if a later change of the row follows. So the last record of a row is complete.

use std::hash::{DefaultHasher, Hash, Hasher};

use crate::pgoutput::{Message, Operation};
use crate::position::Lsn;
use crate::relation::{Cell, Oid, Relation};

/// The current version of a row.
pub(super) struct Version {
    /// The transaction or subtransaction that has written it, if the user may read that.
    pub(super) xmin: Option<u32>,
    /// The end of the log when it was selected.
    pub(super) end: Lsn,
    /// How many transactions the server can run concurrently.
    pub(super) sessions_max: usize,
    /// The selected columns, each with its place.
    pub(super) values: Vec<(usize, Option<String>)>,
}

/// The table of a change, and the hash of its new key if that is known.
#[derive(Clone, Copy)]
pub(super) struct Subject(Oid, Option<u64>);

pub(super) struct Lineage<'a> {
    relation: &'a Relation,
    update: &'a [Cell<'a>],
    key_hash: u64,
    version: &'a Version,
    /// The transaction of the update, and that of the last message.
    xids: (u32, u32),
    /// Whether the update, or a later one that has kept its large values, equals the version in its other columns.
    has_match: bool,
    /// The transactions that have started before the version was written, and have committed after the update.
    overlapping: usize,
}

impl<'a> Lineage<'a> {
    pub(super) fn new(
        relation: &'a Relation,
        update: &'a [Cell<'a>],
        xid: u32,
        version: &'a Version,
    ) -> Self {
        let has_match = version.matches(update);
        Self {
            relation,
            update,
            key_hash: key_hash(relation, update),
            version,
            xids: (xid, xid),
            has_match,
            overlapping: 0,
        }
    }

    pub(super) fn subject(&self, message: &Message<'_>) -> Option<Subject> {
        let Message::Change { table, new, .. } = message else { return None };
        let hash = || key_hash(self.relation, new.as_deref().unwrap_or_default());
        Some(Subject(*table, (*table == self.relation.oid).then(hash)))
    }

    /// Whether [`Self::follow`] needs a change.
    pub(super) fn may_concern(&self, Subject(table, key_hash): Subject) -> bool {
        table == self.relation.oid && key_hash.is_none_or(|hash| hash == self.key_hash)
    }

    /// Takes the next message. Returns whether the values are those of the update, as soon as that is decided.
    pub(super) fn follow(&mut self, lsn: Lsn, message: &Message<'_>) -> Option<bool> {
        let columns = &self.relation.columns;
        match message {
            Message::Begin { xid, .. } => {
                self.xids.1 = *xid;
                self.overlapping += usize::from(self.version.xmin.is_some_and(|xmin| precedes(*xid, xmin)));
            }
            Message::Commit if self.version.xmin == Some(self.xids.1) => return Some(true),
            // The stream lacks the ids of subtransactions, and the asynchronous commits that are not flushed yet.
            Message::Commit | Message::Keepalive { .. } if lsn >= self.version.end => {
                return Some(self.has_match);
            }
            Message::Relation(later)
                if later.oid == self.relation.oid
                    && !later.columns.iter().map(|it| &it.name).eq(columns.iter().map(|it| &it.name)) =>
            {
                return Some(self.estimate());
            }
            // A delete needs no rule: the row exists, so an insert or a new key has followed.
            Message::Change { operation, table, old, new: Some(row) }
                if *table == self.relation.oid && self.has_key(row) =>
            {
                let is_written = |at: usize| self.update[at] == Cell::Unchanged && row[at] != Cell::Unchanged;
                if *operation == Operation::Insert
                    || old.as_ref().is_some_and(|old| !self.has_key(old))
                    || self.version.values.iter().any(|(at, _)| is_written(*at))
                {
                    return Some(false);
                }
                self.has_match |= self.version.matches(row);
            }
            _ => {}
        }
        None
    }

    /// The decision without further messages. A version that can be from a subtransaction of the update counts as its own.
    pub(super) fn estimate(&self) -> bool {
        let is_later = self.version.xmin.is_some_and(|xmin| precedes(xmin, self.xids.0))
            || self.overlapping > self.version.sessions_max;
        self.has_match && !is_later
    }

    fn has_key(&self, row: &[Cell<'_>]) -> bool {
        let mut cells = self.relation.columns.iter().zip(self.update).zip(row);
        row.len() == self.update.len()
            && cells.all(|((column, own), other)| column.key_rank.is_none() || own == other)
    }
}

impl Version {
    fn matches(&self, row: &[Cell<'_>]) -> bool {
        self.values.iter().all(|(at, text)| {
            row[*at] == Cell::Unchanged || row[*at] == text.as_deref().map_or(Cell::Null, Cell::Text)
        })
    }
}

fn key_hash(relation: &Relation, row: &[Cell<'_>]) -> u64 {
    let mut hasher = DefaultHasher::new();
    let key = relation.columns.iter().zip(row).filter(|(column, _)| column.key_rank.is_some());
    key.for_each(|(_, cell)| cell.hash(&mut hasher));
    hasher.finish()
}

/// Transaction ids wrap around.
fn precedes(xid: u32, other: u32) -> bool {
    xid.wrapping_sub(other).cast_signed() < 0
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::relation::Column;

    /// The update `1 approved -` of the transaction 10 is followed by `script`, and the table has `1 STATUS B`.
    fn is_accepted(xmin: Option<u32>, status: &str, script: &'static str) -> bool {
        let row = |words: &[&'static str]| {
            Vec::from_iter(
                words.iter().map(|word| if *word == "-" { Cell::Unchanged } else { Cell::Text(word) }),
            )
        };
        let columns = [Some(0), None, None].map(|key_rank| Column { key_rank, ..Column::default() });
        let relation = Relation { columns: columns.into(), ..Relation::default() };
        let values = vec![(1, Some(status.into())), (2, Some("B".into()))];
        let version = Version { xmin, end: Lsn(9), sessions_max: 1, values };
        let update = row(&["1", "approved", "-"]);
        let mut lineage = Lineage::new(&relation, &update, 10, &version);
        let change = |operation, old, new| Message::Change { operation, table: 0, old, new: Some(row(new)) };
        let lines = Vec::from_iter(script.split("; ").map(|line| Vec::from_iter(line.split(' '))));
        let decision = lines.iter().find_map(|line| match &line[..] {
            ["begin", xid] => lineage
                .follow(Lsn(1), &Message::Begin { commit: Lsn(1), time_us: 0, xid: xid.parse().unwrap() }),
            ["commit"] => lineage.follow(Lsn(1), &Message::Commit),
            ["insert", new @ ..] => lineage.follow(Lsn(1), &change(Operation::Insert, None, new)),
            ["update", new @ ..] => lineage.follow(Lsn(1), &change(Operation::Update, None, new)),
            ["move", new @ ..] => {
                lineage.follow(Lsn(1), &change(Operation::Update, Some(row(&["2", "-", "-"])), new))
            }
            _ => lineage.follow(Lsn(9), &Message::Keepalive { wants_reply: false }),
        });
        decision.unwrap_or_else(|| lineage.estimate())
    }

    #[test]
    fn a_value_is_accepted_unless_a_later_change_has_written_it() {
        for (xmin, status, script, expected) in [
            (10, "approved", "update 2 draft B; commit", true),
            (10, "approved", "update 1 approved B; commit", false),
            (11, "draft", "commit; begin 11; update 1 draft B; commit", false),
            (11, "approved", "commit; begin 11; update 1 approved B; commit", false),
            (11, "approved", "commit; begin 11; insert 1 approved B; commit", false),
            (11, "approved", "commit; begin 11; move 1 approved -; commit", false),
            (
                12,
                "done",
                "commit; begin 11; update 1 sent -; commit; begin 12; update 1 done -; commit",
                true,
            ),
            // Savepoints.
            (11, "approved", "commit; end", true),
            (12, "done", "commit; begin 11; update 1 done -; commit; end", true),
            // An asynchronous commit.
            (11, "draft", "commit; end", false),
        ] {
            for xmin in [Some(xmin), None] {
                assert_eq!(is_accepted(xmin, status, script), expected, "{xmin:?}: {script}");
            }
        }
    }

    #[test]
    fn far_behind_a_value_is_accepted_only_if_the_update_can_be_the_last_one() {
        for (xmin, status, expected) in
            [(11, "approved", true), (11, "draft", false), (9, "approved", false), (50, "approved", false)]
        {
            assert_eq!(
                is_accepted(Some(xmin), status, "commit; begin 12; commit; begin 13"),
                expected,
                "{xmin}"
            );
        }
    }
}
