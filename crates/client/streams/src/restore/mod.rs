//! Restores, standbys and warm-ups. Each worker has a thread for them, so that its running tasks continue.
//!
//! The thread reads all its changelogs with one consumer, and writes their records undecoded, in large sorted batches.

mod copy;
mod reader;
mod retention;
mod source;

use std::collections::BTreeMap;

use tokio::sync::{mpsc, oneshot, watch};
use topology::runtime::{Checkpoint, TaskId};
use types::{Offset, TopicName, TopicPartition, Uuid};

use crate::rules::bounded::PartitionOffsets;
use crate::rules::lifecycle::Role;
use crate::state::{Freshness, Lease};
pub(crate) use reader::run;

/// Where the changelogs end that are source topics. A partition that does not exist has no entry.
type Limits = watch::Receiver<PartitionOffsets>;

/// The way to the restoring thread of a worker.
#[derive(Clone)]
pub(crate) struct Restores(pub mpsc::UnboundedSender<Job>);

/// A request for the state of a task. A worker has at most one for each task, and withdraws it by dropping the receiver.
pub(crate) struct Job {
    id: TaskId,
    role: Role,
    limits: Limits,
    done: oneshot::Sender<Restored>,
}

/// The state of a task, with all that its changelogs have.
pub(crate) struct Restored {
    pub lease: Lease,
    pub freshness: Freshness,
    checkpoints: BTreeMap<TopicPartition, Checkpoint>,
}

impl Restores {
    /// Follows the changelogs of a task until the future is dropped. For an active task, it ends at their ends.
    pub async fn restore(&self, id: TaskId, role: Role, limits: Limits) -> Restored {
        let (done, restored) = oneshot::channel();
        drop(self.0.send(Job { id, role, limits, done }));
        match restored.await {
            Ok(restored) => restored,
            // The thread ends only with the instance.
            Err(_) => std::future::pending().await,
        }
    }
}

impl Restored {
    /// The changelogs with their ids, by name.
    pub fn topics(&self) -> impl Iterator<Item = (TopicName, Uuid)> {
        self.checkpoints.iter().map(|(changelog, at)| (changelog.topic.clone(), at.topic_id))
    }

    /// The task has committed the records of a changelog before `end`. Returns the new checkpoint.
    pub fn advance(&mut self, changelog: &TopicPartition, end: Offset) -> Option<Checkpoint> {
        let checkpoint = self.checkpoints.get_mut(changelog)?;
        let before = std::mem::replace(&mut checkpoint.next_offset, end);
        self.lease.update(|progress| {
            progress.position += end.0 - before.0;
            progress.end = Some(progress.position);
        });
        Some(*checkpoint)
    }
}
