//! Compares the held logs with the store one after another, and refills them side by side. They take turns piece by piece, so a large log
//! does not hold up a small one.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{FutureExt, StreamExt, stream};
use tokio::sync::{Semaphore, mpsc};
use tokio::time::{Instant, timeout};
use types::{LeaderEpoch, Mutex, TopicIdPartition};

use super::refill::Refill;
use super::saved::Saved;
use super::{PAUSE, Resumption};
use crate::partition::Partition;
use crate::tiered_storage::{Failed, TierContext};

/// A log without a sign of a loss waits this long for a store that fails. One with such a sign waits for ever.
const PATIENCE: Duration = Duration::from_secs(5);
const PIECES_AT_ONCE: usize = 8;

/// A held log that this broker would lead.
struct Held {
    since: Instant,
    is_refilling: bool,
    /// Why it does not go on, for the operator.
    reason: Option<String>,
}

struct Driver<'a> {
    tier: &'a TierContext,
    resumption: &'a Resumption,
    logs: Mutex<BTreeMap<TopicIdPartition, Held>>,
    turns: Semaphore,
}

impl Resumption {
    /// Runs until the future is dropped.
    #[io::boxed]
    pub async fn resume_logs(&self) {
        let driver = Driver {
            tier: &self.tier,
            resumption: self,
            logs: Mutex::default(),
            turns: Semaphore::new(PIECES_AT_ONCE),
        };
        let (queue, mut queued) = mpsc::unbounded_channel();
        let refills = stream::poll_fn(|context| queued.poll_recv(context))
            .for_each_concurrent(None, |it| driver.refill(it))
            .boxed();
        futures_util::future::join(driver.compare_all(queue), refills).await;
    }
}

impl Driver<'_> {
    async fn compare_all(&self, queue: mpsc::UnboundedSender<Refill>) {
        let tier = self.tier;
        let gate = &tier.partitions.context().bucket;
        loop {
            let mut held: Vec<_> = tier.partitions.all().into_iter().filter(|it| it.is_held()).collect();
            // Logs with a known loss take long, so the others come first.
            let lost: Vec<_> = held.extract_if(.., |it| self.resumption.has_loss(it)).collect();
            held.extend(lost);
            let mut saved = Saved::new(self.resumption);
            let since = Instant::now();
            for partition in &held {
                let Some(epoch) = partition.held_epoch() else { continue };
                let new = Held { since, is_refilling: false, reason: None };
                if self.logs.lock().entry(partition.id()).or_insert(new).is_refilling {
                    continue;
                }
                match self.compare(partition, epoch, &mut saved).await {
                    Ok(Some(refill)) if refill.is_empty() => self.refill(refill).await,
                    Ok(Some(refill)) => {
                        self.logs.lock().entry(partition.id()).and_modify(|it| it.is_refilling = true);
                        _ = queue.send(refill);
                    }
                    compared => self.conclude(partition, epoch, compared.map(drop)).await,
                }
            }
            drop(saved);
            let pause = if self.report() { PATIENCE } else { PAUSE };
            match held.is_empty() {
                true => gate.held.notified().await,
                false => _ = timeout(pause, gate.held.notified()).await,
            }
        }
    }

    /// Tells `milena doctor` why logs wait. Returns whether any does.
    fn report(&self) -> bool {
        let mut logs = self.logs.lock();
        logs.retain(|id, held| {
            held.is_refilling || self.tier.partitions.get(id).is_some_and(|it| it.held_epoch().is_some())
        });
        let reasons: Vec<_> = logs.values().filter_map(|it| it.reason.clone()).collect();
        let is_any_waiting = !reasons.is_empty();
        self.tier.problems.note_waiting_logs(reasons);
        is_any_waiting
    }

    /// Without a sign of a loss, this gives up when the store has not answered for [`PATIENCE`].
    async fn compare(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        saved: &mut Saved<'_>,
    ) -> Result<Option<Refill>, Failed> {
        let answered_at = saved.answered_at.clone();
        let mut plan = Box::pin(self.resumption.plan_refill(partition, epoch, saved));
        loop {
            let left = PATIENCE.saturating_sub(answered_at.lock().elapsed());
            match timeout(left, &mut plan).await {
                Ok(planned) => return planned,
                Err(_) if self.resumption.has_loss(partition) => {
                    return plan.await.inspect(|_| *answered_at.lock() = Instant::now());
                }
                Err(_) if left.is_zero() => return Err("object storage does not respond".into()),
                Err(_) => {}
            }
        }
    }

    #[io::boxed]
    async fn refill(&self, refill: Refill) {
        let outcome = self.resumption.refill(&refill, &self.turns).await;
        self.conclude(&refill.partition, refill.epoch, outcome).await;
        if !refill.is_empty() {
            self.report();
        }
    }

    /// Releases a log, or leaves it for the next comparison.
    #[io::boxed]
    async fn conclude(&self, partition: &Arc<Partition>, epoch: LeaderEpoch, outcome: Result<(), Failed>) {
        let tier = self.tier;
        let is_overdue =
            self.logs.lock().get(&partition.id()).is_some_and(|it| it.since.elapsed() >= PATIENCE);
        if let Err(reason) = self.prepare_release(partition, epoch, outcome, is_overdue).await {
            if let Some(held) = self.logs.lock().get_mut(&partition.id()) {
                held.is_refilling = false;
                held.reason = is_overdue.then_some(reason);
            }
            return;
        }
        tier.partitions.context().bucket.gone.lock().remove(&partition.id());
        self.logs.lock().remove(&partition.id());
        tier.partitions.listeners().after_replication(partition, partition.release());
        tier.hurry();
    }

    /// The error says why the log stays held.
    async fn prepare_release(
        &self,
        partition: &Arc<Partition>,
        epoch: LeaderEpoch,
        outcome: Result<(), Failed>,
        is_overdue: bool,
    ) -> Result<(), String> {
        let name = partition.name();
        let has_loss = self.resumption.has_loss(partition);
        if let Err(Failed(reason)) = outcome {
            if !is_overdue || has_loss && !partition.log().config().unclean_leader_election_enable {
                return Err(format!(
                    "{name} has lost records, and waits for those in object storage: {reason}; unclean.leader.election.enable=true for the topic gives them up"
                ));
            }
            tracing::warn!(code = "remote-storage", partition = %name, reason, "the log is served, although object storage may have more records");
        }
        if has_loss && self.resumption.ownership.replacement().is_none() {
            let aborted = self.resumption.abort_cut_transactions(partition, epoch).await;
            aborted.map_err(|Failed(reason)| {
                format!("{name} cannot continue after the records in object storage: {reason}")
            })?;
        }
        Ok(())
    }
}
