//! Serves reads below the local log start offset from remote storage. Segments are downloaded in parts, called *windows*. No thread blocks
//! on the store. If no cached window contains the fetch offset, the Fetch requests a download, and waits like any delayed Fetch. The end of
//! the download wakes the Fetch.
//!
//! | file | what |
//! |---|---|
//! | `fetch` | answers a Fetch from the cache, and requests downloads |
//! | `cache` | the windows, and the manifests and indexes of their segments |
//! | `download` | downloads windows and indexes |
//! | `prefetch` | downloads a second range at the same time, for a fast reader |
//! | `aborted` | finds the aborted transactions of a remote segment |
//! | `by_time` | ListOffsets by timestamp |
//! | `follower` | finds the offset at which a follower continues if the leader no longer has the follower's next records on disk |
//! | `whole` | all batches of a segment, for cleanings and recalls |
//! | `written` | the time of the record at an offset, for the lag of groups |

mod aborted;
mod by_time;
mod cache;
mod download;
mod fetch;
mod follower;
mod prefetch;
mod whole;
mod written;

use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use futures_util::future::join;
use io::TaskSet;
use remote_storage::Cause;
use tiering::{Lineage, Span};
use tokio::sync::Notify;
use tokio::time::{MissedTickBehavior, interval};
use types::{Mutex, Offset};
use waits::TierWork;

use super::context::report;
use super::ledger_topic::Shard;
use super::{Counted, Limits, SharedStorage, TierContext};
use crate::partition::{Partition, TierError};
use cache::{Cache, DownloadRequest};

/// The longest backoff after a failed read. The backoff is capped so that consumers resume soon after the store has recovered.
const PAUSE_MAX: Duration = Duration::from_secs(5);
const TIDY_INTERVAL: Duration = Duration::from_secs(1);

/// Reads remote segments through a cache.
#[derive(Debug)]
pub struct ColdReads {
    tier: Arc<TierContext>,
    shared: Arc<SharedStorage>,
    pub(super) reads: Limits,
    cache: Mutex<Cache>,
    times: Mutex<written::RecordTimes>,
    /// Wakes [`run`] for a new download.
    download_requested: Notify,
}

/// Runs the requested downloads and removes expired cache entries, until the future is dropped.
///
/// # Panics
/// If a download panics.
#[io::boxed]
pub async fn run(cold: Arc<ColdReads>) {
    let mut downloads = TaskSet::new();
    let mut ticks = interval(TIDY_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            biased;
            Some(ended) = downloads.join_next() => ended.expect("a download does not panic"),
            _ = ticks.tick() => {
                let expired = cold.cache().expire();
                cold.close(expired);
                let unused = cold.cache().expire_prefetches();
                cold.close(unused);
                cold.times.lock().expire();
            }
            () = cold.download_requested.notified() => {
                for request in cold.cache().take_queued() {
                    downloads.spawn(cold.clone().load(request));
                }
            }
        }
    }
}

/// The remote segment from which this replica reads `offset`; `None` if there is no such segment, or if `shard` (the ledger partition that
/// lists the segments of `partition`) is not loaded yet.
fn span_of(partition: &Partition, shard: &Shard, offset: Offset) -> Option<Span> {
    let log_end = partition.log().log_end_offset();
    let epochs = partition.log().leader_epochs();
    let state = Some(shard.state()).filter(|state| state.is_loaded)?;
    Lineage { tier: state.ledger.tier(&partition.id()), epochs: &epochs, log_end }.find(offset)
}

impl ColdReads {
    pub(super) fn new(tier: Arc<TierContext>, shared: Arc<SharedStorage>) -> Self {
        let (reads, cache, times, download_requested) = Default::default();
        Self { tier, shared, reads, cache, times, download_requested }
    }

    fn cache(&self) -> MutexGuard<'_, Cache> {
        self.cache.lock()
    }

    /// The number of downloads that are queued or running, and the total size of the cached windows.
    pub(crate) fn downloads(&self) -> (usize, u64) {
        let cache = self.cache();
        (cache.loading(), cache.bytes())
    }

    async fn load(self: Arc<Self>, request: DownloadRequest) {
        let window_bytes = self.window_bytes_after(request.after.as_ref().map_or(0, |it| it.window_bytes));
        let planned = self.plan_prefetch(&request, window_bytes);
        let partition = request.partition.clone();
        join(self.load_window(request, window_bytes), self.prefetch(&partition, planned, window_bytes)).await;
    }

    async fn load_window(&self, request: DownloadRequest, window_bytes: u64) {
        let DownloadRequest { partition, offset, .. } = &request;
        let load = || async {
            let span = self.span(partition, *offset).await?;
            if !self.cache().has_window(&span.segment, *offset) {
                self.read_with_backoff(
                    partition,
                    self.download(partition, &span.segment, *offset, request.after.clone(), window_bytes),
                )
                .await?;
            }
            self.note_time(&span.segment, *offset).await;
            if request.needs_aborted && self.cache().aborted(&span).is_none() {
                self.read_with_backoff(partition, self.load_aborted(partition, &span)).await?;
            }
            Ok(())
        };
        let mut outcome = load().await;
        if matches!(&outcome, Err(TierError::Store(error)) if error.cause == Cause::NotFound)
            && self.is_replaced(partition, *offset).await
        {
            outcome = load().await;
        }
        // A failure is ignored if `offset` is now below the log start offset, because retention may have deleted the segment during the
        // download.
        let outcome = outcome
            .or_else(|error| if *offset < partition.log().log_start_offset() { Ok(()) } else { Err(error) });
        self.tier.counts.add(&partition.name().topic, Counted::Reads, 1);
        self.tier.counts.add(&partition.name().topic, Counted::FailedReads, outcome.is_err().into());
        report(partition, TierWork::Read, &outcome);
        self.cache().finish_download(&request, outcome);
        self.tier.partitions.listeners().delayed_fetches().touch(&partition.id());
    }

    /// Whether the current ledger has a cleaned segment for `offset`. A cleaning deletes the segments that it has replaced.
    async fn is_replaced(&self, partition: &Partition, offset: Offset) -> bool {
        let shard = self.tier.ledger.current(partition.id()).await;
        shard
            .ok()
            .and_then(|shard| span_of(partition, &shard, offset))
            .is_some_and(|span| span.segment.cleaned.is_some())
    }

    /// Like [`span_of`], but if the segment is not found, reads the ledger to its end and searches again.
    async fn span(&self, partition: &Partition, offset: Offset) -> Result<Span, TierError> {
        match span_of(partition, &*self.tier.ledger.shard(partition.id())?, offset) {
            Some(span) => Ok(span),
            None => span_of(partition, &*self.tier.ledger.current(partition.id()).await?, offset)
                .ok_or(TierError::NoSegment(offset)),
        }
    }

    /// Waits for the partition's backoff, if it has one, and then runs `read`. If the store fails during `read`, a backoff starts. If
    /// the store answers, the backoff ends.
    pub(super) async fn read_with_backoff<T>(
        &self,
        partition: &Partition,
        read: impl Future<Output = Result<T, TierError>>,
    ) -> Result<T, TierError> {
        let config = self.tier.config();
        let first = config.backoff.min(PAUSE_MAX);
        let pause_max = config.backoff_max.min(PAUSE_MAX);
        self.reads.backoff.wait(partition.id(), pause_max).await;
        let outcome = read.await;
        self.reads.backoff.note(partition.id(), outcome.as_ref().err(), first, pause_max);
        outcome
    }

    /// Drops windows or prefetches on a blocking thread, because closing a large file can be slow.
    fn close(&self, files: Vec<impl Send + 'static>) {
        if !files.is_empty() {
            self.tier.ports.blocking.spawn(move || drop(files));
        }
    }
}
