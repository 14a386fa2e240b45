//! Converts and transforms the records of a sink. While a registry is down they wait in a queue, so that the task goes on polling.

use client::consumer::PartitionRecords;
use connector::{Fault, SinkRecord};
use tokio::time::Instant;

use super::Delivery;
use crate::conversion::Unconverted;
use crate::handle::Counter;
use crate::lookup::origins;

impl Delivery<'_> {
    /// Queues the records of a poll.
    pub(in crate::jobs) async fn accept(&mut self, polled: &PartitionRecords) -> Result<(), Fault> {
        self.topic_ids.check([&polled.partition])?;
        self.task.worker.track(&self.task.handle.job, &polled.partition.topic).await?;
        if let Err(fault) = self.continuity.follow(&polled.partition, polled.position..polled.next_position) {
            self.progress.failure.get_or_insert(fault);
            return Ok(());
        }
        let origins = origins(polled)?;
        self.task.handle.add(Counter::Read, origins.len());
        self.progress.read.insert(polled.partition.clone(), polled.next_position);
        // The record of the last attempts can have left with its partition.
        self.registry_retry.take_if(|_| self.progress.unconverted.is_empty());
        self.progress.unconverted.extend(origins);
        Ok(())
    }

    /// `None` if there is nothing to convert.
    pub(super) fn next_conversion(&self) -> Option<Instant> {
        let has_work = !self.progress.unconverted.is_empty() && self.progress.failure.is_none();
        has_work.then(|| self.registry_retry.as_ref().map_or_else(Instant::now, |(at, _)| *at))
    }

    /// Converts the queue, up to a record that has to wait or that fails the task.
    pub(super) async fn convert(&mut self) {
        while let Some(origin) = self.progress.unconverted.pop_front() {
            let mut attempts = self.registry_retry.take().map(|(_, attempts)| attempts).unwrap_or_default();
            let converted = match self.conversion.for_sink(&origin).await {
                Ok(record) => Ok(record),
                Err(Unconverted::Bad(bad)) => self.dead_letters.report(&origin, &bad).await.map(|()| None),
                Err(Unconverted::Held(fault)) => match self.task.registry_delay(fault, &mut attempts) {
                    Ok(delay) => {
                        self.registry_retry = Some((Instant::now() + delay, attempts));
                        return self.progress.unconverted.push_front(origin);
                    }
                    Err(fault) => Err(fault),
                },
            };
            match converted {
                Ok(Some(record)) => {
                    self.progress.pending.push_back(SinkRecord { record, origin: origin.into() })
                }
                Ok(None) => {}
                Err(fault) => return self.progress.fail_at(&origin, fault),
            }
            tokio::task::coop::consume_budget().await;
        }
    }
}
