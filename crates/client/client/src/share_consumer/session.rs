//! The share session with one broker: a task that sends one request at a time, because each has the next epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use protocol::Records;
use protocol::messages::share_acknowledge_request::{self as acknowledge, ShareAcknowledgeRequest};
use protocol::messages::share_fetch_request::{self as fetch, ShareFetchRequest};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};
use types::{ColdCollect, ErrorCode, NodeId, PartitionIndex, TopicIdPartition, TopicPartition, Uuid};

use super::acknowledgements::Acknowledgements;
use super::membership::Member;
use super::records::Fetched;
use crate::admin::{Outcomes, outcome};
use crate::call::Call;
use crate::error::ClientError;

const OPEN_EPOCH: i32 = 0;
const CLOSE_EPOCH: i32 = -1;

/// The topics of a request: the partitions `$ids`, each with its acknowledgements among `$all`. Both requests have
/// the same fields in types of their own.
macro_rules! topics {
    ($request:ident, $topic:ident, $partition:ident, $ids:expr, $all:expr) => {{
        let batch = |(first_offset, last_offset, kind)| $request::AcknowledgementBatch {
            first_offset,
            last_offset,
            acknowledge_types: vec![kind],
            ..Default::default()
        };
        let topics = by_topic($ids, |id| $request::$partition {
            partition_index: id.partition.0,
            acknowledgement_batches: $all.runs(id).into_iter().map(batch).collect(),
            ..Default::default()
        });
        topics
            .map(|(topic_id, partitions)| $request::$topic { topic_id, partitions, ..Default::default() })
            .collect()
    }};
}

/// Partitions, with their names.
pub(super) type Partitions = BTreeMap<TopicIdPartition, TopicPartition>;

/// What a session does after it has sent acknowledgements.
pub(super) enum Next {
    Nothing,
    Fetch(Partitions),
    Close,
}

pub(super) type Command = (Acknowledgements, Next);

/// The result of one [`Command`].
pub(super) struct Report {
    pub(super) node: NodeId,
    pub(super) acknowledged: Outcomes<TopicIdPartition, ()>,
    /// Of [`Next::Fetch`].
    pub(super) delivery: Option<Delivery>,
}

/// The result of a fetch.
#[derive(Default)]
pub(super) struct Delivery {
    pub(super) partitions: Vec<Fetched>,
    /// When the locks expire; `None` if the broker does not tell.
    pub(super) locked_until: Option<Instant>,
    /// A refusal that another attempt does not change.
    pub(super) error: Option<ClientError>,
}

pub(super) struct Session {
    member: Arc<Member>,
    node: NodeId,
    /// Of the next request.
    epoch: i32,
    partitions: BTreeSet<TopicIdPartition>,
    /// Fetches in a row that have failed without any records.
    failures: u32,
}

impl Session {
    pub(super) fn new(member: Arc<Member>, node: NodeId) -> Self {
        Self { member, node, epoch: OPEN_EPOCH, partitions: BTreeSet::new(), failures: 0 }
    }

    /// Answers each command with one report.
    pub(super) async fn run(
        mut self,
        mut commands: mpsc::UnboundedReceiver<Command>,
        reports: mpsc::UnboundedSender<Report>,
    ) {
        while let Some((mut acknowledgements, next)) = commands.recv().await {
            let mut report = Report { node: self.node, acknowledged: Outcomes::new(), delivery: None };
            let is_fetched =
                |id: &TopicIdPartition| matches!(&next, Next::Fetch(wanted) if wanted.contains_key(id));
            let may_ride = self.epoch != OPEN_EPOCH && self.failures == 0 && !acknowledgements.renews();
            let closes = matches!(next, Next::Close);
            if closes || !acknowledgements.0.keys().all(|id| may_ride && is_fetched(id)) {
                report.acknowledged = self.acknowledge(&std::mem::take(&mut acknowledgements), closes).await;
            }
            if let Next::Fetch(wanted) = next {
                report.delivery =
                    Some(self.fetch(&wanted, &acknowledgements, &mut report.acknowledged).await);
            }
            // Fails only if the consumer is dropped.
            let _ = reports.send(report);
        }
    }

    async fn acknowledge(&mut self, all: &Acknowledgements, closes: bool) -> Outcomes<TopicIdPartition, ()> {
        if self.epoch == OPEN_EPOCH {
            // The broker has released the records of the session that is lost.
            return for_all(all, &self.verdict(ErrorCode::ShareSessionNotFound.code(), None));
        }
        let request = ShareAcknowledgeRequest {
            group_id: Some(self.member.config.group_id.clone()),
            member_id: Some(self.member.id.clone()),
            share_session_epoch: if closes { CLOSE_EPOCH } else { self.epoch },
            is_renew_ack: all.renews(),
            topics: topics!(acknowledge, AcknowledgeTopic, AcknowledgePartition, all.0.keys(), all),
            ..Default::default()
        };
        let answer = match self
            .call(&request, Duration::ZERO, |answer| (answer.error_code, answer.error_message.clone()))
            .await
        {
            Ok(answer) => answer,
            Err(error) => return for_all(all, &Err(error)),
        };
        let mut results = for_all(all, &unanswered());
        for topic in answer.responses {
            for it in topic.partitions {
                results
                    .entry(id(topic.topic_id, it.partition_index))
                    .and_modify(|result| *result = self.verdict(it.error_code, it.error_message));
            }
        }
        results
    }

    async fn fetch(
        &mut self,
        wanted: &Partitions,
        all: &Acknowledgements,
        acknowledged: &mut Outcomes<TopicIdPartition, ()>,
    ) -> Delivery {
        if self.failures > 0 {
            sleep(self.member.client.config().backoff(self.failures)).await;
        }
        let (request, mut delivery) = (self.fetch_request(wanted, all), Delivery::default());
        self.partitions = wanted.keys().copied().cold_collect();
        let answer = self
            .call(&request, self.member.config.fetch_max_wait, |answer| {
                (answer.error_code, answer.error_message.clone())
            })
            .await;
        let mut results =
            for_all(all, &answer.as_ref().map_or_else(|error| Err(error.clone()), |_| unanswered()));
        let mut errors: Vec<ClientError> = answer.as_ref().err().cloned().into_iter().collect();
        let answer = answer.unwrap_or_default();
        let lock_ms = u64::try_from(answer.acquisition_lock_timeout_ms).ok().filter(|ms| *ms > 0);
        delivery.locked_until = lock_ms.map(|ms| Instant::now() + Duration::from_millis(ms));
        for topic in answer.responses {
            for it in topic.partitions {
                let id = id(topic.topic_id, it.partition_index);
                results.entry(id).and_modify(|result| {
                    *result = self.verdict(it.acknowledge_error_code, it.acknowledge_error_message)
                });
                let Some(partition) = wanted.get(&id) else { continue };
                match (outcome(&partition.to_string(), it.error_code, it.error_message, "READ"), it.records) {
                    (Err(error), _) => errors.push(error),
                    (Ok(()), Records::Bytes(batches)) if !it.acquired_records.is_empty() => {
                        delivery.partitions.push(Fetched {
                            id,
                            partition: partition.clone(),
                            batches,
                            acquired: it.acquired_records,
                        });
                    }
                    (Ok(()), _) => {}
                }
            }
        }
        acknowledged.append(&mut results);
        self.failures = if errors.is_empty() || !delivery.partitions.is_empty() {
            0
        } else {
            self.failures.saturating_add(1)
        };
        for error in errors {
            tracing::debug!(node = %self.node, %error, "a share fetch has failed");
            self.member.is_stale.notify_one();
            // Brokers say so while the state of a partition is reset.
            let passes = error.is_retriable() || error.code() == Some(ErrorCode::UnknownServerError);
            delivery.error = delivery.error.or((!passes).then_some(error));
        }
        delivery
    }

    fn fetch_request(&self, wanted: &Partitions, all: &Acknowledgements) -> ShareFetchRequest {
        let config = &self.member.config;
        let named = wanted.keys().filter(|id| !self.partitions.contains(id) || all.0.contains_key(id));
        let forgotten =
            by_topic(self.partitions.iter().filter(|id| !wanted.contains_key(id)), |id| id.partition.0);
        ShareFetchRequest {
            group_id: Some(config.group_id.clone()),
            member_id: Some(self.member.id.clone()),
            share_session_epoch: self.epoch,
            max_wait_ms: i32::try_from(config.fetch_max_wait.as_millis()).unwrap_or(i32::MAX),
            min_bytes: config.fetch_min_bytes,
            max_bytes: config.fetch_max_bytes,
            max_records: config.max_poll_records,
            batch_size: config.max_poll_records,
            share_acquire_mode: config.acquire_mode as i8,
            topics: topics!(fetch, FetchTopic, FetchPartition, named, all),
            forgotten_topics_data: forgotten
                .map(|(topic_id, partitions)| fetch::ForgottenTopic {
                    topic_id,
                    partitions,
                    ..Default::default()
                })
                .collect(),
            ..Default::default()
        }
    }

    /// Sends a request that the broker may hold for `wait`. If it fails as a whole, the next fetch opens a new session.
    async fn call<R: Call>(
        &mut self,
        request: &R,
        wait: Duration,
        refusal: fn(&R::Response) -> (i16, Option<String>),
    ) -> Result<R::Response, ClientError> {
        let client = &self.member.fetching;
        let time_limit = client.config().request_timeout.saturating_add(wait);
        let answer =
            async { client.node(self.node).await?.begin(request, R::MAX_VERSION, time_limit).await?.await }
                .await;
        let answer = answer.and_then(|answer| {
            let (code, message) = refusal(&answer);
            self.verdict(code, message).map(|()| answer)
        });
        match answer {
            Ok(_) => self.epoch = self.epoch.checked_add(1).unwrap_or(1),
            Err(_) => (self.epoch, self.partitions) = (OPEN_EPOCH, BTreeSet::new()),
        }
        answer
    }

    fn verdict(&self, code: i16, message: Option<String>) -> Result<(), ClientError> {
        outcome(&format!("group {}", self.member.config.group_id), code, message, "READ")
    }
}

fn id(topic_id: Uuid, index: i32) -> TopicIdPartition {
    TopicIdPartition { topic_id, partition: PartitionIndex(index) }
}

fn by_topic<'a, T>(
    ids: impl Iterator<Item = &'a TopicIdPartition>,
    item: impl Fn(&TopicIdPartition) -> T,
) -> impl Iterator<Item = (Uuid, Vec<T>)> {
    let mut topics = BTreeMap::<_, Vec<_>>::new();
    ids.for_each(|id| topics.entry(id.topic_id).or_default().push(item(id)));
    topics.into_iter()
}

fn for_all(all: &Acknowledgements, result: &Result<(), ClientError>) -> Outcomes<TopicIdPartition, ()> {
    all.0.keys().map(|id| (*id, result.clone())).cold_collect()
}

fn unanswered() -> Result<(), ClientError> {
    Err(ClientError::Malformed { api: "ShareAcknowledge", reason: "no answer for a partition".to_owned() })
}
