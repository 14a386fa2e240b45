//! A task that takes records out of Kafka.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use connect_model::{DataError, Record};
use types::{Offset, TopicName, TopicPartition, Uuid};

use crate::fault::{Step, done};

/// For each partition, the offset at which reading would continue.
pub type Positions = BTreeMap<TopicPartition, Offset>;

/// For each partition, a short text that is committed with its offset.
pub type Notes = BTreeMap<TopicPartition, String>;

/// The worker calls one method at a time, and a rebalance or a stop waits for the call. So calls should take seconds at most.
///
/// After a temporary fault of `put` or of [`Flush::Due`], the task keeps its partitions, and the worker repeats the call: `put`
/// only while records are left. After any other fault it drops the sink, and the next one begins at the committed offsets.
///
/// All effects are in the arguments. A sink around another sink can therefore hold records back, see which ones are rejected, and
/// learn from `committed` which ones are delivered.
pub trait Sink: Send {
    /// Whether the sink reads the [`Feedback::notes`] of earlier tasks.
    fn reads_notes(&self) -> bool {
        false
    }

    /// The task has got these further partitions. A sink that keeps offsets in its target sets [`Feedback::seeks`].
    fn assigned<'a>(
        &'a mut self,
        _partitions: &'a [TopicPartition],
        _feedback: &'a mut Feedback,
    ) -> Step<'a> {
        done()
    }

    /// Removes from `records` those that the sink has delivered, buffered or rejected. The others are offered again, in order, and
    /// hold back the commit. No further records are read until `records` is empty. If the sink takes none, the next call comes
    /// after a flush or a short pause.
    fn put<'a>(&'a mut self, records: &'a mut VecDeque<SinkRecord>, feedback: &'a mut Feedback) -> Step<'a>;

    /// Precedes each commit, and comes at least every `offset.flush.interval.ms`. `positions` are behind all records that the sink
    /// has taken. The sink makes those records durable, or lowers or removes entries; the rest is committed.
    fn flush<'a>(
        &'a mut self,
        why: Flush,
        positions: &'a mut Positions,
        feedback: &'a mut Feedback,
    ) -> Step<'a>;

    /// The group has accepted these positions of the last flush. After a temporary fault, the task goes on with a flush.
    fn committed<'a>(&'a mut self, _positions: &'a Positions) -> Step<'a> {
        done()
    }

    /// The task no longer has these partitions, and must discard what it holds of them. If no [`Flush::Final`] came before, they
    /// were lost: another task may already deliver their records.
    fn removed<'a>(&'a mut self, _partitions: &'a [TopicPartition]) -> Step<'a> {
        done()
    }
}

/// The occasion of a flush.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flush {
    /// The time has come. The sink may keep files open.
    Due,
    /// The sink should hold back nothing of the partitions in `positions`. Either they are about to be removed, or dedupe waits for
    /// their records, and then further records follow. The call is repeated as long as it changes [`Feedback::notes`].
    Final,
}

/// A converted and transformed record.
#[derive(Clone, Debug)]
pub struct SinkRecord {
    /// Transforms may have changed its topic.
    pub record: Record,
    /// The record as Kafka has it.
    pub origin: Arc<Origin>,
}

/// A record as Kafka has it.
#[derive(Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub struct Origin {
    pub partition: TopicPartition,
    pub offset: Offset,
    pub timestamp_ms: Option<i64>,
    pub key: Option<Bytes>,
    pub value: Option<Bytes>,
    pub headers: Vec<(Bytes, Option<Bytes>)>,
}

/// What a sink asks of the worker. The worker acts after the call, also after a temporary fault.
#[derive(Debug, Default)]
pub struct Feedback {
    /// Records that the target will never take. `errors.*` decides between a dead letter and a failure at this record.
    /// That happens after the call. A sink that keeps offsets in its target must therefore not store an offset behind such a record
    /// until the `positions` of a later flush are behind it.
    pub rejected: Vec<(Arc<Origin>, DataError)>,
    /// Bad records that the sink skips because of its own settings. Only a sink around this one acts on them: the sink itself
    /// counts them with [`crate::Notices::dropped`].
    pub dropped: Vec<Arc<Origin>>,
    /// Where reading continues. Records of these partitions that the sink has not taken are discarded.
    pub seeks: Positions,
    /// `assigned` and `flush` find the committed notes here, with [`Sink::reads_notes`]. What `flush` changes is committed with
    /// its `positions`. The group refuses the commit of a task that has lost the partition,
    /// so a note that comes back is one that the next owner sees, too.
    pub notes: Notes,
    /// `assigned` finds the ids of the topics of its partitions here; [`Uuid::ZERO`] with brokers before Kafka 2.8. If a topic is
    /// created again, the worker opens a new sink before it offers a record of the new topic.
    pub topic_ids: BTreeMap<TopicName, Uuid>,
    /// The next flush comes after this time at the latest.
    pub flush_within: Option<Duration>,
}
