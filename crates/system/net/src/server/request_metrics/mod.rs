//! How many requests there are of each API, their errors, and how long each stage takes: Kafka's
//! `kafka.network:type=RequestMetrics`.
//!
//! | stage | from | to |
//! |---|---|---|
//! | queue | the request has arrived | its handler begins, after those of earlier requests |
//! | local | | the handler has returned |
//! | remote | | what the request waits for has happened, such as new records or replicas that have them |
//! | send | | the client has taken the response; only counted if the socket was full |
//!
//! A connection adds to one of several sets of counters, so that threads seldom compete for them.

mod histogram;

use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use metrics::{Metric, Page, items::requests};
use protocol::api::{self, Api};
use tokio::time::Instant;
use types::{ErrorCode, Mutex};

use self::histogram::{Distribution, Histogram};
use super::response_order::Answered;
use crate::ConnectionContext;

/// Keys of APIs below this have their own counters.
const KEYS: usize = 96;

/// Fetch requests are counted here. The page has their sum, too.
const FETCH_CONSUMER: usize = KEYS + 1;
const FETCH_FOLLOWER: usize = KEYS + 2;
/// The place of the first of our own APIs.
const PRIVATE: usize = KEYS + 3;
const PLACES: usize = PRIVATE + api::private::APIS.len();

const FETCH: usize = api::FETCH as usize;

/// Versions above this are counted as this one.
const VERSION_MAX: usize = 23;

/// Sets of counters.
const SHARDS_MAX: usize = 8;

/// Quantiles are those of the last one to two minutes.
const WINDOW: Duration = Duration::from_secs(60);

/// The quantiles that the JMX exporter shows.
const QUANTILES: &[(&str, f64)] =
    &[("0.50", 0.5), ("0.75", 0.75), ("0.95", 0.95), ("0.98", 0.98), ("0.99", 0.99), ("0.999", 0.999)];

/// The number of [`Stage`]s.
const STAGES: usize = 5;

/// A part of the time that a request takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    Queue,
    Local,
    Remote,
    Send,
    Total,
}

const METRICS: [(Stage, &str, &Metric, &Metric); STAGES] = [
    (Stage::Queue, "queue", &requests::QUEUE_TIME, &requests::QUEUE_TIME_COUNT),
    (Stage::Local, "local", &requests::LOCAL_TIME, &requests::LOCAL_TIME_COUNT),
    (Stage::Remote, "remote", &requests::REMOTE_TIME, &requests::REMOTE_TIME_COUNT),
    (Stage::Send, "send", &requests::SEND_TIME, &requests::SEND_TIME_COUNT),
    (Stage::Total, "total", &requests::TOTAL_TIME, &requests::TOTAL_TIME_COUNT),
];

/// The counters of all requests.
#[derive(Debug)]
pub(super) struct RequestMetrics {
    shards: Box<[Shard]>,
    errors: Mutex<BTreeMap<(usize, i16), u64>>,
    window: Mutex<Window>,
}

#[derive(Debug)]
struct Shard {
    apis: [OnceLock<Box<ApiCounters>>; PLACES],
}

#[derive(Debug, Default)]
struct ApiCounters {
    versions: [AtomicU64; VERSION_MAX + 1],
    /// Errors with code 0, which most responses contain.
    successes: AtomicU64,
    stages: [Histogram; STAGES],
}

/// What was counted of an API, in all shards.
#[derive(Clone, Debug, Default)]
struct ApiCounts {
    versions: [u64; VERSION_MAX + 1],
    successes: u64,
    stages: [Distribution; STAGES],
}

/// The stages of all APIs at two earlier times.
#[derive(Debug, Default)]
struct Window {
    older: BTreeMap<usize, [Distribution; STAGES]>,
    newer: BTreeMap<usize, [Distribution; STAGES]>,
    newer_since: Option<Instant>,
}

/// A request whose response is on its way.
#[derive(Clone, Copy, Debug)]
pub(super) struct Timing {
    place: u8,
    received_at: Instant,
    /// When its handler had returned.
    served_at: Instant,
}

impl RequestMetrics {
    pub(super) fn new() -> Self {
        let threads = std::thread::available_parallelism().map_or(1, usize::from).min(SHARDS_MAX);
        let shard = || Shard { apis: [const { OnceLock::new() }; PLACES] };
        Self {
            shards: (0..threads).map(|_| shard()).collect(),
            errors: Mutex::default(),
            window: Mutex::default(),
        }
    }

    /// A handler has returned. `begun_at` is when it began.
    pub(super) fn served(
        &self,
        connection: &ConnectionContext,
        (api_key, version): (i16, i16),
        (received_at, begun_at, served_at): (Instant, Instant, Instant),
    ) -> Timing {
        let place = place(api_key, connection.is_follower());
        let api = self.api(connection, place);
        let version = usize::try_from(version).unwrap_or(0).min(VERSION_MAX);
        api.versions[version].fetch_add(1, Relaxed);
        if begun_at > received_at {
            api.record(Stage::Queue, begun_at - received_at);
        }
        api.record(Stage::Local, served_at.saturating_duration_since(begun_at));
        Timing { place: place as u8, received_at, served_at }
    }

    /// A response is ready.
    pub(super) fn answered(&self, connection: &ConnectionContext, answered: &Answered) {
        let Answered { response, timing, ready_at } = answered;
        let errors = &response.errors;
        let api = self.api(connection, timing.place.into());
        if let Some(ready_at) = *ready_at {
            api.record(Stage::Remote, ready_at.saturating_duration_since(timing.served_at));
        }
        let ready_at = ready_at.unwrap_or(timing.served_at);
        api.record(Stage::Total, ready_at.saturating_duration_since(timing.received_at));
        api.successes.fetch_add(errors.successes().into(), Relaxed);
        if !errors.failures().is_empty() {
            let mut counted = self.errors.lock();
            for (code, count) in errors.failures() {
                *counted.entry((timing.place.into(), *code)).or_default() += u64::from(*count);
            }
        }
    }

    /// A client has taken a response for which its socket had no room.
    pub(super) fn sent(&self, connection: &ConnectionContext, timing: Timing, time: Duration) {
        self.api(connection, timing.place.into()).record(Stage::Send, time);
    }

    fn api(&self, connection: &ConnectionContext, place: usize) -> &ApiCounters {
        let shard = &self.shards[(connection.id % self.shards.len() as u64) as usize];
        shard.apis[place].get_or_init(Box::default)
    }

    /// Writes the requests of several servers together onto the page of metrics.
    pub(super) fn write<'a>(servers: impl Iterator<Item = &'a Self>, page: &mut Page) {
        let mut counts: BTreeMap<usize, ApiCounts> = BTreeMap::new();
        let mut errors: BTreeMap<(usize, i16), u64> = BTreeMap::new();
        let mut first = None;
        for server in servers {
            first = first.or(Some(server));
            for (place, api) in server.shards.iter().flat_map(|shard| shard.apis.iter().enumerate()) {
                if let Some(api) = api.get() {
                    counts.entry(place).or_default().add(api);
                }
            }
            for (key, count) in server.errors.lock().iter() {
                *errors.entry(*key).or_default() += count;
            }
        }
        for fetches in [FETCH_CONSUMER, FETCH_FOLLOWER] {
            if let Some(of_these) = counts.get(&fetches).cloned() {
                counts.entry(FETCH).or_default().add_all(&of_these);
            }
            let of_these: Vec<_> = errors.range((fetches, i16::MIN)..=(fetches, i16::MAX)).collect();
            let of_these: Vec<_> = of_these.into_iter().map(|((_, code), count)| (*code, *count)).collect();
            of_these.into_iter().for_each(|(code, count)| *errors.entry((FETCH, code)).or_default() += count);
        }
        for (place, counts) in &counts {
            let name = name(*place);
            for (version, count) in counts.versions.iter().enumerate().filter(|(_, count)| **count > 0) {
                page.add(&requests::REQUESTS, &[&name, &version.to_string()], *count);
            }
            page.add(&requests::ERRORS, &[&name, ErrorCode::None.name()], counts.successes);
        }
        for ((place, code), count) in errors {
            let error = ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError);
            page.add(&requests::ERRORS, &[&name(place), error.name()], count);
        }
        let stages = counts.into_iter().map(|(place, counts)| (place, counts.filled())).collect();
        if let Some(first) = first {
            first.window.lock().write(stages, page);
        }
    }
}

impl Window {
    /// Writes the stages since the start as counters, and those of the last minutes as quantiles.
    fn write(&mut self, stages: BTreeMap<usize, [Distribution; STAGES]>, page: &mut Page) {
        let nothing = <[Distribution; STAGES]>::default();
        for (place, stages) in &stages {
            let name = name(*place);
            let older = self.older.get(place).unwrap_or(&nothing);
            for (stage, stage_name, times, count) in METRICS {
                let (all, older) = (&stages[stage as usize], &older[stage as usize]);
                let recent = all.since(older);
                for (label, quantile) in QUANTILES {
                    page.add(times, &[&name, label], recent.quantile_ms(*quantile));
                }
                page.add(count, &[&name], all.count());
                let total = (all.count(), all.sum_seconds());
                page.add_histogram(&requests::DURATION, &[&name, stage_name], all.bounds(), total);
            }
        }
        if self.newer_since.is_none_or(|since| since.elapsed() >= WINDOW) {
            self.older = std::mem::replace(&mut self.newer, stages);
            self.newer_since = Some(Instant::now());
        }
    }
}

impl ApiCounters {
    fn record(&self, stage: Stage, time: Duration) {
        self.stages[stage as usize].record(time);
    }
}

impl ApiCounts {
    fn add(&mut self, api: &ApiCounters) {
        self.versions.iter_mut().zip(&api.versions).for_each(|(sum, count)| *sum += count.load(Relaxed));
        self.successes += api.successes.load(Relaxed);
        self.stages.iter_mut().zip(&api.stages).for_each(|(sum, stage)| sum.add(stage));
    }

    fn add_all(&mut self, other: &Self) {
        self.versions.iter_mut().zip(&other.versions).for_each(|(sum, count)| *sum += count);
        self.successes += other.successes;
        self.stages.iter_mut().zip(&other.stages).for_each(|(sum, stage)| sum.add_all(stage));
    }

    /// The stages, where each contains every request.
    fn filled(mut self) -> [Distribution; STAGES] {
        let count = self.stages[Stage::Total as usize].count();
        self.stages.iter_mut().for_each(|stage| stage.fill_up_to(count));
        self.stages
    }
}

fn place(api_key: i16, is_follower: bool) -> usize {
    match usize::try_from(api_key) {
        Ok(FETCH) if is_follower => FETCH_FOLLOWER,
        Ok(FETCH) => FETCH_CONSUMER,
        Ok(key) if key < KEYS => key,
        key => api::private::APIS
            .iter()
            .position(|api| Ok(api.key as usize) == key)
            .map_or(KEYS, |index| PRIVATE + index),
    }
}

/// The name of an API, as in Kafka's MBeans.
fn name(place: usize) -> String {
    let key = i16::try_from(place).unwrap_or(0);
    match place {
        FETCH_CONSUMER => "FetchConsumer".to_owned(),
        FETCH_FOLLOWER => "FetchFollower".to_owned(),
        KEYS => "Unknown".to_owned(),
        PRIVATE.. => api::private::APIS[place - PRIVATE].name.to_owned(),
        _ => Api::by_key(key).map_or_else(|| key.to_string(), |api| api.name.to_owned()),
    }
}
