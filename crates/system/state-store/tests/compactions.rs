//! When the files of bulk loads are merged.

use std::path::Path;
use std::time::Duration;

use state_store::Database;
use topology::runtime::Keyspace;

use crate::{LARGE, MEMORY_BYTES, all, batch, task};

/// Adds rows between those of all other loads.
fn load(keyspace: &dyn Keyspace, number: u32) {
    let row = |row: u32| ([row, number].map(u32::to_be_bytes).concat(), Some(vec![0; 100]));
    keyspace.write((0..LARGE).map(row).collect()).unwrap();
}

/// Whether the only task has a file that is larger than two loads.
fn has_merged(folder: &Path) -> bool {
    let files = folder.join("database/keyspaces/1/tables").read_dir().unwrap();
    files.filter_map(|file| file.ok()?.metadata().ok()).any(|file| file.len() > u64::from(LARGE) * 300)
}

/// fjall has no event for a compaction.
#[allow(clippy::disallowed_methods, reason = "a condition ends the wait, and no event announces it")]
fn await_merge(folder: &Path) {
    for _ in 0..12_000 {
        if has_merged(folder) {
            return;
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    panic!("no compaction has begun");
}

#[test]
fn some_loads_are_merged_only_at_a_write_after_a_read() {
    let folder = tempfile::tempdir().unwrap();
    let keyspace = Database::open(folder.path(), MEMORY_BYTES).unwrap().keyspace(task(0)).unwrap();
    (0..10).for_each(|number| load(&*keyspace, number));
    assert_eq!(all(&*keyspace).unwrap().len(), 10 * LARGE as usize);
    assert!(!has_merged(folder.path()));
    keyspace.write(batch(1, 0)).unwrap();
    await_merge(folder.path());
}

#[test]
fn many_loads_are_merged_without_a_read() {
    let folder = tempfile::tempdir().unwrap();
    let keyspace = Database::open(folder.path(), MEMORY_BYTES).unwrap().keyspace(task(0)).unwrap();
    (0..13).for_each(|number| load(&*keyspace, number));
    await_merge(folder.path());
    assert_eq!(all(&*keyspace).unwrap().len(), 13 * LARGE as usize);
}
