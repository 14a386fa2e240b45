//! What operators work with while a task runs.
//!
//! Operators are `Fn` closures, and all that they share is in the [`Context`], which they pass on. No store can be
//! borrowed while a record is forwarded, so diamonds and self-joins need no care.

mod admission;
mod cache;
mod containment;
mod current;
mod drops;
mod failures;
mod output;
mod recency;
mod stores;
mod timers;
mod unsent;
mod wiring;

use std::collections::BTreeMap;
use std::fmt;

pub(crate) use current::Current;
pub use current::Origin;
pub use drops::{DropReason, Dropped};
pub use output::{Output, SendError, partition_of};
pub(crate) use stores::{OpenStore, Stores};
pub(crate) use timers::{Clock, Timers, millis};
pub use timers::{Schedule, Timer};
use types::PartitionIndex;
pub(crate) use wiring::{Factory, Fork, Handler, Hooks, Next, Source, Times, Wiring, handler};

use crate::error::TaskError;
use crate::graph::{Graph, StoreNode};
use crate::record::Headers;

/// The value of a time before the first record.
pub(crate) const NO_TIME: i64 = -1;

/// A subtopology and a partition of its sources. It is shown as in Java: `1_0`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TaskId {
    /// The id of the subtopology.
    pub subtopology: usize,
    /// The partition.
    pub partition: PartitionIndex,
}

impl fmt::Display for TaskId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{}", self.subtopology, self.partition)
    }
}

/// The settings of a task.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TaskSettings {
    /// `max.task.idle.ms`: how long to wait for an empty input without lag. With −1, the task does not even wait for
    /// inputs with lag (KIP-695). The default is 0.
    pub idle_ms_max: i64,
    /// The caches are flushed after a record that takes them above this size. With 0, there are none. The default is 10 MiB.
    pub cache_bytes_max: usize,
    /// Whether all output between two commits is atomic, which is the default. Otherwise, changelog records wait for
    /// [`Task::send_changelog`](crate::runtime::Task::send_changelog).
    pub is_transactional: bool,
}

impl Default for TaskSettings {
    fn default() -> Self {
        Self { idle_ms_max: 0, cache_bytes_max: 10 << 20, is_transactional: true }
    }
}

/// Who is woken for the calls of a task. It can change while they run.
pub(crate) type SharedWaker = std::sync::Arc<types::Mutex<Option<std::task::Waker>>>;

/// The part of a task that its operators share.
#[derive(Default)]
pub(crate) struct Shared {
    pub id: TaskId,
    pub settings: TaskSettings,
    pub current: Current,
    pub stream_time: i64,
    pub stores: Stores,
    pub timers: Timers,
    pub drops: BTreeMap<DropReason, u64>,
    /// When each reason was last reported, by the wall clock.
    pub drops_reported_ms: BTreeMap<DropReason, i64>,
    /// Whether the policy for producing errors lets the task continue without a row that a store cannot take.
    pub skips_refused_rows: bool,
    /// Whether the policy for panics lets the task continue after code of the application has panicked.
    pub skips_panics: bool,
    /// Whether writes are within [`Context::is_taken`].
    pub is_tentative: bool,
    /// The first error that has stopped the task.
    pub failure: Option<TaskError>,
    /// Whether anything has happened since the last commit.
    pub needs_commit: bool,
    pub wants_commit: bool,
    /// The answer of a windowed aggregate to `split_late`: whether no window has taken the last record.
    pub was_late: bool,
    /// The number of input records since all caches were flushed.
    pub unflushed_records: u64,
    /// Whether reads are within [`Context::as_forwarded`].
    pub reads_forwarded: bool,
    pub waker: SharedWaker,
    pub spare_buffers: Vec<Vec<u8>>,
}

impl Shared {
    /// Whether the task can continue after an operator has ended halfway.
    pub fn survives_halts(&self) -> bool {
        self.skips_refused_rows || self.skips_panics
    }

    /// As in Java, the size 0 removes the caches. An empty cache would still omit the tombstones of rows that do not exist.
    pub fn has_cache(&self, store: &StoreNode) -> bool {
        store.is_cached && self.settings.cache_bytes_max > 0
    }
}

/// The task and the record for which an operator is called. Stores take it as an argument.
pub struct Context<'a> {
    pub(crate) graph: &'a Graph,
    pub(crate) task: &'a mut Shared,
    pub(crate) output: &'a mut dyn Output,
    pub(crate) now_ms: i64,
}

impl Context<'_> {
    /// The time of the current record or punctuation, in milliseconds since 1970.
    #[inline]
    pub fn timestamp(&self) -> i64 {
        self.task.current.timestamp
    }

    /// The headers of the current record.
    pub fn headers(&self) -> &Headers {
        &self.task.current.headers
    }

    /// The input record that has led to this call. A punctuation has none.
    pub fn origin(&self) -> Option<&Origin> {
        self.task.current.origin.as_ref()
    }

    /// The largest time of the task's input so far, in milliseconds since 1970.
    pub fn stream_time(&self) -> Option<i64> {
        (self.task.stream_time >= 0).then_some(self.task.stream_time)
    }

    /// The wall clock in milliseconds since 1970. It is read once for many records.
    pub fn now_ms(&self) -> i64 {
        self.now_ms
    }

    /// The id of the application.
    pub fn application_id(&self) -> &str {
        &self.graph.application
    }

    /// The task.
    pub fn task_id(&self) -> TaskId {
        self.task.id
    }

    /// Asks for a commit soon after the current input record.
    pub fn request_commit(&mut self) {
        self.task.wants_commit = true;
    }

    /// Runs `work` with another time for the current record.
    pub(crate) fn at<T>(&mut self, timestamp: i64, work: impl FnOnce(&mut Self) -> T) -> T {
        let before = std::mem::replace(&mut self.task.current.timestamp, timestamp);
        let result = work(self);
        self.task.current.timestamp = before;
        result
    }

    /// Runs `work` for another record.
    pub(crate) fn with<T>(&mut self, current: Current, work: impl FnOnce(&mut Self) -> T) -> T {
        let before = std::mem::replace(&mut self.task.current, current);
        let result = work(self);
        self.task.current = before;
        result
    }

    /// Lends two empty buffers, whose memory is used again.
    pub(crate) fn with_buffers<T>(
        &mut self,
        work: impl FnOnce(&mut Self, &mut Vec<u8>, &mut Vec<u8>) -> T,
    ) -> T {
        let mut first = self.task.spare_buffers.pop().unwrap_or_default();
        let mut second = self.task.spare_buffers.pop().unwrap_or_default();
        first.clear();
        second.clear();
        let result = work(self, &mut first, &mut second);
        self.task.spare_buffers.extend([second, first]);
        result
    }

    pub(crate) fn reborrow(&mut self) -> Context<'_> {
        Context { graph: self.graph, task: self.task, output: self.output, now_ms: self.now_ms }
    }
}
