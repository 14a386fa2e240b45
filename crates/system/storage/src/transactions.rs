//! Transactions in the log: aborted ones are indexed, and returned to read_committed readers.

use replication::ProducerState;
use replication::producer_state::{
    AppendOrigin, AppendRules, CompletedTransaction, PreparedAppend, ProducerBatch, ProducerEntry,
    ProducerStateError, VerificationGuard,
};
use types::{Offset, ProducerEpoch, ProducerId};

use crate::index::AbortedTransaction;
use crate::view::View;
use crate::{IoMode, Log, LogError};

impl Log {
    /// The known producers of this log, by id.
    pub fn producers(&self) -> Vec<ProducerEntry> {
        self.lock().producers.producers().cloned().collect()
    }

    /// Removes producers that have been silent for `producer.id.expiration.ms`. Returns how many.
    pub fn remove_expired_producers(&self, now_ms: i64) -> usize {
        self.lock().producers.remove_expired(now_ms, self.settings.producer_id_expiration.ms())
    }

    /// Whether this producer has an open transaction here.
    pub fn has_ongoing_transaction(&self, producer_id: ProducerId, epoch: ProducerEpoch) -> bool {
        self.lock().producers.has_ongoing_transaction(producer_id, epoch)
    }

    /// Whether a newer epoch of this producer was written here, even if only in a marker.
    pub fn has_newer_epoch(&self, producer_id: ProducerId, epoch: ProducerEpoch) -> bool {
        self.lock().producers.producer(producer_id).is_some_and(|known| epoch < known.producer_epoch)
    }

    /// The guard for the first records of a new transaction, after the coordinator has confirmed it; `None` if the
    /// transaction is already open here (KIP-890).
    pub fn start_transaction_verification(
        &self,
        producer_id: ProducerId,
        epoch: ProducerEpoch,
        sequence: i32,
        supports_epoch_bump: bool,
        now_ms: i64,
    ) -> Option<VerificationGuard> {
        let mut state = self.lock();
        state.producers.start_verification(producer_id, epoch, sequence, supports_epoch_bump, now_ms)
    }

    /// Whether the log would accept a transactional batch of a coordinator now: records, or a marker. Its offsets are
    /// ignored.
    ///
    /// # Errors
    /// Why the producer's state does not allow it.
    pub fn check_transactional(
        &self,
        batch: &ProducerBatch,
        guard: Option<VerificationGuard>,
        transaction_version: i16,
    ) -> Result<(), ProducerStateError> {
        let rules = AppendRules {
            origin: AppendOrigin::Coordinator,
            guard,
            requires_verification: self.settings.transaction_verification.is_on(),
            transaction_version,
        };
        self.lock().producers.prepare([batch], rules).map(drop)
    }

    /// The aborted transactions with records in `from..upper_bound`.
    ///
    /// # Errors
    /// When an index cannot be read.
    pub fn aborted_transactions(
        &self,
        from: Offset,
        upper_bound: Offset,
    ) -> Result<Vec<AbortedTransaction>, LogError> {
        let view = self.view();
        collect_aborted(&view, view.floor(from).unwrap_or(0), from, upper_bound, IoMode::Blocking)
    }
}

/// The index entries of the transactions that an append is about to abort.
pub(crate) fn aborted_by(producers: &ProducerState, prepared: &PreparedAppend) -> Vec<AbortedTransaction> {
    let aborted = producers.aborted_by(prepared).into_iter();
    let entry = |(transaction, last_stable_offset): (CompletedTransaction, Offset)| AbortedTransaction {
        producer_id: transaction.producer_id,
        first_offset: transaction.first_offset,
        last_offset: transaction.last_offset,
        last_stable_offset,
    };
    aborted.map(entry).collect()
}

/// Searches the indexes from the segment number `first` on until no later one can have more.
pub(crate) fn collect_aborted(
    view: &View,
    first: usize,
    from: Offset,
    upper_bound: Offset,
    io_mode: IoMode,
) -> Result<Vec<AbortedTransaction>, LogError> {
    let mut all = Vec::new();
    for segment in &view.segments[first..] {
        let aborted = segment.transaction_index.collect(from, upper_bound, io_mode)?;
        all.extend(aborted.found);
        if aborted.is_complete {
            break;
        }
    }
    Ok(all)
}
