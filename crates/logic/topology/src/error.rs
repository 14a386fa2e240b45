//! What can go wrong in building and running a topology, and what happens then.

use std::any::Any;
use std::error::Error;
use std::fmt;
use std::panic::{AssertUnwindSafe, Location, catch_unwind};
use std::sync::Arc;

use types::{Offset, TopicPartition};

/// Any error of a closure, a codec or a processor.
pub type BoxError = Box<dyn Error + Send + Sync>;

/// A place in the source code of the application.
pub(crate) type Line = &'static Location<'static>;

/// The result of a step of a task.
pub(crate) type Flow<T = ()> = Result<T, Halt>;

/// The task has failed, or its policy has skipped a row that a store refuses. Pass it on with `?`: the task has kept the cause, and
/// a failed task also stops if it is ignored.
#[derive(Debug, thiserror::Error)]
#[error("the task has stopped")]
#[non_exhaustive]
pub struct Halt;

/// What a task does with a record that fails (KIP-161, KIP-210, KIP-1033).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum OnError {
    /// The application stops, and the record is not committed.
    #[default]
    Stop,
    /// The operator drops and counts the record. What other operators have done with it stays.
    Skip,
    /// As `Skip`, and the input record is written to this topic with `__streams.errors.*` headers (KIP-1034).
    DeadLetter(String),
}

/// The kind of work that has failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Stage {
    /// Decoding an input record.
    Decoding,
    /// A closure or a processor, which has returned an error.
    Processing,
    /// Encoding or sending an output record, or a row of a store.
    Producing,
    /// Reading a batch of input, or the metadata of an offset. The task always stops.
    Reading,
    /// Reading or writing a store. Only a row that cannot be decoded has a policy.
    State,
    /// Any code, which has panicked. Its work may be half done.
    Panic,
}

impl fmt::Display for Stage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Decoding => "decoding failed",
            Self::Processing => "processing failed",
            Self::Producing => "producing failed",
            Self::Reading => "reading failed",
            Self::State => "a store failed",
            Self::Panic => "processing panicked",
        })
    }
}

/// Why a task has stopped, or has skipped a record.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TaskError {
    /// What has failed.
    pub stage: Stage,
    /// The input record, if the work was done for one.
    pub record: Option<(TopicPartition, Offset)>,
    /// Where the application has added the operator, if that is known.
    pub operator: Option<&'static Location<'static>>,
    /// The original error. The message of this error includes its message.
    pub cause: Arc<dyn Error + Send + Sync>,
}

impl TaskError {
    pub(crate) fn new(stage: Stage, cause: impl Into<BoxError>) -> Self {
        Self { stage, record: None, operator: None, cause: cause.into().into() }
    }
}

impl fmt::Display for TaskError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.stage)?;
        if let Some((TopicPartition { topic, partition }, offset)) = &self.record {
            write!(f, " at topic {topic}, partition {partition}, offset {offset}")?;
        }
        if let Some(operator) = self.operator {
            write!(f, " ({operator})")?;
        }
        write!(f, ": {}", self.cause)
    }
}

impl Error for TaskError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        self.cause.source()
    }
}

impl From<StateError> for TaskError {
    fn from(error: StateError) -> Self {
        Self::new(Stage::State, error)
    }
}

/// Runs code of the application. The error is the message of its panic.
#[inline]
pub(crate) fn caught<T>(work: impl FnOnce() -> T) -> Result<T, BoxError> {
    catch_unwind(AssertUnwindSafe(work)).map_err(|panic| message(&*panic))
}

fn message(panic: &(dyn Any + Send)) -> BoxError {
    let text = panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
    text.unwrap_or("the panic has no message").into()
}

/// Why a store cannot be read or written.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StateError {
    /// The storage has failed, for example because the disk is full.
    #[error("{0}")]
    Storage(BoxError),
    /// Stored bytes or a changelog record do not have the format of their kind of store.
    #[error("the state is corrupt: {0}")]
    Corrupt(String),
    /// A codec has refused a key or a value.
    #[error("a codec of the store {store} failed: {cause}")]
    Codec {
        /// The name of the store.
        store: String,
        /// The error of the codec.
        cause: BoxError,
    },
    /// A key is too long for a store.
    #[error(
        "a key needs {bytes} bytes in its store, and the limit is {bytes_max}; shorten or hash such keys"
    )]
    KeyTooLong {
        /// The length of the encoded key, with what the store adds.
        bytes: usize,
        /// The limit.
        bytes_max: usize,
    },
    /// A task that a view reads has moved away, is recovering, or has stopped.
    #[error("a task of this view is closed; take a new view")]
    Closed,
    /// No store has this name, or it has another kind or other types.
    #[error("there is no store {0} of this kind and with these types")]
    Unknown(String),
}

/// A mistake in a topology.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Mistake {
    /// The call that has made it.
    pub location: &'static Location<'static>,
    /// What is wrong.
    pub message: String,
}

/// All mistakes in a topology.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct BuildError {
    /// At least one mistake.
    pub mistakes: Vec<Mistake>,
}

impl fmt::Display for BuildError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the topology cannot be built:")?;
        self.mistakes
            .iter()
            .try_for_each(|mistake| write!(f, "\n  {}: {}", mistake.location, mistake.message))
    }
}

/// The same as `Display`, because `main` prints its error with `Debug`.
impl fmt::Debug for BuildError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Error for BuildError {}
