//! The test driver's runtime: it restores, feeds and commits tasks.

use std::sync::Arc;

use types::{Offset, PartitionIndex, TopicPartition, Uuid};

use super::TestDriver;
use super::globals::Globals;
use super::log::{Log, Single, Transaction};
use crate::engine::TaskId;
use crate::error::{Stage, TaskError};
use crate::graph::{GLOBAL, NodeId};
use crate::state::{Checkpoint, Keyspace, MemoryKeyspace};
use crate::task::Task;

pub(super) struct Running {
    pub task: Task,
    pub keyspace: Arc<dyn Keyspace>,
    output: Transaction,
}

impl Running {
    /// Returns whether there was anything to commit.
    fn commit(&mut self, log: &mut Log, now_ms: i64) -> Result<bool, TaskError> {
        let offsets = self.task.prepare_commit(&mut self.output, now_ms)?;
        let was_needed = self.task.needs_commit();
        log.commit(&mut self.output, offsets);
        // No keyspace survives a crash, so none needs checkpoints.
        self.task.committed(&mut |_| None)?;
        Ok(was_needed)
    }

    fn commit_if_due(
        &mut self,
        options: &super::TestOptions,
        log: &mut Log,
        now_ms: i64,
    ) -> Result<bool, TaskError> {
        let is_due = self.task.wants_commit() || (!options.has_manual_commits && self.task.needs_commit());
        Ok(is_due && self.commit(log, now_ms)?)
    }
}

impl TestDriver {
    /// Replaces all tasks with new ones that have only what is in the log.
    pub(super) fn start(&mut self) -> Result<(), TaskError> {
        let graph = &self.topology.graph;
        let parts: Vec<Vec<NodeId>> = match self.options.partitions {
            Some(_) => {
                (0..self.topology.describe().subtopologies.len()).map(|id| graph.nodes_of(id)).collect()
            }
            None => {
                vec![(0..graph.nodes.len()).filter(|node| graph.nodes[*node].subtopology != GLOBAL).collect()]
            }
        };
        self.tasks.clear();
        self.globals = Globals::new(&self.topology);
        self.log.delivered = 0;
        for (subtopology, nodes) in parts.iter().enumerate() {
            for partition in (0..self.log.partitions).map(PartitionIndex) {
                self.tasks.push(self.restore(TaskId { subtopology, partition }, nodes)?);
            }
        }
        self.globals.catch_up(&self.topology, &self.log, self.now_ms)?;
        self.tasks
            .iter_mut()
            .try_for_each(|running| running.task.process(&mut running.output, self.now_ms, 0).map(drop))
    }

    fn restore(&self, id: TaskId, nodes: &[NodeId]) -> Result<Running, TaskError> {
        let keyspace: Arc<dyn Keyspace> = Arc::new(MemoryKeyspace::default());
        for store in self.topology.graph.stores_of(nodes) {
            let store = &self.topology.graph.stores[store.0].description;
            let Some(changelog) = &store.changelog else { continue };
            let (mut restorer, mut next_offset) = (store.restorer(keyspace.clone()), Offset(0));
            for entry in self.log.of(TopicPartition::new(changelog.name.clone(), id.partition)) {
                restorer.apply(&(&entry.record).into())?;
                next_offset = entry.offset.plus(1);
            }
            restorer.commit(Checkpoint { topic_id: Uuid::ZERO, next_offset })?;
        }
        let mut task = Task::of_nodes(&self.topology, nodes, id, &keyspace, self.options.settings.clone());
        task.read_globals(&self.globals.keyspace);
        let offsets: Vec<_> = task.inputs().map(|partition| self.log.offsets.get(partition)).collect();
        for (input, committed) in offsets.into_iter().enumerate() {
            task.set_lag(input, Some(0));
            if let Some(committed) = committed {
                task.resume(input, committed.offset, &committed.metadata)?;
            }
        }
        Ok(Running { task, keyspace, output: self.log.begin() })
    }

    pub(super) fn expect_input(&self, topic: &str) -> Result<(), TaskError> {
        if self.topology.graph.source(topic).is_some() {
            return Ok(());
        }
        Err(TaskError::new(Stage::Reading, format!("the topology does not read the topic {topic:?}")))
    }

    /// Lets the tasks take turns, a record at a time, until none has work.
    pub(super) fn settle(&mut self) -> Result<(), TaskError> {
        let mut is_busy = true;
        while std::mem::take(&mut is_busy) {
            self.globals.catch_up(&self.topology, &self.log, self.now_ms)?;
            self.deliver();
            for running in &mut self.tasks {
                is_busy |= running.task.process(&mut running.output, self.now_ms, 1)?.records > 0;
                running.commit_if_due(&self.options, &mut self.log, self.now_ms)?;
            }
            is_busy |= self.log.delivered < self.log.entries.len();
        }
        Ok(())
    }

    fn deliver(&mut self) {
        let log = &mut self.log;
        for entry in &log.entries[std::mem::replace(&mut log.delivered, log.entries.len())..] {
            if log.offsets.get(&entry.partition).is_some_and(|committed| entry.offset < committed.offset) {
                continue;
            }
            for Running { task, .. } in &mut self.tasks {
                let Some(input) = task.inputs().position(|input| *input == entry.partition) else { continue };
                task.push(input, Box::new(Single { entry: entry.clone(), is_read: false }));
            }
        }
    }

    pub(super) fn punctuate(&mut self) -> Result<(), TaskError> {
        for running in &mut self.tasks {
            running.task.punctuate(&mut running.output, self.now_ms)?;
            running.commit_if_due(&self.options, &mut self.log, self.now_ms)?;
        }
        Ok(())
    }

    /// Commits each task, and returns whether any had something to commit.
    pub(super) fn commit_once(&mut self) -> Result<bool, TaskError> {
        self.tasks
            .iter_mut()
            .try_fold(false, |any, running| Ok(running.commit(&mut self.log, self.now_ms)? | any))
    }
}
