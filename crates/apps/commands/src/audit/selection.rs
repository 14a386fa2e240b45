//! Chooses among the lines of a trail, and counts the signs of lost events, whatever the filters are.

use std::collections::{BTreeSet, VecDeque};
use std::mem::take;

use audit::{Entry, Kind, Seen};

use super::AuditArguments;

/// A forged trail could name any number of nodes.
const NODES_MAX: usize = 10_000;

#[derive(Default)]
pub(super) struct Selection {
    /// In the order of writing.
    pub(super) entries: VecDeque<Entry>,
    /// Whether `--last` has done its work.
    pub(super) is_following: bool,
    seen: Seen,
    /// The nodes whose latest line is not `stopped`.
    running: BTreeSet<i32>,
    dropped: u64,
    absent: u64,
    unreadable: u64,
    crashes: u64,
    unaudited: u64,
    earlier: u64,
}

impl Selection {
    pub(super) fn add(&mut self, line: &[u8], arguments: &AuditArguments) {
        let Some(entry) = Entry::parse(line) else {
            self.unreadable += 1;
            return;
        };
        let Some(absent) = self.seen.admit(&entry.stamp) else { return };
        self.absent = self.absent.saturating_add(absent);
        let sign = if entry.event.kind == Kind::Trail { entry.event.request.as_str() } else { "" };
        match (sign, entry.stamp.node) {
            ("missing", _) => self.dropped = self.dropped.saturating_add(entry.stamp.count),
            ("unaudited", _) => self.unaudited += 1,
            ("stopped", Some(node)) => _ = self.running.remove(&node),
            (_, Some(node)) if self.running.len() < NODES_MAX => {
                self.crashes += u64::from(!self.running.insert(node) && sign == "started");
            }
            _ => {}
        }
        if is_wanted(&entry, arguments) {
            self.entries.push_back(entry);
        }
        if !self.is_following && self.entries.len() > arguments.last {
            self.entries.pop_front();
            self.earlier += 1;
        }
    }

    /// What was found to be lacking since the last call.
    pub(super) fn take_warnings(&mut self) -> Vec<String> {
        let counts = [
            (take(&mut self.dropped), "events that were dropped before they were written"),
            (take(&mut self.absent), "lines that are absent between others"),
            (take(&mut self.unreadable), "lines that cannot be read"),
            (take(&mut self.crashes), "restarts before which a node's last events may be lost"),
            (take(&mut self.unaudited), "reports of nodes that record nothing, such as Java's"),
            (take(&mut self.earlier), "earlier events that match, and need a higher --last"),
        ];
        counts.iter().filter(|it| it.0 > 0).map(|(count, what)| format!("{what}: {count}")).collect()
    }
}

fn is_wanted(Entry { stamp, event }: &Entry, arguments: &AuditArguments) -> bool {
    arguments.principal.as_ref().is_none_or(|name| *name == event.principal)
        && arguments.resource.as_ref().is_none_or(|name| *name == event.resource)
        && arguments.kind.is_none_or(|kinds| kinds.wants(event.kind, event.is_allowed()))
        && !(arguments.refused && event.is_allowed())
        && arguments.since.is_none_or(|ms| stamp.time_ms >= ms)
        && arguments.until.is_none_or(|ms| stamp.time_ms < ms)
}
