//! The test driver's runtime: it restores, feeds and commits tasks.

use std::sync::Arc;

use types::{Offset, PartitionIndex, TopicPartition, Uuid};

use super::TestDriver;
use super::globals::Globals;
use super::log::{Log, Single, Transaction};
use crate::engine::{Output, TaskId};
use crate::error::{Stage, TaskError};
use crate::graph::{GLOBAL, NodeId, StoreDescription};
use crate::record::RawRecord;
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
        let parts: Vec<(usize, Vec<NodeId>)> = match self.options.partitions {
            Some(_) => self
                .topology
                .describe()
                .subtopologies
                .iter()
                .map(|part| (part.id, graph.nodes_of(part.id)))
                .collect(),
            None => {
                vec![(
                    0,
                    (0..graph.nodes.len()).filter(|node| graph.nodes[*node].subtopology != GLOBAL).collect(),
                )]
            }
        };
        self.tasks.clear();
        self.globals = Globals::new(&self.topology);
        self.log.delivered = 0;
        for (subtopology, nodes) in parts {
            for partition in (0..self.log.partitions).map(PartitionIndex) {
                self.tasks.push(self.restore(TaskId { subtopology, partition }, &nodes)?);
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
            self.restore_store(&self.topology.graph.stores[store.0].description, id.partition, &keyspace)?;
        }
        let mut task = Task::of_nodes(&self.topology, nodes, id, &keyspace, self.options.settings.clone());
        task.read_globals(&self.globals.keyspace);
        for committed in self.log.offsets.values() {
            if let Some(input) = task.input_for(&committed.partition) {
                task.resume(input, committed.offset, &committed.metadata)?;
            }
        }
        (0..task.inputs().count()).for_each(|input| task.set_lag(input, Some(0)));
        Ok(Running { task, keyspace, output: self.log.begin() })
    }

    fn restore_store(
        &self,
        store: &StoreDescription,
        partition: PartitionIndex,
        keyspace: &Arc<dyn Keyspace>,
    ) -> Result<(), TaskError> {
        let Some(changelog) = &store.changelog else { return Ok(()) };
        let changelog = TopicPartition::new(changelog.name.clone(), partition);
        let committed = self.log.offsets.get(&changelog).map_or(Offset(0), |input| input.offset);
        let (mut restorer, mut source) = (store.restorer(keyspace.clone()), store.source.clone());
        let (output, mut next_offset): (&mut dyn Output, _) = (&mut self.log.begin(), Offset(0));
        for entry in self.log.of(changelog) {
            let mut record = RawRecord::from(&entry.record);
            match &mut source {
                None => restorer.apply(&record)?,
                Some(_) if entry.offset >= committed => break,
                Some(rows) => output
                    .patiently(|| Ok(rows.row(&mut record)?.map_or(Ok(()), |row| restorer.apply(&row))))
                    .map_err(|cause| TaskError::new(Stage::Decoding, cause))??,
            }
            next_offset = entry.offset.plus(1);
        }
        Ok(restorer.commit(Checkpoint { topic_id: Uuid::ZERO, next_offset })?)
    }

    pub(super) fn expect_input(&self, topic: &str) -> Result<(), TaskError> {
        if self.topology.graph.reader_of(topic).is_some() {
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
                let Some(input) = task.input_for(&entry.partition) else { continue };
                task.set_lag(input, Some(0));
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
