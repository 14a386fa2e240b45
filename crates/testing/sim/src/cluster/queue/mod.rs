//! One share group that takes all topics of the run as a queue, and is reset in the end.
//!
//! | file | what |
//! |---|---|
//! | `feeder` | writes to topics that lose records by retention, DeleteRecords and compaction |
//! | `worker` | a member: its heartbeats, and what it does with records |
//! | `session` | its requests to one broker |
//! | `deliveries` | what all members have got and said, and the invariants about that |
//! | `operator` | the group's settings and offsets |
//! | `audit` | compares the logs and the dead letters with the deliveries |

mod audit;
mod deliveries;
#[cfg(test)]
mod deliveries_test;
mod feeder;
mod operator;
mod session;
mod worker;

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use tokio::task::{JoinHandle, spawn_local};

use self::deliveries::Deliveries;
use self::feeder::Feeder;
use self::worker::Worker;
use super::Cluster;
use super::client::Client;
use super::ledger::PartitionId;
use super::plan::{COMPACTED, TABLE};
use super::waiting::until;

const GROUP: &str = "queue";
const SHED: &str = "queue-shed";
const LETTERS: &str = "dlq.queue";
const WORKERS: usize = 5;
/// `share.record.lock.duration.ms`.
const LOCK: Duration = Duration::from_secs(1);
/// `share.delivery.count.limit`.
const DELIVERIES_MAX: i16 = 4;

/// Its own topics, with their settings.
pub(super) const TOPICS: [(&str, &[(&str, &str)]); 3] = [
    (SHED, &[("internal.segment.bytes", "1500"), ("retention.bytes", "3000")]),
    (
        COMPACTED,
        &[
            ("internal.segment.bytes", "1500"),
            ("cleanup.policy", "compact"),
            ("min.cleanable.dirty.ratio", "0.01"),
        ],
    ),
    (LETTERS, &[("errors.deadletterqueue.group.enable", "true")]),
];

/// What the clients of the queue share.
#[derive(Default)]
pub(super) struct Queue {
    deliveries: RefCell<Deliveries>,
    /// The highest offset of any DeleteRecords.
    deleted_below: Cell<i64>,
    /// The workers have to leave the group.
    is_closed: Cell<bool>,
    workers: RefCell<Vec<JoinHandle<Worker>>>,
}

impl Queue {
    /// Configures the group, and starts its workers. Returns the feeder's task, too.
    pub(super) async fn start(cluster: &Rc<Cluster>) -> (Rc<Self>, JoinHandle<()>) {
        let queue = Rc::<Self>::default();
        operator::configure(&mut Client::new(cluster, "operator".to_owned())).await;
        queue.hire(cluster, 'w');
        let feeder = Feeder::new(Client::new(cluster, "f0".to_owned()), queue.clone());
        (queue, spawn_local(feeder.run()))
    }

    /// After the last record is written: the queue becomes empty, and does so again after a reset.
    pub(super) async fn finish(self: &Rc<Self>, cluster: &Rc<Cluster>) {
        let client = &mut Client::new(cluster, "operator".to_owned());
        let mut offsets = operator::await_empty(client, "queues_are_never_blocked").await;
        // Their connections stay, and so do their share sessions.
        let _former = self.dismiss(cluster).await;
        audit::check(client, self).await;

        offsets.values_mut().for_each(|end| *end -= client.entropy.below((*end).min(60) as u64 + 1) as i64);
        operator::reset(client, &offsets).await;
        self.deliveries.replace(Deliveries::after_reset(offsets));
        self.hire(cluster, 'v');
        operator::await_empty(client, "resets_take_effect").await;
        self.dismiss(cluster).await;
        audit::check(client, self).await;
    }

    fn hire(self: &Rc<Self>, cluster: &Rc<Cluster>, letter: char) {
        self.is_closed.set(false);
        let worker = |index| Worker::new(Client::new(cluster, format!("{letter}{index}")), self.clone());
        self.workers.replace((0..WORKERS).map(|index| spawn_local(worker(index).run())).collect());
    }

    /// The workers end, and live on in the result.
    async fn dismiss(&self, cluster: &Cluster) -> Vec<JoinHandle<Worker>> {
        self.is_closed.set(true);
        let workers = self.workers.take();
        let waiting =
            || workers.iter().position(|it| !it.is_finished()).map(|it| format!("worker {it} still waits"));
        until(cluster, "clients_come_to_an_end", waiting).await;
        workers
    }
}

/// The partitions that the group reads.
fn partitions(cluster: &Cluster) -> Vec<PartitionId> {
    let ledger = cluster.ledger.borrow();
    let single = ledger
        .single
        .iter()
        .filter(|(name, _)| ![LETTERS, TABLE].contains(&name.as_str()))
        .map(|(_, id)| (*id, 0));
    single.chain(ledger.partitions()).collect()
}
