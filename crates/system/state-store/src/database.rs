//! Opens, lists and wipes the keyspaces of a process.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use topology::StateError;
use topology::runtime::{Keyspace, TaskId};
use types::PartitionIndex;

use crate::engine::{Engine, Space, memtable_bytes};
use crate::error::DirectoryError;
use crate::keyspace::DiskKeyspace;
use crate::tree;

/// The state of all tasks of a process. The directory is locked until all clones and all keyspaces are dropped.
///
/// Errors are [`StateError::Storage`], and name the directory and the remedy. After a write to the disk has failed, all
/// writes fail until the database is opened again.
#[derive(Clone)]
pub struct Database(Arc<Engine>);

impl Database {
    /// Opens or creates a database. One that is damaged or has another format is emptied, with a warning in the log.
    ///
    /// Half of `memory_bytes` is for the cache of reads, and half for the memtables of all tasks. The batches and
    /// memtables that are being written, the buffers of a compaction, and the top index of each file come on top.
    ///
    /// # Errors
    /// If another instance uses the directory, or if that cannot be written.
    pub fn open(path: &Path, memory_bytes: usize) -> Result<Self, StateError> {
        let engine =
            Engine::open(path, memory_bytes).map_err(|fault| DirectoryError { path: path.into(), fault })?;
        // The last run may have had a larger budget.
        engine.make_room(0)?;
        Ok(Self(Arc::new(engine)))
    }

    /// Opens or creates the keyspace of a task. It writes large batches as bulk loads.
    pub fn keyspace(&self, task: TaskId) -> Result<Arc<dyn Keyspace>, StateError> {
        self.named(&task.to_string())
    }

    /// Opens or creates the keyspace of the global stores.
    pub fn global_keyspace(&self) -> Result<Arc<dyn Keyspace>, StateError> {
        self.named("global")
    }

    /// The tasks that have a keyspace, in ascending order.
    pub fn tasks(&self) -> Vec<TaskId> {
        let task = |name: &String| {
            let (subtopology, partition) = name.split_once('_')?;
            Some(TaskId {
                subtopology: subtopology.parse().ok()?,
                partition: PartitionIndex(partition.parse().ok()?),
            })
        };
        let mut tasks: Vec<_> = self.0.spaces.lock().keys().filter_map(task).collect();
        tasks.sort();
        tasks
    }

    /// Removes the keyspace of a task, if it has one. Its handles then fail, and keep its files until they are dropped.
    pub fn wipe(&self, task: TaskId) -> Result<(), StateError> {
        let mut spaces = self.0.spaces.lock();
        let Some(space) = spaces.remove(&task.to_string()) else { return Ok(()) };
        *space.batches.write() = None;
        self.0.change(|| self.0.fjall.delete_keyspace(space.rows.clone()))?;
        drop(spaces);
        // A start continues after the latest row's sequence number. Without a later row, the deletion would outrank
        // the next keyspace that fjall gives the same id.
        self.named("wipes")?.write(Vec::new())
    }

    /// An estimate of the memory of the cache and the memtables.
    pub fn memory_bytes(&self) -> usize {
        self.0.fjall.cache_size() as usize + memtable_bytes(&self.0.spaces.lock())
    }

    /// Whether a call has met damage, so that the next [`Self::open`] empties the database.
    pub fn is_damaged(&self) -> bool {
        self.0.is_damaged.load(Ordering::Relaxed)
    }

    fn named(&self, name: &str) -> Result<Arc<dyn Keyspace>, StateError> {
        let mut spaces = self.0.spaces.lock();
        if !spaces.contains_key(name) {
            let rows = self.0.change(|| self.0.fjall.keyspace(name, tree::options))?;
            spaces.insert(name.into(), Space::new(rows, 0));
        }
        Ok(Arc::new(DiskKeyspace { space: spaces[name].clone(), engine: self.0.clone() }))
    }
}
