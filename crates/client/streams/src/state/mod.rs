//! The local state of an instance: which tasks have some, and which thread may write it.
//!
//! The coordinator gives a task to one worker of a process. But a fenced worker learns of that late, so a
//! thread needs a [`Lease`], too.

mod freshness;
mod identity;
mod queried;
mod unlogged;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use client::admin::StreamsTask;
use client::group::streams::TaskOffsets;
use state_store::Database;
use tokio::time::Instant;
use topology::runtime::{Keyspace, TaskId};
use topology::{Description, StateError};
use types::{Mutex, Offset};

use crate::rules::bounded::PartitionOffsets;
use crate::rules::lifecycle::Role;
pub(crate) use freshness::Freshness;
pub(crate) use identity::Identity;
use queried::Offer;
pub(crate) use unlogged::InputStart;

/// No lock is held during IO, and none while another is taken.
#[derive(Default)]
pub(crate) struct States {
    /// `None` if the topology has no stores, and after the stop.
    database: Mutex<Option<Database>>,
    tasks: Mutex<BTreeMap<TaskId, Entry>>,
    /// The keyspace of the global stores, once they are loaded.
    global: Mutex<Option<Offer>>,
}

struct Entry {
    progress: Progress,
    /// `None` while a thread has the lease.
    free_since: Option<Instant>,
    offer: Option<(Role, Offer)>,
}

/// How far the state of a task is.
#[derive(Clone, Debug, Default)]
pub(crate) struct Progress {
    /// The sum of the positions in the changelogs, and that of their ends.
    pub position: i64,
    pub end: Option<i64>,
    pub restored: u64,
    pub emptied_stores: Vec<String>,
    /// The input offsets that the state of an active task contains.
    pub inputs: PartitionOffsets,
}

/// The sole right to write the state of a task.
pub(crate) struct Lease {
    states: Arc<States>,
    id: TaskId,
    keyspace: Arc<dyn Keyspace>,
}

impl States {
    pub fn of(database: Database, topology: &Description) -> Result<Self, StateError> {
        let mut tasks = BTreeMap::new();
        for id in database.tasks() {
            let mut position = 0;
            for store in topology.subtopology(id.subtopology).iter().flat_map(|part| &part.stores) {
                position +=
                    store.restorer(database.keyspace(id)?).checkpoint()?.map_or(0, |it| it.next_offset.0);
            }
            tasks.insert(id, Entry::free(position));
        }
        Ok(Self { database: Mutex::new(Some(database)), tasks: Mutex::new(tasks), ..Self::default() })
    }

    /// `None` while another thread has the lease.
    pub fn lease(self: &Arc<Self>, id: TaskId) -> Result<Option<Lease>, StateError> {
        if self.tasks.lock().entry(id).or_insert_with(|| Entry::free(0)).free_since.take().is_none() {
            return Ok(None);
        }
        Ok(Some(Lease { states: self.clone(), id, keyspace: self.database().keyspace(id)? }))
    }

    pub fn progress(&self, id: TaskId) -> Progress {
        self.tasks.lock().get(&id).map(|entry| entry.progress.clone()).unwrap_or_default()
    }

    /// What members report, so that tasks return to their state, and warm-ups end in time.
    pub fn offsets(&self) -> TaskOffsets {
        let of_task = |(id, Entry { progress, .. }): (&TaskId, &Entry)| {
            let task = StreamsTask { subtopology: id.subtopology.to_string(), partition: id.partition };
            (progress.position > 0 || progress.end.is_some())
                .then(|| (task, (Offset(progress.position), progress.end.map(Offset))))
        };
        self.tasks.lock().iter().filter_map(of_task).collect()
    }

    /// The tasks of a subtopology that answer queries.
    pub fn queryable(&self, subtopology: usize) -> Vec<(TaskId, Role, Arc<dyn Keyspace>)> {
        let tasks = self.tasks.lock();
        let tasks = tasks.iter().filter(|(id, _)| id.subtopology == subtopology);
        tasks
            .filter_map(|(id, entry)| entry.offer.as_ref().map(|(role, offer)| (*id, *role, offer.view())))
            .collect()
    }

    pub fn serve_global(&self, keyspace: Arc<dyn Keyspace>) {
        *self.global.lock() = Some(Offer::new(keyspace));
    }

    pub fn queryable_global(&self) -> Option<Arc<dyn Keyspace>> {
        self.global.lock().as_ref().map(Offer::view)
    }

    /// Deletes the state of the tasks that nobody has used for `delay`.
    pub fn remove_unused(&self, delay: Duration) -> Result<(), StateError> {
        let claim = |(id, entry): (&TaskId, &mut Entry)| {
            entry.free_since.take_if(|it| it.elapsed() >= delay).map(|_| *id)
        };
        let unused: Vec<_> = self.tasks.lock().iter_mut().filter_map(claim).collect();
        for id in unused {
            tracing::info!(task = %id, "the unused local state is deleted");
            self.database().wipe(id)?;
            self.tasks.lock().remove(&id);
        }
        Ok(())
    }

    /// Frees the directory. All leases must have ended.
    pub fn close(&self) {
        self.global.lock().take();
        self.database.lock().take();
    }

    pub fn database(&self) -> Database {
        self.database.lock().clone().expect("an instance with stores has its database until all threads end")
    }
}

impl Entry {
    fn free(position: i64) -> Self {
        Self {
            progress: Progress { position, ..Progress::default() },
            free_since: Some(Instant::now()),
            offer: None,
        }
    }
}

impl Lease {
    pub fn keyspace(&self) -> Arc<dyn Keyspace> {
        self.keyspace.clone()
    }

    pub fn update(&self, change: impl FnOnce(&mut Progress)) {
        self.change(|entry| change(&mut entry.progress));
    }

    /// Lets queries read the state until the lease ends.
    pub fn serve_queries(&self, role: Role) {
        self.change(|entry| entry.offer = Some((role, Offer::new(self.keyspace()))));
    }

    fn change(&self, change: impl FnOnce(&mut Entry)) {
        change(self.states.tasks.lock().get_mut(&self.id).expect("an entry stays while it is leased"));
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        self.change(|entry| *entry = Entry::free(entry.progress.position));
    }
}
