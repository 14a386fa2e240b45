//! Fetch sessions, with which requests and responses contain only changes (KIP-227).
//!
//! A request without a session contains all partitions, and the response may open a session. Later requests
//! contain only partitions that are new or have another position, and those that the broker should remove
//! from the session. Responses omit partitions without changes.

use std::collections::BTreeMap;

use protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic, ForgottenTopic};
use protocol::messages::fetch_response::{FetchResponse, PartitionData};
use types::{ErrorCode, Offset, TopicPartition, Uuid};

use crate::consumer::IsolationLevel;
use crate::error::{ClientError, error_code};

/// Where a partition ends.
#[derive(Clone, Copy, Debug)]
pub(super) struct Ends {
    pub(super) high_watermark: Offset,
    /// For this consumer: with `read_committed`, the last stable offset.
    pub(super) readable: Offset,
}

impl Ends {
    /// `None` if the response has an error for the partition.
    pub(super) fn of(data: &PartitionData, level: IsolationLevel) -> Option<Self> {
        let is_stable = level == IsolationLevel::ReadCommitted && data.last_stable_offset >= 0;
        let readable = Offset(if is_stable { data.last_stable_offset } else { data.high_watermark });
        (data.error_code == 0).then_some(Self { high_watermark: Offset(data.high_watermark), readable })
    }
}

/// The fetch session with one broker.
#[derive(Debug, Default)]
pub(super) struct FetchSession {
    /// The session id; 0 if there is no session.
    id: i32,
    /// The epoch of the next request; 0 requests a new session instead of the current one.
    epoch: i32,
    /// The partitions that the broker has in the session.
    told: BTreeMap<TopicPartition, (Uuid, FetchPartition)>,
    /// The broker tells them once, perhaps in a response that a seek or a new assignment has outdated.
    ends: BTreeMap<TopicPartition, Option<Ends>>,
    /// Whether the request in flight contains only changes.
    is_incremental: bool,
}

impl FetchSession {
    /// Adds the changes to `request`. `wanted` are all partitions to read, in the order in which the response
    /// should contain them.
    pub(super) fn fill(
        &mut self,
        request: &mut FetchRequest,
        wanted: Vec<(TopicPartition, Uuid, FetchPartition)>,
    ) {
        let names_by_id =
            |told: &BTreeMap<_, (Uuid, FetchPartition)>| told.values().all(|(id, _)| !id.is_zero());
        let is_by_id = wanted.iter().all(|(_, id, _)| !id.is_zero());
        if is_by_id != names_by_id(&self.told) {
            self.epoch = 0;
        }
        self.is_incremental = self.id != 0 && self.epoch != 0;
        (request.session_id, request.session_epoch) = (self.id, self.epoch);
        if !self.is_incremental {
            self.ends.clear();
        }
        let mut known = std::mem::take(&mut self.told);
        for (partition, id, fetch) in wanted {
            let before = known.remove(&partition);
            let is_new_topic = before.as_ref().is_some_and(|(known_id, _)| *known_id != id);
            if is_new_topic && let Some((old_id, _)) = &before {
                self.forget(request, &partition, *old_id);
            }
            if !self.is_incremental || is_new_topic || before.is_none_or(|(_, told)| told != fetch) {
                name(&mut request.topics, &partition, id, fetch.clone());
            }
            self.told.insert(partition, (id, fetch));
        }
        for (partition, (id, _)) in known {
            self.forget(request, &partition, id);
        }
    }

    fn forget(&mut self, request: &mut FetchRequest, partition: &TopicPartition, id: Uuid) {
        self.ends.remove(partition);
        if !self.is_incremental {
            return;
        }
        let topics = &mut request.forgotten_topics_data;
        match topics.last_mut().filter(|last| last.topic == *partition.topic && last.topic_id == id) {
            Some(last) => last.partitions.push(partition.partition.0),
            None => topics.push(ForgottenTopic {
                topic: partition.topic.to_string(),
                topic_id: id,
                partitions: vec![partition.partition.0],
                ..ForgottenTopic::default()
            }),
        }
    }

    /// Updates the session after a response. Returns an error if the response has one for the whole request.
    pub(super) fn answered(&mut self, answer: FetchResponse) -> Result<FetchResponse, ClientError> {
        let code = error_code(answer.error_code);
        if code != ErrorCode::None {
            return Err(ClientError::Server { api: "Fetch", code });
        }
        (self.id, self.epoch) = match answer.session_id {
            0 => (0, 0),
            // After the highest epoch, the next one is 1, because 0 would open a new session.
            id => (id, self.epoch.checked_add(1).unwrap_or(1)),
        };
        Ok(answer)
    }

    pub(super) fn note_ends(&mut self, partition: TopicPartition, ends: Option<Ends>) {
        self.ends.insert(partition, ends);
    }

    /// The ends of a partition that the last response omits.
    pub(super) fn ends(&self, partition: &TopicPartition) -> Option<Ends> {
        *self.ends.get(partition)?
    }

    /// Whether the last response omits partitions without changes.
    pub(super) const fn is_incremental(&self) -> bool {
        self.is_incremental
    }

    /// Returns the request that closes the session; `None` if there is no session.
    pub(super) fn close(self) -> Option<FetchRequest> {
        let (session_id, session_epoch) = (self.id, FINAL_EPOCH);
        (session_id != 0).then(|| FetchRequest { session_id, session_epoch, ..FetchRequest::default() })
    }

    /// Ends the session after an error, because its state on the broker is unknown. The next request contains
    /// all partitions. If the old session may still exist, this request also closes it.
    pub(super) fn end(&mut self, error: &ClientError) {
        if error.code() == Some(ErrorCode::FetchSessionIdNotFound) {
            self.id = 0;
        }
        self.epoch = 0;
        self.told.clear();
    }
}

/// The epoch that closes a session.
const FINAL_EPOCH: i32 = -1;

/// Adds a partition to the last topic if it belongs to it, otherwise to a new one. This keeps the order of
/// the partitions.
fn name(topics: &mut Vec<FetchTopic>, partition: &TopicPartition, id: Uuid, fetch: FetchPartition) {
    match topics.last_mut().filter(|last| last.topic == *partition.topic && last.topic_id == id) {
        Some(last) => last.partitions.push(fetch),
        None => topics.push(FetchTopic {
            topic: partition.topic.to_string(),
            topic_id: id,
            partitions: vec![fetch],
            ..FetchTopic::default()
        }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ID: Uuid = Uuid::from_halves(1, 1);

    fn wanted(places: &[(i32, i64)]) -> Vec<(TopicPartition, Uuid, FetchPartition)> {
        let fetch =
            |partition, fetch_offset| FetchPartition { partition, fetch_offset, ..FetchPartition::default() };
        let places = places.iter();
        places.map(|(index, offset)| (TopicPartition::new("t", *index), ID, fetch(*index, *offset))).collect()
    }

    /// The session id, the epoch, the partitions with their offsets, and the partitions to remove from the
    /// session.
    type Asked = (i32, i32, Vec<(i32, i64)>, Vec<i32>);

    fn ask(session: &mut FetchSession, places: &[(i32, i64)]) -> Asked {
        let mut request = FetchRequest::default();
        session.fill(&mut request, wanted(places));
        asked(&request)
    }

    fn asked(request: &FetchRequest) -> Asked {
        let named = request.topics.iter().flat_map(|topic| &topic.partitions);
        let forgotten = request.forgotten_topics_data.iter().flat_map(|topic| topic.partitions.clone());
        (
            request.session_id,
            request.session_epoch,
            named.map(|it| (it.partition, it.fetch_offset)).collect(),
            forgotten.collect(),
        )
    }

    fn answer(session: &mut FetchSession, session_id: i32) {
        let answer = FetchResponse { session_id, ..FetchResponse::default() };
        session.answered(answer).expect("no error");
    }

    #[test]
    fn in_a_session_only_changes_are_named() {
        let mut session = FetchSession::default();
        assert_eq!(ask(&mut session, &[(0, 5), (1, 5)]), (0, 0, vec![(0, 5), (1, 5)], vec![]));
        answer(&mut session, 77);
        assert!(!session.is_incremental());
        assert_eq!(ask(&mut session, &[(1, 5), (0, 9)]), (77, 1, vec![(0, 9)], vec![]));
        answer(&mut session, 77);
        assert!(session.is_incremental());
        assert_eq!(ask(&mut session, &[(2, 0), (1, 5)]), (77, 2, vec![(2, 0)], vec![0]));
        answer(&mut session, 77);
        assert_eq!(ask(&mut session, &[(2, 0), (1, 5)]), (77, 3, vec![], vec![]));
    }

    #[test]
    fn without_a_session_everything_is_named_every_time() {
        let mut session = FetchSession::default();
        for _ in 0..3 {
            assert_eq!(ask(&mut session, &[(0, 5)]), (0, 0, vec![(0, 5)], vec![]));
            answer(&mut session, 0);
        }
    }

    #[test]
    fn after_an_error_everything_is_named_and_the_old_session_closed() {
        let mut session = FetchSession::default();
        ask(&mut session, &[(0, 5)]);
        answer(&mut session, 77);
        let error = ClientError::Server { api: "Fetch", code: ErrorCode::InvalidFetchSessionEpoch };
        session.end(&error);
        assert_eq!(ask(&mut session, &[(0, 5), (1, 1)]), (77, 0, vec![(0, 5), (1, 1)], vec![]));
        answer(&mut session, 78);
        assert_eq!(ask(&mut session, &[(0, 5), (1, 1)]), (78, 1, vec![], vec![]));
        session.end(&ClientError::Server { api: "Fetch", code: ErrorCode::FetchSessionIdNotFound });
        assert_eq!(ask(&mut session, &[(0, 5)]), (0, 0, vec![(0, 5)], vec![]));
    }

    #[test]
    fn a_topic_of_the_same_name_is_another_one() {
        let mut session = FetchSession::default();
        ask(&mut session, &[(0, 5)]);
        answer(&mut session, 77);
        let mut request = FetchRequest::default();
        let (partition, _, fetch) = wanted(&[(0, 5)]).remove(0);
        session.fill(&mut request, vec![(partition, Uuid::from_halves(2, 2), fetch)]);
        assert_eq!(asked(&request), (77, 1, vec![(0, 5)], vec![0]));
        assert_eq!(request.forgotten_topics_data[0].topic_id, ID);
        assert_eq!(request.topics[0].topic_id, Uuid::from_halves(2, 2));
    }
}
