//! The loop of a restoring thread. It has the thread to itself, so it may block in the storage.

use std::convert::Infallible;

use client::ClientError;
use client::consumer::{Consumer, IsolationLevel, PartitionRecords};
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::time::{Instant, sleep, sleep_until};
use topology::StateError;

use super::Job;
use super::copy::StateCopy;
use crate::error::{Fault, StreamsError};
use crate::metrics::thread_name;
use crate::rules::lifecycle::Role;
use crate::rules::patience::Patience;
use crate::shared::{Phase, Shared, TICK};

struct Reader<'a> {
    shared: &'a Shared,
    consumer: Consumer,
    requests: UnboundedReceiver<Job>,
    /// Jobs that are new, or whose state another thread still holds.
    waiting: Vec<Job>,
    copies: Vec<(Job, StateCopy)>,
    next_tick: Instant,
    patience: Patience,
}

/// Runs until the instance stops.
pub(crate) fn run(
    shared: &Shared,
    worker: usize,
    requests: UnboundedReceiver<Job>,
) -> Result<(), StreamsError> {
    // With either guarantee: an earlier run of the application may have aborted transactions.
    let name = format!("{}-restore-consumer", thread_name(worker));
    let consumer = shared.settings.clients.consumer(&name, None, IsolationLevel::ReadCommitted);
    let (waiting, copies, patience) = Default::default();
    let mut reader =
        Reader { shared, consumer, requests, waiting, copies, next_tick: Instant::now(), patience };
    shared.block_until(Phase::Stopping, reader.serve()).transpose()?;
    Ok(reader.suspend()?)
}

impl Reader<'_> {
    async fn serve(&mut self) -> Result<Infallible, StreamsError> {
        loop {
            match self.step().await {
                // A stop is noticed only at a wait, and a long restore may need none.
                Ok(()) => tokio::task::yield_now().await,
                Err(Fault::Fatal(error)) => return Err(error),
                Err(Fault::Transient(last)) => {
                    tracing::warn!(problem = last, "the restores continue at their checkpoints");
                    self.suspend()?;
                    let after = self.shared.settings.task_timeout;
                    let pause = self.patience.failed(Instant::now(), after);
                    sleep(pause.ok_or(StreamsError::NoProgress { after, last })?).await;
                }
            }
        }
    }

    async fn step(&mut self) -> Result<(), Fault> {
        self.finish()?;
        self.begin().await?;
        let has_changelogs = self.copies.iter().any(|(_, copy)| !copy.stores.is_empty());
        let has_jobs = !self.copies.is_empty() || !self.waiting.is_empty();
        if self.copies().all(|copy| copy.has_caught_up()) {
            self.patience.succeeded();
        }
        tokio::select! {
            biased;
            Some(job) = self.requests.recv() => self.waiting.push(job),
            () = sleep_until(self.next_tick), if has_jobs => self.tick()?,
            records = self.consumer.poll(), if has_changelogs => self.apply(records?)?,
            else => std::future::pending().await,
        }
        Ok(())
    }

    /// Begins the jobs whose state is free.
    async fn begin(&mut self) -> Result<(), Fault> {
        self.waiting.retain(|job| !job.done.is_closed());
        for index in (0..self.waiting.len()).rev() {
            let Job { id, role, .. } = self.waiting[index];
            let Some(lease) = self.shared.states.lease(id)? else { continue };
            let copy = StateCopy::open(self.shared, id, lease, self.waiting[index].limits.clone()).await?;
            if role != Role::Active {
                copy.lease.serve_queries(role);
            }
            let starts: Vec<_> = copy
                .stores
                .iter()
                .map(|(changelog, store)| (changelog.clone(), store.applied.next_offset))
                .collect();
            self.copies.push((self.waiting.swap_remove(index), copy));
            self.assign()?;
            starts.iter().try_for_each(|(changelog, offset)| self.consumer.seek(changelog, *offset))?;
            self.finish()?;
        }
        Ok(())
    }

    /// Ends the jobs that are complete or withdrawn.
    fn finish(&mut self) -> Result<(), Fault> {
        let is_over = |(job, copy): &(Job, StateCopy)| {
            job.done.is_closed() || (job.role == Role::Active && copy.has_caught_up())
        };
        while let Some(index) = self.copies.iter().position(is_over) {
            let (job, copy) = self.copies.swap_remove(index);
            drop(job.done.send(copy.finish()?));
            self.assign()?;
        }
        Ok(())
    }

    fn assign(&self) -> Result<(), ClientError> {
        self.consumer.assign(self.copies.iter().flat_map(|(_, copy)| copy.stores.keys().cloned()))
    }

    fn apply(&mut self, records: PartitionRecords) -> Result<(), Fault> {
        let bytes_max = self.shared.settings.budget.restore;
        let owner = self
            .copies
            .iter_mut()
            .map(|(_, copy)| copy)
            .find(|copy| copy.stores.contains_key(&records.partition));
        owner.expect("only the changelogs of copies are assigned").apply(
            &self.consumer,
            records,
            bytes_max,
        )?;
        self.patience.succeeded();
        while self.copies().map(|copy| copy.buffered_bytes()).sum::<usize>() > bytes_max
            && let Some(largest) = self.copies().max_by_key(|copy| copy.buffered_bytes())
        {
            largest.save()?;
        }
        Ok(())
    }

    fn tick(&mut self) -> Result<(), Fault> {
        self.copies.iter_mut().try_for_each(|(_, copy)| copy.publish(&self.consumer))?;
        self.copies.iter_mut().try_for_each(|(_, copy)| copy.follow_limits(&self.consumer))?;
        self.next_tick = Instant::now() + TICK;
        Ok(())
    }

    /// Saves all copies, and lets their jobs wait.
    fn suspend(&mut self) -> Result<(), StateError> {
        for (job, mut copy) in self.copies.drain(..) {
            copy.save()?;
            self.waiting.push(job);
        }
        Ok(())
    }

    fn copies(&mut self) -> impl Iterator<Item = &mut StateCopy> {
        self.copies.iter_mut().map(|(_, copy)| copy)
    }
}
