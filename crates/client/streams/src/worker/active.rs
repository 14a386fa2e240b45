//! A task that runs, with what the worker knows about it.

use std::sync::Arc;
use std::time::Duration;

use client::consumer::{OffsetAndMetadata, Offsets};
use tokio::time::Instant;
use topology::runtime::{Buffered, InputOffset, MemoryKeyspace, Output, Task, TaskId, TaskSettings, Wait};
use types::{Offset, TopicPartition, Uuid};

use super::continuity::{Continuity, check_offsets};
use super::copartition::placement_of;
use super::opening::Opened;
use crate::error::Fault;
use crate::metrics::{TaskMetrics, Waiting};
use crate::restore::Restored;
use crate::rules::bounded::PartitionOffsets;
use crate::rules::contact::Contact;
use crate::rules::lifecycle::Role;
use crate::rules::placement::Placement;
use crate::rules::turn;
use crate::shared::{RETRY, Shared, TICK, inner_topics, pause_until};

pub(super) struct Active {
    pub task: Task,
    /// The inputs whose partitions exist.
    pub inputs: Vec<Input>,
    pub continuity: Continuity,
    state: Option<Restored>,
    /// Whether an offset was reset, or a new topic was accepted. That is committed, so that a restart does not decide again.
    has_new_start: bool,
    contact: Contact,
    /// After a long gap, another instance may have had the task. Only a commit shows that none had.
    may_be_fenced: bool,
    is_bounded: bool,
    wait: Option<Wait>,
    turn_records_max: usize,
    processed: u64,
}

pub(super) struct Input {
    /// The index among the inputs of the task.
    pub index: usize,
    pub partition: TopicPartition,
    pub topic_id: Uuid,
    /// The offset after the records that the task has received.
    pub fetched: Offset,
    /// The end of a bounded run.
    pub end: Offset,
    pub lag: Option<i64>,
    pub is_paused: bool,
    /// `None` unless the topic has several partitions, and is joined with another.
    pub placement: Option<Placement>,
}

impl Active {
    pub fn new(
        shared: &Shared,
        id: TaskId,
        Opened { state, starts }: Opened,
        settings: TaskSettings,
    ) -> Result<Self, Fault> {
        let continuity = Continuity::of(shared, id, state.as_ref());
        let gap = continuity.check(&starts).err();
        match &gap {
            Some(error) if !shared.settings.allows_recreated_topics => return Err(error.clone().into()),
            Some(_) => tracing::warn!(task = %id, "the task continues with a topic that was recreated"),
            None => {}
        }
        if let Some(state) = &state {
            check_offsets(shared, id, state, &starts)?;
        }
        let keyspace = match &state {
            Some(state) => state.lease.keyspace(),
            None => Arc::new(MemoryKeyspace::default()),
        };
        let mut task = Task::new(&shared.topology, id, keyspace, settings).expect("assignments are checked");
        // No time is idle before a broker has confirmed it.
        task.confirm_quiet(0);
        // A pattern, and a topic with too few partitions, have nothing to read.
        (0..task.inputs().count()).for_each(|index| task.stop_at(index, Offset(0)));
        let (inner, mut inputs) = (inner_topics(&shared.topology), Vec::new());
        for start in &starts {
            let (partition, topic_id) = (start.partition.clone(), start.topic_id);
            let index = task.input_for(&partition).expect("the starts are those of the task's sources");
            let ends = shared.outer_ends.as_ref().filter(|_| !inner.contains(&partition.topic));
            let end = ends.map_or(Offset(i64::MAX), |ends| ends.get(&partition).copied().unwrap_or_default());
            task.stop_at(index, end);
            task.stamp(index, continuity.stamps(start));
            if let Err(error) = task.resume(index, start.offset, &start.metadata) {
                tracing::warn!(%error, "the task continues without its stream time");
            }
            let placement = placement_of(shared, id, &partition);
            inputs.push(Input {
                index,
                partition,
                topic_id,
                fetched: start.offset,
                end,
                lag: None,
                is_paused: false,
                placement,
            });
        }
        if let Some(state) = &state {
            state.lease.update(|it| {
                it.inputs.extend(inputs.iter().map(|input| (input.partition.clone(), input.fetched)))
            });
            state.lease.serve_queries(Role::Active);
        }
        let has_new_start = gap.is_some() || starts.iter().any(|start| !start.is_committed());
        Ok(Self {
            task,
            inputs,
            continuity,
            state,
            has_new_start,
            contact: Contact { at_ms: io::Clock::System.now_ms() },
            may_be_fenced: false,
            is_bounded: shared.outer_ends.is_some(),
            wait: None,
            turn_records_max: 1,
            processed: 0,
        })
    }

    /// Processes some records. Returns how long the task can do without another turn if no records arrive.
    pub fn take_turn(&mut self, output: &mut dyn Output) -> Result<Duration, Fault> {
        let now_ms = io::Clock::System.now_ms();
        // A bounded run would never come to rest if the clock went on writing.
        let has_clock =
            !self.is_bounded || self.task.open_calls() > 0 || self.task.buffered().input_bytes > 0;
        if has_clock {
            self.task.punctuate(output, now_ms)?;
        }
        let began = Instant::now();
        let progress = self.task.process(output, now_ms, self.turn_records_max)?;
        self.turn_records_max = turn::next_limit(self.turn_records_max, progress.records, began.elapsed());
        self.processed += progress.records as u64;
        self.wait = progress.wait;
        let until = |at_ms| pause_until(at_ms, now_ms);
        let pause = match self.wait {
            None => Duration::ZERO,
            Some(Wait::Idle { until_ms, .. }) => until(until_ms),
            Some(Wait::UnknownLag(_) | Wait::Codec(_)) => RETRY,
            Some(_) => TICK,
        };
        Ok(pause.min(self.task.next_punctuation_ms().filter(|_| has_clock).map_or(TICK, until)))
    }

    /// Whether the task has processed all that it can read, and has no open calls.
    pub fn is_drained(&self) -> bool {
        matches!(self.wait, Some(Wait::Records | Wait::Finished))
            && self.inputs.iter().all(|input| input.lag == Some(0))
    }

    pub fn needs_commit(&self) -> bool {
        self.has_new_start || self.task.needs_commit() || self.task.wants_commit()
    }

    /// Flushes the caches, and adds the offsets of all inputs: only offsets fence a former owner.
    pub fn prepare_commit(&mut self, output: &mut dyn Output, offsets: &mut Offsets) -> Result<(), Fault> {
        for InputOffset { partition, offset, metadata } in
            self.task.prepare_commit(output, io::Clock::System.now_ms())?
        {
            offsets.insert(partition, OffsetAndMetadata { metadata, ..OffsetAndMetadata::at(offset) });
        }
        Ok(())
    }

    /// Kafka has committed `offsets`, and the records before `written`. Writes the buffers to the local state.
    pub fn committed(
        &mut self,
        shared: &Shared,
        offsets: &Offsets,
        written: &PartitionOffsets,
    ) -> Result<(), Fault> {
        // The flush of the caches may have begun async calls, so the task is not known to be drained.
        (self.has_new_start, self.wait) = (false, None);
        self.may_be_fenced = false;
        let sources = super::limits::partitions(shared, self.task.id());
        self.task.committed(&mut |changelog| {
            let end = if sources.contains(changelog) {
                offsets.get(changelog)?.offset
            } else {
                *written.get(changelog)?
            };
            self.state.as_mut()?.advance(changelog, end)
        })?;
        for Input { index, partition, .. } in &self.inputs {
            let offset = offsets[partition].offset;
            if shared
                .subtopology(self.task.id())
                .sources
                .get(*index)
                .is_some_and(|it| it.repartition.is_some())
            {
                shared.purgeable.lock().insert(partition.clone(), offset);
            }
            if let Some(state) = &self.state {
                state.lease.update(|progress| progress.inputs.extend([(partition.clone(), offset)]));
            }
        }
        let part = shared.subtopology(self.task.id());
        Ok(self.state.iter().try_for_each(|state| state.lease.save_inputs(part))?)
    }

    pub fn renew_freshness(&mut self) -> Result<(), Fault> {
        let is_connected = self.inputs.iter().any(|input| input.lag.is_some());
        let now_ms = io::Clock::System.now_ms();
        self.may_be_fenced |= is_connected && self.contact.resumes(now_ms);
        let complete = self.state.as_mut().filter(|_| is_connected && !self.may_be_fenced);
        Ok(complete.map_or(Ok(()), |state| state.freshness.renew(now_ms))?)
    }

    pub fn describe(&self, metrics: &mut TaskMetrics) {
        let input = |index| self.task.inputs().nth(index).expect("a task waits for its own inputs").clone();
        metrics.waiting = self.wait.map(|wait| match wait {
            Wait::UnknownLag(index) | Wait::Fetch(index) => Waiting::Fetch(input(index)),
            Wait::Idle { input: index, .. } => Waiting::Idle(input(index)),
            Wait::Codec(index) => Waiting::Codec(self.task.codec_reason(index).to_owned()),
            Wait::Operator => Waiting::Calls,
            Wait::Finished => Waiting::OtherTasks,
            _ => Waiting::Records,
        });
        let Buffered { input_bytes, cache_bytes, write_bytes, .. } = self.task.buffered();
        metrics.buffered_bytes = input_bytes + cache_bytes + write_bytes;
        metrics.open_calls = self.task.open_calls();
        metrics.processed = self.processed;
        metrics.dropped = self.task.drops().clone();
        metrics.lag = self.inputs.iter().map(|input| input.lag).sum();
        metrics.stream_time = self.task.stream_time();
    }
}
