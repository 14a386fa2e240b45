//! Moves records from the consumer of a worker to its tasks.
//!
//! The worker takes records when no task can continue, and at each tick. In between, the consumer stops fetching
//! by itself. An input is paused only when memory is short, because that discards what was fetched for it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::task::Waker;

use client::consumer::{Consumer, PartitionRecords};
use client::{ClientError, NetworkClient};
use topology::runtime::TaskId;
use types::TopicPartition;

use super::active::{Active, Input};
use super::bell::at_once;
use super::copartition::sample;
use crate::fetched::Fetched;
use crate::metrics::thread_name;
use crate::rules::budget::Budget;
use crate::settings::named;
use crate::shared::Shared;
use crate::topics::deleted;

pub(super) type Running = BTreeMap<TaskId, Active>;

pub(super) struct Inputs {
    pub consumer: Arc<Consumer>,
    /// The consumer's view of the cluster.
    client: NetworkClient,
    budget: Budget,
    /// The task of each partition, and the place in its list of inputs.
    routes: BTreeMap<TopicPartition, (TaskId, usize)>,
}

impl Inputs {
    pub fn new(shared: &Shared, worker: usize) -> Self {
        let (clients, budget) = (&shared.settings.clients, shared.settings.budget);
        let client = named(&clients.consumer.0, &format!("{}-consumer", thread_name(worker)));
        let consumer = clients.consumer_on(
            &client,
            Some(shared.application().to_owned()),
            clients.consumer.1.isolation_level,
        );
        Self { consumer: Arc::new(consumer), client, budget, routes: BTreeMap::new() }
    }

    pub fn add(&mut self, active: &Active) -> Result<(), ClientError> {
        for (place, input) in active.inputs.iter().enumerate() {
            self.routes.insert(input.partition.clone(), (active.task.id(), place));
        }
        self.consumer.assign(self.routes.keys().cloned())?;
        active.inputs.iter().try_for_each(|input| self.consumer.seek(&input.partition, input.fetched))
    }

    pub fn remove(&mut self, id: TaskId) -> Result<(), ClientError> {
        self.routes.retain(|_, (task, _)| *task != id);
        self.consumer.assign(self.routes.keys().cloned())
    }

    /// Waits for records. The future can be dropped without losing any.
    pub async fn next(&self) -> Result<PartitionRecords, ClientError> {
        if self.routes.is_empty() { std::future::pending().await } else { self.consumer.poll().await }
    }

    /// Pauses the inputs that have too much or have ended, and resumes the others.
    pub fn regulate(&self, running: &mut Running) -> Result<(), ClientError> {
        let total = running.values().map(|active| active.task.buffered().input_bytes).sum();
        for Active { task, inputs, .. } in running.values_mut() {
            for input in inputs {
                let pauses = input.fetched >= input.end
                    || self.budget.pauses(task.input_bytes(input.index), total, self.routes.len());
                let partition = std::slice::from_ref(&input.partition);
                match (std::mem::replace(&mut input.is_paused, pauses), pauses) {
                    (false, true) => self.consumer.pause(partition)?,
                    (true, false) => self.consumer.resume(partition)?,
                    _ => {}
                }
            }
        }
        Ok(())
    }

    /// Gives the tasks `first`, further records up to the size of a response, and the lag after them.
    pub fn feed(&self, first: Option<PartitionRecords>, running: &mut Running) -> Result<(), ClientError> {
        let mut bytes = first.map_or(0, |records| self.push(records, running));
        while bytes < self.budget.fetch
            && let Some(records) = at_once(self.next(), Waker::noop())
        {
            bytes += self.push(records?, running);
        }
        for Active { task, inputs, .. } in running.values_mut() {
            for input in inputs {
                // The consumer continues at its old offset in a new topic of the same name.
                if self.client.known_topic(&input.partition.topic).is_some_and(|it| it.id != input.topic_id) {
                    return Err(deleted(&input.partition.topic));
                }
                input.lag = if input.fetched < input.end {
                    self.consumer.readable_lag(&input.partition)
                } else {
                    Some(0)
                };
                task.set_lag(input.index, input.lag);
            }
        }
        Ok(())
    }

    fn push(&self, mut records: PartitionRecords, running: &mut Running) -> usize {
        let ((id, place), bytes) = (self.routes[&records.partition], records.batch_bytes());
        let Active { task, inputs, .. } = running.get_mut(&id).expect("only running tasks have routes");
        // Records may wait for long, and must then hold no more than the budget sees. Large ones hold little else.
        if bytes < self.budget.fetch / 5 {
            records.detach();
        }
        if inputs[place].placement.as_mut().is_some_and(|placement| sample(placement, &records)) {
            compare_placements(&inputs[place], inputs);
        }
        inputs[place].fetched = records.next_position;
        task.push(inputs[place].index, Box::new(Fetched::new(records)));
        bytes
    }
}

/// Warns if only one of two joined topics has Java's partitioner. Two others may well be equal.
fn compare_placements(decided: &Input, inputs: &[Input]) {
    let verdict = |input: &Input| input.placement.as_ref().and_then(|it| Some((it.group, it.is_default?)));
    let Some((group, is_default)) = verdict(decided) else { return };
    if let Some(partner) = inputs.iter().find(|input| verdict(input) == Some((group, !is_default))) {
        let misplaced = if is_default { partner } else { decided };
        tracing::warn!(
            partition = %misplaced.partition,
            "the topic has another partitioner than one that it is joined with, so results are missing; `repartition` it"
        );
    }
}
