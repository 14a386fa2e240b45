//! What the keyspaces of a process share: fjall's database, the memory budget, and the first failure.
//!
//! The order of the locks is `spaces`, then `Space::batches`.

use std::collections::BTreeMap;
use std::panic::catch_unwind;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use topology::StateError;
use types::{Mutex, RwLock};

use crate::demand::Demand;
use crate::directory::{Content, Directory};
use crate::error::{DirectoryError, Fault};
use crate::{chain, tree};

/// The default of fjall would take most of the usual limit of 1,024 files from the application.
const OPEN_FILES_MAX: usize = 128;

pub(crate) struct Space {
    pub rows: fjall::Keyspace,
    /// The number of batches, or `None` after a wipe. The lock hides half-written batches. The snapshots of fjall do not:
    /// any flush publishes the sequence number of a batch that is still being written.
    pub batches: RwLock<Option<u64>>,
    pub demand: Demand,
}

impl Space {
    pub fn new(rows: fjall::Keyspace, batches: u64) -> Arc<Self> {
        Arc::new(Self { rows, batches: RwLock::new(Some(batches)), demand: Demand::default() })
    }
}

pub(crate) type Spaces = BTreeMap<String, Arc<Space>>;

pub(crate) struct Engine {
    pub spaces: Mutex<Spaces>,
    pub fjall: fjall::Database,
    pub memtable_bytes_max: usize,
    pub is_damaged: AtomicBool,
    failure: OnceLock<Fault>,
    /// It is the last field, so that it stays locked until fjall has closed.
    directory: Directory,
}

impl Engine {
    pub fn open(path: &Path, memory_bytes: usize) -> Result<Self, Fault> {
        let (directory, half_bytes) = (Directory::lock(path)?, memory_bytes / 2);
        let opened = match directory.content()? {
            Content::Nothing => create(&directory, half_bytes),
            // fjall panics at some kinds of damage.
            Content::Trusted => catch_unwind(|| recover(&directory, half_bytes))
                .unwrap_or_else(|_| Err(Fault::Damaged("its files cannot be parsed".into()))),
            Content::Unusable(reason) => Err(Fault::Damaged(reason)),
        };
        let (fjall, spaces) = match opened {
            Err(Fault::Damaged(reason)) => {
                tracing::warn!(path = %path.display(), reason, "the local state is deleted, and is restored from the changelogs");
                create(&directory, half_bytes)?
            }
            opened => opened?,
        };
        Ok(Self {
            spaces: Mutex::new(spaces),
            fjall,
            memtable_bytes_max: half_bytes,
            is_damaged: AtomicBool::new(false),
            failure: OnceLock::new(),
            directory,
        })
    }

    /// Flushes the largest memtables until `bytes` more fit. fjall has a limit only for each single one.
    pub fn make_room(&self, bytes: usize) -> Result<(), StateError> {
        while let Some(largest) = self.largest_above(self.memtable_bytes_max.saturating_sub(bytes)) {
            // The lock keeps a wipe away.
            let batches = largest.batches.read();
            batches.map(|_| self.change(|| tree::flush(&largest.rows))).transpose()?;
        }
        Ok(())
    }

    /// The keyspace with the largest memtable, if all together exceed `bytes_max`.
    fn largest_above(&self, bytes_max: usize) -> Option<Arc<Space>> {
        let spaces = self.spaces.lock();
        if memtable_bytes(&spaces) <= bytes_max {
            return None;
        }
        spaces.values().max_by_key(|space| tree::memtable_bytes(&space.rows)).cloned()
    }

    /// Changes the files. After a failure their state is unknown, so all later changes fail in the same way.
    pub fn change<T>(&self, work: impl FnOnce() -> fjall::Result<T>) -> Result<T, StateError> {
        let result = match self.failure.get() {
            Some(fault) => Err(fault),
            None => work().map_err(|error| self.failure.get_or_init(|| error.into())),
        };
        result.map_err(|fault| self.error(fault.clone()))
    }

    /// Names the directory in an error, and notes damage for the next start.
    #[cold]
    pub fn error(&self, mut fault: Fault) -> StateError {
        if matches!(fault, Fault::Damaged(_) | Fault::Background)
            && !self.is_damaged.swap(true, Ordering::Relaxed)
            && let Err(error) = self.directory.distrust()
        {
            fault = Fault::Io(format!("it is corrupt, and that cannot be recorded ({error}); delete it"));
        }
        DirectoryError { path: self.directory.path.clone(), fault }.into()
    }
}

pub(crate) fn memtable_bytes(spaces: &Spaces) -> usize {
    spaces.values().map(|space| tree::memtable_bytes(&space.rows)).sum()
}

fn create(directory: &Directory, cache_bytes: usize) -> Result<(fjall::Database, Spaces), Fault> {
    directory.clear()?;
    let created = recover(directory, cache_bytes)?;
    directory.trust()?;
    Ok(created)
}

fn recover(directory: &Directory, cache_bytes: usize) -> Result<(fjall::Database, Spaces), Fault> {
    // fjall silently drops a tree that has no file `current`. The tree 0 has the names of all others.
    let trees = directory.database().join("keyspaces");
    let tree_count = trees.read_dir().map_or(0, Iterator::count);
    if directory.database().try_exists()? && !trees.join("0/current").try_exists()? {
        return Err(Fault::Damaged("the list of its tasks is missing".into()));
    }
    let fjall = fjall::Database::builder(directory.database())
        .cache_size(cache_bytes as u64)
        .max_cached_files(Some(OPEN_FILES_MAX))
        // A start reads all journals. This is the smallest limit that fjall takes.
        .max_journaling_size(64 << 20)
        // Of several threads, the first would spin while the others compact.
        .worker_threads(1)
        .open()?;
    let mut spaces = Spaces::new();
    for name in fjall.list_keyspace_names() {
        let rows = fjall.keyspace(&name, tree::options)?;
        // Without its journal, fjall would number new rows from 0, and old rows would win.
        if fjall::AbstractTree::get_highest_seqno(&rows.tree) >= Some(fjall.seqno()) {
            return Err(Fault::Damaged("the journal is missing".into()));
        }
        let batches = chain::length(&rows)?;
        spaces.insert(name.to_string(), Space::new(rows, batches));
    }
    if spaces.len() + 1 < tree_count {
        tracing::warn!(path = %directory.path.display(), "the incomplete local state of a task is deleted");
    }
    Ok((fjall, spaces))
}
