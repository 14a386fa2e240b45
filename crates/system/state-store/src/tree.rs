//! The upkeep of one LSM tree. It needs hidden functions of fjall, which is why the version of fjall is pinned.
//!
//! The writer does this work, so that it gets the errors, and cannot get ahead of the disk.

use std::time::Duration;

use fjall::config::{PartitioningPolicy, PinningPolicy};
use fjall::{AbstractTree, Keyspace, KeyspaceCreateOptions, SeqNo, Slice};

use crate::demand::{Demand, RUNS_MAX};

/// Nobody reads old versions of a row, because a lock takes the place of snapshots.
const KEEP_NO_VERSIONS: SeqNo = SeqNo::MAX;
/// An estimate of what the skip list and the allocator need for a row, beyond what fjall counts.
const NODE_BYTES: usize = 48;
const COMPACTION_WAIT: Duration = Duration::from_millis(5);

/// Indexes and filters go through the cache in small parts, so that they count towards its limit.
pub(crate) fn options() -> KeyspaceCreateOptions {
    KeyspaceCreateOptions::default()
        .max_memtable_size(u64::MAX)
        .index_block_partitioning_policy(PartitioningPolicy::all(true))
        .filter_block_partitioning_policy(PartitioningPolicy::all(true))
        .index_block_pinning_policy(PinningPolicy::all(false))
        .filter_block_pinning_policy(PinningPolicy::all(false))
}

pub(crate) fn memtable_bytes(keyspace: &Keyspace) -> usize {
    let memtable = keyspace.tree.active_memtable();
    memtable.size() as usize + memtable.len() * NODE_BYTES
}

/// Writes the memtable to a file, and frees it.
pub(crate) fn flush(keyspace: &Keyspace) -> fjall::Result<()> {
    while keyspace.tree.l0_run_count() >= RUNS_MAX {
        keyspace.tree.compact(keyspace.config.compaction_strategy.clone(), KEEP_NO_VERSIONS)?;
        // That does nothing while fjall's thread compacts the same files, and fjall has no event to wait for.
        std::thread::park_timeout(COMPACTION_WAIT);
    }
    keyspace.rotate_memtable()?;
    keyspace.tree.flush(&keyspace.tree.get_flush_lock(), KEEP_NO_VERSIONS)?;
    Ok(keyspace.tree.get_version_history_lock().maintenance(keyspace.path(), KEEP_NO_VERSIONS)?)
}

/// Writes sorted rows to new files, without journal and memtable. One rename adds all of them to the tree.
///
/// The caller keeps other writers of this tree away.
pub(crate) fn load(
    keyspace: &Keyspace,
    mut rows: impl Iterator<Item = (Slice, Option<Slice>)>,
    demand: &Demand,
) -> fjall::Result<()> {
    flush(keyspace)?;
    if demand.defers(keyspace.tree.l0_run_count()) {
        // Unlike the keyspace, the tree does not wake fjall's thread.
        let mut files = keyspace.tree.ingestion()?;
        rows.try_for_each(|(key, value)| match value {
            Some(value) => files.write(key, value),
            None => files.write_tombstone(key),
        })?;
        return Ok(files.finish()?);
    }
    let mut files = keyspace.start_ingestion()?;
    rows.try_for_each(|(key, value)| match value {
        Some(value) => files.write(key, value),
        None => files.write_tombstone(key),
    })?;
    files.finish()
}
