//! Answers a Fetch from the cache, and requests the download of data that is not cached.

use std::sync::Arc;

use storage::{IoMode, ReadError};
use types::Offset;

use super::cache::DownloadRequest;
use super::{ColdReads, span_of};
use crate::partition::{
    FetchResult, Isolation, Partition, PartitionRead, PartitionReadError, ReadRequest, Source,
};
use crate::tiered_storage::Counted;

impl ColdReads {
    /// Like [`Partition::read`], but also returns remote records that are already downloaded. If the records are not downloaded yet,
    /// requests a download and returns no records. The end of the download wakes the fetches that wait for the partition.
    pub(crate) fn read(
        &self,
        partition: &Arc<Partition>,
        mut request: ReadRequest,
        io_mode: IoMode,
    ) -> FetchResult {
        loop {
            let mut read = partition.read(&request, io_mode)?;
            if read.source == Source::Shared {
                let offset = request.partition.fetch_offset;
                self.shared.request_fill(partition.id(), offset);
                return self
                    .shared
                    .lost_object(partition, offset)
                    .map_or(Ok(read), |error| Err(error.into()));
            }
            if read.source != Source::Tier || request.max_bytes == 0 && !request.first_batch_always {
                return Ok(read);
            }
            match self.read_window(partition, &request, &mut read, io_mode)? {
                Some(later) => request.partition.fetch_offset = later,
                None => return Ok(read),
            }
        }
    }

    /// Counts the bytes from remote storage that are sent to a consumer, for the metrics.
    pub(crate) fn note_sent(&self, partition: &Partition, bytes: usize) {
        self.tier.counts.add(&partition.name().topic, Counted::SentBytes, bytes as u64);
    }

    /// Puts the records of a cached window into `read`, or requests the window's download. If compaction has left no record between the
    /// fetch offset and the end of the window, returns the offset at which to continue.
    fn read_window(
        &self,
        partition: &Arc<Partition>,
        request: &ReadRequest,
        read: &mut PartitionRead,
        io_mode: IoMode,
    ) -> Result<Option<Offset>, PartitionReadError> {
        let offset = request.partition.fetch_offset;
        let needs_aborted = request.isolation == Isolation::ReadCommitted;
        let span = span_of(partition, &*self.tier.ledger.shard(partition.id())?, offset);
        let visible_end = if needs_aborted { read.last_stable_offset } else { read.high_watermark };
        // `span` is the part of the remote segment that matches this replica's log. A read_committed fetch waits until the last stable
        // offset has reached `span.end`, because until then the replica may not know which of the segment's transactions were aborted. The
        // wait is needed when the replica has just started a new local log at the end of this segment: its last stable offset can then
        // still be inside the segment.
        if needs_aborted && span.as_ref().is_some_and(|span| span.end > visible_end) {
            return Ok(None);
        }
        let download_at =
            |offset, after| DownloadRequest { partition: partition.clone(), offset, needs_aborted, after };
        let found = span.and_then(|span| {
            let mut cache = self.cache();
            let aborted = if needs_aborted { Some(cache.aborted(&span)?) } else { None };
            Some((cache.window(&span.segment, offset)?, aborted, span.end))
        });
        let Some((loaded, aborted, span_end)) = found else {
            self.request_download(download_at(offset, None));
            return self.cache().failure(partition, offset).map_or(Ok(None), |error| Err(error.into()));
        };
        let end = loaded.offsets.end.min(span_end);
        let sizes = (request.max_bytes, request.first_batch_always);
        let Some(region) =
            loaded.window.read(offset..end.min(visible_end), sizes, io_mode).map_err(ReadError::Log)?
        else {
            return Ok(Some(end).filter(|end| *end <= visible_end));
        };
        let is_next_due = self.cache().note_read(&loaded, loaded.window.bytes_through(&region));
        if is_next_due && end < partition.log().offsets().local_start {
            self.request_download(download_at(end, Some(loaded)));
        }
        read.records = Some(region).filter(|region| region.length > 0);
        read.aborted_transactions = aborted.map(|all| {
            all.iter().filter(|it| it.last_offset >= offset && it.first_offset < end).copied().collect()
        });
        Ok(None)
    }

    fn request_download(&self, download: DownloadRequest) {
        let config = self.tier.config();
        if self.cache().request_download(download, config.waiting_reads_max + config.reads_max as usize) {
            self.download_requested.notify_one();
        }
    }
}
