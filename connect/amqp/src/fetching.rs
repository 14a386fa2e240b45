//! Reads for the views: at once where records are known to be, and with a wait at the ends of partitions.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use amqp_model::{Extent, Message, Place, Record, Server, Stored};
use client::admin::Admin;
use client::consumer::PartitionRecords;
use client::{AutoCreate, ClientError, ErrorCode, NodeId, Offset, PartitionIndex, TopicPartition, Uuid};
use connector::Fault;
use io::TaskSet;
use tokio::time::{sleep, timeout};

use crate::hub::Hub;
use crate::keeping::tick_time;
use crate::topics::{Topics, own_client};

/// Each has its own connections.
pub(crate) const READERS: usize = 2;
const FETCH_BYTES: i32 = 1 << 20;
/// What a compressed batch has beyond this is fetched again.
const DECODED_BYTES_MAX: usize = 4 << 20;
/// Enough for the marker of a transaction that was just committed.
const READ_WAIT: Duration = Duration::from_millis(50);
/// A partition that is newly watched waits so long at most for the next request to its leader.
const WATCH_WAIT: Duration = Duration::from_millis(250);
const RETRY_TIME: Duration = Duration::from_millis(200);
/// A broker that is slower may be dead, and its partitions may have other leaders by now.
const ANSWER_TIME: Duration = Duration::from_secs(10);

#[derive(Clone)]
struct Fetcher {
    hub: Arc<Hub>,
    topics: Arc<Topics>,
    admin: Admin,
}

pub(crate) async fn read(hub: Arc<Hub>, topics: Arc<Topics>) -> Fault {
    let fetcher = Fetcher::new(hub, topics);
    loop {
        let Some(place) = fetcher.hub.with(Server::next_read) else {
            fetcher.hub.reads.notified().await;
            continue;
        };
        let places = std::slice::from_ref(&place);
        if fetcher.leader(&place).is_none() {
            fetcher.find_leaders(places).await;
        }
        if !fetcher.fetch(fetcher.leader(&place), places, READ_WAIT).await.has_records {
            fetcher.hub.with(|server| server.read(&place, Vec::new(), place.offset));
        }
    }
}

/// One request at a time to each leader.
pub(crate) async fn watch(hub: Arc<Hub>, topics: Arc<Topics>) -> Fault {
    let (fetcher, mut requests, mut asked) = (Fetcher::new(hub, topics), TaskSet::new(), BTreeSet::new());
    loop {
        let mut by_leader = BTreeMap::<_, Vec<Place>>::new();
        for place in fetcher.hub.look(Server::watched) {
            by_leader.entry(fetcher.leader(&place)).or_default().push(place);
        }
        for (leader, places) in by_leader.into_iter().filter(|(leader, _)| asked.insert(*leader)) {
            let fetcher = fetcher.clone();
            requests.spawn(async move {
                if fetcher.fetch(leader, &places, WATCH_WAIT).await.has_failed {
                    sleep(RETRY_TIME).await;
                }
                leader
            });
        }
        tokio::select! {
            biased;
            Some(ended) = requests.join_next() => match ended {
                Ok(leader) => _ = asked.remove(&leader),
                Err(panic) => return Fault::panicked(panic),
            },
            () = sleep(tick_time(&fetcher.hub).min(WATCH_WAIT)) => {}
        }
    }
}

#[derive(Default)]
struct Fetched {
    has_records: bool,
    has_failed: bool,
}

impl Fetcher {
    fn new(hub: Arc<Hub>, topics: Arc<Topics>) -> Self {
        Self { admin: Admin::new(own_client(&topics.settings)), hub, topics }
    }

    fn leader(&self, place: &Place) -> Option<NodeId> {
        self.admin.client().known_topic(&place.topic)?.partitions.get(place.partition)?.leader
    }

    async fn find_leaders(&self, places: &[Place]) {
        let topics = Vec::from_iter(BTreeSet::from_iter(places.iter().map(|it| (*it.topic).into())));
        drop(timeout(ANSWER_TIME, self.admin.client().refresh(&topics, AutoCreate::Forbidden)).await);
    }

    async fn fetch(&self, leader: Option<NodeId>, places: &[Place], wait: Duration) -> Fetched {
        let asked = Vec::from_iter(places.iter().map(|it| {
            (
                TopicPartition::new(&*it.topic, PartitionIndex(it.partition as i32)),
                Uuid::from_bytes(it.topic_id),
                Offset(it.offset),
            )
        }));
        // A broker always returns the first batch.
        let bytes = if places.iter().all(|it| it.extent == Extent::OneMessage) { 1 } else { FETCH_BYTES };
        let answer = async {
            timeout(ANSWER_TIME, self.admin.fetch_once(leader?, &asked, bytes, wait)).await.ok()?.ok()
        }
        .await;
        let mut fetched = Fetched { has_failed: answer.is_none(), has_records: false };
        for (at, records) in answer.into_iter().flatten() {
            let place = &places[at];
            match records.and_then(|records| self.decode(place, &records)) {
                Ok((messages, end)) => {
                    self.hub.with(|server| server.read(place, messages, end));
                    fetched.has_records = true;
                }
                Err(error) => {
                    Box::pin(self.explain(place, &error)).await;
                    fetched.has_failed = true;
                }
            }
        }
        if fetched.has_failed {
            self.find_leaders(places).await;
        }
        fetched
    }

    /// The messages, and the offset behind the last one or its marker.
    fn decode(
        &self,
        place: &Place,
        records: &PartitionRecords,
    ) -> Result<(Vec<(i64, Message)>, i64), ClientError> {
        let (mut messages, mut weight) = (Vec::new(), 0);
        let weight_max = if place.extent == Extent::OneMessage { 1 } else { DECODED_BYTES_MAX };
        let cut = records.for_each(|view| {
            if weight >= weight_max {
                return ControlFlow::Break(view.offset.0);
            }
            let headers =
                view.headers.iter().map(|header| (header.key, header.value.map(Into::into))).collect();
            let record = Record { timestamp_ms: view.timestamp, key: view.key, value: view.value, headers };
            let stored = Stored { topic: &place.topic, partition: place.partition, offset: view.offset.0 };
            let message = Message::of_record(&record, stored, self.topics.settings.prefers_text);
            weight += message.weight();
            messages.push((view.offset.0, message));
            ControlFlow::Continue(())
        })?;
        Ok((messages, cut.break_value().unwrap_or(records.next_position.0)))
    }

    /// Finds out why an offset cannot be read.
    async fn explain(&self, place: &Place, error: &ClientError) {
        if error.code() != Some(ErrorCode::OffsetOutOfRange) {
            if !error.is_retriable() {
                self.hub.with(|server| server.notice_once(format!("{} cannot be read: {error}", place.name)));
            }
            return;
        }
        if let Some(topic) = self.topics.admin.client().known_topic(&place.topic)
            && let (facts, true) = self.topics.facts_of(topic, true).await
        {
            self.hub.with(|server| {
                if let Some(Some(offsets)) = facts.partitions.get(place.partition)
                    && offsets.end < place.offset
                {
                    server.miss(&place.name, "has lost records");
                }
                server.refresh(&place.name, facts);
            });
        }
    }
}
