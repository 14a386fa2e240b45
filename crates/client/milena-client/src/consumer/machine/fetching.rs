//! Sends Fetch requests and handles their responses.
//!
//! While the application processes the response of a broker, the next one is requested. At most two responses
//! of each broker are buffered.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use protocol::Records;
use protocol::messages::fetch_request::{FetchPartition, FetchRequest};
use protocol::messages::fetch_response::{FetchResponse, PartitionData};
use tokio::time::Instant;
use types::{ErrorCode, LeaderEpoch, NodeId, Offset, ProducerId, TopicName, TopicPartition, Uuid};

use super::effect::{Asked, Effect};
use super::fetch_session::{Ends, FetchSession};
use super::output::Output;
use super::positions::{Position, Positions, Stage, unanswered};
use crate::config::ClientConfig;
use crate::consumer::aborted_transactions::AbortedTransactions;
use crate::consumer::partition_records::{PartitionRecords, SharedCursor, next_position};
use crate::consumer::{ConsumerConfig, IsolationLevel, OffsetReset};
use crate::error::{ClientError, error_code};
use crate::metadata::ClusterMetadata;
use crate::network_client::topic_error;

/// The last version with topic names. Later versions have topic ids.
const LAST_VERSION_WITH_NAMES: i16 = 12;

/// After this number of failures of a partition, its new leader is no longer searched for between the
/// attempts.
const SEARCHED_FAILURES_MAX: u32 = 4;

/// Fetched records that wait for the application.
pub(super) struct Fetched {
    node: NodeId,
    round: u64,
    /// The token of the partition's state. If it has changed, the records are outdated.
    token: u64,
    next_epoch: LeaderEpoch,
    records: PartitionRecords,
}

impl Fetched {
    fn partition(&self) -> &TopicPartition {
        &self.records.partition
    }

    /// Whether the position has not been changed since the records were requested.
    fn is_valid(&self, positions: &Positions) -> bool {
        positions.state(self.partition()).is_some_and(|state| state.token == self.token)
    }

    /// Whether the records must wait until the new leader of their partition is validated.
    fn is_held_back(&self, positions: &Positions) -> bool {
        let state = positions.state(self.partition());
        state.is_some_and(|state| state.token == self.token && state.stage == Stage::Validating)
    }
}

/// The Fetch requests of a consumer, and the records that wait for the application.
pub(super) struct Fetches {
    config: Arc<ConsumerConfig>,
    client: Arc<ClientConfig>,
    fetched: VecDeque<Fetched>,
    /// Brokers with a request in flight.
    in_flight: BTreeSet<NodeId>,
    /// The number of requests so far.
    rounds: u64,
    /// The fetch session with each broker.
    sessions: BTreeMap<NodeId, FetchSession>,
}

/// A Fetch request that was answered.
pub(super) struct AnsweredFetch {
    pub(super) node: NodeId,
    pub(super) round: u64,
    pub(super) asked: Asked,
    pub(super) names: BTreeMap<Uuid, TopicName>,
}

impl Fetches {
    pub(super) const fn new(config: Arc<ConsumerConfig>, client: Arc<ClientConfig>) -> Self {
        Self {
            config,
            client,
            fetched: VecDeque::new(),
            in_flight: BTreeSet::new(),
            rounds: 0,
            sessions: BTreeMap::new(),
        }
    }

    /// Whether fetched records of the partition wait for the application.
    pub(super) fn has_records_of(&self, partition: &TopicPartition) -> bool {
        self.fetched.iter().any(|fetched| fetched.partition() == partition)
    }

    /// Sends a Fetch request to each broker that leads partitions and has none in flight.
    pub(super) fn advance(
        &mut self,
        now: Instant,
        metadata: &ClusterMetadata,
        positions: &mut Positions,
        output: &mut Output,
    ) {
        self.fetched.retain(|fetched| fetched.is_valid(positions));
        let mut buffered: BTreeMap<NodeId, BTreeSet<u64>> = BTreeMap::new();
        for fetched in &self.fetched {
            buffered.entry(fetched.node).or_default().insert(fetched.round);
        }
        let is_full = |node: &NodeId| buffered.get(node).is_some_and(|rounds| rounds.len() > 1);
        let mut by_node: BTreeMap<NodeId, Vec<TopicPartition>> = BTreeMap::new();
        let mut without_leader = false;
        let mut wake_at: Option<Instant> = None;
        let mut is_searched = false;
        for (partition, state) in positions.states() {
            let is_wanted = state.stage == Stage::Ready && !state.is_paused && !state.is_revoking;
            if !is_wanted || state.is_asked || state.is_held {
                continue;
            }
            if let Some(at) = state.not_before.filter(|at| *at > now) {
                wake_at = Some(wake_at.map_or(at, |earlier| earlier.min(at)));
                // An election usually takes less time than the retry pause of the partition. A new leader is
                // asked at once.
                is_searched |= (1..=SEARCHED_FAILURES_MAX).contains(&state.failures);
                continue;
            }
            let nearer =
                state.read_replica.filter(|(node, until)| now < *until && metadata.nodes.contains_key(node));
            match nearer.map(|(node, _)| node).or_else(|| metadata.leader(partition).map(|(node, _)| node)) {
                Some(node) if self.in_flight.contains(&node) || is_full(&node) => {}
                Some(node) => by_node.entry(node).or_default().push(partition.clone()),
                None => without_leader = true,
            }
        }
        if without_leader || is_searched {
            output.want_metadata();
        }
        if let Some(at) = wake_at {
            output.wake(at);
        }
        for (node, partitions) in by_node {
            let request = self.request(node, partitions, metadata, positions);
            output.send(request);
        }
    }

    fn request(
        &mut self,
        node: NodeId,
        mut partitions: Vec<TopicPartition>,
        metadata: &ClusterMetadata,
        positions: &mut Positions,
    ) -> Effect {
        // Brokers fill the response in the order of the request, so each partition must be the first one in
        // turn.
        self.rounds += 1;
        let round = self.rounds;
        let front = (round % partitions.len() as u64) as usize;
        partitions.rotate_left(front);
        let mut asked = Asked::new();
        let mut names = BTreeMap::new();
        let mut wanted = Vec::new();
        for partition in partitions {
            let Some(state) = positions.state_mut(&partition) else { continue };
            let Some(topic) = metadata.topics.get(&partition.topic) else { continue };
            state.is_asked = true;
            names.insert(topic.id, partition.topic.clone());
            asked.insert(partition.clone(), state.token);
            let fetch = FetchPartition {
                partition: partition.partition.0,
                current_leader_epoch: metadata.leader(&partition).map_or(-1, |(_, epoch)| epoch.0),
                fetch_offset: state.fetch_at.offset.0,
                partition_max_bytes: self.config.max_partition_fetch_bytes,
                ..FetchPartition::default()
            };
            wanted.push((partition, topic.id, fetch));
        }
        let has_ids = !names.contains_key(&Uuid::ZERO);
        let mut request = FetchRequest {
            max_wait_ms: i32::try_from(self.config.fetch_max_wait.as_millis()).unwrap_or(i32::MAX),
            min_bytes: self.config.fetch_min_bytes,
            max_bytes: self.config.fetch_max_bytes,
            isolation_level: self.config.isolation_level.number(),
            rack_id: self.config.client_rack.clone(),
            ..FetchRequest::default()
        };
        self.sessions.entry(node).or_default().fill(&mut request, wanted);
        let newest = if has_ids { FetchRequest::MAX_VERSION } else { LAST_VERSION_WITH_NAMES };
        self.in_flight.insert(node);
        Effect::Fetch { node, round, asked, names, request, newest }
    }

    pub(super) fn handle(
        &mut self,
        fetch: &AnsweredFetch,
        answer: Result<FetchResponse, ClientError>,
        now: Instant,
        positions: &mut Positions,
        output: &mut Output,
    ) {
        let AnsweredFetch { node, asked, names, .. } = fetch;
        self.in_flight.remove(node);
        let session = self.sessions.entry(*node).or_default();
        let answer = match answer.and_then(|answer| session.answered(answer)) {
            Ok(answer) => answer,
            Err(error) => {
                session.end(&error);
                return match error.code() {
                    // The broker has discarded the session to save memory. All partitions are requested
                    // again, without a pause.
                    Some(ErrorCode::FetchSessionIdNotFound | ErrorCode::InvalidFetchSessionEpoch) => {
                        for (partition, token) in asked {
                            positions.answered(partition, *token);
                        }
                    }
                    // Errors of the whole request are not reported to the application, because they concern
                    // the broker and not the data.
                    Some(_) => {
                        for (partition, token) in asked {
                            if positions.answered(partition, *token).is_some() {
                                positions.retry(partition, &error, now, output);
                            }
                        }
                    }
                    None => positions.all_failed(asked, &error, now, output),
                };
            }
        };
        // If the quota is exceeded, the response has no partitions, and the broker delays the next request
        // (KIP-219).
        let is_throttled = answer.throttle_time_ms > 0 && answer.responses.is_empty();
        let tells_all = !session.is_incremental() && !is_throttled;
        let mut unanswered_yet = asked.clone();
        for topic in answer.responses {
            let name = match topic.topic_id.is_zero() {
                true => Some(TopicName::from(topic.topic)),
                false => names.get(&topic.topic_id).cloned(),
            };
            let Some(name) = name else { continue };
            for data in topic.partitions {
                let partition = TopicPartition::new(name.clone(), data.partition_index);
                let Some(token) = unanswered_yet.remove(&partition) else { continue };
                let ends = Ends::of(&data, self.config.isolation_level);
                self.sessions.entry(*node).or_default().note_ends(partition.clone(), ends);
                if positions.answered(&partition, token).is_some() {
                    self.handle_partition(fetch, partition, data, now, positions, output);
                }
            }
        }
        for (partition, token) in unanswered_yet {
            let Some(state) = positions.answered(&partition, token) else { continue };
            // In a fetch session, the response omits partitions without changes.
            if tells_all {
                positions.failed(&partition, unanswered("Fetch", &partition), now, output);
            } else {
                state.ends = self.sessions[node].ends(&partition).or(state.ends);
            }
        }
    }

    fn handle_partition(
        &mut self,
        fetch: &AnsweredFetch,
        partition: TopicPartition,
        data: PartitionData,
        now: Instant,
        positions: &mut Positions,
        output: &mut Output,
    ) {
        let AnsweredFetch { node, round, .. } = *fetch;
        let Some(state) = positions.state_mut(&partition) else { return };
        let code = error_code(data.error_code);
        let was_replica = state.read_replica.is_some_and(|(replica, _)| replica == node);
        if code != ErrorCode::None && was_replica {
            tracing::debug!(%partition, %node, %code, "reading from the leader again");
            state.read_replica = None;
            // The follower may not have all records yet, so the leader is asked.
            if code == ErrorCode::OffsetOutOfRange {
                return;
            }
        }
        if data.preferred_read_replica >= 0 {
            let replica = NodeId(data.preferred_read_replica);
            tracing::debug!(%partition, %replica, "reading from a nearer replica");
            state.read_replica = Some((replica, now + self.client.metadata_max_age));
        }
        if code == ErrorCode::OffsetOutOfRange && self.config.offset_reset != OffsetReset::Fail {
            let offset = state.fetch_at.offset;
            tracing::warn!(%partition, %offset, "offset does not exist, auto.offset.reset applies");
            state.stage = Stage::Resetting(self.config.offset_reset);
            return;
        }
        if code != ErrorCode::None {
            return fetch_failed(&partition, code, now, positions, output);
        }
        state.failures = 0;
        state.not_before = None;
        state.ends = Ends::of(&data, self.config.isolation_level);
        let Some(Records::Bytes(batches)) = data.records.filter(|records| !records.is_empty()) else {
            return;
        };
        let from = state.fetch_at;
        let next = match next_position(&partition, from.offset, &batches) {
            Ok(next) if next.offset > from.offset => next,
            Ok(_) => return,
            Err(error) => return positions.failed(&partition, error, now, output),
        };
        state.fetch_at = next;
        let token = state.token;
        let aborted = (self.config.isolation_level == IsolationLevel::ReadCommitted).then(|| {
            let aborted = data.aborted_transactions.unwrap_or_default();
            AbortedTransactions::new(
                aborted.iter().map(|one| (ProducerId(one.producer_id), Offset(one.first_offset))),
            )
        });
        let records = PartitionRecords {
            partition,
            position: from.offset,
            next_position: next.offset,
            high_watermark: Offset(data.high_watermark),
            batches,
            aborted,
            check_crcs: self.config.check_crcs,
            cursor: SharedCursor::default(),
        };
        self.fetched.push_back(Fetched { node, round, token, next_epoch: next.epoch, records });
    }

    /// Returns the requests that close all fetch sessions.
    pub(super) fn close_sessions(&mut self) -> Vec<(NodeId, FetchRequest)> {
        let sessions = std::mem::take(&mut self.sessions).into_iter();
        sessions.filter_map(|(node, session)| Some((node, session.close()?))).collect()
    }

    /// Returns the next records for the application, and moves the position after them. Records of a
    /// partition are held back until the new leader is validated (KIP-320), because they may have been
    /// truncated.
    pub(super) fn next_records(
        &mut self,
        positions: &mut Positions,
        output: &mut Output,
    ) -> Option<PartitionRecords> {
        loop {
            let at = self.fetched.iter().position(|fetched| !fetched.is_held_back(positions))?;
            let mut fetched = self.fetched.remove(at)?;
            let state = positions.state_mut(fetched.partition());
            let Some(state) = state.filter(|state| state.token == fetched.token) else {
                output.note_change();
                continue;
            };
            let (records, epoch) = match fetched.records.part_front(self.config.max_poll_records) {
                Some(front) => {
                    self.fetched.insert(at, fetched);
                    front
                }
                None => {
                    // The buffer may now have space for the next fetch.
                    output.note_change();
                    (fetched.records, fetched.next_epoch)
                }
            };
            state.position = Some(Position { offset: records.next_position, epoch });
            return Some(records);
        }
    }
}

/// Handles an error of a partition as Kafka's consumer does. Two error codes differ from `is_retriable`:
/// CORRUPT_MESSAGE is reported, because the broker would send the same damaged batch again;
/// UNKNOWN_SERVER_ERROR is retried, because it may not occur again.
fn fetch_failed(
    partition: &TopicPartition,
    code: ErrorCode,
    now: Instant,
    positions: &mut Positions,
    output: &mut Output,
) {
    let error = topic_error(&partition.to_string(), code);
    match code {
        ErrorCode::CorruptMessage => positions.report(partition, error, output),
        ErrorCode::UnknownServerError => positions.retry(partition, &error, now, output),
        _ => positions.failed(partition, error, now, output),
    }
}

#[cfg(test)]
#[path = "fetching_test.rs"]
mod tests;
