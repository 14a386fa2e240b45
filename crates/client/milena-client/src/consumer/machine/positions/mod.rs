//! The assigned partitions of a consumer, with the state and the position of each.

mod finding;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tokio::time::Instant;
use types::{LeaderEpoch, NodeId, Offset, TopicPartition, Uuid};

use super::commits::{OffsetAndMetadata, Offsets};
use super::effect::Asked;
use super::fetch_session::Ends;
use super::output::Output;
use crate::config::ClientConfig;
use crate::consumer::{ConsumerConfig, OffsetReset};
use crate::error::ClientError;

pub(super) use finding::unanswered;

/// An offset to read from, and the leader epoch of the record before it, if that is known (KIP-320).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Position {
    pub(crate) offset: Offset,
    pub(crate) epoch: LeaderEpoch,
}

impl Position {
    pub(crate) const fn at(offset: Offset) -> Self {
        Self { offset, epoch: LeaderEpoch::NONE }
    }
}

/// What must happen before the partition can be fetched.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// The committed offset must be requested.
    Uncommitted,
    /// An offset must be requested from the leader, as `auto.offset.reset` or a seek requires.
    Resetting(OffsetReset),
    /// There is a new leader. It must be checked whether its log contains the records that were read
    /// (KIP-320).
    Validating,
    Ready,
}

#[derive(Clone, Debug)]
pub(super) struct PartitionState {
    /// Identifies the state in requests. It changes when the responses to earlier requests must be ignored.
    pub(super) token: u64,
    pub(super) stage: Stage,
    /// The offset after the last record that the application got.
    pub(super) position: Option<Position>,
    /// The offset of the next fetch. It is ahead of `position` by the records that are buffered.
    pub(super) fetch_at: Position,
    /// The offset after the last record that the application has processed.
    processed: Option<Position>,
    /// Whether a request for the partition is in flight.
    pub(super) is_asked: bool,
    pub(super) failures: u32,
    pub(super) not_before: Option<Instant>,
    pub(super) is_paused: bool,
    /// Whether the partition is being revoked. No more of its records are returned.
    pub(super) is_revoking: bool,
    /// Whether nothing is requested until an error was reported to the application.
    pub(super) is_held: bool,
    /// The epoch of the leader for which the position was last validated.
    leader_epoch: LeaderEpoch,
    /// As of the last Fetch response.
    pub(super) ends: Option<Ends>,
    /// The follower to read from instead of the leader, and until when (KIP-392).
    pub(super) read_replica: Option<(NodeId, Instant)>,
    /// The topic id. If it changes, the topic was deleted and created again.
    topic_id: Uuid,
}

impl PartitionState {
    const fn new(token: u64, stage: Stage) -> Self {
        Self {
            token,
            stage,
            position: None,
            fetch_at: Position::at(Offset(0)),
            processed: None,
            is_asked: false,
            failures: 0,
            not_before: None,
            is_paused: false,
            is_revoking: false,
            is_held: false,
            leader_epoch: LeaderEpoch::NONE,
            ends: None,
            read_replica: None,
            topic_id: Uuid::ZERO,
        }
    }

    /// Whether the committed offset must be requested.
    fn lacks_committed(&self) -> bool {
        self.stage == Stage::Uncommitted && !self.is_revoking
    }

    /// Whether a request for the partition can be sent now.
    fn may_ask(&self, now: Instant) -> bool {
        !self.is_asked && !self.is_held && self.not_before.is_none_or(|at| at <= now)
    }

    /// Sets the position, from which the partition can be fetched.
    fn start_at(&mut self, position: Position) {
        self.position = Some(position);
        self.fetch_at = position;
        self.stage = Stage::Ready;
    }
}

/// The assigned partitions and their positions.
pub(super) struct Positions {
    config: Arc<ConsumerConfig>,
    client: Arc<ClientConfig>,
    partitions: BTreeMap<TopicPartition, PartitionState>,
    last_token: u64,
}

impl Positions {
    pub(super) const fn new(config: Arc<ConsumerConfig>, client: Arc<ClientConfig>) -> Self {
        Self { config, client, partitions: BTreeMap::new(), last_token: 0 }
    }

    /// All assigned partitions.
    pub(super) fn partitions(&self) -> impl Iterator<Item = &TopicPartition> {
        self.partitions.keys()
    }

    /// Same as [`Self::partitions`], as a list.
    pub(super) fn assignment(&self) -> Vec<TopicPartition> {
        self.partitions().cloned().collect()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.partitions.is_empty()
    }

    pub(super) fn states(&self) -> impl Iterator<Item = (&TopicPartition, &PartitionState)> {
        self.partitions.iter()
    }

    pub(super) fn state(&self, partition: &TopicPartition) -> Option<&PartitionState> {
        self.partitions.get(partition)
    }

    pub(super) fn state_mut(&mut self, partition: &TopicPartition) -> Option<&mut PartitionState> {
        self.partitions.get_mut(partition)
    }

    /// Returns the state that a response is for; `None` if the state has changed since the request.
    pub(super) fn answered(&mut self, partition: &TopicPartition, token: u64) -> Option<&mut PartitionState> {
        let state = self.partitions.get_mut(partition).filter(|state| state.token == token)?;
        state.is_asked = false;
        Some(state)
    }

    /// Handles an error: retries the request if the error is retriable, and otherwise reports it to the
    /// application.
    pub(super) fn failed(
        &mut self,
        partition: &TopicPartition,
        error: ClientError,
        now: Instant,
        output: &mut Output,
    ) {
        match error.is_retriable() {
            true => self.retry(partition, &error, now, output),
            false => self.report(partition, error, output),
        }
    }

    /// Handles an error of a request for several partitions.
    pub(super) fn all_failed(
        &mut self,
        asked: &Asked,
        error: &ClientError,
        now: Instant,
        output: &mut Output,
    ) {
        for (partition, token) in asked {
            if self.answered(partition, *token).is_some() {
                self.failed(partition, error.clone(), now, output);
            }
        }
    }

    /// Retries the request after a pause, and refreshes the metadata, because the partition may have a new
    /// leader.
    pub(super) fn retry(
        &mut self,
        partition: &TopicPartition,
        error: &ClientError,
        now: Instant,
        output: &mut Output,
    ) {
        let Some(state) = self.partitions.get_mut(partition) else { return };
        tracing::debug!(%partition, %error, "the request is repeated");
        state.failures += 1;
        state.not_before = Some(now + self.client.backoff(state.failures));
        output.want_metadata();
    }

    /// Reports an error in the next poll. Nothing is requested for the partition before that.
    pub(super) fn report(&mut self, partition: &TopicPartition, error: ClientError, output: &mut Output) {
        let Some(state) = self.partitions.get_mut(partition) else { return };
        state.is_held = true;
        output.report_of(partition.clone(), error);
    }

    /// The error of a partition was reported. After a pause, its requests continue.
    pub(super) fn reported(&mut self, partition: &TopicPartition, now: Instant) {
        if let Some(state) = self.partitions.get_mut(partition) {
            state.is_held = false;
            state.not_before = Some(now + self.client.backoff(1));
        }
    }

    /// Replaces the assigned partitions. Those that remain keep their state. Returns the new ones.
    pub(super) fn assign(&mut self, wanted: &[TopicPartition]) -> Vec<TopicPartition> {
        let mut partitions = std::mem::take(&mut self.partitions);
        let added =
            replace_keys(&mut partitions, wanted, || PartitionState::new(self.token(), Stage::Uncommitted));
        self.partitions = partitions;
        added
    }

    pub(super) fn remove(&mut self, gone: &[TopicPartition]) {
        for partition in gone {
            self.partitions.remove(partition);
        }
    }

    /// Marks partitions as being revoked: no more of their records are returned.
    pub(super) fn mark_revoking(&mut self, partitions: &[TopicPartition]) {
        for partition in partitions {
            if let Some(state) = self.partitions.get_mut(partition) {
                state.is_revoking = true;
            }
            self.go_to_position(partition);
        }
    }

    /// Discards records that were fetched and not returned, and responses to earlier requests: `poll`
    /// continues at the position.
    fn go_to_position(&mut self, partition: &TopicPartition) {
        let token = self.token();
        if let Some(state) = self.partitions.get_mut(partition) {
            // Fetched records are only returned with the token of their request.
            state.token = token;
            state.is_asked = false;
            if let Some(position) = state.position {
                state.fetch_at = position;
            }
        }
    }

    fn token(&mut self) -> u64 {
        self.last_token += 1;
        self.last_token
    }

    fn owned(&self, partition: &TopicPartition) -> Result<&PartitionState, ClientError> {
        let unowned = || ClientError::NotAssigned { partition: partition.to_string() };
        self.partitions.get(partition).ok_or_else(unowned)
    }

    fn owned_mut(&mut self, partition: &TopicPartition) -> Result<&mut PartitionState, ClientError> {
        let unowned = || ClientError::NotAssigned { partition: partition.to_string() };
        self.partitions.get_mut(partition).ok_or_else(unowned)
    }

    /// Sets the position, and discards fetched records and errors of the old one.
    pub(super) fn seek(
        &mut self,
        partition: &TopicPartition,
        position: Position,
        output: &mut Output,
    ) -> Result<(), ClientError> {
        let state = self.leave_position(partition, output)?;
        state.start_at(position);
        state.leader_epoch = LeaderEpoch::NONE;
        Ok(())
    }

    /// Moves the position to the beginning or end of the partition, which must be requested from the leader.
    pub(super) fn seek_to(
        &mut self,
        partition: &TopicPartition,
        to: OffsetReset,
        output: &mut Output,
    ) -> Result<(), ClientError> {
        let state = self.leave_position(partition, output)?;
        state.position = None;
        state.stage = Stage::Resetting(to);
        Ok(())
    }

    /// Discards everything that concerns the position before a seek, also errors that were not reported yet.
    fn leave_position(
        &mut self,
        partition: &TopicPartition,
        output: &mut Output,
    ) -> Result<&mut PartitionState, ClientError> {
        self.go_to_position(partition);
        let state = self.owned_mut(partition)?;
        output.forget_errors_of(partition);
        state.is_held = false;
        state.not_before = None;
        Ok(state)
    }

    /// Moves the position back to `to`, so that the records from there on are returned again. If the position
    /// is at `to` or before it already, nothing changes.
    pub(super) fn go_back(&mut self, partition: &TopicPartition, to: Position) {
        let state = self.partitions.get_mut(partition);
        let is_behind = |state: &&mut PartitionState| state.position.is_some_and(|at| at.offset > to.offset);
        let Some(state) = state.filter(is_behind) else { return };
        state.position = Some(to);
        if let Stage::Resetting(_) = state.stage {
            // The reset was for a later offset.
            state.stage = Stage::Ready;
        }
        self.go_to_position(partition);
    }

    pub(super) fn pause(&mut self, partition: &TopicPartition) -> Result<(), ClientError> {
        self.owned_mut(partition)?.is_paused = true;
        // Buffered records would prevent fetches of other partitions.
        self.go_to_position(partition);
        Ok(())
    }

    pub(super) fn resume(&mut self, partition: &TopicPartition) -> Result<(), ClientError> {
        self.owned_mut(partition)?.is_paused = false;
        Ok(())
    }

    pub(super) fn paused(&self) -> Vec<TopicPartition> {
        let paused = self.partitions.iter().filter(|(_, state)| state.is_paused);
        paused.map(|(partition, _)| partition.clone()).collect()
    }

    /// The position; `None` while it is being determined.
    pub(super) fn position(&self, partition: &TopicPartition) -> Result<Option<Position>, ClientError> {
        Ok(self.owned(partition)?.position)
    }

    /// The high watermark in the last response.
    pub(super) fn high_watermark(&self, partition: &TopicPartition) -> Option<Offset> {
        Some(self.partitions.get(partition)?.ends?.high_watermark)
    }

    /// Marks all records that the application got as processed.
    pub(super) fn note_processed(&mut self) {
        for state in self.partitions.values_mut() {
            state.processed = state.position;
        }
    }

    /// The offsets after the last records that `poll` has returned.
    pub(super) fn returned(&self) -> Offsets {
        self.offsets(|state| state.position)
    }

    /// The offsets after the last records that the application has processed.
    pub(super) fn processed(&self) -> Offsets {
        self.offsets(|state| state.processed)
    }

    fn offsets(&self, at: impl Fn(&PartitionState) -> Option<Position>) -> Offsets {
        let known = self.partitions.iter().filter_map(|(partition, state)| {
            let Position { offset, epoch } = at(state)?;
            let metadata = String::new();
            Some((partition.clone(), OffsetAndMetadata { offset, leader_epoch: epoch, metadata }))
        });
        known.collect()
    }
}

/// Gives `map` exactly the keys `wanted`, and returns those that it did not have.
fn replace_keys<K: Clone + Ord, V>(
    map: &mut BTreeMap<K, V>,
    wanted: &[K],
    mut new_value: impl FnMut() -> V,
) -> Vec<K> {
    let named: BTreeSet<&K> = wanted.iter().collect();
    map.retain(|key, _| named.contains(key));
    let mut added = Vec::new();
    for key in wanted {
        if !map.contains_key(key) {
            map.insert(key.clone(), new_value());
            added.push(key.clone());
        }
    }
    added
}

#[cfg(test)]
#[path = "positions_test.rs"]
mod tests;
