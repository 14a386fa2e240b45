//! Fetches from one broker of the source, as a consumer with `read_uncommitted`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use net::client::ApiConnection;
use protocol::Records;
use protocol::link_codes::LinkState;
use protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic, ForgottenTopic};
use protocol::messages::fetch_response::FetchResponse;
use protocol::messages::offset_for_leader_epoch_request::{
    OffsetForLeaderEpochRequest, OffsetForLeaderPartition, OffsetForLeaderTopic,
};
use replication::follower::{FetchPlan, FetchPosition, FetchSession};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until, timeout};
use types::{
    ErrorCode, LeaderEpoch, Mutex, NodeId, Offset, PartitionIndex, TopicIdPartition, TopicPartition, Uuid,
};

use super::entry::{Assigned, Entry, Hold, Phase};
use crate::Links;
use crate::link::Link;
use crate::refusal::Refusal;
use crate::source::{EARLIEST, LATEST, Source, list_offsets};

const PAUSED_WAIT: Duration = Duration::from_millis(500);
const RETRY_PAUSE: Duration = Duration::from_secs(1);
const CONFIRM_INTERVAL: Duration = Duration::from_secs(1);
/// After a longer pause, a source without topic ids may have deleted a topic and filled it again, without an error in between.
const UNSEEN_MAX: Duration = Duration::from_secs(3);
/// Far apart, a partition gets this much for each round trip.
const PARTITION_BYTES: u64 = 4 << 20;
const RESPONSE_BYTES: u64 = 16 << 20;
/// The last version of Fetch that names topics.
const NAMES_VERSION: i16 = 12;

/// The partitions that one broker of the source leads.
pub(super) struct Fetcher {
    links: Arc<Links>,
    link: Arc<Link>,
    source: Arc<Source>,
    /// Until when the link's fetchers on this broker have used up `bytes.per.second`.
    throttled_until: Arc<Mutex<Instant>>,
    leader: NodeId,
    entries: BTreeMap<TopicIdPartition, Entry>,
    /// Our topic ids, by the source's names and by its ids.
    by_name: BTreeMap<String, Uuid>,
    by_id: BTreeMap<Uuid, Uuid>,
    session: FetchSession,
    /// Those that need a question to the source before their next fetch.
    to_ask: BTreeSet<TopicIdPartition>,
    delayed: BTreeMap<TopicIdPartition, Instant>,
    confirmed_at: Instant,
}

impl Fetcher {
    pub(super) fn new(
        links: Arc<Links>,
        link: Arc<Link>,
        (source, throttled_until): (Arc<Source>, Arc<Mutex<Instant>>),
        leader: NodeId,
    ) -> Self {
        Self {
            links,
            link,
            source,
            throttled_until,
            leader,
            entries: BTreeMap::new(),
            by_name: BTreeMap::new(),
            by_id: BTreeMap::new(),
            session: FetchSession::default(),
            to_ask: BTreeSet::new(),
            delayed: BTreeMap::new(),
            confirmed_at: Instant::now(),
        }
    }

    /// Fetches until the sender is dropped.
    pub(super) async fn run(mut self, mut assigned: watch::Receiver<Vec<Assigned>>) {
        let (mut connection, mut is_lost) = (None, false);
        assigned.mark_changed();
        while let Ok(has_changed) = assigned.has_changed() {
            if has_changed {
                self.assign(&assigned.borrow_and_update());
            }
            let outcome;
            (self, outcome) = match self.connection(&mut connection).await {
                Ok(leader) => self.round(leader, &mut assigned).await,
                Err(refusal) => (self, Err(refusal)),
            };
            match (outcome, std::mem::take(&mut is_lost)) {
                (Ok(()), false) => {}
                (Ok(()), true) => {
                    tracing::info!(link = self.link.name, broker = %self.leader, "the source responds again")
                }
                (Err(reason), was_lost) => {
                    if !was_lost {
                        tracing::warn!(link = self.link.name, broker = %self.leader, %reason, "mirrors are not copied until the source responds");
                    }
                    (connection, is_lost) = (None, true);
                    self.entries
                        .values()
                        .for_each(|it| it.assigned.copy.state.lock().wait.clone_from(&reason.reason));
                    self.check_again();
                    self.link.is_stale.notify_one();
                    sleep(RETRY_PAUSE).await;
                }
            }
        }
    }

    async fn connection<'a>(
        &mut self,
        known: &'a mut Option<ApiConnection>,
    ) -> Result<&'a ApiConnection, Refusal> {
        if known.as_ref().is_none_or(ApiConnection::is_closed) {
            *known = Some(self.source.connect(&self.source.address(self.leader)?).await?);
            self.check_again();
        }
        Ok(known.as_ref().expect("it was opened"))
    }

    fn assign(&mut self, assigned: &[Assigned]) {
        let mut before = std::mem::take(&mut self.entries);
        (self.by_name, self.by_id) = Default::default();
        for it in assigned {
            let (id, name) = (it.copy.partition.id(), it.copy.partition.name());
            let known = before.remove(&id).filter(|entry| entry.assigned == *it);
            self.entries.insert(id, known.unwrap_or_else(|| Entry::new(it.clone())));
            self.by_name.insert(name.topic.to_string(), id.topic_id);
            self.by_id.insert(it.source_id, id.topic_id);
        }
        before.keys().for_each(|id| self.session.forget(id));
        self.place_all();
    }

    fn check_again(&mut self) {
        self.entries.values_mut().for_each(|entry| entry.phase = Phase::Unchecked);
        self.place_all();
    }

    /// Begins a new session, so that no request has to name a partition that has left.
    fn place_all(&mut self) {
        self.session.begin_anew();
        (self.to_ask, self.delayed, self.confirmed_at) = (BTreeSet::new(), BTreeMap::new(), Instant::now());
        Vec::from_iter(self.entries.keys().copied()).into_iter().for_each(|id| self.place(id, Ok(())));
    }

    /// Decides what happens next to a partition, after this outcome of its last step.
    fn place(&mut self, id: TopicIdPartition, outcome: Result<(), Hold>) {
        let Some(entry) = self.entries.get_mut(&id) else { return };
        let copy = entry.assigned.copy.clone();
        match (outcome, entry.phase) {
            (Ok(()), Phase::Fetching(_)) if entry.is_ahead_of_replicas() => {
                "the replicas in this cluster have to catch up".clone_into(&mut copy.state.lock().wait);
            }
            (Ok(()), Phase::Fetching(_)) => {
                let (leader_epoch, fetch_offset) = (entry.assigned.source_epoch, entry.end().fetch_offset());
                return self.session.fetch(
                    id,
                    FetchPosition { leader_epoch, fetch_offset, last_epoch: None, log_start: Offset(-1) },
                );
            }
            (Ok(()), _) => {
                self.to_ask.insert(id);
                return self.session.forget(&id);
            }
            (Err(hold), _) => {
                let mut state = copy.state.lock();
                state.wait = match hold {
                    Hold::Fault(fault) => state.fault.insert(fault).to_string(),
                    Hold::Refused(refusal) => format!("the source answers {refusal}"),
                    Hold::Local(reason) => reason,
                };
                entry.phase = Phase::Unchecked;
                self.link.is_stale.notify_one();
            }
        }
        self.delayed.insert(id, Instant::now() + entry.next_backoff());
        self.session.forget(&id);
    }

    /// Asks what has to be asked, and fetches once.
    async fn round(
        mut self,
        leader: &ApiConnection,
        assigned: &mut watch::Receiver<Vec<Assigned>>,
    ) -> (Self, Result<(), Refusal>) {
        if self.by_id.contains_key(&Uuid::default()) && self.confirmed_at.elapsed() > UNSEEN_MAX {
            self.check_again();
        }
        let now = Instant::now();
        for id in Vec::from_iter(self.delayed.iter().filter(|(_, until)| **until <= now).map(|(id, _)| *id)) {
            self.delayed.remove(&id);
            self.place(id, Ok(()));
        }
        if !self.to_ask.is_empty() {
            match self.ask(leader).await {
                Ok(answers) => self = self.at_disk(move |this| this.take_answers(answers)).await,
                Err(refusal) => return (self, Err(refusal)),
            }
        }
        let due = self.delayed.values().min().map(|until| until.saturating_duration_since(now));
        let idle = linking::fetch_wait(self.entries.len(), self.confirmed_at.elapsed());
        let wait = if self.to_ask.is_empty() { due.unwrap_or(idle).min(idle) } else { Duration::ZERO };
        let Some(plan) = self.session.plan() else {
            _ = timeout(wait, assigned.clone().changed()).await;
            return (self, Ok(()));
        };
        let response = match self.fetch(leader, plan, wait).await {
            Ok(response) => response,
            Err(refusal) => return (self, Err(refusal)),
        };
        // A paused link copies nothing more, also before its driver has ended this fetcher.
        let is_paused = self
            .links
            .image()
            .links
            .by_id(self.link.id)
            .is_none_or(|it| it.state != LinkState::Mirroring.code());
        if is_paused || assigned.has_changed().is_err() {
            // The source takes this answer for delivered.
            self.session.reset();
            _ = timeout(PAUSED_WAIT, assigned.clone().changed()).await;
            return (self, Ok(()));
        }
        let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
        let bytes: usize = partitions.map(|it| it.records.as_ref().map_or(0, Records::len)).sum();
        match bytes == 0 && self.confirmed_at.elapsed() < CONFIRM_INTERVAL / 2 {
            true => self.take(response),
            false => self = self.at_disk(move |this| this.take(response)).await,
        }
        if let rate @ 1.. = self.source.settings.bytes_per_second {
            let until = {
                let mut until = self.throttled_until.lock();
                *until = now.max(*until) + Duration::from_secs_f64(bytes as f64 / rate as f64);
                *until
            };
            sleep_until(until).await;
        }
        (self, Ok(()))
    }

    async fn at_disk(mut self, work: impl FnOnce(&mut Self) + Send + 'static) -> Self {
        let blocking = self.links.broker.partitions().blocking();
        blocking
            .run(move || {
                work(&mut self);
                self
            })
            .await
    }

    async fn ask(&mut self, leader: &ApiConnection) -> Result<Answers, Refusal> {
        let (mut topics, mut refused) = (Vec::<OffsetForLeaderTopic>::new(), Vec::new());
        for id in &self.to_ask {
            let entry = self.entries.get_mut(id).expect("only entries are placed");
            let (name, source_epoch) = (entry.partition().name().clone(), entry.assigned.source_epoch);
            if entry.phase == Phase::OutOfRange {
                refused.push((name, source_epoch));
            } else if let Some(epoch) = entry.begin_check() {
                if topics.last().is_none_or(|it| *it.topic != *name.topic) {
                    topics.push(OffsetForLeaderTopic { topic: name.topic.to_string(), ..Default::default() });
                }
                let (partition, current_leader_epoch, leader_epoch) =
                    (name.partition.0, source_epoch.0, epoch.0);
                let asked = OffsetForLeaderPartition {
                    partition,
                    current_leader_epoch,
                    leader_epoch,
                    ..Default::default()
                };
                topics.last_mut().expect("it was added").partitions.push(asked);
            }
        }
        let mut answers = Answers::default();
        // Some services of other makers lack this request. The comparison of the last batch remains.
        if !topics.is_empty() && leader.version::<OffsetForLeaderEpochRequest>(i16::MAX).is_ok() {
            for topic in leader
                .call(&OffsetForLeaderEpochRequest { replica_id: -1, topics, ..Default::default() })
                .await?
                .topics
            {
                for it in topic.partitions {
                    let end = Refusal::check(it.error_code)
                        .map(|()| (LeaderEpoch(it.leader_epoch), Offset(it.end_offset)));
                    answers.epoch_ends.insert(TopicPartition::new(&*topic.topic, it.partition), end);
                }
            }
        }
        if !refused.is_empty() {
            answers.starts = list_offsets(leader, &refused, EARLIEST).await?;
            answers.ends = list_offsets(leader, &refused, LATEST).await?;
        }
        Ok(answers)
    }

    fn take_answers(&mut self, mut answers: Answers) {
        let (partitions, now_ms) = (self.links.broker.partitions().clone(), self.links.now_ms());
        for id in std::mem::take(&mut self.to_ask) {
            let entry = self.entries.get_mut(&id).expect("only entries are placed");
            let name = entry.partition().name().clone();
            let listed = |all: &mut Listed| {
                all.remove(&name).unwrap_or_else(|| Err(Refusal::unavailable("without the partition")))
            };
            let outcome = match (entry.phase, listed(&mut answers.starts), listed(&mut answers.ends)) {
                (Phase::OutOfRange, Ok(start), Ok(end)) => entry.fit(&partitions, start, end),
                (Phase::OutOfRange, Err(refusal), _) | (Phase::OutOfRange, _, Err(refusal)) => {
                    Err(refusal.into())
                }
                _ => entry.check(answers.epoch_ends.remove(&name), now_ms),
            };
            self.place(id, outcome);
        }
    }

    async fn fetch(
        &self,
        leader: &ApiConnection,
        plan: FetchPlan,
        wait: Duration,
    ) -> Result<FetchResponse, Refusal> {
        let limit = |bytes: u64| match self.source.settings.bytes_per_second {
            0 => bytes as i32,
            rate => rate.min(bytes) as i32,
        };
        let named = |id: &TopicIdPartition| {
            (self.entries[id].partition().name().topic.to_string(), self.entries[id].assigned.source_id)
        };
        let topics = plan.partitions.chunk_by(|a, b| a.0.topic_id == b.0.topic_id).map(|of_topic| {
            let partitions = of_topic.iter().map(|(id, position)| FetchPartition {
                partition: id.partition.0,
                current_leader_epoch: position.leader_epoch.0,
                fetch_offset: position.fetch_offset.0,
                partition_max_bytes: limit(PARTITION_BYTES),
                ..Default::default()
            });
            let (topic, topic_id) = named(&of_topic[0].0);
            FetchTopic { topic, topic_id, partitions: partitions.collect(), ..Default::default() }
        });
        let forgotten = plan.forgotten.chunk_by(|a, b| a.topic_id == b.topic_id).map(|of_topic| {
            let (topic, topic_id) = named(&of_topic[0]);
            ForgottenTopic {
                topic,
                topic_id,
                partitions: of_topic.iter().map(|id| id.partition.0).collect(),
                ..Default::default()
            }
        });
        let request = FetchRequest {
            max_wait_ms: wait.as_millis() as i32,
            min_bytes: 1,
            max_bytes: limit(RESPONSE_BYTES),
            session_id: plan.session_id,
            session_epoch: plan.session_epoch,
            topics: topics.collect(),
            forgotten_topics_data: forgotten.collect(),
            ..Default::default()
        };
        let newest =
            if self.by_id.contains_key(&Uuid::default()) { NAMES_VERSION } else { FetchRequest::MAX_VERSION };
        let response = leader.call_at(&request, leader.version::<FetchRequest>(newest)?).await?;
        // The source has a quota for the link's user, and reads nothing more from the connection for that long (KIP-219).
        if let ms @ 1.. = response.throttle_time_ms {
            sleep(Duration::from_millis(ms.min(60_000).unsigned_abs().into())).await;
        }
        match Refusal::check(response.error_code) {
            Err(refusal) if plan.session_epoch == 0 && plan.session_id == 0 => Err(refusal),
            _ => Ok(response),
        }
    }

    fn take(&mut self, response: FetchResponse) {
        if response.error_code != ErrorCode::None.code() {
            return self.session.reset();
        }
        self.session.accept(response.session_id);
        let (partitions, now_ms) = (self.links.broker.partitions().clone(), self.links.now_ms());
        for topic in response.responses {
            let Some(topic_id) =
                self.by_name.get(&topic.topic).or_else(|| self.by_id.get(&topic.topic_id)).copied()
            else {
                continue;
            };
            for data in topic.partitions {
                let id = TopicIdPartition { topic_id, partition: PartitionIndex(data.partition_index) };
                let Some(entry) = self.entries.get_mut(&id).filter(|_| self.session.is_fetched(&id)) else {
                    continue;
                };
                let taken = entry.take(&partitions, data, now_ms);
                if let Ok(bytes @ 1..) = taken {
                    self.link.copied_bytes.fetch_add(bytes as u64, Ordering::Relaxed);
                    self.session.note_served(id);
                }
                self.place(id, taken.map(drop));
            }
        }
        if response.throttle_time_ms == 0 && self.confirmed_at.elapsed() >= CONFIRM_INTERVAL {
            self.confirmed_at = Instant::now();
            let fetched = self.entries.iter().filter(|(id, _)| self.session.is_fetched(id));
            let held: Vec<_> = fetched
                .filter_map(|(id, entry)| Some((*id, entry.confirm(&partitions, now_ms).err()?)))
                .collect();
            held.into_iter().for_each(|(id, hold)| self.place(id, Err(hold)));
        }
    }
}

type Listed = BTreeMap<TopicPartition, Result<Offset, Refusal>>;

/// What the source has said about the partitions that are not fetched.
#[derive(Default)]
struct Answers {
    epoch_ends: BTreeMap<TopicPartition, Result<(LeaderEpoch, Offset), Refusal>>,
    starts: Listed,
    ends: Listed,
}
