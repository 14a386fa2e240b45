//! Which transactions still have records: markers of others may be removed, and aborted records are removed at once.

use std::collections::{BTreeMap, BTreeSet};

use record::{ControlRecordType, RecordBatch, control_batch};
use types::{Offset, ProducerId};

use crate::index::AbortedTransaction;

/// The state of transactions after the batches read so far, in the order of the log.
#[derive(Clone, Debug, Default)]
pub(super) struct CleanedTransactions {
    /// Aborted transactions that begin later.
    ahead: BTreeMap<Offset, Vec<AbortedTransaction>>,
    /// Producers whose open transaction will be aborted.
    aborted: BTreeMap<ProducerId, OpenAborted>,
    /// Producers with records of a transaction that will be committed.
    committed: BTreeSet<ProducerId>,
}

#[derive(Clone, Debug)]
struct OpenAborted {
    transaction: AbortedTransaction,
    has_batches: bool,
}

/// What happens to a marker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MarkerFate {
    /// Its transaction has records: it stays, and an aborted one stays in the index.
    Stays(Option<AbortedTransaction>),
    /// Its transaction has no records: it may be removed after its delete horizon.
    MayGo,
}

impl CleanedTransactions {
    /// Adds aborted transactions; a transaction may be added twice while it is open.
    pub(super) fn expect(&mut self, aborted: impl IntoIterator<Item = AbortedTransaction>) {
        for transaction in aborted {
            self.ahead.entry(transaction.first_offset).or_default().push(transaction);
        }
    }

    /// A batch of records. Returns whether it is aborted.
    pub(super) fn on_data(&mut self, batch: &RecordBatch) -> bool {
        let header = batch.header();
        self.open_up_to(header.last_offset());
        if !header.attributes.is_transactional() {
            return false;
        }
        if let Some(open) = self.aborted.get_mut(&header.producer_id) {
            open.has_batches = true;
            return true;
        }
        self.committed.insert(header.producer_id);
        false
    }

    /// A control batch, with its first record's key; `None` if it was emptied before.
    pub(super) fn on_control(&mut self, batch: &RecordBatch, key: Option<&[u8]>) -> MarkerFate {
        let header = batch.header();
        self.open_up_to(header.last_offset());
        let Some(key) = key else { return MarkerFate::MayGo };
        match control_batch::parse_key(key).and_then(ControlRecordType::from_id) {
            Some(ControlRecordType::Abort) => match self.aborted.remove(&header.producer_id) {
                Some(open) if open.has_batches => MarkerFate::Stays(Some(open.transaction)),
                _ => MarkerFate::MayGo,
            },
            Some(ControlRecordType::Commit) if self.committed.remove(&header.producer_id) => {
                MarkerFate::Stays(None)
            }
            Some(ControlRecordType::Commit) => MarkerFate::MayGo,
            _ => MarkerFate::Stays(None),
        }
    }

    fn open_up_to(&mut self, offset: Offset) {
        while let Some(first) = self.ahead.first_entry().filter(|first| *first.key() <= offset) {
            for transaction in first.remove() {
                let open = OpenAborted { transaction, has_batches: false };
                self.aborted.entry(transaction.producer_id).or_insert(open);
            }
        }
    }
}
