//! What has been reported, and its form as an offset that Debezium can continue from.

mod history;
#[cfg(test)]
mod position_test;

use std::collections::BTreeSet;
use std::fmt;
use std::str::FromStr;

use connect_model::{Map, Text, Value};
use connector::Fault;
pub(crate) use history::{History, Timeline};

use crate::relation::Oid;

/// Members of an offset with other beginnings are kept as they are.
const KNOWN: [&str; 9] = [
    "lsn",
    "txId",
    "ts_usec",
    "messageType",
    "snapshot",
    "last_snapshot",
    "transaction_",
    "incremental_",
    "milena_",
];

/// A place in the write-ahead log, in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Lsn(pub(crate) i64);

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Position {
    /// All transactions that commit before this place are reported.
    pub(crate) commit: Lsn,
    /// `None` in an offset that Debezium, an earlier release or a person has written.
    pub(crate) timeline: Option<Timeline>,
    /// The next transaction, if a part of it is reported.
    pub(crate) partial: Option<Partial>,
    /// The time of the last transaction, since 1970.
    pub(crate) time_us: i64,
    /// An unfinished snapshot.
    pub(crate) snapshot: Option<Progress>,
    pub(crate) unknown: Map,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Partial {
    pub(crate) xid: u32,
    pub(crate) last: Mark,
    /// Debezium's name for the message at `last`, such as `INSERT`.
    pub(crate) kind: Text,
}

/// Orders the messages of a transaction.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Mark {
    pub(crate) lsn: Lsn,
    /// -1 for the begin, and otherwise the changes at this LSN so far. The rows of a `COPY` share an LSN.
    pub(crate) number: i64,
    /// A custom message shares its LSN with the next changes, and can follow them if it is from another subtransaction.
    pub(crate) is_custom: bool,
}

/// The part of the database that a snapshot has read.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Progress {
    pub(crate) done: BTreeSet<Oid>,
    /// Identifies the table that is partly read, and the order of its rows.
    pub(crate) order: String,
    /// The last row of that table, by the columns of the order.
    pub(crate) row: Vec<String>,
}

impl Mark {
    pub(crate) fn begin(lsn: Lsn) -> Self {
        Self { lsn, number: -1, is_custom: false }
    }

    /// The mark of the next change.
    pub(crate) fn followed_by(self, lsn: Lsn) -> Self {
        Self { lsn, number: self.changes_at(lsn) + 1, is_custom: false }
    }

    /// The mark of the next custom message.
    pub(crate) fn followed_by_custom(self, lsn: Lsn) -> Self {
        Self { lsn, number: self.changes_at(lsn), is_custom: true }
    }

    fn changes_at(self, lsn: Lsn) -> i64 {
        if lsn == self.lsn { self.number.max(0) } else { 0 }
    }

    /// The begin comes first whatever its LSN is, because a subtransaction can write before its parent does.
    fn precedes(self, other: Self) -> bool {
        other.number >= 0 && (self.number < 0 || self < other)
    }
}

impl Position {
    /// Where the stream continues. A change lies before its commit, so the server sends a partial transaction again.
    pub(crate) fn start(&self) -> Lsn {
        self.partial.as_ref().map_or(self.commit, |partial| partial.last.lsn.max(self.commit))
    }

    /// Moves behind a message of a transaction. Returns false if that message has been reported before.
    pub(crate) fn advance(&mut self, xid: u32, mark: Mark, kind: &'static str) -> bool {
        let is_new =
            self.partial.as_ref().is_none_or(|partial| partial.xid != xid || partial.last.precedes(mark));
        if is_new {
            self.partial = Some(Partial { xid, last: mark, kind: Text::new_static(kind) });
        }
        is_new
    }

    pub(crate) fn read(offset: &Map) -> Result<Self, Fault> {
        let cause = "an offset needs the member lsn, and its numbers must be integers that are not negative";
        Self::of_members(offset)
            .ok_or_else(|| Fault::lasting(cause, "stop the connector, and set a valid offset"))
    }

    fn of_members(offset: &Map) -> Option<Self> {
        let text = |name: &str| offset.get(name).and_then(Value::as_str);
        let is_true = |name| offset.get(name) == Some(&Value::Boolean(true));
        let number = |name| match offset.get(name) {
            None | Some(Value::Null) => Some(None),
            Some(value) => value.as_i64().filter(|number| *number >= 0).map(Some),
        };
        let (lsn, processed) = (number("lsn")??, number("lsn_proc")?);
        // Where an older Debezium has left less, changes are repeated rather than lost.
        let kind = text("messageType").unwrap_or("BEGIN");
        let last = match kind {
            "BEGIN" => -1,
            "MESSAGE" => number("milena_changes_before")?.unwrap_or(0),
            _ => number("lsn_events_processed")?.unwrap_or(1),
        };
        let xid = number("txId")?.filter(|_| processed.is_some() && kind != "COMMIT");
        let is_in_snapshot = (is_true("snapshot") || text("snapshot") == Some("INITIAL"))
            && !is_true("snapshot_completed")
            && !is_true("last_snapshot_record");
        let done = text("milena_done").unwrap_or_default().split_terminator(',');
        let progress = Progress {
            done: done.map(|oid| oid.parse().ok()).collect::<Option<_>>()?,
            order: text("milena_order").unwrap_or_default().into(),
            row: (0..).map_while(|at| text(&format!("milena_row_{at}")).map(Into::into)).collect(),
        };
        let timeline = match text("milena_system") {
            Some(system) => Some(Timeline {
                system: system.into(),
                number: number("milena_timeline")??.try_into().ok()?,
                begin: Lsn(number("milena_timeline_begin")??),
            }),
            None => None,
        };
        let is_known = |name: &str| KNOWN.iter().any(|start| name.starts_with(start));
        Some(Self {
            commit: Lsn(number("lsn_commit")?.or(processed).unwrap_or(lsn)),
            timeline,
            partial: xid.map(|xid| Partial {
                xid: xid as u32,
                last: Mark { lsn: Lsn(lsn), number: last, is_custom: kind == "MESSAGE" },
                kind: kind.into(),
            }),
            time_us: offset.get("ts_usec").and_then(Value::as_i64).unwrap_or(0),
            snapshot: is_in_snapshot.then_some(progress),
            unknown: offset
                .iter()
                .filter(|(name, _)| !name.as_str().is_some_and(is_known))
                .cloned()
                .collect(),
        })
    }

    pub(crate) fn offset(&self) -> Map {
        let mut offset = self.unknown.clone();
        let mut set = |name: &str, value: Value| *offset.entry(name) = value;
        let (lsn, kind) = self
            .partial
            .as_ref()
            .map_or((self.commit, "COMMIT"), |partial| (partial.last.lsn, &partial.kind));
        for (name, number) in
            [("lsn", lsn.0), ("lsn_proc", lsn.0), ("lsn_commit", self.commit.0), ("ts_usec", self.time_us)]
        {
            set(name, number.into());
        }
        set("messageType", kind.into());
        if let Some(Partial { xid, last, .. }) = self.partial {
            set("txId", i64::from(xid).into());
            set("lsn_events_processed", last.number.max(0).into());
            if last.is_custom {
                set("milena_changes_before", last.number.into());
            }
        }
        if let Some(Timeline { system, number, begin }) = &self.timeline {
            set("milena_system", system.clone().into());
            set("milena_timeline", i64::from(*number).into());
            set("milena_timeline_begin", begin.0.into());
        }
        if let Some(Progress { done, order, row }) = &self.snapshot {
            set("snapshot", "INITIAL".into());
            set("snapshot_completed", false.into());
            set("last_snapshot_record", false.into());
            set("milena_done", Vec::from_iter(done.iter().map(Oid::to_string)).join(",").into());
            set("milena_order", order.as_str().into());
            for (at, cell) in row.iter().enumerate() {
                set(&format!("milena_row_{at}"), cell.as_str().into());
            }
        }
        offset
    }
}

impl FromStr for Lsn {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (high, low) = text.split_once('/').unwrap_or_default();
        Ok(Self(i64::from_str_radix(high, 16)? << 32 | i64::from_str_radix(low, 16)?))
    }
}

impl fmt::Display for Lsn {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{:X}/{:X}", self.0 >> 32, self.0 as u32)
    }
}
