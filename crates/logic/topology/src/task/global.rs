//! Fills a global store from all partitions of its topic.

use std::collections::BTreeMap;
use std::sync::Arc;

use types::{Offset, PartitionIndex, Uuid};

use super::Task;
use super::input::{Batch, Wait};
use crate::codec::{CodecError, Fields};
use crate::engine::{DropReason, NO_TIME, Output, TaskId, TaskSettings};
use crate::error::{Stage, StateError, TaskError};
use crate::graph::{GLOBAL, Global};
use crate::state::{Checkpoint, KeyValueLayout, Keyspace, Local, Restorer};
use crate::topology::Topology;

/// More uncommitted rows are committed in the middle of a batch, which can unpack to any size.
const BUFFERED_BYTES_MAX: usize = 16 << 20;
/// The number of records between two looks at that limit.
const TURN_RECORDS: usize = 4;

/// The only writer of a global store. It stays on the thread that has made it.
///
/// A runtime reads each partition from its [`position`](Self::position), and repeats [`process`](Self::process) and
/// [`commit`](Self::commit). It starts other tasks when it has committed all that the topic had at its start. Nothing is sent
/// to the [`Output`]. `now_ms` is the wall clock in milliseconds since 1970.
pub struct GlobalTask {
    /// Its one input stands for each partition in turn.
    task: Task,
    topic_id: Uuid,
    /// The position and the time of each partition. Its checkpoint has the id of the topic.
    positions: Restorer,
    rows: Restorer,
}

impl GlobalTask {
    /// Opens the store with this index in `global_stores`. It is wiped unless it was filled from the topic with this id.
    ///
    /// # Panics
    /// If there is no such store.
    pub fn new(
        topology: &Topology,
        index: usize,
        topic_id: Uuid,
        keyspace: Arc<dyn Keyspace>,
    ) -> Result<Self, TaskError> {
        let Global { store, nodes } = topology.graph.globals[index];
        let store = &topology.graph.stores[store.0].description;
        let id = TaskId { subtopology: GLOBAL, partition: PartitionIndex(0) };
        let local = Local::new(&format!("{}/positions", store.name), keyspace.clone());
        let mut global = Self {
            task: Task::of_nodes(topology, &nodes, id, &keyspace, TaskSettings::default()),
            topic_id,
            positions: Restorer { local, layout: Arc::new(KeyValueLayout) },
            rows: store.restorer(keyspace),
        };
        if global.positions.checkpoint()?.is_none_or(|saved| saved.topic_id != topic_id) {
            global.wipe_keyspace()?;
        }
        Ok(global)
    }

    /// The first offset of a partition that the store does not contain. With `None`, reading begins at the first record.
    pub fn position(&mut self, partition: PartitionIndex) -> Result<Option<Offset>, TaskError> {
        Ok(self.saved(partition)?.map(|(offset, _)| offset))
    }

    /// Processes a whole batch, and commits parts of a large one. After an error, drop the task.
    pub fn process(
        &mut self,
        output: &mut dyn Output,
        now_ms: i64,
        partition: PartitionIndex,
        batch: Box<dyn Batch>,
    ) -> Result<(), TaskError> {
        let (end, (position, time)) = (batch.end(), self.saved(partition)?.unzip());
        let input = &mut self.task.operators.inputs[0];
        (input.partition.partition, input.position, input.time) =
            (partition, position, time.unwrap_or(NO_TIME));
        self.task.push(0, batch);
        let mut attempts = 0_u32;
        loop {
            let progress = self.task.process(output, now_ms, TURN_RECORDS)?;
            if self.buffered_bytes() > BUFFERED_BYTES_MAX
                && let Some(next) = self.task.operators.inputs[0].position
            {
                self.note_position(partition, next);
                self.commit()?;
            }
            match progress.wait {
                None => {
                    attempts = 0;
                    continue;
                }
                Some(Wait::Codec(_)) => {}
                Some(_) => break,
            }
            attempts = if progress.records > 0 { 1 } else { attempts.saturating_add(1) };
            let reason = self.task.codec_reason(0).to_owned();
            if !output.wait_for_codec(attempts, &reason) {
                self.task.shared.failure = Some(TaskError::new(Stage::Decoding, CodecError::Wait(reason)));
            }
        }
        self.note_position(partition, end);
        Ok(())
    }

    fn note_position(&mut self, partition: PartitionIndex, next: Offset) {
        let time = self.task.operators.inputs[0].time;
        self.positions.local.put(&partition.0.to_be_bytes(), &[&next.0.to_be_bytes(), &time.to_be_bytes()]);
    }

    /// Runs the punctuations by the wall clock that are due.
    pub fn punctuate(&mut self, output: &mut dyn Output, now_ms: i64) -> Result<(), TaskError> {
        self.task.punctuate(output, now_ms)
    }

    /// When [`Self::punctuate`] has work next.
    pub fn next_punctuation_ms(&self) -> Option<i64> {
        self.task.next_punctuation_ms()
    }

    /// An estimate of the memory that [`Self::commit`] frees.
    pub fn buffered_bytes(&self) -> usize {
        self.task.buffered().write_bytes
    }

    /// The numbers of records that were dropped since the task was made.
    pub fn drops(&self) -> &BTreeMap<DropReason, u64> {
        self.task.drops()
    }

    /// Writes rows and positions in one batch, if any have changed. Only then do tasks and queries see them.
    pub fn commit(&mut self) -> Result<(), TaskError> {
        self.task.alive()?;
        let shared = &mut self.task.shared;
        if std::mem::take(&mut shared.needs_commit) {
            let checkpoint = Checkpoint { topic_id: self.topic_id, next_offset: Offset(0) };
            let (rows, positions) = (&mut shared.stores.open[0].local, &mut self.positions.local);
            let swept = self.rows.layout.sweep(rows);
            shared.failure = swept
                .and_then(|()| Local::commit(&mut [(rows, None), (positions, Some(checkpoint))]))
                .err()
                .map(TaskError::from);
        }
        self.task.alive()
    }

    /// Empties the store and closes the task, because a position is no longer in the topic. No other task may be running.
    pub fn wipe(mut self) -> Result<(), TaskError> {
        self.wipe_keyspace()?;
        self.close()
    }

    /// Closes the processor, and discards what is not committed. Fails if the processor panics.
    pub fn close(self) -> Result<(), TaskError> {
        self.task.close()
    }

    /// The id of the topic goes first, so that the rest is not trusted after a crash.
    fn wipe_keyspace(&mut self) -> Result<(), StateError> {
        self.positions.wipe()?;
        self.rows.wipe()
    }

    fn saved(&mut self, partition: PartitionIndex) -> Result<Option<(Offset, i64)>, StateError> {
        let Some(mut fields) = self.positions.local.get(&partition.0.to_be_bytes())?.map(Fields) else {
            return Ok(None);
        };
        let saved = fields.i64().map(Offset).zip(fields.i64());
        saved.map(Some).ok_or_else(|| StateError::Corrupt("a position is too short".into()))
    }
}

impl Task {
    /// Lets the task read the global stores, which are all in this keyspace. Call it once, before the task first runs.
    pub fn read_globals(&mut self, keyspace: &Arc<dyn Keyspace>) {
        self.shared.stores.add_globals(&self.graph, keyspace);
    }
}
