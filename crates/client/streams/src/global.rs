//! The thread that fills the global stores. Workers start when it has reached the ends that their topics had.

use std::collections::BTreeMap;
use std::sync::Arc;

use client::ClientError;
use client::consumer::{Consumer, IsolationLevel};
use tokio::time::timeout;
use topology::runtime::{Destination, Dropped, GlobalTask, Keyspace, Output, RawRecord, SendError};
use types::{Offset, PartitionIndex, TopicName, TopicPartition};

use crate::cluster;
use crate::error::StreamsError;
use crate::fetched::Fetched;
use crate::metrics::log_drop;
use crate::rules::bounded::PartitionOffsets;
use crate::rules::contact::Contact;
use crate::shared::{Phase, Shared, TICK, pause_until};
use crate::state::Freshness;

struct Globals<'a> {
    shared: &'a Shared,
    consumer: Consumer,
    keyspace: Arc<dyn Keyspace>,
    freshness: Freshness,
    contacts: BTreeMap<TopicPartition, Contact>,
    /// The topic of each store, the number of its partitions that are read, and its task.
    stores: Vec<(TopicName, usize, GlobalTask)>,
    /// The ends that are not yet reached.
    to_load: PartitionOffsets,
}

/// Runs until the instance stops. If a position is out of range or too old, it fails, and the next start loads the store anew.
pub(crate) fn run(shared: &Shared) -> Result<(), StreamsError> {
    let consumer = shared.settings.clients.consumer("global-consumer", None, IsolationLevel::ReadCommitted);
    let keyspace = shared.states.database().global_keyspace()?;
    let freshness = Freshness::of(keyspace.clone())?;
    let mut globals = Globals {
        shared,
        consumer,
        keyspace,
        freshness,
        contacts: BTreeMap::new(),
        stores: Vec::new(),
        to_load: PartitionOffsets::new(),
    };
    for (index, store) in shared.topology.describe().global_stores.iter().enumerate() {
        shared.block_until(Phase::Stopping, globals.open(index, &store.topic)).transpose()?;
    }
    while !shared.is_stopping() {
        globals.step()?;
    }
    Ok(globals.stores.into_iter().try_for_each(|(.., task)| task.close())?)
}

impl Globals<'_> {
    async fn open(&mut self, index: usize, name: &TopicName) -> Result<(), StreamsError> {
        let (admin, limit) = (&self.shared.admin, self.shared.settings.task_timeout);
        let topic = cluster::patiently(limit, || cluster::topic(admin, name)).await?;
        let has_tombstones = self.freshness.finds_tombstones_in(admin, name).await;
        let open = || GlobalTask::new(&self.shared.topology, index, topic.id, self.keyspace.clone());
        let (mut task, mut extents) = (open()?, Vec::new());
        for known in &topic.partitions {
            let partition = TopicPartition::new(name.clone(), known.index);
            let extent = cluster::patiently(limit, || cluster::extent(admin, &partition)).await?;
            let fits = |position| position == extent.end || (has_tombstones && extent.contains(position));
            if task.position(known.index)?.is_some_and(|position| !fits(position)) {
                tracing::warn!(%partition, ?extent, "the global store does not fit its topic, and is rebuilt");
                task.wipe()?;
                task = open()?;
            }
            extents.push((partition, extent));
        }
        for (partition, extent) in extents {
            let position = task.position(partition.partition)?.unwrap_or(extent.start);
            read(&self.consumer, &mut self.contacts, &partition, position)?;
            self.to_load.extend((position < extent.end).then_some((partition, extent.end)));
        }
        self.stores.push((name.clone(), topic.partitions.len(), task));
        Ok(())
    }

    /// Fails if a store may have missed tombstones. It cannot be rebuilt while tasks read it.
    async fn check_gap(&mut self, partition: &TopicPartition) -> Result<(), StreamsError> {
        let admin = &self.shared.admin;
        if self.freshness.finds_tombstones_in(admin, &partition.topic).await {
            return Ok(());
        }
        let extent =
            cluster::patiently(self.shared.settings.task_timeout, || cluster::extent(admin, partition))
                .await?;
        for (.., task) in self.stores.iter_mut().filter(|(topic, ..)| *topic == partition.topic) {
            if task.position(partition.partition)?.is_some_and(|position| position < extent.end) {
                return Err(StreamsError::Topics(format!(
                    "{partition} was not read for longer than its delete.retention.ms; start again, which rebuilds its global store"
                )));
            }
        }
        Ok(())
    }

    fn step(&mut self) -> Result<(), StreamsError> {
        let (shared, now_ms) = (self.shared, io::Clock::System.now_ms());
        if self.to_load.is_empty() && *shared.phase.borrow() == Phase::Loading {
            shared.states.serve_global(self.keyspace.clone());
            shared.enter(Phase::Running);
        }
        let due_ms = self.stores.iter().filter_map(|(.., task)| task.next_punctuation_ms()).min();
        let pause = due_ms.map_or(TICK, |due_ms| pause_until(due_ms, now_ms));
        let polled = shared.block_until(Phase::Stopping, timeout(pause, self.consumer.poll()));
        let (mut polled, now_ms) = (polled.and_then(Result::ok).transpose()?, io::Clock::System.now_ms());
        let mut is_complete = true;
        let mut resumed = Vec::new();
        for (partition, contact) in &mut self.contacts {
            let lag = self.consumer.readable_lag(partition);
            let is_connected = lag.is_some() || polled.as_ref().is_some_and(|it| it.partition == *partition);
            resumed.extend((is_connected && contact.resumes(now_ms)).then(|| partition.clone()));
            is_complete &= lag == Some(0);
        }
        for partition in resumed {
            let Some(checked) = shared.block_until(Phase::Stopping, self.check_gap(&partition)) else {
                return Ok(());
            };
            checked?;
        }
        for (topic, partitions, task) in &mut self.stores {
            if let Some(records) = polled.take_if(|records| records.partition.topic == *topic) {
                self.to_load
                    .retain(|partition, end| *partition != records.partition || records.next_position < *end);
                task.process(
                    &mut NoOutput(shared),
                    now_ms,
                    records.partition.partition,
                    Box::new(Fetched::new(records)),
                )?;
            }
            task.punctuate(&mut NoOutput(shared), now_ms)?;
            task.commit()?;
            while shared.admin.client().known_topic(topic).is_some_and(|it| it.partitions.len() > *partitions)
            {
                read(
                    &self.consumer,
                    &mut self.contacts,
                    &TopicPartition::new(topic.clone(), *partitions as i32),
                    Offset(0),
                )?;
                *partitions += 1;
            }
        }
        if is_complete {
            self.freshness.renew(now_ms)?;
        }
        let mut drops = shared.global_drops.lock();
        drops.clear();
        for (reason, count) in self.stores.iter().flat_map(|(.., task)| task.drops()) {
            *drops.entry(*reason).or_default() += count;
        }
        Ok(())
    }
}

fn read(
    consumer: &Consumer,
    contacts: &mut BTreeMap<TopicPartition, Contact>,
    partition: &TopicPartition,
    position: Offset,
) -> Result<(), ClientError> {
    contacts.insert(partition.clone(), Contact { at_ms: io::Clock::System.now_ms() });
    consumer.assign(contacts.keys().cloned())?;
    consumer.seek(partition, position)
}

/// Each instance would write the same records, so global stores write none.
struct NoOutput<'a>(&'a Shared);

impl Output for NoOutput<'_> {
    fn partitions(&mut self, to: &Destination) -> Result<i32, SendError> {
        Err(SendError::Fatal(format!("a global store cannot write to {}", to.topic).into()))
    }

    fn send(
        &mut self,
        to: &Destination,
        _: Option<PartitionIndex>,
        _: &RawRecord<'_>,
    ) -> Result<(), SendError> {
        self.partitions(to).map(drop)
    }

    fn wait_for_codec(&mut self, attempts: u32, reason: &str) -> bool {
        self.0
            .reports
            .send_modify(|all| all.iter_mut().for_each(|it| it.last_problem = Some(reason.to_owned())));
        self.0.wait_for_codec(attempts)
    }

    fn dropped(&mut self, record: &Dropped<'_>) {
        log_drop(record);
    }
}
