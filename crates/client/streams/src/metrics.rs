//! What an instance is doing, as values and as a page for Prometheus.

use std::collections::BTreeMap;
use std::fmt;

use metrics::{Metric, Page, Unit};
use topology::DropReason;
use topology::runtime::{Dropped, TaskId};
use types::TopicPartition;

use crate::rules::lifecycle::Role;

/// A snapshot of an instance. Workers renew their parts ten times a second, unless a closure or a commit blocks them.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Metrics {
    /// One entry for each of `num.stream.threads`.
    pub workers: Vec<WorkerMetrics>,
    /// The numbers of records that the global stores have dropped.
    pub dropped_by_global_stores: BTreeMap<DropReason, u64>,
}

/// A thread that processes records.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct WorkerMetrics {
    /// Whether it has an assignment, and all its active tasks run.
    pub is_ready: bool,
    /// What the coordinator says about the group, such as why it assigns no tasks.
    pub group_statuses: Vec<String>,
    /// The number of commits.
    pub commits: u64,
    /// How often it has dropped its uncommitted work and begun again.
    pub recoveries: u64,
    /// The cause of the last recovery, or of the last wait for the codec of a global store.
    pub last_problem: Option<String>,
    /// Its tasks.
    pub tasks: Vec<TaskMetrics>,
    /// Whether it is ready, and has neither input, nor open calls, nor anything to commit.
    pub(crate) is_at_rest: bool,
}

/// A task. Its counts begin at 0 when it is opened.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TaskMetrics {
    /// The subtopology and the partition.
    pub id: TaskId,
    /// What the worker does for it.
    pub role: Role,
    /// Why it processes no records; `None` while it does.
    pub waiting: Option<Waiting>,
    /// The number of input records that were processed.
    pub processed: u64,
    /// The number of changelog records that were restored.
    pub restored: u64,
    /// The stores without a changelog that have begun empty, because no local state fitted the offsets of the task.
    pub emptied_stores: Vec<String>,
    /// The numbers of records that were dropped.
    pub dropped: BTreeMap<DropReason, u64>,
    /// The offsets that remain to be fetched: of the inputs if the task runs, otherwise of its changelogs.
    pub lag: Option<i64>,
    /// The largest time of its input, in milliseconds since 1970.
    pub stream_time: Option<i64>,
    /// The number of async calls whose results are not yet forwarded.
    pub open_calls: usize,
    /// The memory of waiting input, caches and uncommitted writes.
    pub buffered_bytes: usize,
}

/// What a task waits for. `Display` says it in a sentence.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Waiting {
    /// It reads its changelogs, as a standby always does. An open transaction of a former owner delays that.
    Restore,
    /// It asks for its committed offsets. An open transaction of a former owner delays the answer.
    Offsets,
    /// No input has records.
    Records,
    /// It has records, but the broker may have older ones for this input (KIP-695).
    Fetch(TopicPartition),
    /// It has records, but gives this empty input `max.task.idle.ms`.
    Idle(TopicPartition),
    /// A codec is not ready, for this reason. That of an output or a store holds up all active tasks of its worker.
    Codec(String),
    /// An async operator waits for its calls.
    Calls,
    /// Its inputs are at the ends of a bounded run, and other tasks are not.
    OtherTasks,
}

impl fmt::Display for Waiting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Restore => write!(f, "the task reads its changelogs"),
            Self::Offsets => write!(f, "the task asks for its committed offsets"),
            Self::Records => write!(f, "no input has records"),
            Self::Fetch(input) => write!(f, "the broker may have older records in {input}"),
            Self::Idle(input) => write!(f, "{input} is empty, and max.task.idle.ms has not passed"),
            Self::Codec(reason) => write!(f, "a codec is not ready: {reason}"),
            Self::Calls => write!(f, "async calls are open"),
            Self::OtherTasks => write!(f, "the task has reached the ends of its inputs"),
        }
    }
}

const THREAD: &[&str] = &["thread_id"];
const TASK: &[&str] = &["thread_id", "task_id"];
const REASON: &[&str] = &["thread_id", "task_id", "reason"];

static COMMITS: Metric =
    Metric::counter("kafka_streams_stream_thread_metrics_commit_total", THREAD, Unit::Count, "Commits");
static PROCESSED: Metric = Metric::counter(
    "kafka_streams_stream_task_metrics_process_total",
    TASK,
    Unit::Count,
    "Processed records",
);
static RESTORED: Metric =
    Metric::counter("kafka_streams_stream_task_metrics_restore_total", TASK, Unit::Count, "Restored records");
static DROPPED: Metric = Metric::counter(
    "kafka_streams_stream_task_metrics_dropped_records_total",
    REASON,
    Unit::Count,
    "Dropped records",
);
static READY: Metric =
    Metric::gauge("milena_streams_thread_ready", THREAD, Unit::Flag, "Whether all active tasks run");
static RECOVERIES: Metric =
    Metric::counter("milena_streams_thread_recoveries_total", THREAD, Unit::Count, "Returns to a commit");
static LAG: Metric = Metric::gauge("milena_streams_task_lag", TASK, Unit::Count, "Offsets to fetch");
static BUFFERED: Metric =
    Metric::gauge("milena_streams_task_buffered_bytes", TASK, Unit::Bytes, "Input, caches and writes");
static WAITING: Metric =
    Metric::gauge("milena_streams_task_waiting", REASON, Unit::Information, "Why a task waits");

impl Metrics {
    /// The tasks of all workers.
    pub fn tasks(&self) -> impl Iterator<Item = &TaskMetrics> {
        self.workers.iter().flat_map(|worker| &worker.tasks)
    }

    /// A page in the text format of Prometheus. Metrics that Kafka Streams has too are named after its MBeans, as
    /// `kafka_streams_stream_task_metrics_process_total`. The others begin with `milena_streams`.
    pub fn to_prometheus(&self) -> String {
        let mut page = Page::default();
        for (index, worker) in self.workers.iter().enumerate() {
            let thread = &*thread_name(index);
            page.add(&READY, &[thread], u64::from(worker.is_ready));
            page.add(&COMMITS, &[thread], worker.commits);
            page.add(&RECOVERIES, &[thread], worker.recoveries);
            for task in &worker.tasks {
                let id = &*task.id.to_string();
                page.add(&PROCESSED, &[thread, id], task.processed);
                page.add(&RESTORED, &[thread, id], task.restored);
                page.add(&BUFFERED, &[thread, id], task.buffered_bytes as u64);
                task.lag.iter().for_each(|lag| page.add(&LAG, &[thread, id], *lag));
                task.waiting
                    .iter()
                    .for_each(|why| page.add(&WAITING, &[thread, id, &why.to_string()], 1_u64));
                for (reason, count) in &task.dropped {
                    page.add(&DROPPED, &[thread, id, &format!("{reason:?}")], *count);
                }
            }
        }
        for (reason, count) in &self.dropped_by_global_stores {
            page.add(&DROPPED, &["GlobalStreamThread", "global", &format!("{reason:?}")], *count);
        }
        page.into_text()
    }
}

/// The name of a worker in metrics and client ids, as in Java.
pub(crate) fn thread_name(index: usize) -> String {
    format!("StreamThread-{}", index + 1)
}

/// Outdated updates are the ordinary work of a join, and no loss.
pub(crate) fn log_drop(record: &Dropped<'_>) {
    match record.reason {
        DropReason::Outdated => {
            tracing::info!(task = %record.task, total = record.total, cause = %record, "an update is ignored")
        }
        _ => {
            tracing::warn!(task = %record.task, total = record.total, cause = %record, "a record is dropped")
        }
    }
}
