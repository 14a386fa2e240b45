//! What the state machine does when the application polls.

use tokio::time::Instant;

use super::ConsumerMachine;
use super::application::Callback;
use super::subscription::Subscription;
use crate::consumer::{GroupProtocol, PartitionRecords};
use crate::error::ClientError;

/// The result of [`ConsumerMachine::next_for_poll`].
pub(crate) enum PollResult {
    /// A callback to run. Call [`ConsumerMachine::callback_done`] when it is complete.
    Callback(Callback),
    Records(PartitionRecords),
    Error(ClientError),
    /// There is nothing for the application yet.
    Nothing,
}

impl ConsumerMachine {
    /// The application has called `poll`, so it has processed all records that it got before.
    pub(crate) fn poll_began(&mut self, now: Instant) {
        let joins = self.application.is_too_slow() || self.member.wants_rejoin();
        if joins || self.reconciliation.awaits_poll() {
            self.output.note_change();
        }
        self.application.poll_began(now);
        self.positions.note_processed();
        self.commit_automatically(now);
    }

    /// `poll` has returned, or its future was dropped.
    pub(crate) fn poll_ended(&mut self, now: Instant) {
        self.application.poll_ended(now);
    }

    /// Returns whether polls since the last call have changed something that the consumer's task must handle.
    pub(crate) const fn take_changes(&mut self) -> bool {
        self.output.take_changes()
    }

    /// The current callback is complete.
    pub(crate) fn callback_done(&mut self) {
        self.application.callback_done(&mut self.positions);
    }

    /// Returns what the current poll should do: run a callback, or return an error or records.
    pub(crate) fn next_for_poll(&mut self, now: Instant) -> PollResult {
        if let Some(callback) = self.application.next_callback(now) {
            return PollResult::Callback(callback);
        }
        if let Some(error) = self.member.fatal() {
            return PollResult::Error(error.clone());
        }
        if let Some((partition, error)) = self.output.next_error() {
            self.output.note_change();
            if let Some(partition) = partition {
                self.positions.reported(&partition, now);
            }
            return PollResult::Error(error);
        }
        if matches!(self.subscription, Subscription::Nothing) {
            return PollResult::Error(ClientError::NotSubscribed);
        }
        if self.awaits_rebalance() {
            return PollResult::Nothing;
        }
        let records = self.fetches.next_records(&mut self.positions, &mut self.output);
        records.map_or(PollResult::Nothing, PollResult::Records)
    }

    /// Whether this poll must start a rebalance before it returns more records. Otherwise an application that
    /// always gets records would delay the rebalance forever.
    pub(super) fn awaits_rebalance(&self) -> bool {
        match self.config.group_protocol {
            GroupProtocol::Classic => self.subscription.is_of_group() && self.member.is_to_join(),
            GroupProtocol::Consumer => self.member.has_generation() && self.reconciliation.awaits_poll(),
        }
    }
}
