//! Refuses the records of producers that lack a registered schema id, in topics that ask for it (docs/schema-validation.md).
//! `registry::validation` has the rule, and `schemas_driver` reads the ids.
//!
//! *Invariant:* an id is refused only after a read of the registry's topic that began after the request had arrived, and reached the
//! end. So a schema can be used as soon as the registry has acknowledged it.

mod check;
mod postponed;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use arc_swap::ArcSwapOption;
use registry::validation::SchemaIds;
use tokio::sync::{Notify, watch};
use tokio::time::timeout;
use types::{Mutex, Offset, RwLock};

pub(crate) use check::{Attempt, Unfinished};
use postponed::Postponed;

/// How long a request waits for a read. The later requests of its connection wait, too.
const WAIT_MAX: Duration = Duration::from_secs(3);

/// `Ok` if the published table has all records of the registry's topic; else why not.
pub(crate) type ReadOutcome = Result<(), String>;

/// What has been read from the registry's topic.
#[derive(Debug, Default)]
pub(crate) struct Table {
    pub(crate) ids: SchemaIds,
    /// The first offset that is not applied.
    pub(crate) next: Offset,
    /// Set if records were deleted before they were read, so that ids may be missing.
    pub(crate) deleted_before: Option<Offset>,
}

/// Checks batches against the ids that its driver publishes.
#[derive(Debug)]
pub(crate) struct SchemaValidator {
    topic: String,
    /// A table that has reached the end of the topic at least once.
    table: ArcSwapOption<RwLock<Table>>,
    wanted: Notify,
    reads_begun: AtomicU64,
    /// The number and the outcome of the last read that has ended.
    last_read: watch::Sender<(u64, ReadOutcome)>,
    postponed: Mutex<Postponed>,
}

impl SchemaValidator {
    pub(crate) fn new(topic: String) -> Self {
        Self {
            topic,
            table: ArcSwapOption::empty(),
            wanted: Notify::new(),
            reads_begun: AtomicU64::new(0),
            last_read: watch::Sender::new((0, Ok(()))),
            postponed: Mutex::default(),
        }
    }

    /// The name of the registry's topic.
    pub(crate) fn topic(&self) -> &str {
        &self.topic
    }

    /// Waits for a read that begins after this call. All waiting requests share that read.
    pub(crate) async fn next_read(&self) -> ReadOutcome {
        let (begun, mut reads) = (self.reads_begun.load(Ordering::SeqCst), self.last_read.subscribe());
        self.wanted.notify_one();
        match timeout(WAIT_MAX, reads.wait_for(|(number, _)| *number > begun)).await {
            Ok(Ok(read)) => read.1.clone(),
            _ => Err("it is still being read".to_owned()),
        }
    }

    /// Returns when a request has called [`Self::next_read`].
    pub(crate) async fn read_wanted(&self) {
        self.wanted.notified().await;
    }

    /// Returns the number for [`Self::end_read`].
    pub(crate) fn begin_read(&self) -> u64 {
        self.reads_begun.fetch_add(1, Ordering::SeqCst) + 1
    }

    /// Wakes the waiting requests. The table must be published before.
    pub(crate) fn end_read(&self, number: u64, outcome: ReadOutcome) {
        self.last_read.send_modify(|last| *last = (number, outcome));
    }

    pub(crate) fn publish(&self, table: Option<Arc<RwLock<Table>>>) {
        self.table.store(table);
    }
}
