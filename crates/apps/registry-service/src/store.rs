//! The content of the topic in memory. One task replays records into it, and requests read it.
//!
//! Lock order: the turn of a lane, the gate, the table.

use std::ops::ControlFlow;
use std::sync::Arc;

use client::ClientError;
use client::consumer::PartitionRecords;
use client::follower::Progress;
use io::Blocking;
use registry::{Anomaly, Record, Registry, RegistrySettings};
use tokio::sync::{RwLock, RwLockReadGuard, Semaphore, mpsc, watch};
use types::{Offset, ProducerEpoch, ProducerId, Sequence};
use web_api::Refusal;

use crate::error::{Error, unavailable};

/// The producer id that all of Milena's registries share: "MILENA" in ASCII. Clusters count their ids up from 0, and never reach it.
pub(crate) const PRODUCER: ProducerId = ProducerId(0x4D49_4C45_4E41);

/// A kind of long work. One of each kind runs at a time: that limits the memory, leaves processors for the broker, and lets no kind
/// starve another.
#[derive(Clone, Copy)]
pub(crate) enum Lane {
    /// Checks of compatibility, which every reader may ask for.
    Check,
    /// Look-ups, lists, and schemas in another format.
    Search,
    /// Registrations, also of known schemas, and all other decisions.
    Write,
}

/// The place of a record among those of [`PRODUCER`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Link(pub ProducerEpoch, pub Sequence);

/// How far a table has read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Position {
    /// Where the next record is expected.
    pub offset: Offset,
    /// The link that the next record of [`PRODUCER`] must have.
    pub link: Link,
}

impl Position {
    /// The position after further records of [`PRODUCER`].
    pub(crate) fn after(self, records: i32) -> Self {
        let Link(epoch, sequence) = self.link;
        Self { offset: self.offset.plus(records.into()), link: Link(epoch, sequence.plus(records)) }
    }
}

/// A record that the table has applied or skipped.
pub(crate) struct Replayed {
    pub offset: Offset,
    /// `None` if another program wrote the record.
    pub link: Option<Link>,
    pub record: Record,
    pub anomaly: Option<Anomaly>,
}

pub(crate) struct Table {
    pub registry: Registry,
    pub position: Position,
    /// The number of unusual records since the start.
    pub anomalies: i64,
    /// Receives each record while this node leads.
    journal: Option<mpsc::UnboundedSender<Replayed>>,
}

/// Whether the table can still follow the topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Health {
    Good,
    /// Writes are refused for this reason until an operator has corrected the topic.
    Unusable(String),
    /// The topic no longer has what the table has. The table stays as it is, because it may be the last copy.
    Lost(String),
}

pub(crate) struct Store {
    /// The id of the Kafka cluster.
    pub cluster_id: String,
    pub health: watch::Sender<Health>,
    pub progress: Progress,
    table: Arc<RwLock<Table>>,
    /// Long work shares this lock, and a change of the table takes it alone. If a change waited for long work at the table's own lock,
    /// every quick read would wait behind that change.
    gate: Arc<RwLock<()>>,
    /// One for each [`Lane`].
    turns: [Arc<Semaphore>; 3],
}

impl Store {
    pub(crate) fn new(rules: RegistrySettings, cluster_id: String, progress: Progress) -> Self {
        let position = Position { offset: Offset(0), link: Link(ProducerEpoch(0), Sequence(0)) };
        let table = Table { registry: Registry::new(rules), position, anomalies: 0, journal: None };
        let (table, turns) =
            (Arc::new(RwLock::new(table)), std::array::from_fn(|_| Arc::new(Semaphore::new(1))));
        Self {
            cluster_id,
            health: watch::Sender::new(Health::Good),
            progress,
            table,
            gate: Arc::default(),
            turns,
        }
    }

    /// The table, for work that takes microseconds.
    pub(crate) async fn table(&self) -> RwLockReadGuard<'_, Table> {
        self.table.read().await
    }

    /// Does longer work with the table, on a thread that serves no connections. A panic fails only this work.
    pub(crate) async fn compute<T: Send + 'static>(
        &self,
        lane: Lane,
        work: impl FnOnce(&Table) -> Result<T, Error> + Send + 'static,
    ) -> Result<T, Error> {
        let turn = self.turns[lane as usize].clone().acquire_owned().await;
        let gate = self.gate.clone().read_owned().await;
        let table = self.table.clone().read_owned().await;
        let done = Blocking::Threads.spawn(move || {
            let _held = (turn, gate);
            work(&table)
        });
        done.await.unwrap_or(Err(Refusal::Panicked.into()))
    }

    /// Why the topic cannot be used, if it cannot.
    pub(crate) fn fault(&self) -> Option<String> {
        match &*self.health.borrow() {
            Health::Good => None,
            Health::Unusable(reason) | Health::Lost(reason) => Some(reason.clone()),
        }
    }

    /// Waits until the table has every record that was acknowledged before this call.
    pub(crate) async fn catch_up(&self) -> Result<(), Error> {
        let (before, mut health) = (self.progress.position(), self.health.subscribe());
        let end = tokio::select! {
            biased;
            () = async { _ = health.wait_for(|health| *health != Health::Good).await } => None,
            end = self.progress.reached_end() => Some(end?),
        };
        match end {
            Some(end) if end >= before => Ok(()),
            Some(end) => {
                Err(unavailable(&format!("it ends at offset {end}, and was read up to offset {before}")))
            }
            None => Err(unavailable(&self.fault().unwrap_or_default())),
        }
    }

    /// Waits until the table has the records that have arrived at this node.
    pub(crate) async fn replayed(&self) {
        drop(self.gate.read().await);
    }

    /// All records that are replayed from now on. The caller must take them as they come.
    pub(crate) async fn journal(&self) -> mpsc::UnboundedReceiver<Replayed> {
        let (sender, receiver) = mpsc::unbounded_channel();
        let _gate = self.gate.write().await;
        self.table.write().await.journal = Some(sender);
        receiver
    }

    /// Applies the next records.
    ///
    /// # Errors
    /// If a batch is damaged. The table then lacks records.
    pub(crate) async fn replay(&self, records: PartitionRecords) -> Result<(), ClientError> {
        let _gate = self.gate.write().await;
        let mut table = self.table.clone().write_owned().await;
        Blocking::Threads.run(move || table.replay(&records)).await
    }
}

impl Table {
    fn replay(&mut self, records: &PartitionRecords) -> Result<(), ClientError> {
        let replayed = records.for_each_with_batch(|batch, record| {
            let (offset, key) = (record.offset, record.key.unwrap_or_default());
            let link = batch.filter(|batch| batch.producer_id == PRODUCER).map(|batch| {
                Link(batch.producer_epoch, batch.base_sequence.plus((offset.0 - batch.base_offset.0) as i32))
            });
            if let Some(link) = link {
                self.position = Position { offset, link }.after(1);
            }
            let anomaly = self.registry.replay(key, record.value, record.timestamp);
            if let Some(anomaly) = &anomaly {
                self.anomalies += 1;
                tracing::warn!(%offset, %anomaly, "unusual record in the topic of the schemas");
            }
            if let Some(journal) = self.journal.as_ref().filter(|journal| !journal.is_closed()) {
                let record = Record { key: key.to_vec(), value: record.value.map(<[u8]>::to_vec) };
                _ = journal.send(Replayed { offset, link, record, anomaly });
            }
            ControlFlow::<()>::Continue(())
        });
        replayed.map(|_| self.position.offset = records.next_position)
    }
}
