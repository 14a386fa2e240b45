//! Appends a decision unless another node has decided first.
//!
//! The group cannot stop a former leader whose request is already on its way. The brokers can: all nodes write as one idempotent
//! producer (KIP-98), and a batch has the sequence number that follows the last record in the table on which it was decided. If
//! another node has used that number, the partition's leader refuses the batch, or takes it for a retry and drops it. So only the
//! replay tells whether a batch was appended.
//!
//! A transactional id would fence, too, but needs further rights, and a transaction log that a single broker lacks by default.
//! Other programs do not share the producer id. Their records are noticed by the offsets, and repaired.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use client::producer::Compression;
use client::producer::repeatable::{self, Fate};
use client::{AutoCreate, NetworkClient};
use registry::{Anomaly, Record, RegistryError};
use tokio::sync::mpsc;
use types::{ErrorCode, PartitionIndex, ProducerEpoch, Sequence, TopicPartition};

use crate::error::{Error, unavailable};
use crate::settings::Settings;
use crate::store::{Link, PRODUCER, Position, Replayed, Store};

/// A larger decision is split into batches. A single record may be larger.
const BATCH_BYTES_MAX: usize = 256 << 10;
/// The batches with an unknown result that a writer remembers.
const UNCONFIRMED_MAX: usize = 16;

/// The writes of a node. A writer outlives a term, because a record can arrive after the term has ended.
pub(crate) struct Writer {
    client: NetworkClient,
    partition: TopicPartition,
    timeout: Duration,
    store: Arc<Store>,
    journal: mpsc::UnboundedReceiver<Replayed>,
    /// The last epoch that this writer has tried to begin.
    epoch: ProducerEpoch,
    /// The batches that may still appear in the topic, with the expected position of each record; oldest first.
    unconfirmed: VecDeque<Vec<(Position, Record)>>,
    /// Takes back the contradicting records of this writer that came after unexpected records; oldest first.
    pub(super) own_undo: Vec<Record>,
    /// The same for the contradicting records of other programs.
    pub(super) foreign_undo: Vec<Record>,
    /// Whether others have written since the last repair.
    pub(super) needs_repair: bool,
}

/// What has become of a decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Appended {
    /// The table has applied all records.
    Whole,
    /// Somebody else wrote first, so the decision has to be made again. A prefix of it may be applied.
    Overtaken,
}

impl Writer {
    pub(crate) async fn new(settings: &Settings, client: NetworkClient, store: Arc<Store>) -> Self {
        Self {
            client,
            partition: TopicPartition::new(settings.topic.as_str(), PartitionIndex(0)),
            timeout: settings.request_time,
            journal: store.journal().await,
            store,
            epoch: ProducerEpoch(0),
            unconfirmed: VecDeque::new(),
            own_undo: Vec::new(),
            foreign_undo: Vec::new(),
            needs_repair: true,
        }
    }

    /// Appends records that were decided on the table at `position`, and waits until they are replayed.
    pub(crate) async fn append(
        &mut self,
        mut records: &[Record],
        mut position: Position,
    ) -> Result<Appended, Error> {
        while !records.is_empty() {
            let mut bytes = 0;
            let fitting = records.iter().take_while(|record| {
                bytes += record.key.len() + record.value.as_ref().map_or(0, Vec::len);
                bytes <= BATCH_BYTES_MAX
            });
            let batch;
            (batch, records) = records.split_at(fitting.count().max(1));
            self.send(batch, position).await?;
            if self.confirm(batch, position) == Appended::Overtaken {
                self.renew_epoch_if_stuck(position).await?;
                return Ok(Appended::Overtaken);
            }
            // The sequence numbers of all earlier batches are used up now.
            self.unconfirmed.clear();
            position = position.after(batch.len() as i32);
        }
        Ok(Appended::Whole)
    }

    /// Waits for a record that this writer does not expect. The future can be dropped at any time.
    pub(super) async fn intrusion(&mut self) {
        let replayed = self.journal.recv().await.expect("the table keeps the journal of its only writer");
        self.note_unexpected(replayed);
    }

    /// Takes note of all records that were replayed since the last append.
    pub(super) fn note_intrusions(&mut self) {
        while let Ok(replayed) = self.journal.try_recv() {
            self.note_unexpected(replayed);
        }
    }

    /// Offers a batch to the brokers, and waits until the table shows the result.
    async fn send(&mut self, batch: &[Record], position: Position) -> Result<(), Error> {
        use ErrorCode::{
            InvalidProducerEpoch, MessageTooLarge, OutOfOrderSequenceNumber, ProducerFenced,
            UnknownProducerId,
        };
        self.client.topic(&self.partition.topic, AutoCreate::Forbidden).await?;
        let contents: Vec<_> =
            batch.iter().map(|record| (Some(&record.key[..]), record.value.as_deref(), Vec::new())).collect();
        let Link(epoch, sequence) = position.link;
        let place = (self.partition.clone(), (PRODUCER, epoch, sequence));
        let fate =
            repeatable::send_numbered(&self.client, place, &contents, Compression::None, self.timeout).await;
        match fate.map_err(|panic| unavailable(&panic.to_string()))? {
            Fate::Written => {}
            Fate::Refused(error) | Fate::Unknown(error)
                if matches!(
                    error.code(),
                    Some(
                        OutOfOrderSequenceNumber | InvalidProducerEpoch | ProducerFenced | UnknownProducerId
                    )
                ) => {}
            Fate::Refused(error) if error.code() == Some(MessageTooLarge) => {
                return Err(unavailable("its max.message.bytes is too low for this write"));
            }
            Fate::Refused(error) => return Err(error.into()),
            Fate::Unknown(error) => {
                tracing::warn!(%error, "a write to the topic of the schemas was not confirmed");
                self.remember(batch, position);
                return Err(RegistryError::Timeout.into());
            }
        }
        self.store.catch_up().await.inspect_err(|_| self.remember(batch, position))
    }

    /// Keeps a batch whose result is unknown. An undo is left out, because it is never taken back itself.
    fn remember(&mut self, batch: &[Record], position: Position) {
        let records = (0..).zip(batch).filter(|(_, record)| !self.own_undo.contains(record));
        let expected = Vec::from_iter(records.map(|(at, record)| (position.after(at), record.clone())));
        if !self.unconfirmed.contains(&expected) {
            self.unconfirmed.push_back(expected);
        }
        if self.unconfirmed.len() > UNCONFIRMED_MAX {
            self.unconfirmed.pop_front();
        }
    }

    /// Looks for the batch among the replayed records.
    fn confirm(&mut self, batch: &[Record], mut expected: Position) -> Appended {
        let (mut awaited, mut is_intact) = (batch.iter().peekable(), true);
        while let Ok(replayed) = self.journal.try_recv() {
            if awaited
                .next_if(|record| replayed.link == Some(expected.link) && replayed.record == **record)
                .is_none()
            {
                self.note_unexpected(replayed);
                continue;
            }
            // Other records in between do no harm unless they collide: Confluent's followers write an end marker when they start.
            if let Some(anomaly) = replayed.anomaly.filter(|_| replayed.offset != expected.offset) {
                is_intact = false;
                if let Anomaly::Contradiction { undo, .. } = anomaly {
                    self.own_undo.push(undo);
                }
            }
            expected = expected.after(1);
        }
        if is_intact && awaited.peek().is_none() { Appended::Whole } else { Appended::Overtaken }
    }

    fn note_unexpected(&mut self, replayed: Replayed) {
        self.needs_repair = true;
        let Some(Anomaly::Contradiction { undo, .. }) = replayed.anomaly else { return };
        let Some(link) = replayed.link else { return self.foreign_undo.push(undo) };
        // Any other contradiction by one of our nodes may itself be an undo.
        let is_own_and_late = self.unconfirmed.iter().flatten().any(|(expected, record)| {
            expected.link == link && expected.offset != replayed.offset && *record == replayed.record
        });
        if is_own_and_late {
            self.own_undo.push(undo);
        }
    }

    /// The brokers remember a sequence number even if compaction has removed its record, so that no table can learn it. A new epoch
    /// begins at 0 again. Its first batch is appended whatever came before, so that batch is only an end marker.
    async fn renew_epoch_if_stuck(&mut self, refused: Position) -> Result<(), Error> {
        let table = self.store.table().await;
        if table.position.link != refused.link {
            return Ok(());
        }
        let marker = table.registry.decide_end_marker().records;
        drop(table);
        self.epoch = ProducerEpoch(self.epoch.max(refused.link.0).0.saturating_add(1));
        self.send(&marker, Position { link: Link(self.epoch, Sequence(0)), ..refused }).await
    }
}
