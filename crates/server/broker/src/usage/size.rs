//! The size of a partition, as one of its replicas knows it.

use crate::partition::Partition;

/// Bytes of batches.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Size {
    /// Of all records, wherever they are, each counted once. `None` unless this replica leads and knows what is in remote storage.
    pub(crate) stored: Option<i64>,
    /// On this broker's disk.
    pub(crate) local: i64,
    /// In object storage; zero unless this replica leads.
    pub(crate) remote: i64,
}

impl Size {
    pub(crate) fn of(partition: &Partition) -> Self {
        let (log, local) = (partition.log(), partition.log().size() as i64);
        if partition.led_epoch().is_none() {
            return Self { stored: None, local, remote: 0 };
        }
        if !log.is_tiered() {
            return Self { stored: Some(local), local, remote: 0 };
        }
        let (offsets, here, uncopied) =
            (log.offsets(), log.data_bytes() as i64, log.only_local_bytes() as i64);
        let copied = partition.tier_summary().map(|summary| summary.stored.bytes as i64);
        let stored = match offsets.local_start <= offsets.log_start {
            true => Some(here),
            // The summary is from the last round of copies.
            false => copied.map(|copied| (copied + uncopied).max(here)),
        };
        let in_shared_objects = if partition.is_diskless() { uncopied } else { 0 };
        Self { stored, local, remote: copied.unwrap_or(0) + in_shared_objects }
    }
}
