//! Reads below the local start. No thread waits for the store: a Fetch that finds no window with its offset asks for one, and waits like
//! any other, until the download touches its partition.
//!
//! | file | what |
//! |---|---|
//! | `fetch` | answers a Fetch from the cache, and says what is to be downloaded |
//! | `cache` | the windows, and what is known of their segments |
//! | `download` | the bytes of windows and indexes |
//! | `aborted` | the aborted transactions among them |
//! | `by_time` | ListOffsets |

mod aborted;
mod by_time;
mod cache;
mod download;
mod fetch;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tiering::{Lineage, Span};
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval};
use types::Offset;
use waits::TierWork;

use super::ledger_topic::Shard;
use super::{Counted, TieredStorage};
use crate::partition::{Partition, TierError};
use cache::{Cache, DownloadRequest};

/// Consumers do not wait longer than this for a store that is back.
const PAUSE_MAX: Duration = Duration::from_secs(5);
const TIDY_INTERVAL: Duration = Duration::from_secs(1);

/// See the module's text.
#[derive(Debug, Default)]
pub(super) struct ColdReads {
    cache: Mutex<Cache>,
    download_requested: Notify,
}

impl ColdReads {
    fn cache(&self) -> MutexGuard<'_, Cache> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Makes the downloads that are asked for, until it is dropped.
///
/// # Panics
/// Where one of them does.
pub async fn run(tier: Arc<TieredStorage>) {
    let mut downloads = JoinSet::new();
    let mut ticks = interval(TIDY_INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            biased;
            Some(ended) = downloads.join_next() => ended.expect("a download does not panic"),
            _ = ticks.tick() => {
                let expired = tier.cold.cache().expire();
                tier.close(expired);
            }
            () = tier.cold.download_requested.notified() => {
                for request in tier.cold.cache().take_queued() {
                    downloads.spawn(tier.clone().load(request));
                }
            }
        }
    }
}

/// The segment from which a replica reads an offset; `None` also if the shard is not loaded.
fn span_of(partition: &Partition, shard: &Shard, offset: Offset) -> Option<Span> {
    let log_end = partition.log().log_end_offset();
    let epochs = partition.log().leader_epochs();
    let state = Some(shard.state()).filter(|state| state.is_loaded)?;
    Lineage { tier: state.ledger.tier(&partition.id()), epochs: &epochs, log_end }.find(offset)
}

impl TieredStorage {
    /// The downloads that wait or run, and the bytes of the windows.
    pub(crate) fn downloads(&self) -> (usize, u64) {
        let cache = self.cold.cache();
        (cache.loading(), cache.bytes())
    }

    async fn load(self: Arc<Self>, request: DownloadRequest) {
        let DownloadRequest { partition, offset, .. } = &request;
        let outcome = async {
            let span = self.span(partition, *offset).await?;
            if !self.cold.cache().has_window(&span.segment, *offset) {
                self.read_with_backoff(self.download(
                    partition,
                    &span.segment,
                    *offset,
                    request.after.clone(),
                ))
                .await?;
            }
            if request.needs_aborted && self.cold.cache().aborted(&span).is_none() {
                self.read_with_backoff(self.load_aborted(partition, &span)).await?;
            }
            Ok(())
        };
        // Retention may have taken the segment away.
        let outcome = outcome
            .await
            .or_else(|error| if *offset < partition.log().log_start_offset() { Ok(()) } else { Err(error) });
        self.counts.add(&partition.name().topic, Counted::Reads, 1);
        self.counts.add(&partition.name().topic, Counted::FailedReads, outcome.is_err().into());
        Self::report(partition, TierWork::Read, &outcome);
        self.cold.cache().finish_download(&request, outcome);
        self.partitions.listeners().delayed_fetches().touch(&partition.id());
    }

    /// As [`span_of`]; a ledger that lacks the segment is read to its end.
    async fn span(&self, partition: &Partition, offset: Offset) -> Result<Span, TierError> {
        match span_of(partition, &*self.ledger.shard(partition.id())?, offset) {
            Some(span) => Ok(span),
            None => span_of(partition, &*self.ledger.current(partition.id()).await?, offset)
                .ok_or(TierError::NoSegment(offset)),
        }
    }

    /// Reads from the store, after the pause that its failures ask for.
    pub(super) async fn read_with_backoff<T>(
        &self,
        read: impl Future<Output = Result<T, TierError>>,
    ) -> Result<T, TierError> {
        let config = self.config();
        self.reads.wait_for_backoff(config.backoff_max.min(PAUSE_MAX)).await;
        let outcome = read.await;
        self.reads.note(&outcome, config.backoff.min(PAUSE_MAX));
        outcome
    }

    /// The end of a large file takes its time.
    fn close(&self, windows: Vec<Arc<cache::LoadedWindow>>) {
        if !windows.is_empty() {
            self.ports.blocking.spawn(move || drop(windows));
        }
    }
}
