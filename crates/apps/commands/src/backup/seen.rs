//! What a backup knows about a partition, and the state that follows from it.

use std::ops::Range;

use client::admin::backup::SavedPartition;
use types::Offset;

/// A partition whose leader has answered.
#[derive(Clone, Copy, Debug)]
pub(super) struct Seen {
    /// Its end at the first answer. The backup is about the records before it.
    pub(super) end: Offset,
    /// The latest answer.
    pub(super) latest: SavedPartition,
    /// The number of its offsets that a check has not found in the store; `None` without a check.
    pub(super) lacking: Option<i64>,
}

/// Whether a partition is saved, or why not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum State {
    Saved,
    Unchecked,
    Missing,
    Local,
    Withheld,
    CopiesOff,
    OpenTransaction,
    NotCopied,
    Unanswered,
}

impl State {
    pub(super) fn of(seen: &Option<Seen>) -> Self {
        seen.as_ref().map_or(Self::Unanswered, Seen::state)
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Saved => "saved",
            Self::Unchecked => "not checked",
            Self::Missing => "missing in the store",
            Self::Local => "local",
            Self::Withheld => "withheld",
            Self::CopiesOff => "copies are off",
            Self::OpenTransaction => "open transaction",
            Self::NotCopied => "not copied yet",
            Self::Unanswered => "no answer from its leader",
        }
    }
}

impl Seen {
    pub(super) fn state(&self) -> State {
        let it = &self.latest;
        match (self.uncopied(), self.lacking) {
            (0, Some(0)) => State::Saved,
            (0, Some(_)) => State::Missing,
            (0, None) => State::Unchecked,
            _ if it.is_withheld => State::Withheld,
            _ if !it.is_archived && !it.is_tiered => State::Local,
            _ if !it.is_archived && !it.is_copying => State::CopiesOff,
            _ if it.last_stable < self.end => State::OpenTransaction,
            _ => State::NotCopied,
        }
    }

    /// The number of offsets that the leader has not saved.
    pub(super) fn uncopied(&self) -> i64 {
        (self.end.0 - self.latest.saved_end.max(self.latest.start.unwrap_or(Offset(0))).0).max(0)
    }

    /// Whether the leader is going to save more of it.
    pub(super) fn is_awaited(&self) -> bool {
        let (it, is_behind) = (&self.latest, self.uncopied() > 0);
        // An open transaction holds the copy back, but the tail of a diskless partition has its records.
        it.is_copying && it.copied_end < self.end && (is_behind || it.last_stable >= self.end)
            || it.is_archived && is_behind
    }

    /// Whether it waits for a tail or a pack.
    pub(super) fn awaits_round(&self) -> bool {
        self.uncopied() > 0 && (self.latest.is_archived || self.latest.unsaved_ms.is_some())
    }
}

/// The number of the `wanted` offsets that are not among the `found` ones.
pub(super) fn lacking(wanted: Range<i64>, found: Range<i64>) -> i64 {
    let common = wanted.end.min(found.end).saturating_sub(wanted.start.max(found.start));
    (wanted.end - wanted.start).max(0) - common.max(0)
}

#[test]
fn offsets_can_lack_at_both_ends_but_not_in_an_empty_partition() {
    let found = [0..20, 5..10, 6..10, 5..8, 6..8, 0..0, 12..20];
    assert_eq!(found.map(|found| lacking(5..10, found)), [0, 0, 1, 2, 3, 5, 5]);
    assert_eq!([5, 7].map(|start| lacking(start..5, 0..0)), [0, 0]);
}
