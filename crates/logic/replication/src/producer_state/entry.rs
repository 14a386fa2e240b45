//! One producer's recent past.

use smallvec::SmallVec;
use types::{Offset, ProducerEpoch, ProducerId};

use super::{ProducerBatch, ProducerStateError};

/// Batches remembered of each producer: as many as a client may have in flight with idempotence.
const BATCHES_RETAINED: usize = 5;
/// Higher producer ids were allocated after the random jump of a link, so no other cluster has them.
const SHARED_IDS: i64 = 1 << 32;

/// One batch, as remembered for telling a retry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BatchMetadata {
    /// Sequence of its last record.
    pub last_sequence: i32,
    /// Offset of its last record.
    pub last_offset: Offset,
    /// Last offset less first offset.
    pub offset_delta: i32,
    /// Its largest timestamp in milliseconds.
    pub timestamp_ms: i64,
}

impl BatchMetadata {
    /// Offset of its first record.
    pub fn first_offset(&self) -> Offset {
        self.last_offset.plus(-i64::from(self.offset_delta))
    }

    /// Checks that `batch`, which has the sequences of this one, is its retry. For a topic that producers of two clusters write to, with
    /// their own timestamps. Both clusters have allocated ids from 0, so two producers can have the same id and the same sequences.
    ///
    /// # Errors
    /// If it is another producer's batch. That producer then starts a new epoch, or reports the error.
    pub fn check_retry(&self, batch: &ProducerBatch) -> Result<(), ProducerStateError> {
        if batch.producer_id.0 >= SHARED_IDS || batch.max_timestamp_ms == self.timestamp_ms {
            return Ok(());
        }
        let (producer_id, sequence) = (batch.producer_id, batch.base_sequence);
        Err(ProducerStateError::OutOfOrderSequence {
            producer_id,
            sequence,
            last_sequence: self.last_sequence,
        })
    }

    /// Sequence of its first record; sequences wrap from `i32::MAX` to 0.
    pub fn first_sequence(&self) -> i32 {
        let first = i64::from(self.last_sequence) - i64::from(self.offset_delta);
        let wrapped = if first < 0 { first + i64::from(i32::MAX) + 1 } else { first };
        i32::try_from(wrapped).unwrap_or(-1)
    }
}

/// What the partition knows of one producer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProducerEntry {
    /// The producer.
    pub producer_id: ProducerId,
    /// Its epoch; −1 if only the id is known.
    pub producer_epoch: ProducerEpoch,
    /// Largest epoch of a transaction coordinator that wrote a marker; −1 for none.
    pub coordinator_epoch: i32,
    /// When it last wrote, in milliseconds by its batches; −1 for never.
    pub last_timestamp_ms: i64,
    /// First offset of its open transaction.
    pub current_transaction_first_offset: Option<Offset>,
    /// Its last batches of the current epoch, oldest first; at most five.
    batches: SmallVec<BatchMetadata, BATCHES_RETAINED>,
    /// The records of this epoch that came before `batches` without a gap, as far as this replica has seen them. No snapshot has this.
    forgotten_records: i32,
}

impl ProducerEntry {
    /// A producer that is not known.
    pub fn empty(producer_id: ProducerId) -> Self {
        Self {
            producer_id,
            producer_epoch: ProducerEpoch::NONE,
            coordinator_epoch: -1,
            last_timestamp_ms: -1,
            current_transaction_first_offset: None,
            batches: SmallVec::new(),
            forgotten_records: 0,
        }
    }

    /// The remembered batches, oldest first.
    pub fn batches(&self) -> impl DoubleEndedIterator<Item = &BatchMetadata> + ExactSizeIterator {
        self.batches.iter()
    }

    /// The newest batch.
    pub fn last_batch(&self) -> Option<&BatchMetadata> {
        self.batches.last()
    }

    /// Sequence of the last record; −1 for none.
    pub fn last_sequence(&self) -> i32 {
        self.last_batch().map_or(-1, |batch| batch.last_sequence)
    }

    /// The remembered batch of which `batch` is a retry: same epoch, first and last sequence.
    pub fn duplicate_of(&self, batch: &ProducerBatch) -> Option<BatchMetadata> {
        if batch.producer_epoch != self.producer_epoch {
            return None;
        }
        let is_same = |known: &&BatchMetadata| {
            known.first_sequence() == batch.base_sequence && known.last_sequence == batch.last_sequence()
        };
        self.batches.iter().find(is_same).copied()
    }

    /// Whether the log has `batch` below the offset `end`, although the batch is no longer remembered. A lower sequence alone does not show
    /// that: a producer may begin with any sequence.
    pub fn has_forgotten(&self, batch: &ProducerBatch, end: Offset) -> bool {
        let Some(next) = self.batches.first().filter(|next| next.first_offset() <= end) else { return false };
        let forgotten = next.first_sequence().saturating_sub(self.forgotten_records)..next.first_sequence();
        batch.producer_epoch == self.producer_epoch
            && forgotten.contains(&batch.base_sequence)
            && forgotten.contains(&batch.last_sequence())
    }

    /// Remembers a batch; a new epoch forgets those of the old one.
    pub fn add_batch(&mut self, epoch: ProducerEpoch, batch: BatchMetadata) {
        self.set_epoch(epoch);
        if self.batches.len() == BATCHES_RETAINED {
            let oldest = self.batches.remove(0);
            let is_adjacent = oldest.last_sequence.checked_add(1) == Some(self.batches[0].first_sequence());
            self.forgotten_records = if is_adjacent {
                self.forgotten_records.saturating_add(oldest.offset_delta).saturating_add(1)
            } else {
                0
            };
        }
        self.batches.push(batch);
        self.last_timestamp_ms = batch.timestamp_ms;
    }

    /// Notes the end of a transaction.
    pub(super) fn end_transaction(
        &mut self,
        epoch: ProducerEpoch,
        coordinator_epoch: i32,
        timestamp_ms: i64,
    ) {
        self.set_epoch(epoch);
        self.coordinator_epoch = coordinator_epoch;
        self.current_transaction_first_offset = None;
        self.last_timestamp_ms = timestamp_ms;
    }

    /// This producer without its batches: what an append starts from.
    pub(super) fn without_batches(&self) -> Self {
        Self { batches: SmallVec::new(), ..*self }
    }

    /// Takes over what an append that started from [`Self::without_batches`] added.
    pub(super) fn merge(&mut self, next: &Self) {
        self.set_epoch(next.producer_epoch);
        for batch in &next.batches {
            self.add_batch(next.producer_epoch, *batch);
        }
        self.coordinator_epoch = next.coordinator_epoch;
        self.current_transaction_first_offset = next.current_transaction_first_offset;
        self.last_timestamp_ms = next.last_timestamp_ms;
    }

    pub(super) fn is_expired(&self, now_ms: i64, expiration_ms: i64) -> bool {
        self.current_transaction_first_offset.is_none()
            && now_ms.saturating_sub(self.last_timestamp_ms) >= expiration_ms
    }

    fn set_epoch(&mut self, epoch: ProducerEpoch) {
        if self.producer_epoch != epoch {
            self.batches.clear();
            self.forgotten_records = 0;
            self.producer_epoch = epoch;
        }
    }
}
