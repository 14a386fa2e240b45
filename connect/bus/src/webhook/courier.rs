//! The task that serves the queues of a bus. It writes nothing to Kafka: the router commits what it puts into the outbox.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::slice;
use std::sync::Arc;
use std::time::Duration;

use client::consumer::Consumer;
use client::{NetworkClient, TopicPartition};
use connector::{Fault, Positions};
use io::TaskSet;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};
use types::Mutex;

use super::endpoint::Endpoint;
use super::lane::{Lane, Work};
use super::outbox::Outbox;
use super::window::Answer;
use crate::names;
use crate::reader::Reader;
use crate::settings::{BusSettings, RETRY_STEPS};
use crate::store::{BusState, BusStatus, Rules};

const WINDOW_BYTES_MAX: usize = 8 << 20;
/// For all windows of a bus. Each can exceed its share by one poll.
const WINDOWS_BYTES_MAX: usize = 128 << 20;
/// A queue that is new or no longer full waits for the Fetch request of the others.
const FETCH_WAIT_MS: i64 = 100;

/// What the courier reads.
#[derive(Clone, Default)]
pub(crate) struct Roster {
    pub bus: Arc<BusState>,
    /// Where reading began. The events in a queue that the bus no longer has become dead letters.
    pub starts: Positions,
}

type Answered = (Arc<Endpoint>, i64, Answer);

pub(crate) struct Courier {
    settings: Arc<BusSettings>,
    /// That of the start.
    status: Arc<BusStatus>,
    /// The rules of all buses, for the rates that they share.
    table: watch::Receiver<Rules>,
    reader: Reader,
    outbox: Arc<Mutex<Outbox>>,
    lanes: BTreeMap<TopicPartition, Lane>,
    timers: BTreeSet<(i64, TopicPartition)>,
    requests: TaskSet<(TopicPartition, Answered)>,
    began: Instant,
}

impl Courier {
    pub fn new(
        settings: Arc<BusSettings>,
        client: &NetworkClient,
        status: Arc<BusStatus>,
        table: watch::Receiver<Rules>,
        outbox: Arc<Mutex<Outbox>>,
    ) -> Self {
        let mut config = Reader::config();
        config.fetch_max_wait = Duration::from_millis(FETCH_WAIT_MS as u64);
        config.max_partition_fetch_bytes = 256 << 10;
        let (reader, (lanes, timers, requests)) = (Reader(Consumer::new(client, config)), Default::default());
        Self { settings, status, table, reader, outbox, lanes, timers, requests, began: Instant::now() }
    }

    /// Runs until there is a fault, or the router has gone.
    pub async fn run(mut self, mut rosters: watch::Receiver<Roster>) -> Result<(), Fault> {
        rosters.mark_changed();
        loop {
            let has_room = self.outbox.lock().has_room();
            let timer = self.timers.first().map(|(at, _)| *at);
            let wake_at = timer.into_iter().chain((!has_room).then(|| self.now() + FETCH_WAIT_MS)).min();
            let deadline = self.began + Duration::from_millis(wake_at.unwrap_or(0) as u64);
            tokio::select! {
                biased;
                changed = rosters.changed() => match changed {
                    Ok(()) => self.adopt(&Roster::clone(&rosters.borrow_and_update()))?,
                    Err(_) => return Ok(()),
                },
                polled = self.reader.poll(), if has_room && !self.lanes.is_empty() => {
                    let (polled, now) = (polled?, self.now());
                    let partition = polled.partition.clone();
                    self.lanes.entry(partition.clone()).and_modify(|lane| lane.take(polled, now));
                    self.advance(&partition, None)?;
                }
                Some(joined) = self.requests.join_next() => {
                    let (partition, answered) = joined.map_err(Fault::panicked)?;
                    self.advance(&partition, Some(answered))?;
                }
                () = sleep_until(deadline), if wake_at.is_some() => {}
            }
            let now = self.now();
            while self.timers.first().is_some_and(|(at, _)| *at <= now) {
                let (_, partition) = self.timers.pop_first().expect("there is a first");
                self.advance(&partition, None)?;
            }
        }
    }

    fn now(&self) -> i64 {
        self.began.elapsed().as_millis() as i64
    }

    fn adopt(&mut self, Roster { bus, starts }: &Roster) -> Result<(), Fault> {
        let (mut routes, retries) = (BTreeMap::from_iter(bus.queues()), names::retries(&bus.name));
        let is_same = self.lanes.keys().eq(starts.keys());
        self.lanes.retain(|partition, _| starts.contains_key(partition));
        for (partition, start) in starts {
            let lane = self.lanes.entry(partition.clone()).or_insert_with(|| {
                let delay_ms = self.settings.delays_ms[partition.partition.0 as usize % RETRY_STEPS];
                let work = match *partition.topic == *retries {
                    true => Work::Retries { delay_ms, waiting: VecDeque::new() },
                    false => Work::Queue(Box::default()),
                };
                Lane { next: *start, is_paused: false, wake_at: None, work }
            });
            let Work::Queue(queue) = &mut lane.work else { continue };
            queue.window.bytes_max = WINDOW_BYTES_MAX.min(WINDOWS_BYTES_MAX / starts.len());
            match (routes.remove(&*partition.topic), &queue.endpoint) {
                (Some(route), Some(known)) if Arc::ptr_eq(&known.rule, &bus.rules[&route.rule]) => {}
                (Some(route), _) => {
                    let stored = self.status.tally(&route).trouble;
                    queue.adopt(Endpoint::new(self.settings.clone(), self.table.clone(), bus, route), stored);
                }
                (None, _) => queue.endpoint = None,
            }
        }
        if !is_same {
            self.reader
                .0
                .assign_at(self.lanes.iter().map(|(partition, lane)| (partition.clone(), lane.next)))?;
            let paused = self.lanes.iter().filter(|(_, lane)| lane.is_paused);
            self.reader.0.pause(&Vec::from_iter(paused.map(|(partition, _)| partition.clone())))?;
        }
        starts.keys().try_for_each(|partition| self.advance(partition, None))
    }

    fn advance(&mut self, partition: &TopicPartition, answered: Option<Answered>) -> Result<(), Fault> {
        let (now, mut outbox) = (self.now(), self.outbox.lock());
        let Some(lane) = self.lanes.get_mut(partition) else { return Ok(()) };
        if let (Work::Queue(queue), Some(answered)) = (&mut lane.work, answered)
            && let Some(exit) = queue.finish(answered, &self.settings.delays_ms, now)
        {
            outbox.push(exit);
        }
        let was_paused = lane.is_paused;
        if let Some(at) = lane.wake_at {
            self.timers.remove(&(at, partition.clone()));
        }
        let position = lane.advance(now, &mut outbox, &mut |endpoint, offset, event| {
            let partition = partition.clone();
            self.requests.spawn(async move {
                let answer = endpoint.deliver(event).await;
                (partition, (endpoint, offset, answer))
            });
        });
        outbox.positions.insert(partition.clone(), position);
        self.timers.extend(lane.wake_at.map(|at| (at, partition.clone())));
        match (was_paused, lane.is_paused) {
            (false, true) => Ok(self.reader.0.pause(slice::from_ref(partition))?),
            (true, false) => Ok(self.reader.0.resume(slice::from_ref(partition))?),
            _ => Ok(()),
        }
    }
}
