//! Finds the record that a broker has refused, so that its task can apply the policy for producing errors.
//!
//! A refusal arrives late, fails a whole batch, and ends a transaction. So the worker returns to its last commit, and repeats
//! its work with a commit after each turn. Near the record, it sends each record alone and waits for the answer.

use std::collections::VecDeque;

use client::ClientError;
use types::ErrorCode;

use super::changelog_limits::ChangelogLimits;

/// So many records take about as long to send alone as another return to the last commit.
const FEW: usize = 256;
/// How many refused records are remembered.
const KNOWN_MAX: usize = 1024;

/// It outlives the sessions of a worker.
#[derive(Debug, Default)]
pub(crate) struct Refusals {
    /// The number of records since the last commit.
    pub sent: usize,
    /// The search ends when so many more records are committed.
    suspects: usize,
    sends_alone: bool,
    /// The hashes of records that were refused alone. A transaction can succeed only without them.
    known: VecDeque<(u64, ClientError)>,
    pub changelogs: ChangelogLimits,
}

/// Whether a broker objects to a record, and would take others.
pub(crate) fn is_refusal(error: &ClientError) -> bool {
    use ErrorCode::{InvalidRecord, InvalidTimestamp, MessageTooLarge, RecordListTooLarge};
    matches!(error.code(), Some(MessageTooLarge | RecordListTooLarge | InvalidRecord | InvalidTimestamp))
}

impl Refusals {
    pub fn is_searching(&self) -> bool {
        self.suspects > 0
    }

    pub fn sends_alone(&self) -> bool {
        self.sends_alone
    }

    /// One of the records since the last commit was refused. Others often follow, so the search goes somewhat further.
    pub fn suspect(&mut self) {
        self.sends_alone = self.is_searching() || self.sent <= FEW;
        self.suspects = self.sent + FEW;
    }

    /// The record with this hash was refused alone.
    pub fn found(&mut self, hash: u64, error: ClientError) {
        self.suspect();
        self.known.truncate(KNOWN_MAX - 1);
        self.known.push_front((hash, error));
    }

    pub fn known(&self, hash: u64) -> Option<&ClientError> {
        self.known.iter().find(|(known, _)| *known == hash).map(|(_, error)| error)
    }

    pub fn committed(&mut self) {
        self.suspects = self.suspects.saturating_sub(self.sent);
        if !self.is_searching() {
            *self = Self { changelogs: std::mem::take(&mut self.changelogs), ..Self::default() };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_among_many_records_sends_only_the_last_ones_alone_and_then_ends() {
        let mut refusals = Refusals::default();
        let mut after = |sent, event: fn(&mut Refusals)| {
            refusals.sent = sent;
            event(&mut refusals);
            (refusals.is_searching(), refusals.sends_alone(), refusals.known(7).is_some())
        };
        assert_eq!(after(1_000_000, Refusals::suspect), (true, false, false));
        assert_eq!(after(999_000, Refusals::committed), (true, false, false));
        assert_eq!(after(1000, Refusals::suspect), (true, true, false));
        assert_eq!(after(900, |it| it.found(7, ClientError::Closed)), (true, true, true));
        assert_eq!(after(1000, Refusals::committed), (true, true, true));
        assert_eq!(after(FEW, Refusals::committed), (false, false, false));
        assert_eq!(after(FEW, Refusals::suspect), (true, true, false));
    }
}
