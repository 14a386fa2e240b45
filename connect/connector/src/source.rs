//! A task that brings records into Kafka.

use connect_model::Record;
use tokio::sync::{mpsc, watch};

use crate::fault::{Step, done};
use crate::offsets::Offsets;

/// A source has its own loop, so it can keep a connection alive while Kafka is slow or the connector is paused.
pub trait Source: Send {
    /// Sends batches until the future is dropped. After `Ok` the source has no more data, and the task stays RUNNING. After a
    /// temporary fault, the worker opens a new task at the committed offsets.
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a>;

    /// The orderly end, after the future of [`Self::run`] was dropped and the last offsets were committed.
    fn close<'a>(&'a mut self, _durable: &'a Durable) -> Step<'a> {
        done()
    }

    /// Precedes [`Self::run`] for each topic that has refused a record in an earlier attempt. The source sends nothing to it,
    /// and keeps its offsets.
    ///
    /// # Errors
    /// The refusal, if the source cannot go on without the topic.
    fn leave_out(&mut self, _topic: &str, refusal: crate::Fault) -> Result<(), crate::Fault> {
        Err(refusal)
    }
}

/// Records, and where the source continues after them. A batch without records is a heartbeat: it only moves offsets.
///
/// No commit divides a batch. The worker holds two batches at most, and the source limits their size.
#[derive(Debug, Default)]
pub struct Batch {
    /// The records, in order.
    pub records: Vec<Record>,
    /// The offsets that have changed.
    pub offsets: Offsets,
    /// When this batch and all earlier ones are committed.
    pub commit: Commit,
}

/// What a source wishes for the end of a batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Commit {
    /// The settings decide.
    #[default]
    Later,
    /// With `transaction.boundary=connector`, the transaction ends here.
    Boundary,
    /// At once, whatever the settings are: the source waits for [`Outlet::durable`].
    Now,
}

/// What Kafka has for certain, so that the source can confirm it to its system.
#[derive(Clone, Debug, Default)]
pub struct Durable {
    /// The number of the last committed batch; 0 before the first commit.
    pub batch: u64,
    /// The committed offsets of the partitions that this task has sent.
    pub offsets: Offsets,
}

/// The way from a source to the worker.
pub struct Outlet {
    batches: mpsc::Sender<Batch>,
    durable: watch::Receiver<Durable>,
    sent: u64,
}

impl Outlet {
    /// An outlet and its other ends, for the worker and for tests.
    pub fn new() -> (Self, mpsc::Receiver<Batch>, watch::Sender<Durable>) {
        let ((batches, received), (committed, durable)) =
            (mpsc::channel(1), watch::channel(Durable::default()));
        (Self { batches, durable, sent: 0 }, received, committed)
    }

    /// Hands a batch over, and returns its number, from 1. Waits while the worker is busy or paused. A dropped future drops the
    /// batch: in `select!`, wait for [`Self::ready`] instead.
    pub async fn send(&mut self, batch: Batch) -> u64 {
        if self.batches.send(batch).await.is_err() {
            // The worker is about to drop the source.
            return std::future::pending().await;
        }
        self.sent += 1;
        self.sent
    }

    /// Waits until the next [`Self::send`] will not wait. The future can be dropped at any time.
    pub async fn ready(&self) {
        drop(self.batches.reserve().await);
    }

    /// Changes after each commit.
    pub fn durable(&self) -> watch::Receiver<Durable> {
        self.durable.clone()
    }
}
