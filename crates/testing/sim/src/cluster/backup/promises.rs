//! The records that backups have called saved, and how long each has to stay.

use std::collections::{BTreeMap, BTreeSet};

use types::Uuid;

use super::plan::{PERIOD_MS, is_compacted};
use crate::cluster::ledger::PartitionId;
use crate::invariants::Seen;
use crate::keyed::keyed;

#[derive(Default)]
pub(super) struct Promises {
    pub(super) saved: Vec<Promise>,
    /// The values that consumers may see: all but those of transactions without a request to commit.
    pub(super) visible: BTreeSet<String>,
    /// The partitions to which nothing has happened since a backup has saved them, with the group's offsets.
    pub(super) unchanged: BTreeMap<(String, i32), i64>,
}

/// A saved record.
#[derive(Clone, Debug)]
pub(super) struct Promise {
    pub(super) topic: String,
    pub(super) id: PartitionId,
    pub(super) record: Seen,
    pub(super) is_archived: bool,
    /// The cluster and the time of the last backup that has called it saved.
    pub(super) source: Uuid,
    pub(super) saved_ms: i64,
    /// The last moment before a client deleted it, or replaced the value of its key.
    pub(super) deleted_ms: Option<i64>,
    /// No client has deleted it: at `deleted_ms`, older disks began another history of its partition.
    pub(super) is_displaced: bool,
}

impl Promise {
    /// Without an archive, the period after a deletion is zero.
    pub(super) fn holds(&self, now_ms: i64) -> bool {
        self.deleted_ms.is_none_or(|at| (self.is_archived || self.is_displaced) && now_ms < at + PERIOD_MS)
    }

    /// The time that brings a deleted record back: that of its backup, or that of its deletion if the backup is older than the period.
    pub(super) fn until_ms(&self, now_ms: i64) -> Option<i64> {
        self.deleted_ms.map(|at| if now_ms < self.saved_ms + PERIOD_MS { self.saved_ms } else { at })
    }

    /// Whether compaction may remove it, if `value` follows it in its partition.
    pub(super) fn is_replaced_by(&self, value: &str) -> bool {
        is_compacted(&self.topic) && keyed(&self.record.value) == keyed(value)
    }
}

impl Promises {
    /// Adds or renews a promise. One for another record at the same offset stays.
    pub(super) fn add(&mut self, promise: Promise) {
        self.saved.retain(|it| (it.id, &it.record) != (promise.id, &promise.record));
        self.saved.push(promise);
    }

    /// The period of some records begins.
    pub(super) fn delete(&mut self, now_ms: i64, is_deleted: impl Fn(&Promise) -> bool) {
        for promise in self.saved.iter_mut().filter(|it| is_deleted(it)) {
            promise.deleted_ms.get_or_insert(now_ms);
            promise.is_displaced = false;
        }
    }

    /// A partition has taken records at offsets that may have others in the bucket. `--until` has to give those.
    pub(super) fn displace(&mut self, id: PartitionId, from: i64, at_ms: i64) {
        for promise in self
            .saved
            .iter_mut()
            .filter(|it| it.id == id && it.record.offset >= from && it.deleted_ms.is_none())
        {
            promise.deleted_ms = Some(at_ms);
            promise.is_displaced = true;
        }
    }

    /// These values are about to be sent or committed.
    pub(super) fn publish(&mut self, id: PartitionId, values: &[String], now_ms: i64) {
        self.delete(now_ms, |it| it.id == id && values.iter().any(|value| it.is_replaced_by(value)));
        self.visible.extend(values.iter().cloned());
    }
}
