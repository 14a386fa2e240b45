//! The tasks of a worker: opens and closes them as `rules::lifecycle` says.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::Waker;

use client::ClientError;
use client::admin::StreamsAssignment;
use io::TaskSet;
use tokio::sync::watch;
use topology::runtime::{TaskId, TaskSettings};
use types::{TopicName, Uuid};

use super::Worker;
use super::active::Active;
use super::bell::at_once;
use super::inputs::{Inputs, Running};
use super::opening::{self, Opened};
use crate::error::{Fault, StreamsError};
use crate::metrics::{TaskMetrics, Waiting};
use crate::rules::lifecycle::{self, Role, Roles};
use crate::rules::topics::{KnownTopics, inputs_of};
use crate::topics::deleted;

pub(super) struct Tasks<'a> {
    worker: &'a Worker,
    waker: Waker,
    /// Each of these tasks is either opening or running.
    roles: Roles,
    opening: BTreeMap<TaskId, TaskSet<Result<Opened, Fault>>>,
    pub running: Running,
    pub inputs: Inputs,
    topics: watch::Receiver<Arc<KnownTopics>>,
    /// Running tasks that have a new partition to read. The next assignment opens them again.
    pub outdated: Vec<TaskId>,
}

impl<'a> Tasks<'a> {
    pub fn new(worker: &'a Worker, waker: Waker) -> Self {
        let (roles, opening, running, outdated) = Default::default();
        let (inputs, topics) =
            (Inputs::new(&worker.shared, worker.index), worker.shared.topics.known.subscribe());
        Self { worker, waker, roles, opening, running, inputs, topics, outdated }
    }

    /// Closes the tasks that `target` lacks, without a commit, and begins to open its new ones.
    pub fn assign(&mut self, target: &StreamsAssignment) -> Result<(), Fault> {
        let Worker { shared, restores, .. } = self.worker;
        let roles = lifecycle::roles(target, |id| shared.topology.describe().subtopology(id).is_some())
            .map_err(|task| {
                ClientError::malformed("StreamsGroupHeartbeat", format!("there is no task {task}"))
            })?;
        self.roles.retain(|id, _| !self.outdated.contains(id));
        let [to_close, to_open] = lifecycle::changes(&self.roles, &roles);
        for id in to_close.into_iter().chain(self.outdated.drain(..)) {
            let dropped = self.running.get(&id).map(|active| active.task.drops()).filter(|it| !it.is_empty());
            tracing::info!(task = %id, dropped = dropped.map(tracing::field::debug), "the task is closed");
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
            let mut active =
                Active::new(shared, id, opened.map_err(StreamsError::system)??, self.settings())?;
            active.task.set_waker(self.waker.clone());
            if !shared.topology.describe().global_stores.is_empty() {
                active.task.read_globals(&shared.states.database().global_keyspace()?);
            }
            self.inputs.add(&active)?;
            self.running.insert(id, active);
            self.topics.mark_changed();
        }
        Ok(())
    }

    /// Finds the outdated tasks. Fails if an input is deleted, because its offset cannot be committed, or a changelog is replaced.
    pub fn check_topics(&mut self) -> Result<(), ClientError> {
        if !self.topics.has_changed().unwrap_or(false) {
            return Ok(());
        }
        let known = self.topics.borrow_and_update().clone();
        self.outdated.clear();
        for (id, Active { inputs, continuity, .. }) in &self.running {
            let is_replaced =
                |(name, id): &&(TopicName, Uuid)| known.get(name).is_some_and(|topic| topic.id != *id);
            if let Some((name, _)) = continuity.changelogs.iter().find(is_replaced) {
                return Err(deleted(name));
            }
            for input in inputs {
                let topic = known.get(&input.partition.topic).filter(|topic| topic.id == input.topic_id);
                topic.ok_or_else(|| deleted(&input.partition.topic))?;
            }
            self.outdated.extend((inputs_of(&known, *id).count() > inputs.len()).then_some(*id));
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
            emptied_stores: progress.emptied_stores,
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
        settings.is_transactional = shared.settings.clients.producer.1.transactional_id.is_some();
        settings.idle_ms_max = shared.settings.idle_ms_max;
        settings.cache_bytes_max =
            shared.settings.cache_bytes_max / self.roles.iter().filter(has_caches).count().max(1);
        settings
    }
}
