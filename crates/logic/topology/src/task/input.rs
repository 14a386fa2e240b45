//! The records of one partition that wait for their turn.

use std::collections::VecDeque;
use std::rc::Rc;

use types::{Offset, TopicPartition};

use super::metadata::Stamp;
use crate::codec::CodecError;
use crate::engine::{Context, Current, DropReason, NO_TIME, Origin, Source};
use crate::error::{BoxError, Flow, OnError, Stage, caught};
use crate::graph::Graph;
use crate::record::{OwnedRecord, RawRecord};

/// Fetched records of one partition, which a task reads in place.
pub trait Batch {
    /// The next record with its offset. An error stops the task, unless it is [`Unreadable`].
    fn next(&mut self) -> Result<Option<(Offset, RawRecord<'_>)>, BoxError>;

    /// The offset at which reading continues after the whole batch, including transaction markers.
    fn end(&self) -> Offset;

    /// The memory that the batch holds.
    fn bytes(&self) -> usize;
}

/// Records that a [`Batch`] cannot unpack, and behind which it continues. They follow the policy for decoding errors.
#[derive(Debug, thiserror::Error)]
#[error("the offsets {first} to {last} cannot be unpacked: {reason}")]
pub struct Unreadable {
    /// The first offset that is passed over.
    pub first: Offset,
    /// The last offset that is passed over.
    pub last: Offset,
    /// The limit or the damage.
    pub reason: String,
}

/// Why a task processes no more records for now. The numbers are indexes of inputs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Wait {
    /// No input has records.
    Records,
    /// This input is empty, and its lag is unknown.
    UnknownLag(usize),
    /// This input is empty, and the broker has records for it, which may be older than those of the others.
    Fetch(usize),
    /// An input is empty and has no lag, and `max.task.idle.ms` has not passed.
    Idle {
        /// The input.
        input: usize,
        /// When the task continues without it, by the wall clock.
        until_ms: i64,
    },
    /// The codec of this input has answered "wait".
    Codec(usize),
    /// An operator waits for results from outside.
    Operator,
    /// All inputs have reached the ends of a bounded run.
    Finished,
}

pub(super) struct Input {
    pub partition: TopicPartition,
    /// The name again, for clones without atomic operations.
    topic: Rc<str>,
    pub source: Rc<dyn Source>,
    /// Whether a record can become a dead letter after it is decoded.
    keeps_source: bool,
    batches: VecDeque<Box<dyn Batch>>,
    /// The record for which the codec has answered "wait".
    undecoded: Option<(Offset, OwnedRecord)>,
    /// The reason in the last such answer.
    pub codec_reason: String,
    /// The record that `source` has decoded.
    head: Option<(Offset, Current)>,
    /// The first offset that is not processed.
    pub position: Option<Offset>,
    pub end: Offset,
    /// The largest time of the processed records.
    pub time: i64,
    pub lag: Option<i64>,
    /// What is committed with each position.
    pub stamps: Vec<Stamp>,
    idle_since_ms: Option<i64>,
}

impl Input {
    pub fn new(graph: &Graph, partition: TopicPartition, source: Rc<dyn Source>) -> Self {
        let has_dead_letters = |stage| matches!(graph.policies.get(&stage), Some(OnError::DeadLetter(_)));
        Self {
            topic: Rc::from(&*partition.topic),
            partition,
            source,
            keeps_source: [Stage::Processing, Stage::Producing, Stage::Panic]
                .into_iter()
                .any(has_dead_letters),
            batches: VecDeque::new(),
            undecoded: None,
            codec_reason: String::new(),
            head: None,
            position: None,
            end: Offset(i64::MAX),
            time: NO_TIME,
            lag: None,
            stamps: Vec::new(),
            idle_since_ms: None,
        }
    }

    pub fn push(&mut self, batch: Box<dyn Batch>) {
        self.batches.push_back(batch);
    }

    /// A batch stays until its last record is processed.
    pub fn is_empty(&self) -> bool {
        self.batches.is_empty()
    }

    pub fn is_finished(&self) -> bool {
        self.position.unwrap_or_default() >= self.end
    }

    pub fn bytes(&self) -> usize {
        self.batches.iter().map(|batch| batch.bytes()).sum()
    }

    /// Sets the position, but not beyond the end. Returns whether it has changed.
    pub fn move_to(&mut self, offset: Offset) -> bool {
        let offset = offset.min(self.end);
        !self.is_finished() && self.position.replace(offset) != Some(offset)
    }

    /// Decodes the next good record, and returns its time. Without one, the input is empty or its codec waits.
    pub fn decode_head(&mut self, cx: &mut Context<'_>) -> Flow<Option<i64>> {
        while let Some(batch) = self.batches.front_mut() {
            let undecoded = self.undecoded.take();
            let next = match &undecoded {
                Some((offset, record)) => Some((*offset, record.into())),
                None => match batch.next() {
                    Ok(next) => next,
                    Err(error) => {
                        self.pass_over(cx, error)?;
                        continue;
                    }
                },
            };
            let Some((offset, mut record)) = next.filter(|(offset, _)| *offset < self.end) else {
                let end = batch.end();
                cx.task.needs_commit |= self.move_to(end);
                self.batches.pop_front();
                continue;
            };
            self.position = Some(offset);
            let origin =
                Some(Origin { topic: self.topic.clone(), partition: self.partition.partition, offset });
            cx.task.current = Current { origin, ..Current::default() };
            let decoded = caught(|| self.source.decode(&mut record, self.time));
            let stage = if decoded.is_ok() { Stage::Decoding } else { Stage::Panic };
            match decoded.map_err(CodecError::Invalid).flatten() {
                Ok(timestamp) if let Some(cause) = cx.objection_to_time(timestamp) => {
                    cx.task.current.source = Some(Rc::new((&record).into()));
                    cx.fail(Stage::Producing, None, cause)?;
                }
                Ok(timestamp @ 0..) => {
                    let source = self.keeps_source.then(|| Rc::new((&record).into()));
                    let origin = cx.task.current.origin.take();
                    self.head =
                        Some((offset, Current { timestamp, headers: record.headers, origin, source }));
                    self.idle_since_ms = None;
                    return Ok(Some(timestamp));
                }
                Ok(_) => cx.drop_record(DropReason::NegativeTime)?,
                Err(CodecError::Fatal(cause)) => return Err(cx.halt(Stage::Decoding, cause)),
                Err(CodecError::Wait(reason)) => {
                    self.codec_reason = reason;
                    self.undecoded = Some((offset, (&record).into()));
                    break;
                }
                Err(CodecError::Invalid(cause)) => {
                    cx.task.current.source = Some(Rc::new((&record).into()));
                    cx.fail(stage, None, cause)?;
                }
            }
            cx.task.needs_commit = true;
        }
        Ok(None)
    }

    /// Applies the policy to records that are [`Unreadable`]. Any other error of a batch stops the task.
    #[cold]
    fn pass_over(&mut self, cx: &mut Context<'_>, error: BoxError) -> Flow {
        let Some(&Unreadable { first, last, .. }) = error.downcast_ref() else {
            return Err(cx.with(Current::default(), |cx| cx.halt(Stage::Reading, error)));
        };
        if first < self.end {
            let origin =
                Origin { topic: self.topic.clone(), partition: self.partition.partition, offset: first };
            cx.task.current = Current { origin: Some(origin), ..Current::at(cx.now_ms) };
            cx.fail(Stage::Decoding, None, error)?;
            cx.task.needs_commit |= self.move_to(last.plus(1));
        }
        Ok(())
    }

    pub fn process_head(&mut self, cx: &mut Context<'_>) -> Flow {
        let (offset, current) = self.head.take().expect("only inputs with a head are chosen");
        self.position = Some(offset.plus(1));
        self.time = self.time.max(current.timestamp);
        cx.task.stream_time = cx.task.stream_time.max(current.timestamp);
        cx.task.current = current;
        cx.task.needs_commit = true;
        cx.task.unflushed_records += 1;
        self.source.forward(cx)
    }

    /// Why the other inputs have to wait for this one (KIP-695).
    pub fn holds_back(&mut self, index: usize, now_ms: i64, idle_ms_max: i64) -> Option<Wait> {
        if self.head.is_some() || self.is_finished() || idle_ms_max < 0 {
            return None;
        }
        let since_ms = self.idle_since_ms.take().unwrap_or(now_ms).min(now_ms);
        match self.lag {
            None => Some(Wait::UnknownLag(index)),
            Some(1..) => Some(Wait::Fetch(index)),
            Some(_) => {
                self.idle_since_ms = Some(since_ms);
                let until_ms = since_ms.saturating_add(idle_ms_max);
                (now_ms < until_ms).then_some(Wait::Idle { input: index, until_ms })
            }
        }
    }
}
