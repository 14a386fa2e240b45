//! Runs a topology in a test, without a broker.

mod calls;
mod globals;
mod log;
mod options;
mod tasks;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use globals::Globals;
use log::Log;
pub use options::TestOptions;

use crate::engine::{DropReason, SendError};
use crate::error::{Stage, StateError, TaskError};
use crate::graph::Destination;
use crate::record::Record;
use crate::state::Keyspace;
use crate::store::{KeyValueView, VersionedView};
use crate::topic::Topic;
use crate::topology::Topology;

/// Runs a topology synchronously and in memory, with the tasks that production uses: Java's `TopologyTestDriver`.
///
/// Each call returns when all its consequences are processed, or with the error that has stopped a task. Output and stores
/// show what is committed, as under exactly-once.
///
/// ```
/// # use topology::*;
/// # let app = Builder::new("app");
/// app.stream::<i32, i32>("in").group_by_key().count("counts").to("out");
/// let mut driver = TestDriver::with(&app.build()?, TestOptions::new().partitions(3).manual_commits());
/// driver.send("in", 7, 0)?;
/// driver.commit()?;
/// driver.send_all("in", [(7, 0), (7, 0)])?;
/// driver.crash()?;
/// driver.commit()?;
/// assert_eq!(driver.read::<i32, i64>("out")?, [(7, 1), (7, 3)]);
/// # Ok::<(), BoxError>(())
/// ```
pub struct TestDriver {
    pub(crate) topology: Topology,
    options: TestOptions,
    tasks: Vec<tasks::Running>,
    globals: Globals,
    log: Log,
    /// For each topic, how much of the log the test has read.
    read: BTreeMap<types::TopicName, usize>,
    now_ms: i64,
}

impl TestDriver {
    /// A driver that works as Java's: one task runs all subtopologies, and commits after each record. The clock begins at 0.
    pub fn new(topology: &Topology) -> Self {
        Self::with(topology, TestOptions::new())
    }

    /// A driver with other options.
    pub fn with(topology: &Topology, options: TestOptions) -> Self {
        let (log, now_ms) = (Log::new(options.partitions.unwrap_or(1)), options.start_ms);
        let mut driver = Self {
            topology: topology.clone(),
            options,
            tasks: Vec::new(),
            globals: Globals::new(topology),
            log,
            read: BTreeMap::new(),
            now_ms,
        };
        // A task keeps its error, so the next call reports it.
        let _ = driver.start();
        driver
    }

    /// Sends a record with the time of the clock. Fails if the topology does not read the topic.
    pub fn send<K: 'static, V: 'static>(
        &mut self,
        topic: impl Into<Topic<K, V>>,
        key: K,
        value: V,
    ) -> Result<(), TaskError> {
        self.send_at(topic, key, value, self.now_ms)
    }

    /// Sends several records, one after the other.
    pub fn send_all<K: 'static, V: 'static>(
        &mut self,
        topic: impl Into<Topic<K, V>>,
        records: impl IntoIterator<Item = (K, V)>,
    ) -> Result<(), TaskError> {
        let topic = topic.into();
        records.into_iter().try_for_each(|(key, value)| self.send(&topic, key, value))
    }

    /// Sends a record with a time in milliseconds since 1970.
    pub fn send_at<K: 'static, V: 'static>(
        &mut self,
        topic: impl Into<Topic<K, V>>,
        key: K,
        value: V,
        timestamp: i64,
    ) -> Result<(), TaskError> {
        self.send_record(topic, Record::new(key, value, timestamp))
    }

    /// Sends a record with a time and headers.
    pub fn send_record<K: 'static, V: 'static>(
        &mut self,
        topic: impl Into<Topic<K, V>>,
        record: Record<K, V>,
    ) -> Result<(), TaskError> {
        let topic = topic.into();
        self.expect_input(&topic.name)?;
        let to = Destination { topic: topic.name.clone(), index: None };
        let Record { ref key, ref value, timestamp, headers } = record;
        let mut transaction = self.log.begin();
        let sent = topic.send(
            &mut transaction,
            &to,
            Record { key, value, timestamp, headers },
            [&mut Vec::new(), &mut Vec::new()],
        );
        sent.map_err(|(SendError::Refused(cause) | SendError::Fatal(cause))| {
            TaskError::new(Stage::Producing, cause)
        })?;
        self.log.commit(&mut transaction, Vec::new());
        self.settle()
    }

    /// The keys and values that any topic, also an internal one, has got since it was last read. Fails if a codec does.
    pub fn read<K: 'static, V: 'static>(
        &mut self,
        topic: impl Into<Topic<K, V>>,
    ) -> Result<Vec<(K, V)>, TaskError> {
        Ok(self.read_records(topic)?.into_iter().map(|record| (record.key, record.value)).collect())
    }

    /// As [`Self::read`], with times and headers.
    pub fn read_records<K: 'static, V: 'static>(
        &mut self,
        topic: impl Into<Topic<K, V>>,
    ) -> Result<Vec<Record<K, V>>, TaskError> {
        let topic = topic.into();
        let from = self.read.insert(topic.name.clone(), self.log.entries.len()).unwrap_or(0);
        let entries = self.log.entries[from..].iter().filter(|entry| entry.partition.topic == topic.name);
        entries.map(|entry| entry.decode(&topic)).collect()
    }

    /// All records that one partition has ever got. Fails if a codec does.
    pub fn partition<K: 'static, V: 'static>(
        &self,
        topic: impl Into<Topic<K, V>>,
        partition: i32,
    ) -> Result<Vec<Record<K, V>>, TaskError> {
        let topic = topic.into();
        self.log
            .of(types::TopicPartition::new(topic.name.clone(), partition))
            .map(|entry| entry.decode(&topic))
            .collect()
    }

    /// A key-value store in all partitions, until the next crash. Fails unless it exists with these types.
    pub fn store<K: 'static, V: 'static>(&self, name: &str) -> Result<KeyValueView<K, V>, StateError> {
        KeyValueView::open(&self.topology, name, self.keyspaces())
    }

    /// As [`Self::store`], for a versioned store.
    pub fn versioned_store<K: 'static, V: 'static>(
        &self,
        name: &str,
    ) -> Result<VersionedView<K, V>, StateError> {
        VersionedView::open(&self.topology, name, self.keyspaces())
    }

    /// How many records were dropped for this reason since the last crash.
    pub fn dropped(&self, reason: DropReason) -> u64 {
        let globals = self.globals.tasks.iter().map(|task| task.drops());
        self.tasks
            .iter()
            .map(|running| running.task.drops())
            .chain(globals)
            .filter_map(|drops| drops.get(&reason))
            .sum()
    }

    /// Moves the wall clock, and runs the punctuations that are due.
    pub fn advance_clock(&mut self, by: Duration) -> Result<(), TaskError> {
        self.now_ms = self.now_ms.saturating_add(i64::try_from(by.as_millis()).unwrap_or(i64::MAX));
        self.punctuate()?;
        self.settle()
    }

    /// Commits and processes until all records have passed all subtopologies.
    pub fn commit(&mut self) -> Result<(), TaskError> {
        while self.commit_once()? {
            self.settle()?;
        }
        Ok(())
    }

    /// Loses all local state and all uncommitted output. New tasks restore their stores from the changelogs, and process
    /// the input from the committed offsets.
    pub fn crash(&mut self) -> Result<(), TaskError> {
        self.start()?;
        self.settle()
    }

    /// Commits, and closes the processors.
    pub fn close(mut self) -> Result<(), TaskError> {
        self.commit()?;
        self.tasks.into_iter().try_for_each(|running| running.task.close())?;
        self.globals.tasks.into_iter().try_for_each(|task| task.close())
    }

    pub(crate) fn keyspaces(&self) -> Vec<Arc<dyn Keyspace>> {
        self.tasks
            .iter()
            .map(|running| running.keyspace.clone())
            .chain([self.globals.keyspace.clone()])
            .collect()
    }
}
