//! Classes of connectors, and how a connector divides its work into tasks.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use client::{ClientConfig, TopicPartition};
use connect_model::Text;
use connect_model::settings::{Config, Plugin, Problems};

use crate::directories::Directories;
use crate::fault::{Step, done};
use crate::lookup::Lookup;
use crate::notices::Notices;
use crate::offsets::Offsets;
use crate::sink::Sink;
use crate::source::Source;

/// What a worker can run.
#[derive(Default)]
pub struct Catalog {
    /// The values of `connector.class`.
    pub classes: Vec<&'static Class>,
    /// Options of every sink, the innermost first. Each gives `None` unless the settings switch it on.
    pub wrappers: Vec<&'static Plugin<Option<Wrap>>>,
    /// Classes that this build lacks, each with the advice how to get it.
    pub absent: Vec<(&'static str, &'static str)>,
}

/// Puts a sink around the sink of a task.
pub type Wrap = Box<dyn Fn(&TaskContext<'_>, Box<dyn Sink>) -> Box<dyn Sink> + Send + Sync>;

/// A class of connectors.
pub struct Class {
    /// The name and the own keys. `create` also validates requests, so it connects to nothing.
    pub plugin: Plugin<Box<dyn Connector>>,
    /// What [`Connector::open`] returns.
    pub kind: Kind,
    /// The value of `task.class`, which Java's workers read when they take over.
    pub task_class: &'static str,
    /// Other defaults for keys of all connectors, such as `value.converter`.
    pub defaults: &'static [(&'static str, &'static str)],
}

/// The direction of a connector.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Out of Kafka.
    Sink,
    /// Into Kafka.
    Source,
}

impl Kind {
    /// The name in the REST API.
    pub fn name(self) -> &'static str {
        ["sink", "source"][self as usize]
    }
}

/// Checked settings. Each task and each plan has its own instance.
pub trait Connector: Send + Sync {
    /// The checks that depend on the worker. The call may block.
    ///
    /// # Errors
    /// The settings that cannot be used here.
    fn check(&self, _context: &Context) -> Result<(), Problems> {
        Ok(())
    }

    /// Divides the work. The default is `tasks.max` equal tasks, which suits sinks.
    fn plan<'a>(&'a self, context: &'a Context) -> Step<'a, Plan> {
        Box::pin(async { Ok(Plan::equal(context.tasks_max)) })
    }

    /// Starts a task, also after a temporary fault.
    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task>;

    /// The pause after the first temporary fault, if a key of the class sets it. Pauses double up to `errors.retry.delay.max.ms`.
    fn first_retry_delay(&self) -> Option<Duration> {
        None
    }

    /// Whether a source continues exactly after its offsets, as `exactly.once.support=required` demands.
    fn is_exactly_once(&self) -> bool {
        false
    }

    /// Whether a source copies topics. Its producer then takes large records by default, and a refused record leads to
    /// [`crate::Source::leave_out`].
    fn copies_topics(&self) -> bool {
        false
    }

    /// The number of records that a sink writes at once, which raises the default of its consumer's `max.poll.records`.
    fn batch_records(&self) -> Option<usize> {
        None
    }

    /// Whether a source sets [`crate::Commit::Boundary`], as `transaction.boundary=connector` demands.
    fn marks_boundaries(&self) -> bool {
        false
    }

    /// A user changes offsets of the stopped connector; a lasting fault refuses the change. The offsets of sinks have
    /// the members `kafka_topic`, `kafka_partition` and `kafka_offset`.
    fn alter_offsets<'a>(&'a self, _changes: &'a Offsets) -> Step<'a> {
        done()
    }

    /// Follows [`Self::alter_offsets`] for a sink, which changes the offsets that it keeps in its target. `None` removes all of
    /// them, also those that the group lacks.
    fn alter_target<'a>(&'a self, _context: &'a Context, _changes: Option<&'a Alterations>) -> Step<'a> {
        done()
    }
}

/// The new offsets of a sink; `None` removes one.
pub type Alterations = BTreeMap<TopicPartition, Option<i64>>;

/// What a connector knows of its worker.
pub struct Context {
    /// The name of the connector.
    pub name: Text,
    /// `tasks.max`; at least 1.
    pub tasks_max: u32,
    /// Whether sources write in transactions, so that a batch can cost a commit.
    pub has_transactions: bool,
    /// Where files may be.
    pub directories: Directories,
    /// The worker's cluster, with the connector's `admin.override.*`.
    pub cluster: ClientConfig,
    /// Where the records of a source go: the worker's cluster, with the connector's `producer.override.*`.
    pub destination: ClientConfig,
    /// The worker's three topics, into which no connector may write.
    pub worker_topics: [String; 3],
    /// The values that providers have given to the settings. The worker hides them in faults, but not in a connector's own log.
    pub secrets: Vec<String>,
    /// The records in the topics of a sink.
    pub lookup: Arc<dyn Lookup>,
    /// Takes what this job drops or warns of, for the log and the status.
    pub notices: Notices,
}

/// What a task knows at its start.
pub struct TaskContext<'a> {
    /// That of the connector.
    pub connector: &'a Context,
    /// The id of the worker's cluster.
    pub cluster_id: &'a str,
    /// The number of the task, from 0.
    pub number: u32,
    /// Contains the task's entry of [`Plan::shares`].
    pub share: &'a Config,
    /// The committed offsets of all tasks of a source.
    pub offsets: Offsets,
}

/// The tasks of a connector. If a plan differs from the last one, all tasks restart.
pub struct Plan {
    /// For each task, the settings that it has besides those of the connector. They are stored and shown: no secrets.
    pub shares: Vec<Config>,
    /// When the worker asks for the next plan.
    pub lifetime: Option<Duration>,
}

impl Plan {
    /// Tasks without settings of their own.
    pub fn equal(tasks: u32) -> Self {
        Self { shares: vec![Config::new(); tasks as usize], lifetime: None }
    }
}

/// A started task.
#[allow(missing_docs, reason = "the names say it")]
pub enum Task {
    Source(Box<dyn Source>),
    Sink(Box<dyn Sink>),
}
