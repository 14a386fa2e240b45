//! Where the records of a task go.

use types::{PartitionIndex, murmur2};

use super::{Context, Dropped};
use crate::codec::CodecError;
use crate::error::{BoxError, Flow, Stage};
use crate::graph::Destination;
use crate::record::RawRecord;

/// The producer of a task. Its methods are called in the middle of a record, and may block.
pub trait Output {
    /// The number of partitions of a topic, at least 1.
    fn partitions(&mut self, to: &Destination) -> Result<i32, SendError>;

    /// Appends a record. Without a partition, the record has no key and may go to any.
    fn send(
        &mut self,
        to: &Destination,
        partition: Option<PartitionIndex>,
        record: &RawRecord<'_>,
    ) -> Result<(), SendError>;

    /// The codec of a sink or a store has answered "wait" `attempts` times in a row. Pauses and returns `true` to try
    /// again, or returns `false` to stop the task.
    fn wait_for_codec(&mut self, attempts: u32, reason: &str) -> bool;

    /// Fails if a changelog is known to refuse this record. A task that may skip records asks before it changes a store.
    fn admit(&self, _changelog: &Destination, _record: &RawRecord<'_>) -> Result<(), BoxError> {
        Ok(())
    }

    /// An operator or a policy has dropped a record. A task tells that at most once in 10 seconds for each reason.
    fn dropped(&mut self, _record: &Dropped<'_>) {}
}

/// Why a record was not sent.
#[derive(Debug)]
pub enum SendError {
    /// Only this record is affected, for example because it is too large. Sinks follow their policy.
    Refused(BoxError),
    /// The task must stop. The error becomes [`TaskError::cause`](crate::TaskError::cause).
    Fatal(BoxError),
}

impl From<CodecError> for SendError {
    fn from(error: CodecError) -> Self {
        match error {
            CodecError::Invalid(cause) => Self::Refused(cause),
            CodecError::Wait(_) | CodecError::Fatal(_) => Self::Fatal(error.into()),
        }
    }
}

/// The partition that Java's producer chooses for a key.
pub fn partition_of(key: &[u8], partitions: i32) -> PartitionIndex {
    PartitionIndex((murmur2(key) as i32 & i32::MAX) % partitions.max(1))
}

impl dyn Output + '_ {
    /// Repeats a call of a codec while that answers "wait".
    pub(crate) fn patiently<T>(
        &mut self,
        mut call: impl FnMut() -> Result<T, CodecError>,
    ) -> Result<T, CodecError> {
        let mut attempts = 1_u32;
        loop {
            match call() {
                Err(CodecError::Wait(reason)) if self.wait_for_codec(attempts, &reason) => {
                    attempts = attempts.saturating_add(1)
                }
                result => return result,
            }
        }
    }

    /// Sends a record to the partition of `key`.
    pub(crate) fn send_by_key(
        &mut self,
        to: &Destination,
        key: Option<&[u8]>,
        record: &RawRecord<'_>,
    ) -> Result<(), SendError> {
        let partition =
            key.map(|key| self.partitions(to).map(|count| partition_of(key, count))).transpose()?;
        self.send(to, partition, record)
    }
}

impl Context<'_> {
    /// Stops the task unless a record was sent. No policy may skip a changelog record or a dead letter.
    pub(super) fn require_sent(&mut self, sent: Result<(), SendError>) -> Flow {
        self.task.needs_commit = true;
        sent.map_err(|(SendError::Refused(cause) | SendError::Fatal(cause))| {
            self.halt(Stage::Producing, cause)
        })
    }
}
