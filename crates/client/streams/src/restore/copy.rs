//! The state of one task while it follows its changelogs.

use std::collections::BTreeMap;
use std::sync::Arc;

use client::consumer::{Consumer, PartitionRecords};
use topology::StateError;
use topology::runtime::{Batch, Checkpoint, Restorer, TaskId};
use types::{Offset, TopicPartition};

use super::source::SourceCopy;
use super::{Limits, Restored, retention};
use crate::cluster;
use crate::error::{Fault, StreamsError};
use crate::fetched::{Fetched, corrupt};
use crate::rules::contact::Contact;
use crate::shared::Shared;
use crate::state::{Freshness, Lease};

pub(super) struct StateCopy {
    pub lease: Lease,
    freshness: Freshness,
    limits: Limits,
    pub stores: BTreeMap<TopicPartition, StoreCopy>,
}

pub(super) struct StoreCopy {
    restorer: Restorer,
    source: Option<SourceCopy>,
    contact: Contact,
    /// What the store has with its buffer, and without it.
    pub applied: Checkpoint,
    saved: Option<Checkpoint>,
    /// The high watermark when the task was opened, which an active task has to reach, and the latest one.
    goal: Offset,
    end: Offset,
}

impl StateCopy {
    /// Finds where each store continues, and wipes those that cannot.
    pub async fn open(shared: &Shared, id: TaskId, lease: Lease, limits: Limits) -> Result<Self, Fault> {
        let (mut stores, mut freshness) = (BTreeMap::new(), Freshness::of(lease.keyspace())?);
        let now_ms = io::Clock::System.now_ms();
        for store in &shared.subtopology(id).stores {
            let Some(changelog) = &store.changelog else { continue };
            let partition = TopicPartition::new(changelog.name.clone(), id.partition);
            let limit = limits.borrow().get(&partition).copied();
            if store.source.is_some() && limit.is_none() {
                continue;
            }
            let mut extent = cluster::extent(&shared.admin, &partition).await?;
            // A store that is beyond its limit is wiped: the offsets were reset.
            let source = store.source.clone().zip(limit).map(|(rows, limit)| {
                extent.end = limit.max(extent.start);
                SourceCopy::new(store.name.clone(), rows, extent.end)
            });
            let mut restorer = store.restorer(lease.keyspace());
            let mut saved = restorer.checkpoint()?;
            let mut position = extent.continues(saved);
            if position.is_some_and(|at| at < extent.end)
                && !freshness.finds_tombstones_in(&shared.admin, &changelog.name).await
            {
                position = None;
            }
            if position.is_none() {
                if source.is_none() {
                    retention::check(shared, changelog, &partition, extent.start).await?;
                }
                if let Some(checkpoint) = saved.take() {
                    tracing::warn!(%partition, ?checkpoint, ?extent, "the store does not fit its changelog, and is rebuilt");
                }
                restorer.wipe()?;
            }
            let applied =
                Checkpoint { topic_id: extent.topic_id, next_offset: position.unwrap_or(extent.start) };
            stores.insert(
                partition,
                StoreCopy {
                    restorer,
                    source,
                    contact: Contact { at_ms: now_ms },
                    applied,
                    saved,
                    goal: extent.end,
                    end: extent.end,
                },
            );
        }
        if stores.values().all(|store| store.saved.is_none()) {
            freshness.renew(now_ms)?;
        }
        let copy = Self { lease, freshness, limits, stores };
        copy.report(0);
        Ok(copy)
    }

    /// Buffers records of one of the changelogs. A store that holds more than `bytes_max` is written at once.
    pub fn apply(
        &mut self,
        consumer: &Consumer,
        records: PartitionRecords,
        bytes_max: usize,
    ) -> Result<(), Fault> {
        let partition = records.partition.clone();
        let store = self.stores.get_mut(&partition).expect("the caller has found the changelog here");
        store.keep_contact(&partition, io::Clock::System.now_ms())?;
        if store.source.is_none() {
            store.end = store.end.max(records.high_watermark);
        }
        let (mut fetched, mut count) = (Fetched::new(records), 0);
        let mut taken = fetched.end();
        while let Some(item) = fetched.read()? {
            let (offset, mut record) = match item {
                Ok(read) => read,
                Err(records) if store.source.as_mut().is_some_and(|it| it.passes_over(records.first)) => {
                    continue;
                }
                Err(records) => return Err(corrupt(&partition, &records).into()),
            };
            let failed = |cause| StreamsError::Restore {
                partition: partition.clone(),
                offset,
                cause: Arc::new(cause),
            };
            let is_taken = match &mut store.source {
                Some(source) => source.apply(&mut store.restorer, offset, &mut record),
                None => store.restorer.apply(&record).map(|()| true),
            };
            if !is_taken.map_err(failed)? {
                taken = offset;
                break;
            }
            store.applied.next_offset = offset.plus(1);
            count += 1;
            if store.restorer.buffered_bytes() > bytes_max {
                store.save()?;
            }
        }
        store.applied.next_offset = match &mut store.source {
            Some(source) => source.end_fetch(consumer, &partition, taken, fetched.end())?,
            None => taken,
        };
        self.report(count);
        Ok(())
    }

    /// Lets the stores continue that read their source topics.
    pub fn follow_limits(&mut self, consumer: &Consumer) -> Result<(), Fault> {
        for (partition, store) in &mut self.stores {
            let Some(source) = &mut store.source else { continue };
            source.limit = source.limit.max(self.limits.borrow()[partition]);
            store.end = source.limit;
            source.release(consumer, partition, store.applied.next_offset)?;
        }
        Ok(())
    }

    pub fn has_caught_up(&self) -> bool {
        self.stores.values().all(|store| store.applied.next_offset >= store.goal)
    }

    pub fn buffered_bytes(&self) -> usize {
        self.stores.values().map(|store| store.restorer.buffered_bytes()).sum()
    }

    pub fn save(&mut self) -> Result<(), StateError> {
        self.stores.values_mut().try_for_each(StoreCopy::save)
    }

    /// Shows queries what a standby has read, once it has caught up. Without a connection, it does not know what it lacks.
    pub fn publish(&mut self, consumer: &Consumer) -> Result<(), Fault> {
        let now_ms = io::Clock::System.now_ms();
        for (changelog, store) in &mut self.stores {
            let is_at_limit = store.source.as_ref().is_some_and(|it| store.applied.next_offset >= it.limit);
            if is_at_limit || consumer.readable_lag(changelog).is_some() {
                store.keep_contact(changelog, now_ms)?;
            }
        }
        if !self.has_caught_up() {
            return Ok(());
        }
        self.save()?;
        let is_complete = |(changelog, store): (&TopicPartition, &StoreCopy)| match &store.source {
            Some(source) => store.applied.next_offset >= source.limit,
            None => consumer.readable_lag(changelog) == Some(0),
        };
        if self.stores.iter().all(is_complete) {
            self.freshness.renew(now_ms)?;
        }
        Ok(())
    }

    pub fn finish(mut self) -> Result<Restored, StateError> {
        self.save()?;
        let checkpoints =
            self.stores.into_iter().map(|(changelog, store)| (changelog, store.applied)).collect();
        Ok(Restored { lease: self.lease, freshness: self.freshness, checkpoints })
    }

    fn report(&self, restored: u64) {
        self.lease.update(|progress| {
            progress.position = self.stores.values().map(|store| store.applied.next_offset.0).sum();
            progress.end = Some(self.stores.values().map(|store| store.end.0).sum());
            progress.restored += restored;
        });
    }
}

impl StoreCopy {
    /// Fails after a long gap, so that [`StateCopy::open`] decides again whether the store can continue.
    fn keep_contact(&mut self, changelog: &TopicPartition, now_ms: i64) -> Result<(), Fault> {
        if self.contact.resumes(now_ms) {
            return Err(Fault::Transient(format!("{changelog} was not read for a long time")));
        }
        Ok(())
    }

    fn save(&mut self) -> Result<(), StateError> {
        if self.saved.replace(self.applied) == Some(self.applied) {
            Ok(())
        } else {
            self.restorer.commit(self.applied)
        }
    }
}
