//! The tasks of a worker: opens and closes them as `rules::lifecycle` says.

use std::collections::BTreeMap;
use std::task::Waker;

use client::ClientError;
use client::admin::StreamsAssignment;
use io::TaskSet;
use topology::runtime::{TaskId, TaskSettings};

use super::Worker;
use super::active::Active;
use super::bell::at_once;
use super::inputs::{Inputs, Running};
use super::opening::{self, Opened};
use crate::error::{Fault, StreamsError};
use crate::metrics::{TaskMetrics, Waiting, thread_name};
use crate::rules::lifecycle::{self, Role, Roles};

pub(super) struct Tasks<'a> {
    worker: &'a Worker,
    waker: Waker,
    /// Each of these tasks is either opening or running.
    roles: Roles,
    opening: BTreeMap<TaskId, TaskSet<Result<Opened, Fault>>>,
    pub running: Running,
    pub inputs: Inputs,
}

impl<'a> Tasks<'a> {
    pub fn new(worker: &'a Worker, waker: Waker) -> Self {
        let (settings, group) = (&worker.shared.settings, worker.shared.application().to_owned());
        let name = format!("{}-consumer", thread_name(worker.index));
        let consumer =
            settings.clients.consumer(&name, Some(group), settings.clients.consumer.1.isolation_level);
        let (roles, opening, running) = Default::default();
        Self { worker, waker, roles, opening, running, inputs: Inputs::new(consumer, settings.budget) }
    }

    /// Closes the tasks that `target` lacks, without a commit, and begins to open its new ones.
    pub fn assign(&mut self, target: &StreamsAssignment) -> Result<(), Fault> {
        let Worker { shared, restores, .. } = self.worker;
        let roles =
            lifecycle::roles(target, shared.topology.describe().subtopologies.len()).map_err(|task| {
                ClientError::Malformed {
                    api: "StreamsGroupHeartbeat",
                    reason: format!("there is no task {task}"),
                }
            })?;
        let [to_close, to_open] = lifecycle::changes(&self.roles, &roles);
        for id in to_close {
            tracing::info!(task = %id, "the task is closed");
            self.opening.remove(&id);
            if let Some(active) = self.running.remove(&id) {
                self.inputs.remove(id)?;
                let _calls = shared.calls.enter();
                active.task.close()?;
            }
        }
        for id in to_open {
            tracing::info!(task = %id, role = ?roles[&id], "the task is opened");
            let opened =
                opening::open(shared.clone(), self.inputs.consumer.clone(), restores.clone(), id, roles[&id]);
            self.opening.entry(id).or_default().spawn(opened);
        }
        self.roles = roles;
        Ok(())
    }

    /// Lets the tasks run that are prepared.
    pub fn start_opened(&mut self) -> Result<(), Fault> {
        while let Some((id, opened)) = self
            .opening
            .iter_mut()
            .find_map(|(id, task)| Some((*id, at_once(task.join_next(), &self.waker)??)))
        {
            self.opening.remove(&id);
            let shared = &self.worker.shared;
            let mut active = Active::new(shared, id, opened.map_err(StreamsError::system)??, self.settings());
            active.task.set_waker(self.waker.clone());
            if !shared.topology.describe().global_stores.is_empty() {
                active.task.read_globals(&shared.states.database().global_keyspace()?);
            }
            self.inputs.add(&active)?;
            self.running.insert(id, active);
        }
        Ok(())
    }

    pub fn all_run(&self) -> bool {
        self.opening.keys().all(|id| self.roles[id] != Role::Active)
    }

    pub fn metrics(&self) -> Vec<TaskMetrics> {
        self.roles.iter().map(|(id, role)| self.metrics_of(*id, *role)).collect()
    }

    fn metrics_of(&self, id: TaskId, role: Role) -> TaskMetrics {
        let shared = &self.worker.shared;
        let progress = shared.states.progress(id);
        let lag = progress.end.map(|end| (end - progress.position).max(0));
        let is_restored =
            role == Role::Active && (lag == Some(0) || shared.subtopology(id).stores.is_empty());
        let mut metrics = TaskMetrics {
            id,
            role,
            waiting: Some(if is_restored { Waiting::Offsets } else { Waiting::Restore }),
            processed: 0,
            restored: progress.restored,
            dropped: BTreeMap::new(),
            lag,
            stream_time: None,
            open_calls: 0,
            buffered_bytes: 0,
        };
        if let Some(active) = self.running.get(&id) {
            active.describe(&mut metrics);
        }
        metrics
    }

    fn settings(&self) -> TaskSettings {
        let shared = &self.worker.shared;
        let has_caches = |(id, role): &(&TaskId, &Role)| {
            **role == Role::Active && !shared.subtopology(**id).stores.is_empty()
        };
        let mut settings = TaskSettings::default();
        settings.idle_ms_max = shared.settings.idle_ms_max;
        settings.cache_bytes_max =
            shared.settings.cache_bytes_max / self.roles.iter().filter(has_caches).count().max(1);
        settings
    }
}
