//! Finds the position of each partition: the committed offset of the group, or else the one that
//! `auto.offset.reset` requires. After a change of leader, it validates that the new leader has the records
//! that were read (KIP-320).

use std::collections::BTreeMap;

use protocol::messages::list_offsets_response::ListOffsetsResponse;
use protocol::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderEpochRequest, OffsetForLeaderPartition, OffsetForLeaderTopic,
};
use protocol::messages::offset_for_leader_epoch_response::OffsetForLeaderEpochResponse;
use tokio::time::Instant;
use types::{ErrorCode, LeaderEpoch, NodeId, Offset, TopicName, TopicPartition};

use super::{PartitionState, Position, Positions, Stage};
use crate::consumer::OffsetReset;
use crate::consumer::machine::Now;
use crate::consumer::machine::commits::Offsets;
use crate::consumer::machine::effect::{Asked, Effect};
use crate::consumer::machine::output::Output;
use crate::error::{ClientError, error_code};
use crate::list_offsets::{self, OffsetSpec};
use crate::metadata::ClusterMetadata;
use crate::network_client::topic_error;

/// The questions for one leader.
#[derive(Default)]
struct Questions {
    offsets: Vec<(TopicPartition, u64, OffsetSpec, LeaderEpoch)>,
    epochs: Vec<(TopicPartition, u64, LeaderEpoch, LeaderEpoch)>,
}

impl Positions {
    /// Returns the partitions whose committed offsets must be requested now.
    pub(in crate::consumer::machine) fn begin_reading_committed(
        &mut self,
        now: Instant,
        output: &mut Output,
    ) -> Asked {
        let mut asked = Asked::new();
        let mut wake_at: Option<Instant> = None;
        for (partition, state) in self.partitions.iter_mut().filter(|(_, state)| state.lacks_committed()) {
            if state.may_ask(now) {
                state.is_asked = true;
                asked.insert(partition.clone(), state.token);
            } else if let Some(at) = state.not_before.filter(|at| *at > now) {
                wake_at = Some(wake_at.map_or(at, |earlier| earlier.min(at)));
            }
        }
        if let Some(at) = wake_at {
            output.wake(at);
        }
        asked
    }

    /// Whether a partition needs its committed offset.
    pub(in crate::consumer::machine) fn lack_committed(&self) -> bool {
        self.partitions.values().any(PartitionState::lacks_committed)
    }

    /// Handles the response with committed offsets. Partitions without one start as `auto.offset.reset`
    /// requires.
    pub(in crate::consumer::machine) fn handle_committed(
        &mut self,
        asked: &Asked,
        answer: Result<Offsets, ClientError>,
        now: Instant,
        output: &mut Output,
    ) {
        let found = match answer {
            Ok(found) => found,
            Err(error @ ClientError::CommitFailed { .. }) => {
                // The partitions are probably about to be revoked.
                tracing::debug!(%error, "requesting committed offsets again");
                let not_before = Some(now + self.client.backoff(1));
                for (partition, token) in asked {
                    if let Some(state) = self.answered(partition, *token) {
                        state.not_before = not_before;
                    }
                }
                return;
            }
            Err(error) => return self.all_failed(asked, &error, now, output),
        };
        let policy = self.config.offset_reset;
        for (partition, token) in asked {
            let Some(state) = self.answered(partition, *token) else { continue };
            state.failures = 0;
            match found.get(partition) {
                Some(committed) => {
                    state.start_at(Position { offset: committed.offset, epoch: committed.leader_epoch });
                }
                None => state.stage = Stage::Resetting(policy),
            }
        }
    }

    /// Sends the requests to leaders that partitions need before they can be fetched.
    pub(in crate::consumer::machine) fn advance(
        &mut self,
        now: Now,
        metadata: &ClusterMetadata,
        output: &mut Output,
    ) {
        let policy = self.config.offset_reset;
        let mut by_node: BTreeMap<NodeId, Questions> = BTreeMap::new();
        let mut without_offset = Vec::new();
        let mut without_leader = false;
        let mut wake_at: Option<Instant> = None;
        for (partition, state) in &mut self.partitions {
            if state.stage == Stage::Uncommitted && self.config.group_id.is_none() {
                state.stage = Stage::Resetting(policy);
            }
            if state.is_revoking || state.is_asked || state.is_held {
                continue;
            }
            let leader = metadata.leader(partition);
            let epoch = leader.map_or(LeaderEpoch::NONE, |(_, epoch)| epoch);
            if let Some(id) = metadata.topics.get(&partition.topic).map(|topic| topic.id) {
                // The topic was created again, and its leader epochs start again.
                if id != state.topic_id {
                    state.leader_epoch = LeaderEpoch::NONE;
                }
                state.topic_id = id;
            }
            if state.stage == Stage::Ready && epoch > state.leader_epoch {
                state.leader_epoch = epoch;
                // An error of the old leader says nothing about the new one.
                state.not_before = None;
                // If the last record came from this leader epoch, its log needs no validation.
                if state.fetch_at.epoch.0 >= 0 && state.fetch_at.epoch != epoch {
                    state.stage = Stage::Validating;
                }
            }
            if matches!(state.stage, Stage::Ready | Stage::Uncommitted) {
                continue;
            }
            if state.stage == Stage::Resetting(OffsetReset::Fail) {
                without_offset.push(partition.clone());
                continue;
            }
            if let Some(at) = state.not_before.filter(|at| *at > now.at) {
                wake_at = Some(wake_at.map_or(at, |earlier| earlier.min(at)));
                continue;
            }
            let Some((node, epoch)) = leader else {
                without_leader = true;
                continue;
            };
            state.is_asked = true;
            let questions = by_node.entry(node).or_default();
            match state.stage {
                Stage::Resetting(to) => {
                    questions.offsets.push((partition.clone(), state.token, spec(to, now.wall_ms), epoch));
                }
                _ => questions.epochs.push((partition.clone(), state.token, epoch, state.fetch_at.epoch)),
            }
        }
        for partition in without_offset {
            let error = ClientError::NoOffset { partition: partition.to_string() };
            self.failed(&partition, error, now.at, output);
        }
        if without_leader {
            output.want_metadata();
        }
        if let Some(at) = wake_at {
            output.wake(at);
        }
        for (node, questions) in by_node {
            self.ask_leader(node, questions, output);
        }
    }

    fn ask_leader(&self, node: NodeId, questions: Questions, output: &mut Output) {
        if !questions.offsets.is_empty() {
            let offsets = questions.offsets;
            let asked =
                offsets.iter().map(|(partition, token, ..)| (partition.clone(), *token)).collect::<Asked>();
            let questions =
                offsets.into_iter().map(|(partition, _, wanted, epoch)| (partition, epoch, wanted));
            let request = list_offsets::request(self.config.isolation_level, questions);
            output.send(Effect::Offsets { node, asked, request });
        }
        if !questions.epochs.is_empty() {
            let mut asked = Asked::new();
            let mut topics: BTreeMap<TopicName, OffsetForLeaderTopic> = BTreeMap::new();
            for (partition, token, current, epoch) in questions.epochs {
                let topic = topics.entry(partition.topic.clone()).or_default();
                topic.topic = partition.topic.to_string();
                topic.partitions.push(OffsetForLeaderPartition {
                    partition: partition.partition.0,
                    current_leader_epoch: current.0,
                    leader_epoch: epoch.0,
                    ..OffsetForLeaderPartition::default()
                });
                asked.insert(partition, token);
            }
            let topics = topics.into_values().collect();
            let request = OffsetForLeaderEpochRequest { replica_id: -1, topics, ..Default::default() };
            output.send(Effect::Epochs { node, asked, request });
        }
    }

    /// Handles the response to ListOffsets. `has_records` tells whether fetched records of a partition wait for
    /// the application.
    pub(in crate::consumer::machine) fn handle_offsets(
        &mut self,
        asked: &Asked,
        answer: Result<ListOffsetsResponse, ClientError>,
        now: Instant,
        has_records: impl Fn(&TopicPartition) -> bool,
        output: &mut Output,
    ) {
        let found: BTreeMap<TopicPartition, _> = match answer {
            Err(error) => return self.all_failed(asked, &error, now, output),
            Ok(answer) => list_offsets::answers(answer).collect(),
        };
        for (partition, token) in asked {
            let Some(state) = self.answered(partition, *token) else { continue };
            let Some(each) = found.get(partition) else {
                let error = unanswered("ListOffsets", partition);
                self.failed(partition, error, now, output);
                continue;
            };
            match error_code(each.error_code) {
                // There is no such record, so reading starts at the end of the log.
                ErrorCode::None if each.offset < 0 => state.stage = Stage::Resetting(OffsetReset::Latest),
                ErrorCode::None => {
                    state.failures = 0;
                    tracing::debug!(%partition, offset = each.offset, "position found");
                    let position =
                        Position { offset: Offset(each.offset), epoch: LeaderEpoch(each.leader_epoch) };
                    if has_records(partition) {
                        // They are returned first.
                        state.fetch_at = position;
                        state.stage = Stage::Ready;
                    } else {
                        state.start_at(position);
                    }
                }
                code => self.failed(partition, topic_error(&partition.to_string(), code), now, output),
            }
        }
    }

    pub(in crate::consumer::machine) fn handle_epochs(
        &mut self,
        asked: &Asked,
        answer: Result<OffsetForLeaderEpochResponse, ClientError>,
        now: Instant,
        output: &mut Output,
    ) {
        let mut found = BTreeMap::new();
        match answer {
            // Older brokers do not support this request. Then the position is not validated.
            Err(ClientError::UnsupportedApi { .. }) => {
                for (partition, token) in asked {
                    if let Some(state) = self.answered(partition, *token) {
                        state.stage = Stage::Ready;
                    }
                }
                return;
            }
            Err(error) => return self.all_failed(asked, &error, now, output),
            Ok(answer) => {
                for topic in answer.topics {
                    let name: TopicName = topic.topic.into();
                    for each in topic.partitions {
                        found.insert(TopicPartition::new(name.clone(), each.partition), each);
                    }
                }
            }
        }
        let policy = self.config.offset_reset;
        for (partition, token) in asked {
            let Some(state) = self.answered(partition, *token) else { continue };
            let Some(each) = found.get(partition) else {
                let error = unanswered("OffsetForLeaderEpoch", partition);
                self.failed(partition, error, now, output);
                continue;
            };
            let code = error_code(each.error_code);
            if code != ErrorCode::None {
                self.failed(partition, topic_error(&partition.to_string(), code), now, output);
                continue;
            }
            state.failures = 0;
            let reached = state.fetch_at;
            let is_known = each.end_offset >= 0 && each.leader_epoch >= 0;
            if is_known && each.end_offset >= reached.offset.0 {
                state.stage = Stage::Ready;
                continue;
            }
            if let Some(position) = state.position.filter(|at| is_known && each.end_offset >= at.offset.0) {
                // The truncated records were buffered and not yet returned, so it is sufficient to fetch them
                // again.
                self.start_again_at(partition, position);
                continue;
            }
            let end = Position { offset: Offset(each.end_offset), epoch: LeaderEpoch(each.leader_epoch) };
            tracing::warn!(%partition, offset = %reached.offset, %end.offset, "the log was truncated");
            match (policy, is_known) {
                (OffsetReset::Fail, _) => {
                    let diverges_at = is_known.then_some(end.offset);
                    let (partition_name, position) = (partition.to_string(), reached.offset);
                    let error =
                        ClientError::LogTruncated { partition: partition_name, position, diverges_at };
                    self.failed(partition, error, now, output);
                }
                (_, true) => self.start_again_at(partition, end),
                (policy, false) => {
                    self.go_to_position(partition);
                    if let Some(state) = self.partitions.get_mut(partition) {
                        state.stage = Stage::Resetting(policy);
                    }
                }
            }
        }
    }

    /// Discards the fetched records of a partition, and reads from this position.
    fn start_again_at(&mut self, partition: &TopicPartition, position: Position) {
        self.go_to_position(partition);
        if let Some(state) = self.partitions.get_mut(partition) {
            state.start_at(position);
        }
    }
}

/// What to request from the leader.
fn spec(to: OffsetReset, wall_ms: i64) -> OffsetSpec {
    match to {
        OffsetReset::Earliest => OffsetSpec::Earliest,
        OffsetReset::Latest | OffsetReset::Fail => OffsetSpec::Latest,
        OffsetReset::ByDuration(age) => OffsetSpec::Timestamp(
            wall_ms.saturating_sub(i64::try_from(age.as_millis()).unwrap_or(i64::MAX)).max(0),
        ),
    }
}

pub(in crate::consumer::machine) fn unanswered(api: &'static str, partition: &TopicPartition) -> ClientError {
    ClientError::malformed(api, format!("no response for {partition}"))
}
