//! Why an application has stopped, and which failures it recovers from.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use client::ClientError;
use client::producer::TransactionError;
use client::settings::SettingError;
use topology::{StateError, TaskError};
use types::{ErrorCode, Offset, TopicPartition};

/// Why an instance of an application has not started, or has stopped. The next start continues at the last commit.
#[derive(Clone, thiserror::Error)]
#[non_exhaustive]
pub enum StreamsError {
    /// A setting is unknown or invalid, or would have no effect. The text names it.
    #[error("{0}")]
    Setting(String),
    /// The cluster is older than Kafka 4.2, or its streams groups are switched off.
    #[error(
        "the cluster has no streams groups (KIP-1071); they need Milena, or Apache Kafka 4.2 or later, with the \
         feature streams.version=1. Otherwise, set group.protocol=classic in all instances"
    )]
    NoStreamsGroups,
    /// The group refuses this instance because of the members that it already has. The text says what to do.
    #[error("the group has incompatible members: {0}")]
    OtherMembers(String),
    /// Topics are missing, or their numbers of partitions do not fit together.
    #[error("the topics do not fit the topology: {0}")]
    Topics(String),
    /// The streams group has a topology with other topics, stores or subtopologies.
    #[error(
        "the group has another topology; stop all its instances, and call `Application::migrate`, which keeps the \
         offsets and the state"
    )]
    OtherTopology,
    /// `Application::migrate` has changed nothing. The text says why, and what to do.
    #[error("the migration is refused: {0}")]
    Migration(String),
    /// Another member of the group has asked all members to stop.
    #[error("{0}")]
    ShutdownRequested(String),
    /// A record has failed and its policy is to stop, or code of the application has panicked.
    #[error(transparent)]
    Task(#[from] TaskError),
    /// The local state cannot be read or written, for example because the disk is full, or another instance has it.
    #[error("the local state failed: {0}")]
    State(Arc<StateError>),
    /// A record of a changelog cannot be restored.
    #[error("the changelog {partition} cannot be restored at offset {offset}: {cause}")]
    Restore {
        /// The partition of the changelog.
        partition: TopicPartition,
        /// The offset of the record.
        offset: Offset,
        /// What is wrong.
        cause: Arc<StateError>,
    },
    /// The cluster cannot be reached at the start, or has refused a request.
    #[error(transparent)]
    Client(#[from] ClientError),
    /// A worker has failed again and again for `task.timeout.ms`.
    #[error("no commit within task.timeout.ms ({} ms); the last problem: {last}", after.as_millis())]
    NoProgress {
        /// `task.timeout.ms`.
        after: Duration,
        /// The last failure.
        last: String,
    },
    /// The instance was asked to stop, and has stopped without its last commit.
    #[error("stopped without the last commit: {0}")]
    Uncommitted(String),
    /// The operating system has refused a thread or random numbers, or a thread of the runtime has panicked.
    #[error("the runtime failed: {0}")]
    System(String),
}

/// The same as `Display`, because `main` prints its error with `Debug`.
impl fmt::Debug for StreamsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl StreamsError {
    pub(crate) fn system(error: impl ToString) -> Self {
        Self::System(error.to_string())
    }
}

impl From<SettingError> for StreamsError {
    fn from(error: SettingError) -> Self {
        Self::Setting(error.to_string())
    }
}

impl From<StateError> for StreamsError {
    fn from(error: StateError) -> Self {
        Self::State(Arc::new(error))
    }
}

/// Why a thread cannot continue.
#[derive(Clone, Debug, thiserror::Error)]
pub(crate) enum Fault {
    /// The thread drops what is not committed, and begins again.
    #[error("{0}")]
    Transient(String),
    /// The instance stops.
    #[error(transparent)]
    Fatal(#[from] StreamsError),
}

impl From<ClientError> for Fault {
    fn from(error: ClientError) -> Self {
        let is_late_or_lost = matches!(
            error,
            ClientError::CallTimeout { .. }
                | ClientError::DeliveryTimeout { .. }
                | ClientError::BufferExhausted { .. }
                | ClientError::TransactionAborted
                | ClientError::LogTruncated { .. }
        );
        let is_transient = match error.code() {
            // A transaction that has timed out looks like one whose producer was replaced.
            Some(
                ErrorCode::ProducerFenced
                | ErrorCode::InvalidProducerEpoch
                | ErrorCode::InvalidProducerIdMapping
                | ErrorCode::InvalidTxnState
                | ErrorCode::TransactionAbortable
                | ErrorCode::UnknownProducerId
                | ErrorCode::OutOfOrderSequenceNumber
                | ErrorCode::UnknownMemberId
                | ErrorCode::IllegalGeneration
                | ErrorCode::FencedMemberEpoch
                | ErrorCode::GroupIdNotFound
                | ErrorCode::OffsetOutOfRange,
            ) => true,
            Some(ErrorCode::CorruptMessage) => false,
            _ => is_late_or_lost || error.is_retriable(),
        };
        if is_transient { Self::Transient(error.to_string()) } else { Self::Fatal(explained(error)) }
    }
}

/// The search for a coordinator names the right DESCRIBE, which would not be enough.
fn explained(error: ClientError) -> StreamsError {
    match error.code() {
        Some(ErrorCode::GroupAuthorizationFailed) => error.with_missing_operation("READ").into(),
        Some(ErrorCode::TransactionalIdAuthorizationFailed) => error.with_missing_operation("WRITE").into(),
        Some(ErrorCode::FencedInstanceId) => {
            StreamsError::OtherMembers("another instance has the same group.instance.id".into())
        }
        _ => error.into(),
    }
}

impl From<TransactionError> for Fault {
    fn from(error: TransactionError) -> Self {
        match error {
            TransactionError::Abortable(error) | TransactionError::Fatal(error) => error.into(),
            TransactionError::Unfinished { .. } => Self::Transient(error.to_string()),
        }
    }
}

impl From<TaskError> for Fault {
    /// A fault of the producer returns through the task. It may concern an earlier record than the task names.
    fn from(error: TaskError) -> Self {
        error.cause.downcast_ref::<Self>().cloned().unwrap_or(Self::Fatal(StreamsError::Task(error)))
    }
}

impl From<StateError> for Fault {
    fn from(error: StateError) -> Self {
        Self::Fatal(error.into())
    }
}
