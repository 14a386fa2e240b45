//! The restore of a table from its source topic, which must not pass the offset at which the active task continues.

use client::ClientError;
use client::consumer::Consumer;
use topology::runtime::{RawRecord, Restorer, SourceRows};
use topology::{CodecError, StateError};
use types::{Offset, TopicPartition};

pub(super) struct SourceCopy {
    store: String,
    rows: SourceRows,
    /// The first offset that the store must not contain.
    pub limit: Offset,
    /// Whether the consumer has passed a record that was not taken, or may be paused.
    is_held: bool,
}

impl SourceCopy {
    pub fn new(store: String, rows: SourceRows, limit: Offset) -> Self {
        Self { store, rows, limit, is_held: true }
    }

    /// Returns `false` if the record has to wait for a higher limit, or for its codec.
    pub fn apply(
        &mut self,
        restorer: &mut Restorer,
        offset: Offset,
        record: &mut RawRecord<'_>,
    ) -> Result<bool, StateError> {
        if offset >= self.limit {
            return Ok(false);
        }
        match self.rows.row(record) {
            Ok(row) => row.map_or(Ok(()), |row| restorer.apply(&row)).map(|()| true),
            Err(CodecError::Wait(_)) => Ok(false),
            Err(cause) => Err(StateError::Codec { store: self.store.clone(), cause: cause.into() }),
        }
    }

    /// Whether the restore can continue without a record that cannot be unpacked. From the limit on, the task decides.
    pub fn passes_over(&mut self, offset: Offset) -> bool {
        offset >= self.limit || self.rows.skip_unreadable()
    }

    /// Ends a fetch that reaches to `end`, of which all before `taken` is applied. Returns where the store continues.
    pub fn end_fetch(
        &mut self,
        consumer: &Consumer,
        partition: &TopicPartition,
        taken: Offset,
        end: Offset,
    ) -> Result<Offset, ClientError> {
        if let records @ 1.. = self.rows.take_skipped() {
            tracing::warn!(%partition, records, before = %taken, "the restore skips the records that the table has skipped");
        }
        let next = taken.min(self.limit);
        if next < end {
            self.is_held = true;
            consumer.pause(std::slice::from_ref(partition))?;
        }
        Ok(next)
    }

    /// Fetches again from `next` if there is something to take.
    pub fn release(
        &mut self,
        consumer: &Consumer,
        partition: &TopicPartition,
        next: Offset,
    ) -> Result<(), ClientError> {
        if next < self.limit && std::mem::take(&mut self.is_held) {
            consumer.seek(partition, next)?;
            consumer.resume(std::slice::from_ref(partition))?;
        }
        Ok(())
    }
}
