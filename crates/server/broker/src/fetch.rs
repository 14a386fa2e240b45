//! Reading many partitions for one Fetch request, and waiting until there is enough to answer.

use std::sync::Arc;
use std::time::Duration;

use storage::{IoMode, LogError, LogOffsets, ReadError};
use tokio::time::{Instant, timeout_at};
use types::{NodeId, TopicIdPartition};
use waits::WaitingClient;

use crate::BrokerSettings;
use crate::delayed::{Changes, DelayedFetch, DelayedFetches, FetchBounds, FetchEntry};
use crate::fetch_sessions::{FetchSessions, Watching};
use crate::partition::{
    FetchingReplica, Partition, PartitionRead, PartitionReadError, ReadRequest, Source, TierError,
};
use crate::partitions::PartitionListeners;
use crate::ports::Ports;
use crate::replication_quotas::ReplicationQuotas;
use crate::tiered_storage::TieredStorage;

pub use crate::partition::FetchResult;

/// Less than the default of `replica.fetch.wait.max.ms`, so that each fetch of an idle follower reads all its partitions, as in Kafka.
const SWEEP_INTERVAL_MAX: Duration = Duration::from_millis(400);

/// Reads partitions for consumers and replicas.
#[derive(Debug)]
pub struct FetchService {
    sessions: FetchSessions,
    delayed: DelayedFetches,
    listeners: Arc<PartitionListeners>,
    quotas: Arc<ReplicationQuotas>,
    tiered_storage: Option<Arc<TieredStorage>>,
    /// `fetch.max.bytes`.
    max_bytes: i32,
    /// Consumers are sent to the replicas in their racks (KIP-392).
    has_selector: bool,
    sweep_interval: Duration,
    ports: Ports,
}

impl FetchService {
    pub(crate) fn new(
        settings: &BrokerSettings,
        listeners: Arc<PartitionListeners>,
        quotas: Arc<ReplicationQuotas>,
        tiered_storage: Option<Arc<TieredStorage>>,
        ports: Ports,
    ) -> Self {
        let sessions = FetchSessions::new(settings.fetch_session_slots, ports.entropy.clone());
        let delayed = listeners.delayed_fetches().clone();
        let (max_bytes, has_selector) = (settings.fetch_max_bytes, settings.has_rack_aware_selector);
        let sweep_interval = SWEEP_INTERVAL_MAX.min(settings.replica_lag_max / 8);
        Self {
            sessions,
            delayed,
            listeners,
            quotas,
            tiered_storage,
            max_bytes,
            has_selector,
            sweep_interval,
            ports,
        }
    }

    /// For the session of a follower whose fetch may wait so long.
    pub fn watching(&self, max_wait: Duration) -> Watching {
        Watching { delayed: self.delayed.clone(), max_wait, sweep_interval: self.sweep_interval }
    }

    /// The fetch sessions (KIP-227).
    pub fn sessions(&self) -> &FetchSessions {
        &self.sessions
    }

    /// Requests that wait for records.
    pub fn delayed(&self) -> &DelayedFetches {
        &self.delayed
    }

    /// The task that answers waiting fetches when their time is over. It runs until it is dropped.
    pub fn deadlines(&self) -> io::BoxFuture<'static, ()> {
        let delayed = self.delayed().clone();
        Box::pin(async move { delayed.run().await })
    }

    /// `fetch.max.bytes`.
    pub fn max_bytes(&self) -> i32 {
        self.max_bytes
    }

    /// Whether consumers are sent to the replicas in their racks: `replica.selector.class` is set.
    pub fn has_selector(&self) -> bool {
        self.has_selector
    }

    /// The follower that fetches, if it may have consumers: they wait for each move of the high watermark.
    fn with_consumers(&self, entry: &FetchEntry, bounds: &FetchBounds) -> Option<NodeId> {
        bounds
            .replica
            .filter(|_| self.has_selector || entry.partition.is_diskless())
            .map(|replica| replica.id)
    }

    /// The time that sessions count in: milliseconds that never decrease.
    pub fn uptime_ms(&self) -> i64 {
        self.ports.uptime_ms()
    }

    /// Reads for a new request, if that does not have to wait for a disk. For the leader, the request of a follower is also the
    /// report of its position.
    pub fn read_now(&self, entries: &[FetchEntry], bounds: &FetchBounds) -> Option<Vec<FetchResult>> {
        let mut results = self.read_held(entries, bounds)?;
        self.note_follower(entries, bounds, &mut results);
        note_reads(entries, &results);
        Some(results)
    }

    /// Reads the entries in order, each within what is left of `max_bytes`, if all that has to be looked at for that is
    /// in memory: indexes and the heads of batches. `None`: a disk would have to be waited for.
    fn read_held(&self, entries: &[FetchEntry], bounds: &FetchBounds) -> Option<Vec<FetchResult>> {
        self.read_changed(entries, bounds, Vec::new())
    }

    /// As [`Self::read_held`], where `seen` was read before: what has not changed since is not read again. A replica asks for
    /// thousands of partitions at once, of which most are idle.
    fn read_changed(
        &self,
        entries: &[FetchEntry],
        bounds: &FetchBounds,
        seen: Vec<FetchResult>,
    ) -> Option<Vec<FetchResult>> {
        self.read_each(entries, bounds, IoMode::NonBlocking, seen)
    }

    /// Like [`Self::read_held`], on the pool for blocking work, where it may wait for a disk.
    async fn read_waiting(
        self: &Arc<Self>,
        entries: &Arc<Vec<FetchEntry>>,
        bounds: FetchBounds,
    ) -> Vec<FetchResult> {
        let (fetch, entries) = (self.clone(), entries.clone());
        let read = move || fetch.read_each(&entries, &bounds, IoMode::Blocking, Vec::new());
        self.ports.blocking.run(read).await.expect("who waits finds what is not in memory")
    }

    /// Whether results answer a fetch now: enough bytes, or news that must not wait. Records from remote storage do not wait for more.
    pub fn is_answer(results: &[FetchResult], bounds: &FetchBounds) -> bool {
        let is_urgent = |result: &FetchResult| match result {
            _ if awaits_tier(result) => false,
            Ok(read) if read.source != Source::Local => true,
            Ok(read) => read.diverging_epoch.is_some() || read.nearest.is_some() || read.is_awaited,
            Err(_) => true,
        };
        bounds.max_wait.is_zero() && !results.iter().any(awaits_tier)
            || results.iter().map(records_bytes).sum::<usize>() >= bounds.min_bytes
            || results.iter().any(is_urgent)
    }

    /// Waits until the entries answer the fetch of `client` or `max_wait` has passed, and then reads them. `seen` is the result
    /// of [`Self::read_now`]. Returns the entries, too.
    pub async fn read_later(
        self: Arc<Self>,
        entries: Vec<FetchEntry>,
        bounds: FetchBounds,
        seen: Option<Vec<FetchResult>>,
        client: WaitingClient,
    ) -> (Arc<Vec<FetchEntry>>, Vec<FetchResult>) {
        let since = Instant::now();
        let keys: Vec<TopicIdPartition> = entries.iter().map(|entry| entry.partition.id()).collect();
        let entries = Arc::new(entries);
        let mut is_over = false;
        let mut seen = match seen {
            None => Some(self.read_first(&entries, bounds).await),
            seen => seen,
        };
        let tier = self.tiered_storage.as_ref().filter(|_| seen.iter().flatten().any(awaits_tier));
        let max_wait = tier.map_or(bounds.max_wait, |tier| tier.config().fetch_wait.max(bounds.max_wait));
        let note = DelayedFetch {
            client,
            entries: entries.clone(),
            bounds: FetchBounds { max_wait, ..bounds },
            since,
        };
        let deadline = since + max_wait;
        loop {
            let mut results = match seen {
                Some(results) => results,
                None => self.read_waiting(&entries, bounds).await,
            };
            if Self::is_answer(&results, &bounds) || is_over {
                note_reads(&entries, &results);
                return (entries, results);
            }
            let (fetch, watched) = (self.clone(), entries.clone());
            let check = move || {
                let is_over = Instant::now() >= deadline;
                let has_news = |entry| {
                    has_news(entry, &bounds) || is_awaited(entry, fetch.with_consumers(entry, &bounds))
                };
                if !is_over && !watched.iter().any(has_news) {
                    return None;
                }
                match fetch.read_changed(&watched, &bounds, std::mem::take(&mut results)) {
                    Some(read) if !is_over && !Self::is_answer(&read, &bounds) => {
                        results = read;
                        None
                    }
                    read => Some((read, is_over)),
                }
            };
            let waited = self.delayed.wait_noted(keys.clone(), deadline, note.clone(), check).await;
            // Nobody waits any longer where the node stops.
            (seen, is_over) = waited.unwrap_or_else(|_over| (self.read_held(&entries, &bounds), true));
        }
    }

    /// As [`Self::read_later`], for a follower whose fetch has left partitions out. `widen` adds those that have changed, and returns whether
    /// the fetch may go on waiting.
    pub async fn read_changes(
        self: &Arc<Self>,
        (mut entries, seen): (Vec<FetchEntry>, Option<Vec<FetchResult>>),
        bounds: FetchBounds,
        changes: &Changes,
        mut widen: impl FnMut(&mut Vec<FetchEntry>) -> bool,
    ) -> (Vec<FetchEntry>, Vec<FetchResult>) {
        let (deadline, mut may_wait) = (Instant::now() + bounds.max_wait, true);
        let mut results = match seen {
            Some(results) => results,
            None => self.read_first(&Arc::new(entries.clone()), bounds).await,
        };
        while may_wait && !Self::is_answer(&results, &bounds) {
            let is_touched = timeout_at(deadline, changes.touched()).await == Ok(Ok(()));
            may_wait = widen(&mut entries) && is_touched && Instant::now() < deadline;
            results = match self.read_changed(&entries, &bounds, results) {
                Some(results) => results,
                None => self.read_waiting(&Arc::new(entries.clone()), bounds).await,
            };
        }
        note_reads(&entries, &results);
        (entries, results)
    }

    /// What [`Self::read_now`] could not read without a disk.
    async fn read_first(
        self: &Arc<Self>,
        entries: &Arc<Vec<FetchEntry>>,
        bounds: FetchBounds,
    ) -> Vec<FetchResult> {
        let mut results = self.read_waiting(entries, bounds).await;
        self.note_follower(entries, &bounds, &mut results);
        results
    }

    /// Notes for each partition that was read how far the follower is. What it has diverged from is not its position.
    fn note_follower(&self, entries: &[FetchEntry], bounds: &FetchBounds, results: &mut [FetchResult]) {
        let Some(replica) = bounds.replica else { return };
        for (entry, result) in entries.iter().zip(results) {
            let Ok(read) = result.as_ref() else { continue };
            if read.diverging_epoch.is_some() || read.source == Source::MovedToTier {
                continue;
            }
            match entry.partition.follower_fetched(replica, &entry.request, read) {
                Ok(progress) => self.listeners.after_replication(&entry.partition, progress),
                Err(error) => *result = Err(error.into()),
            }
        }
    }

    /// Reads the entries in order, each within what is left of `max_bytes`. `None`: a disk would have to be waited for.
    fn read_each(
        &self,
        entries: &[FetchEntry],
        bounds: &FetchBounds,
        io_mode: IoMode,
        seen: Vec<FetchResult>,
    ) -> Option<Vec<FetchResult>> {
        let mut seen = seen.into_iter();
        let mut bytes_left = bounds.max_bytes;
        let mut first_batch_always = true;
        let holds_back = self.holds_back(bounds.replica);
        let mut results = Vec::with_capacity(entries.len());
        for entry in entries {
            if let Some(result) = seen.next().filter(|result| is_still_so(entry, bounds, result)) {
                results.push(result);
                continue;
            }
            let asked = usize::try_from(entry.request.max_bytes).unwrap_or(0);
            let is_held_back = holds_back.is_some_and(|follower| entry.partition.is_throttled_for(follower));
            let request = ReadRequest {
                partition: entry.request,
                isolation: bounds.isolation,
                from: bounds.from,
                replica: bounds.replica,
                nearest: entry.nearest,
                max_bytes: if is_held_back { 0 } else { asked.min(bytes_left) },
                first_batch_always: first_batch_always && !is_held_back,
            };
            let mut result = self.read(&entry.partition, request, io_mode);
            if let (Ok(read), Some(follower)) = (&mut result, self.with_consumers(entry, bounds)) {
                read.is_awaited = entry.partition.is_unknown_to(follower, read.high_watermark);
            }
            if let Err(PartitionReadError::Read(ReadError::Log(LogError::NotInMemory))) = result {
                return None;
            }
            let length = records_bytes(&result);
            if length > 0 {
                first_batch_always = false;
            }
            bytes_left = bytes_left.saturating_sub(length);
            results.push(result);
        }
        Some(results)
    }

    /// Reads one partition, from its log or from remote storage.
    pub(crate) fn read(
        &self,
        partition: &Arc<Partition>,
        request: ReadRequest,
        io_mode: IoMode,
    ) -> FetchResult {
        match &self.tiered_storage {
            Some(tier) => tier.cold.read(partition, request, io_mode),
            None => partition.read(&request, io_mode),
        }
    }

    /// `None` without `remote.log.storage.system.enable`.
    pub(crate) fn tiered_storage(&self) -> Option<&TieredStorage> {
        self.tiered_storage.as_deref()
    }

    /// The follower, if it gets no records of its throttled partitions now: more than their quota was taken. Those in sync are
    /// never held back: it would leave the ISR.
    fn holds_back(&self, replica: Option<FetchingReplica>) -> Option<NodeId> {
        let replica = replica?;
        self.quotas.leader.exceeded_until().map(|_| replica.id)
    }

    /// Counts what is sent. If it is sent to a replica, it counts towards the quota of throttled replicas.
    pub fn note_sent(&self, entries: &[FetchEntry], results: &[FetchResult], follower: Option<NodeId>) {
        for (entry, result) in entries.iter().zip(results) {
            let bytes = records_bytes(result);
            if bytes > 0 {
                entry.partition.traffic().note_sent(bytes, follower.is_some());
            }
            if let (Ok(PartitionRead { source: Source::Tier, .. }), Some(tier)) =
                (result, &self.tiered_storage)
            {
                tier.cold.note_sent(&entry.partition, bytes);
            }
            if let (Ok(read @ PartitionRead { is_awaited: true, .. }), Some(follower)) = (result, follower) {
                entry.partition.note_told(follower, read.high_watermark);
            }
        }
        if follower.is_none() {
            return;
        }
        let is_throttled = |result: &&FetchResult| result.as_ref().is_ok_and(|read| read.is_throttled);
        self.quotas.leader.record(results.iter().filter(is_throttled).map(records_bytes).sum());
    }
}

/// Whether a download is under way. An error of remote storage waits, too: another attempt may succeed, and clients ask again at once.
fn awaits_tier(result: &FetchResult) -> bool {
    match result {
        Ok(read) => matches!(read.source, Source::Tier | Source::Shared) && read.records.is_none(),
        Err(PartitionReadError::Tier(error)) => !matches!(error, TierError::NoSegment(_)),
        Err(_) => false,
    }
}

fn note_reads(entries: &[FetchEntry], results: &[FetchResult]) {
    entries.iter().zip(results).for_each(|(entry, result)| entry.partition.traffic().note_fetch(result));
}

/// Whether reading the entry again would bring the same: nothing, with the same offsets.
fn is_still_so(entry: &FetchEntry, bounds: &FetchBounds, result: &FetchResult) -> bool {
    let Ok(read) = result else { return false };
    let offsets = entry.partition.log().offsets();
    let is_same = (read.log_start_offset, read.last_stable_offset, read.high_watermark)
        == (offsets.log_start, offsets.last_stable, offsets.high_watermark);
    is_same && read.records.is_none() && read.diverging_epoch.is_none() && !is_news(entry, bounds, &offsets)
}

/// Whether a follower with consumers has not been sent the high watermark yet.
fn is_awaited(entry: &FetchEntry, follower: Option<NodeId>) -> bool {
    follower.is_some_and(|id| entry.partition.is_unknown_to(id, entry.partition.log().high_watermark()))
}

/// Cheap first look of a waiting fetch: is there anything to read, or a reason to fail?
fn has_news(entry: &FetchEntry, bounds: &FetchBounds) -> bool {
    is_news(entry, bounds, &entry.partition.log().offsets())
}

/// See [`has_news`], for a log with these offsets.
fn is_news(entry: &FetchEntry, bounds: &FetchBounds, offsets: &LogOffsets) -> bool {
    bounds.isolation.end(offsets) > entry.request.fetch_offset
        || offsets.log_start > entry.request.fetch_offset
        || entry.partition.check_readable(entry.request.current_leader_epoch, bounds.from).is_err()
}

/// The bytes of the records that were read.
pub fn records_bytes(result: &FetchResult) -> usize {
    match result {
        Ok(PartitionRead { records: Some(region), .. }) => region.length,
        _ => 0,
    }
}
