//! The global stores of the test driver.

use std::sync::Arc;

use types::Uuid;

use super::log::{Log, Single};
use crate::error::TaskError;
use crate::state::{Keyspace, MemoryKeyspace};
use crate::task::GlobalTask;
use crate::topology::Topology;

pub(super) struct Globals {
    pub keyspace: Arc<dyn Keyspace>,
    pub tasks: Vec<GlobalTask>,
    /// How many entries of the log the tasks have been offered.
    delivered: usize,
}

impl Globals {
    pub fn new(topology: &Topology) -> Self {
        let keyspace: Arc<dyn Keyspace> = Arc::new(MemoryKeyspace::default());
        let open = |index| {
            GlobalTask::new(topology, index, Uuid::ZERO, keyspace.clone())
                .expect("an empty keyspace in memory cannot fail")
        };
        Self {
            tasks: (0..topology.describe().global_stores.len()).map(open).collect(),
            keyspace,
            delivered: 0,
        }
    }

    /// Brings the stores to the end of the log and to the time of the clock.
    pub fn catch_up(&mut self, topology: &Topology, log: &Log, now_ms: i64) -> Result<(), TaskError> {
        let entries = &log.entries[std::mem::replace(&mut self.delivered, log.entries.len())..];
        for (task, store) in self.tasks.iter_mut().zip(&topology.describe().global_stores) {
            for entry in entries.iter().filter(|entry| entry.partition.topic == store.topic) {
                let batch = Box::new(Single { entry: entry.clone(), is_read: false });
                task.process(&mut log.begin(), now_ms, entry.partition.partition, batch)?;
            }
            task.punctuate(&mut log.begin(), now_ms)?;
            task.commit()?;
        }
        Ok(())
    }
}
