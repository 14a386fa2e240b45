//! The steps of a commit, and how a task continues after one.

use types::{Offset, TopicPartition};

use super::Task;
use super::input::Input;
use super::metadata::{Metadata, Stamp};
use crate::engine::{OpenStore, Output};
use crate::error::{Stage, TaskError};
use crate::state::{Checkpoint, Local};

/// An offset to commit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InputOffset {
    /// The partition of the input.
    pub partition: TopicPartition,
    /// The first offset that is not processed.
    pub offset: Offset,
    /// The times of the partition and of the operators, in Java's format.
    pub metadata: String,
}

/// Estimates of the memory that a task holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Buffered {
    /// Pushed batches, which processing frees.
    pub input_bytes: usize,
    /// Caches, which [`Task::prepare_commit`] frees.
    pub cache_bytes: usize,
    /// Uncommitted writes, which [`Task::committed`] frees.
    pub write_bytes: usize,
}

impl Task {
    /// Continues an input at its committed offset. Call it before the task first runs.
    ///
    /// # Errors
    /// If the metadata is neither empty nor in Java's format. The offset is taken and the task stays usable, but it lacks the times.
    pub fn resume(&mut self, input: usize, offset: Offset, metadata: &str) -> Result<(), TaskError> {
        let input = &mut self.operators.inputs[input];
        input.position = Some(offset);
        let metadata = Metadata::decode(metadata).ok_or_else(|| TaskError {
            record: Some((input.partition.clone(), offset)),
            ..TaskError::new(
                Stage::Reading,
                "the metadata of the committed offset is not that of Kafka Streams",
            )
        })?;
        input.time = metadata.partition_time;
        self.shared.stream_time = self.shared.stream_time.max(input.time);
        for (name, time) in metadata.times.into_iter().filter(|(name, _)| !name.starts_with(Stamp::PREFIX)) {
            // The calls of a removed operator would count as open for ever.
            if self.times.contains(&name) || !name.ends_with(super::LAST_SAVED) {
                self.times.cell(&name).update(|known| known.max(time));
            }
        }
        Ok(())
    }

    /// Adds these stamps to each offset of an input.
    pub fn stamp(&mut self, input: usize, stamps: Vec<Stamp>) {
        self.operators.inputs[input].stamps = stamps;
    }

    /// Whether the task has consumed, written or sent anything since its last commit.
    pub fn needs_commit(&self) -> bool {
        self.shared.needs_commit
    }

    /// Whether a processor has asked for an early commit.
    pub fn wants_commit(&self) -> bool {
        self.shared.wants_commit
    }

    /// The memory that the task holds.
    pub fn buffered(&self) -> Buffered {
        Buffered {
            input_bytes: self.operators.inputs.iter().map(Input::bytes).sum(),
            cache_bytes: self.shared.stores.cache_bytes(),
            write_bytes: self
                .shared
                .stores
                .open
                .iter()
                .map(|store| store.local.bytes() + store.unsent.bytes())
                .sum(),
        }
    }

    /// The memory of one input's batches. Do not pause an empty input: the others may be waiting for it.
    pub fn input_bytes(&self, input: usize) -> usize {
        self.operators.inputs[input].bytes()
    }

    /// Flushes the caches, and returns the offsets of all inputs with a known position, changed or not: only offsets fence
    /// a former owner. The task must not run again before [`Self::committed`].
    pub fn prepare_commit(
        &mut self,
        output: &mut dyn Output,
        now_ms: i64,
    ) -> Result<Vec<InputOffset>, TaskError> {
        self.run(output, now_ms, |operators, cx| {
            cx.flush_caches()?;
            operators
                .hooks
                .iter()
                .try_for_each(|(_, hooks)| hooks.before_commit(cx).and_then(|()| cx.flush_caches()))?;
            cx.sweep_stores()
        })?;
        let offset = |input: &Input| {
            let offset = input.position?;
            let mut times = self.times.values();
            times.extend(input.stamps.iter().map(|stamp| stamp.entry(offset)));
            let metadata = Metadata { partition_time: input.time, times }.encode();
            Some(InputOffset { partition: input.partition.clone(), offset, metadata })
        };
        Ok(self.operators.inputs.iter().filter_map(offset).collect())
    }

    /// Without transactions, sends the records of one changelog. After [`Self::prepare_commit`], repeat until it returns
    /// `false`: wait until all output is acknowledged, and call it. No store is then ever ahead of its results.
    pub fn send_changelog(&mut self, output: &mut dyn Output, now_ms: i64) -> Result<bool, TaskError> {
        self.run(output, now_ms, |_, cx| cx.send_last_changelog())
    }

    /// Kafka has committed the output and the offsets: writes the buffers to the keyspace in one batch. `checkpoint` gets
    /// each changelog partition, and returns the place after its last acknowledged record, or `None` if that has not moved.
    pub fn committed(
        &mut self,
        checkpoint: &mut dyn FnMut(&TopicPartition) -> Option<Checkpoint>,
    ) -> Result<(), TaskError> {
        self.alive()?;
        assert_eq!(self.shared.stores.cache_bytes(), 0, "a commit is prepared before it is completed");
        let mut stores = Vec::new();
        for OpenStore { id, local, unsent, .. } in &mut self.shared.stores.open {
            assert_eq!(unsent.bytes(), 0, "all changelogs are sent before a commit is completed");
            let changelog = self.graph.stores[id.0].description.changelog.as_ref();
            let partition =
                changelog.map(|topic| TopicPartition::new(topic.name.clone(), self.shared.id.partition));
            stores.push((local, partition.and_then(|partition| checkpoint(&partition))));
        }
        self.shared.failure = Local::commit(&mut stores).err().map(TaskError::from);
        (self.shared.needs_commit, self.shared.wants_commit) = (false, false);
        self.alive()
    }
}
