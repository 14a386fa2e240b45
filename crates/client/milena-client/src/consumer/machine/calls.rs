//! The calls of the application that concern its partitions: assignment, positions, and committed offsets.

use protocol::messages::fetch_request::FetchRequest;
use tokio::time::Instant;
use types::{NodeId, Offset, TopicPartition};

use super::commits::{Offsets, Outcome};
use super::group_member::NO_GENERATION;
use super::subscription::Subscription;
use super::{ConsumerMachine, Position};
use crate::consumer::OffsetReset;
use crate::error::ClientError;

impl ConsumerMachine {
    /// All partitions that are assigned, by the group or manually.
    pub(crate) fn assignment(&self) -> Vec<TopicPartition> {
        self.positions.assignment()
    }

    /// Sets the position, and discards fetched records and errors of the old one.
    pub(crate) fn seek(&mut self, partition: &TopicPartition, position: Position) -> Result<(), ClientError> {
        self.positions.seek(partition, position, &mut self.output)
    }

    /// Moves the position to the beginning or end of the partition, which must be requested from the leader.
    pub(crate) fn seek_to(&mut self, partition: &TopicPartition, to: OffsetReset) -> Result<(), ClientError> {
        self.positions.seek_to(partition, to, &mut self.output)
    }

    /// Moves the position back to `to`, so that the records from there on are returned again. If the position
    /// is at `to` or before it already, nothing changes.
    pub(crate) fn go_back(&mut self, partition: &TopicPartition, to: Position) {
        self.positions.go_back(partition, to);
    }

    pub(crate) fn pause(&mut self, partition: &TopicPartition) -> Result<(), ClientError> {
        self.positions.pause(partition)
    }

    pub(crate) fn resume(&mut self, partition: &TopicPartition) -> Result<(), ClientError> {
        self.positions.resume(partition)
    }

    pub(crate) fn paused(&self) -> Vec<TopicPartition> {
        self.positions.paused()
    }

    /// The position; `None` while it is being determined.
    pub(crate) fn position(&self, partition: &TopicPartition) -> Result<Option<Position>, ClientError> {
        self.positions.position(partition)
    }

    /// The high watermark in the last response.
    pub(crate) fn high_watermark(&self, partition: &TopicPartition) -> Option<Offset> {
        self.positions.high_watermark(partition)
    }

    /// The number of offsets between the position and the readable end in the last response.
    pub(crate) fn readable_lag(&self, partition: &TopicPartition) -> Option<i64> {
        let state = self.positions.state(partition).filter(|state| state.failures == 0)?;
        Some((state.ends?.readable.0 - state.position?.offset.0).max(0))
    }

    /// The partitions whose position is their end in the last Fetch response, with this offset.
    pub(crate) fn reached_ends(&self) -> Vec<(TopicPartition, Offset)> {
        let reached = self.positions.states().filter_map(|(partition, state)| {
            let end = state.ends?.readable;
            (state.position?.offset == end).then(|| (partition.clone(), end))
        });
        reached.collect()
    }

    /// The offsets after the last records that `poll` has returned.
    pub(crate) fn positions(&self) -> Offsets {
        self.positions.returned()
    }

    /// Commits offsets. The commit is retried until `until`; `None`: it is not retried.
    pub(crate) fn commit(
        &mut self,
        offsets: Offsets,
        until: Option<Instant>,
        outcome: Option<Outcome<()>>,
    ) -> u64 {
        self.commits.commit(offsets, until, outcome)
    }

    /// Requests the committed offsets of these partitions.
    pub(crate) fn committed(
        &mut self,
        partitions: Vec<TopicPartition>,
        until: Instant,
        outcome: Outcome<Offsets>,
    ) {
        self.commits.read(partitions, until, outcome);
    }

    /// Commits the processed offsets, if an automatic commit is due, before other partitions are assigned
    /// manually. There is no rebalance that would commit them.
    pub(crate) fn commit_before_assignment(&mut self, now: Instant) {
        if matches!(self.subscription, Subscription::Partitions) {
            self.positions.note_processed();
            self.commit_automatically(now);
        }
    }

    /// The generation and member id of the last assignment, for offsets in a transaction; −1 and an empty id
    /// if the partitions are assigned manually.
    pub(crate) fn assigned_as(&self) -> (i32, String) {
        match self.subscription {
            Subscription::Partitions => (NO_GENERATION, String::new()),
            _ => self.member.assigned_as(),
        }
    }

    /// Returns the requests that close all fetch sessions.
    pub(crate) fn close_fetch_sessions(&mut self) -> Vec<(NodeId, FetchRequest)> {
        self.fetches.close_sessions()
    }
}
