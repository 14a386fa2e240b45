//! The share session with one broker. One request is in flight at a time, because each has the next epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use protocol::Records;
use protocol::messages::share_acknowledge_request::{self as acknowledge, ShareAcknowledgeRequest};
use protocol::messages::share_acknowledge_response::ShareAcknowledgeResponse;
use protocol::messages::share_fetch_request::{self as fetch, ShareFetchRequest};
use protocol::messages::share_fetch_response::ShareFetchResponse;
use tokio::time::Instant;
use types::{ErrorCode, NodeId, PartitionIndex, TopicIdPartition, TopicPartition, Uuid};

use crate::admin::{Outcomes, outcome};
use crate::error::ClientError;
use crate::error_subject::ErrorSubject;
use crate::share_consumer::acknowledgements::Acknowledgements;
use crate::share_consumer::config::ShareConsumerConfig;
use crate::share_consumer::records::Fetched;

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
pub(crate) type Partitions = BTreeMap<TopicIdPartition, TopicPartition>;

/// What a session does after it has sent acknowledgements.
#[derive(Clone)]
pub(crate) enum Next {
    Nothing,
    Fetch(Partitions),
    Close,
}

pub(crate) type Command = (Acknowledgements, Next);

/// The result of one [`Command`].
pub(crate) struct Report {
    pub(crate) node: NodeId,
    pub(crate) acknowledged: Outcomes<TopicIdPartition, ()>,
    /// Of [`Next::Fetch`].
    pub(crate) delivery: Option<Delivery>,
}

/// The result of a fetch.
#[derive(Default)]
pub(crate) struct Delivery {
    pub(crate) partitions: Vec<Fetched>,
    /// When the locks expire; `None` if the broker does not tell.
    pub(crate) locked_until: Option<Instant>,
    /// A refusal that another attempt does not change.
    pub(crate) error: Option<ClientError>,
    /// Whether the fetch had any error, so that the leaders should be looked up again.
    pub(crate) doubts_leaders: bool,
}

pub(crate) struct Session<'a> {
    config: &'a ShareConsumerConfig,
    member_id: &'a str,
    /// The epoch of the next request.
    epoch: i32,
    partitions: BTreeSet<TopicIdPartition>,
    /// Fetches in a row that have failed without any records. The pause before the next fetch grows with them.
    pub(crate) failures: u32,
}

impl<'a> Session<'a> {
    pub(crate) fn new(config: &'a ShareConsumerConfig, member_id: &'a str) -> Self {
        Self { config, member_id, epoch: OPEN_EPOCH, partitions: BTreeSet::new(), failures: 0 }
    }

    /// Whether a command needs a ShareAcknowledge. Otherwise its acknowledgements, if it has any, go into its ShareFetch.
    pub(crate) fn needs_acknowledge(&self, all: &Acknowledgements, next: &Next) -> bool {
        let is_fetched = |id| matches!(next, Next::Fetch(wanted) if wanted.contains_key(id));
        let may_ride = self.epoch != OPEN_EPOCH && self.failures == 0 && !all.renews();
        matches!(next, Next::Close) || !all.0.keys().all(|id| may_ride && is_fetched(id))
    }

    /// # Errors
    /// SHARE_SESSION_NOT_FOUND if the session is lost: the broker has released its records.
    pub(crate) fn acknowledge_request(
        &self,
        all: &Acknowledgements,
        next: &Next,
    ) -> Result<ShareAcknowledgeRequest, ClientError> {
        if self.epoch == OPEN_EPOCH {
            self.verdict(ErrorCode::ShareSessionNotFound.code(), None)?;
        }
        Ok(ShareAcknowledgeRequest {
            group_id: Some(self.config.group_id.clone()),
            member_id: Some(self.member_id.to_owned()),
            share_session_epoch: if matches!(next, Next::Close) { CLOSE_EPOCH } else { self.epoch },
            is_renew_ack: all.renews(),
            topics: topics!(acknowledge, AcknowledgeTopic, AcknowledgePartition, all.0.keys(), all),
            ..Default::default()
        })
    }

    /// Returns the result for each partition of `all`.
    pub(crate) fn handle_acknowledge(
        &mut self,
        all: &Acknowledgements,
        answer: Result<ShareAcknowledgeResponse, ClientError>,
    ) -> Outcomes<TopicIdPartition, ()> {
        let answer = answer.and_then(|it| self.verdict(it.error_code, it.error_message.clone()).map(|()| it));
        self.advance(answer.as_ref().err());
        let answer = match answer {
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

    pub(crate) fn fetch_request(&self, wanted: &Partitions, all: &Acknowledgements) -> ShareFetchRequest {
        let config = self.config;
        let named = wanted.keys().filter(|id| !self.partitions.contains(id) || all.0.contains_key(id));
        let forgotten =
            by_topic(self.partitions.iter().filter(|id| !wanted.contains_key(id)), |id| id.partition.0);
        ShareFetchRequest {
            group_id: Some(config.group_id.clone()),
            member_id: Some(self.member_id.to_owned()),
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

    /// Returns the records, and the result for each partition of `all`.
    pub(crate) fn handle_fetch(
        &mut self,
        wanted: &Partitions,
        all: &Acknowledgements,
        answer: Result<ShareFetchResponse, ClientError>,
        now: Instant,
    ) -> (Delivery, Outcomes<TopicIdPartition, ()>) {
        let answer = answer.and_then(|it| self.verdict(it.error_code, it.error_message.clone()).map(|()| it));
        self.partitions = wanted.keys().copied().collect();
        self.advance(answer.as_ref().err());
        let mut delivery = Delivery::default();
        let mut results =
            for_all(all, &answer.as_ref().map_or_else(|error| Err(error.clone()), |_| unanswered()));
        let mut errors: Vec<ClientError> = answer.as_ref().err().cloned().into_iter().collect();
        let answer = answer.unwrap_or_default();
        let lock_ms = u64::try_from(answer.acquisition_lock_timeout_ms).ok().filter(|ms| *ms > 0);
        delivery.locked_until = lock_ms.map(|ms| now + Duration::from_millis(ms));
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
        self.failures = if errors.is_empty() || !delivery.partitions.is_empty() {
            0
        } else {
            self.failures.saturating_add(1)
        };
        for error in errors {
            tracing::debug!(%error, "a share fetch has failed");
            delivery.doubts_leaders = true;
            // Brokers say so while the state of a partition is reset.
            let passes = error.is_retriable() || error.code() == Some(ErrorCode::UnknownServerError);
            delivery.error = delivery.error.or((!passes).then_some(error));
        }
        (delivery, results)
    }

    /// Goes to the next epoch. After a request that has failed as a whole, the next fetch opens a new session.
    fn advance(&mut self, failure: Option<&ClientError>) {
        match failure {
            None => self.epoch = self.epoch.checked_add(1).unwrap_or(1),
            Some(_) => (self.epoch, self.partitions) = (OPEN_EPOCH, BTreeSet::new()),
        }
    }

    fn verdict(&self, code: i16, message: Option<String>) -> Result<(), ClientError> {
        outcome(&ErrorSubject::Group(&self.config.group_id).to_string(), code, message, "READ")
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
    all.0.keys().map(|id| (*id, result.clone())).collect()
}

fn unanswered() -> Result<(), ClientError> {
    Err(ClientError::malformed("ShareAcknowledge", "no response for a partition".to_owned()))
}
