//! Segments for remote storage from batches that are in no log: the tail of a partition that is being restored.

use std::ops::Range;

use bytes::Bytes;
use record::control_batch::{MarkerOwner, end_transaction};
use record::{ControlRecordType, RecordBatch};
use replication::{LeaderEpochs, ProducerState};
use types::{LeaderEpoch, Offset};

use super::closed::SegmentIndexes;
use super::rewritten::Indexer;
use crate::checkpoint::LeaderEpochCheckpoint;
use crate::epochs::entries;
use crate::open::replay;
use crate::producer_snapshot::{decode, encode};
use crate::segment::header::{BatchHeader, Parsed};
use crate::{ProducerEntry, control};

const INDEX_INTERVAL_BYTES: i32 = 4096;

/// Continues a log in memory.
#[derive(Debug)]
pub struct TailBuilder {
    epochs: LeaderEpochs,
    producers: ProducerState,
    indexer: Indexer,
    batches: Vec<u8>,
}

/// Like [`super::SegmentCopy`], with its batches in memory.
#[derive(Debug)]
#[allow(missing_docs, reason = "as there")]
pub struct TailSegment {
    pub offsets: Range<Offset>,
    pub max_timestamp_ms: i64,
    pub batches: Bytes,
    pub epochs: Vec<(LeaderEpoch, Offset)>,
    pub indexes: SegmentIndexes,
}

impl TailBuilder {
    /// After a log that ends at `end` with these epochs and producers.
    pub fn new(end: Offset, epochs: LeaderEpochs, producers: Vec<ProducerEntry>) -> Self {
        let producers = ProducerState::from_snapshot(end, producers, 0, i64::MAX);
        Self { epochs, producers, indexer: Indexer::new(end, INDEX_INTERVAL_BYTES), batches: Vec::new() }
    }

    /// The end of the log.
    pub fn end(&self) -> Offset {
        self.producers.end_offset()
    }

    /// The epochs of the whole log.
    pub fn epochs(&self) -> &LeaderEpochs {
        &self.epochs
    }

    /// The size of the batches that are not taken yet.
    pub fn bytes(&self) -> usize {
        self.batches.len()
    }

    /// Appends a batch whose checksum is verified. Returns false if it does not continue the log. A batch that was converted from an old
    /// format has no leader epoch, and gets the latest one or 0, because a segment in the tier needs one.
    #[must_use]
    pub fn add(&mut self, header: &record::BatchHeader, body: &[u8]) -> bool {
        let mut header = *header;
        if header.partition_leader_epoch == LeaderEpoch::NONE {
            header.partition_leader_epoch = self.epochs.latest().unwrap_or(LeaderEpoch(0));
        }
        let batch = Bytes::from([&header.to_bytes()[..], body].concat());
        let Parsed::Header(header) = BatchHeader::parse(&batch) else { return false };
        let (epoch, latest) = (LeaderEpoch(header.leader_epoch), self.epochs.latest());
        // A log may start within its first batch.
        let base_min = if latest.is_some() { self.end() } else { Offset(0) };
        let offsets = self.end().0..self.indexer.start.0.saturating_add(i32::MAX.into());
        if header.base_offset < base_min
            || !offsets.contains(&header.last_offset.0)
            || epoch < latest.unwrap_or(LeaderEpoch(0))
        {
            return false;
        }
        self.epochs.assign(epoch, header.base_offset.min(self.end()));
        let marker = header.is_control().then(|| control::end_transaction_marker(batch.clone())).flatten();
        self.indexer.aborted.extend(replay(&mut self.producers, &header, marker));
        self.indexer.add(&header);
        self.batches.extend_from_slice(&batch);
        true
    }

    /// Aborts the open transactions with markers in a new `epoch`. `None` if a marker cannot be added.
    pub fn abort_transactions(&mut self, epoch: LeaderEpoch, now_ms: i64) -> Option<()> {
        let mut open: Vec<_> =
            self.producers.producers().filter(|it| is_in_transaction(it)).cloned().collect();
        open.sort_by_key(|it| it.current_transaction_first_offset);
        for ProducerEntry { producer_id, producer_epoch, coordinator_epoch, .. } in open {
            let owner =
                MarkerOwner { producer_id, producer_epoch, coordinator_epoch: coordinator_epoch.max(0) };
            let marker =
                RecordBatch::new(end_transaction(ControlRecordType::Abort, owner, now_ms).ok()?).ok()?;
            let header = record::BatchHeader {
                base_offset: self.end(),
                partition_leader_epoch: epoch,
                ..*marker.header()
            };
            self.add(&header, marker.body()).then_some(())?;
        }
        (!self.producers.producers().any(is_in_transaction)).then_some(())
    }

    /// The batches since the last call as a segment; `None` if there are none.
    pub fn take(&mut self, now_ms: i64) -> Option<TailSegment> {
        let (batches, end) =
            (Some(std::mem::take(&mut self.batches)).filter(|it| !it.is_empty())?, self.end());
        let indexer = std::mem::replace(&mut self.indexer, Indexer::new(end, INDEX_INTERVAL_BYTES));
        let (start, max_timestamp_ms) =
            (indexer.start, Some(indexer.largest.timestamp_ms).filter(|ms| *ms >= 0).unwrap_or(now_ms));
        let (offsets, times, transactions) = indexer.finish();
        let epochs = LeaderEpochCheckpoint::encode(&entries(&self.epochs)).into_bytes();
        let indexes = SegmentIndexes {
            offsets,
            times,
            producers: encode(self.producers.producers()),
            epochs,
            transactions,
        };
        let mut own = self.epochs.clone();
        own.truncate_from_start(start);
        Some(TailSegment {
            offsets: start..end,
            max_timestamp_ms,
            batches: batches.into(),
            epochs: own.entries().collect(),
            indexes,
        })
    }
}

/// A producer snapshot without the producers that have no open transaction; `None` if it is damaged.
pub fn only_open_transactions(snapshot: &[u8]) -> Option<Bytes> {
    let mut producers = decode(snapshot)?;
    producers.retain(is_in_transaction);
    Some(encode(producers.iter()).into())
}

fn is_in_transaction(producer: &ProducerEntry) -> bool {
    producer.current_transaction_first_offset.is_some()
}
