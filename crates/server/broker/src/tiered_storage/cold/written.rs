//! When the record at an offset in remote storage was written, for the lag of groups in seconds.
//!
//! A scrape of the metrics never waits for the store. If the record is not in the cache, the record's time is estimated from the ledger. A
//! second lookup of the same offset means that the group has not advanced. The record is then downloaded once, and its exact time is
//! remembered.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use storage::IoMode;
use tiering::RemoteSegment;
use tokio::time::Instant;
use types::{Offset, Uuid};

use super::cache::{DownloadRequest, LoadedWindow};
use super::{ColdReads, span_of};
use crate::partition::Partition;

/// How long an offset is remembered after it was last asked for.
const REMEMBERED: Duration = Duration::from_secs(600);
const OFFSETS_MAX: usize = 1 << 16;

/// The offsets that were looked up, by segment id. Each entry holds the record's timestamp, if known, and the time of the last lookup.
#[derive(Debug, Default)]
pub(super) struct RecordTimes(BTreeMap<(Uuid, Offset), (Option<i64>, Instant)>);

impl RecordTimes {
    pub(super) fn expire(&mut self) {
        let now = Instant::now();
        self.0.retain(|_, (_, asked)| now < *asked + REMEMBERED);
    }

    fn note(&mut self, key: (Uuid, Offset), time_ms: Option<i64>) {
        if self.0.len() < OFFSETS_MAX || self.0.contains_key(&key) {
            self.0.insert(key, (time_ms, Instant::now()));
        }
    }
}

/// The base timestamp of the batch that has `offset`. May wait for a disk.
fn time_in(loaded: &LoadedWindow, offset: Offset) -> Option<i64> {
    Partition::batch_time_ms(
        loaded.window.read(offset..loaded.offsets.end, (0, true), IoMode::Blocking).ok()??,
    )
}

impl ColdReads {
    /// When the remote record at `offset` was written, in milliseconds since 1970. `None` if the ledger has no segment with this offset.
    /// May wait for a disk.
    pub(crate) fn written_ms(&self, partition: &Arc<Partition>, offset: Offset) -> Option<i64> {
        let shard = self.tier.ledger.shard(partition.id()).ok()?;
        let segment = span_of(partition, &shard, offset)?.segment;
        let key = (segment.id.id, offset);
        let earlier = self.times.lock().0.get(&key).copied();
        let cached = self.cache().peek(&segment, offset);
        let exact_ms = earlier.and_then(|(time_ms, _)| time_ms).or_else(|| time_in(&*cached?, offset));
        self.times.lock().note(key, exact_ms);
        if exact_ms.is_some() {
            return exact_ms;
        }
        let request =
            DownloadRequest { partition: partition.clone(), offset, needs_aborted: false, after: None };
        // The places in the queue of downloads are left to consumers.
        let loading_max = self.tier.config().reads_max as usize;
        if earlier.is_some() && self.cache().request_download(request, loading_max) {
            self.download_requested.notify_one();
        }
        let previous = span_of(partition, &shard, Offset(segment.start.0 - 1));
        Some(segment.estimated_time_ms(offset, previous.map(|span| span.segment.max_timestamp_ms)))
    }

    /// After a download, remembers the record's timestamp if the record's offset was looked up before. The downloaded window may leave the
    /// cache before the next lookup.
    pub(super) async fn note_time(&self, segment: &RemoteSegment, offset: Offset) {
        let key = (segment.id.id, offset);
        let is_asked = self.times.lock().0.contains_key(&key);
        let Some(loaded) = self.cache().peek(segment, offset).filter(|_| is_asked) else { return };
        let time_ms = self.tier.ports.blocking.run(move || time_in(&loaded, offset)).await;
        self.times.lock().note(key, time_ms);
    }
}
