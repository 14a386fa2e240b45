//! Writes a ledger. A result that its topic refuses becomes a dead letter, and the others are committed.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use client::admin::Admin;
use client::consumer::{ConsumerGroupMetadata, Offsets};
use client::producer::{Delivery, Producer, ProducerConfig, ProducerRecord, Transaction, TransactionError};
use client::{ClientConfig, ClientError};
use connector::Fault;
use tokio::time::{sleep, timeout};

use super::held::Outages;
use super::ledger::{Ledger, Outgoing};
use super::producers::Producers;
use super::target_topics::TargetTopics;
use crate::event::Event;
use crate::topics::{await_deletion, outages, producer, unavailable};

/// The largest record in the topics of a router.
pub(super) const RECORD_BYTES_MAX: usize = 16 << 20;
/// How often the router looks for the cause of a commit that does not end.
const INQUIRY_INTERVAL: Duration = Duration::from_secs(2);
/// For each step of a transaction.
const STEP_TIME_MAX: Duration = Duration::from_secs(20);
/// For the search of the refused results of one topic in one commit.
const PROBES_MAX: usize = 64;

pub(super) struct Committer {
    group: ConsumerGroupMetadata,
    pub transactional: Producers,
    /// Webhooks get events at least once anyway, so their queues need not wait for a commit.
    plain: Producer,
    unacknowledged: Vec<Delivery>,
    /// The topics of those records.
    queues: BTreeSet<String>,
    targets: TargetTopics,
}

impl Committer {
    /// Fences the last router of this group.
    pub async fn open(client: &ClientConfig, group: String) -> Result<Self, Fault> {
        Ok(Self {
            transactional: Box::pin(Producers::open(client, config(), &group)).await?,
            plain: producer(client, config()),
            group: ConsumerGroupMetadata::of_group(group),
            unacknowledged: Vec::new(),
            queues: BTreeSet::new(),
            targets: TargetTopics::default(),
        })
    }

    /// Sends the records for the queues, without waiting for the brokers.
    pub async fn enqueue(&mut self, ledger: &mut Ledger) -> Result<(), Fault> {
        for outgoing in ledger.queued.drain(..) {
            let headers = outgoing.message.header_refs();
            self.unacknowledged.push(self.plain.send(outgoing.record(&headers)).await?);
            self.queues.insert(outgoing.topic);
        }
        Ok(())
    }

    /// While a topic holds the commit up, `waits` gets the cause. To end the router instead would stop its webhooks, too.
    pub async fn commit(
        &mut self,
        admin: &Admin,
        ledger: &mut Ledger,
        waits: &(dyn Fn(Fault) + Sync),
    ) -> Result<(), Fault> {
        self.enqueue(ledger).await?;
        let mut interval = INQUIRY_INTERVAL;
        loop {
            self.targets.sift(admin, ledger).await?;
            let outages = self.attempt(admin, ledger, interval, waits).await?;
            if let Some(cause) = outages.values().next() {
                if !(ledger.take_back(&outages) && self.transactional.swap()) {
                    return Err(Fault::temporary(cause));
                }
                tracing::info!(
                    cause,
                    "a target has failed within a transaction: the router uses its other producer"
                );
                waits(held_up(cause));
                // A transaction that is only slow must not be given up for ever.
                interval = (interval * 2).min(STEP_TIME_MAX * 3 / 4);
            }
            if ledger.is_empty() {
                return Ok(());
            }
        }
    }

    /// Asks for the cause after each `interval`. Returns the outages of target topics for which it has aborted its transaction.
    async fn attempt(
        &mut self,
        admin: &Admin,
        ledger: &mut Ledger,
        interval: Duration,
        waits: &(dyn Fn(Fault) + Sync),
    ) -> Result<Outages, Fault> {
        let queues = std::mem::take(&mut self.queues);
        let mut written = BTreeSet::from_iter(ledger.results.iter().map(|(it, _)| &it.topic));
        let targets = BTreeSet::from_iter(written.iter().copied().cloned());
        let watched = self.transactional.aim_at(&targets);
        written.extend(ledger.own.iter().map(|it| &it.topic).chain(&queues));
        let written = Vec::from_iter(written.into_iter().cloned());
        let may_abort = AtomicBool::new(false);
        let explain = async {
            loop {
                sleep(interval).await;
                let found = outages(admin, &watched).await.unwrap_or_default();
                if !found.is_empty() && may_abort.load(Relaxed) {
                    break found;
                }
                if let Some(cause) = unavailable(admin, &written).await {
                    waits(held_up(&cause));
                }
            }
        };
        // A producer would wait for minutes. After a deletion, the next router creates its own topics, and gives up the results for others.
        tokio::select! {
            biased;
            ended = self.write(ledger, targets, &may_abort) => ended.map(|()| Outages::new()),
            fault = await_deletion(admin, &written) => Err(fault),
            found = explain => Ok(found),
        }
    }

    /// Commits the ledger, or else makes dead letters of the results that are refused. If the future is dropped while `may_abort` is true,
    /// nothing is committed, and the ledger can be written again.
    async fn write(
        &mut self,
        ledger: &mut Ledger,
        targets: BTreeSet<String>,
        may_abort: &AtomicBool,
    ) -> Result<(), Fault> {
        for delivery in self.unacknowledged.drain(..) {
            delivery.wait().await?;
        }
        if !ledger.is_empty() {
            let (statuses, offsets) = ledger.changes();
            let results = ledger.results.iter().map(|(outgoing, _)| outgoing);
            let records = Vec::from_iter(results.chain(&ledger.own).chain(&statuses));
            match refusal(self.transact(&records, offsets, may_abort).await)? {
                None => {
                    self.transactional.committed(targets);
                    ledger.committed();
                }
                Some(error) => {
                    may_abort.store(true, Relaxed);
                    ledger.results.sort_by(|(a, _), (b, _)| a.topic.cmp(&b.topic));
                    let mut refused = self.search(&ledger.results, &error).await?;
                    if refused.is_empty() {
                        return Err(error.into());
                    }
                    ledger.divert(&mut |at, _| refused.remove(&at));
                }
            }
        }
        Ok(())
    }

    async fn transact(
        &mut self,
        records: &[&Outgoing],
        offsets: Offsets,
        may_abort: &AtomicBool,
    ) -> Result<(), TransactionError> {
        may_abort.store(true, Relaxed);
        let transaction = self.transactional.begin().await?;
        send(&transaction, records).await?;
        if !offsets.is_empty() {
            transaction.send_offsets(offsets, &self.group).await?;
        }
        // The commit would flush, too, but cannot be taken back.
        let flushed = timeout(STEP_TIME_MAX, transaction.flush()).await;
        flushed
            .map_err(|_| TransactionError::Unfinished { what: "sending records", after: STEP_TIME_MAX })?;
        may_abort.store(false, Relaxed);
        transaction.commit().await
    }

    /// Finds the refused ones among results that are sorted by topic. A broker refuses a whole batch for one record, so halves are tried
    /// in transactions that are aborted.
    async fn search(
        &mut self,
        results: &[(Outgoing, Event)],
        error: &ClientError,
    ) -> Result<BTreeMap<usize, String>, Fault> {
        let records = Vec::from_iter(results.iter().map(|(outgoing, _)| outgoing));
        let (mut refused, mut probes, mut parts) = (BTreeMap::new(), BTreeMap::new(), Vec::new());
        parts.extend(Some(suspects(&records, error)).filter(|part| !part.is_empty()));
        while let Some(part) = parts.pop() {
            let Some(error) = refusal(self.probe(&records[part.clone()]).await)? else { continue };
            let (topic, half) = (&records[part.start].topic, part.start.midpoint(part.end));
            let borders = (part.start + 1..part.end).filter(|at| records[at - 1].topic != records[*at].topic);
            let count = probes.entry(topic).and_modify(|count| *count += 2).or_insert(2);
            let half_if_affordable = (part.len() > 1 && *count <= PROBES_MAX).then_some(half);
            match borders.min_by_key(|at| at.abs_diff(half)).or(half_if_affordable) {
                Some(cut) => parts.extend([cut..part.end, part.start..cut]),
                None if part.len() == 1 => drop(refused.insert(part.start, error.to_string())),
                None => {
                    let reason = format!("the topic refuses many records, perhaps not this one: {error}");
                    refused.extend(part.map(|at| (at, reason.clone())));
                }
            }
        }
        Ok(refused)
    }

    async fn probe(&mut self, records: &[&Outgoing]) -> Result<(), TransactionError> {
        let transaction = self.transactional.begin().await?;
        let mut errors = Vec::new();
        for delivery in send(&transaction, records).await? {
            errors.extend(delivery.wait().await.err());
        }
        transaction.abort().await?;
        errors
            .into_iter()
            .max_by_key(is_lasting)
            .map_or(Ok(()), |error| Err(TransactionError::Abortable(error)))
    }
}

impl Outgoing {
    fn record<'a>(&'a self, headers: &'a [client::producer::HeaderRef<'a>]) -> ProducerRecord<'a> {
        ProducerRecord {
            partition: self.partition.map(Into::into),
            ..self.message.record(&self.topic, headers)
        }
    }
}

fn held_up(cause: &str) -> Fault {
    Fault::temporary(format!("all rules of the bus wait for a commit: {cause}"))
}

fn config() -> ProducerConfig {
    let mut config = ProducerConfig::default().linger(Duration::from_millis(1));
    (config.max_request_size, config.buffer_memory) = (RECORD_BYTES_MAX, 4 * RECORD_BYTES_MAX);
    (config.batch_size, config.max_block) = (64 << 10, STEP_TIME_MAX);
    config
}

async fn send(
    transaction: &Transaction<'_>,
    records: &[&Outgoing],
) -> Result<Vec<Delivery>, TransactionError> {
    let mut deliveries = Vec::with_capacity(records.len());
    for outgoing in records {
        deliveries.push(transaction.send(outgoing.record(&outgoing.message.header_refs())).await?);
    }
    Ok(deliveries)
}

/// Those for the topic that an error names, or else all. Other topics then get no aborted copies from the search.
fn suspects(records: &[&Outgoing], error: &ClientError) -> Range<usize> {
    let ClientError::Topic { subject, .. } = error else { return 0..records.len() };
    let is_named = |it: &&Outgoing| {
        it.topic == *subject || subject.rsplit_once('-').is_some_and(|(topic, _)| topic == it.topic)
    };
    let named = records.iter().position(is_named).zip(records.iter().rposition(is_named));
    named.map_or(0..records.len(), |(first, last)| first..last + 1)
}

fn is_lasting(error: &ClientError) -> bool {
    !Fault::from(error.clone()).is_temporary()
}

/// The error of a transaction that was aborted for a reason that can lie in one of its records.
fn refusal(ended: Result<(), TransactionError>) -> Result<Option<ClientError>, Fault> {
    match ended {
        Err(TransactionError::Abortable(error)) if is_lasting(&error) => Ok(Some(error)),
        ended => Ok(ended.map(|()| None)?),
    }
}
