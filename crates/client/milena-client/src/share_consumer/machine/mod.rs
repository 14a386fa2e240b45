//! The rules of a share consumer, without IO. Calls of the application and responses of brokers are the input, requests are the output,
//! and the time is an argument.
//!
//! | part | decides | driver |
//! |---|---|---|
//! | [`ShareMachine`] | which broker is asked, which records the application holds, what a poll and a commit return | `ShareConsumer` |
//! | `session` | the requests of the share session with one broker | `session_driver` |
//! | `heartbeats` | when the member joins and leaves its group, and what each heartbeat says | `member_driver` |
//!
//! After a call of a [`ShareMachine`], the driver passes all of [`ShareMachine::poll_command`] to the sessions. A session answers each
//! command with one report, in the same order.

pub(super) mod heartbeats;
#[cfg(test)]
mod machine_test;
pub(super) mod session;

use std::collections::{BTreeMap, VecDeque};

use tokio::time::Instant;
use types::{ErrorCode, NodeId, TopicIdPartition, TopicPartition};

use super::acknowledgements::{AcknowledgeType, Acknowledgements};
use super::config::{AcknowledgementMode, AcquireMode, ShareConsumerConfig};
use super::records::ShareRecord;
use crate::admin::Outcomes;
use crate::error::ClientError;
use crate::network_client::topic_error;
use session::{Command, Delivery, Next, Partitions, Report};

/// The records and acknowledgements between the application and the sessions.
pub(super) struct ShareMachine {
    config: ShareConsumerConfig,
    brokers: BTreeMap<NodeId, Broker>,
    /// The broker that was asked for records last.
    asked_last: NodeId,
    commands: VecDeque<(NodeId, Command)>,
    /// What the next polls return; one for each broker at most.
    deliveries: VecDeque<(NodeId, Delivery)>,
    /// The records that the application has, and their brokers.
    held: BTreeMap<(TopicIdPartition, i64), NodeId>,
    /// Those that the next poll or commit accepts, if they are still held.
    implied: Vec<(TopicIdPartition, i64)>,
    /// The names of the partitions that have delivered records.
    names: Partitions,
    /// The results of acknowledgements since the last commit.
    results: Outcomes<TopicPartition, ()>,
}

/// The consumer's side of a session.
#[derive(Default)]
struct Broker {
    unsent: Acknowledgements,
    /// For each command without a report, whether it has acknowledgements.
    pending: VecDeque<bool>,
    is_fetching: bool,
}

impl Broker {
    /// The command with the unsent acknowledgements; `None` if the session would have nothing to do.
    fn command(&mut self, next: Next) -> Option<Command> {
        if self.unsent.0.is_empty() && matches!(next, Next::Nothing) {
            return None;
        }
        self.pending.push_back(!self.unsent.0.is_empty());
        self.is_fetching |= matches!(next, Next::Fetch(_));
        Some((std::mem::take(&mut self.unsent), next))
    }
}

impl ShareMachine {
    pub(super) fn new(config: ShareConsumerConfig) -> Self {
        Self {
            config,
            brokers: BTreeMap::new(),
            asked_last: NodeId(-1),
            commands: VecDeque::new(),
            deliveries: VecDeque::new(),
            held: BTreeMap::new(),
            implied: Vec::new(),
            names: Partitions::new(),
            results: Outcomes::new(),
        }
    }

    /// The next command for the session with a broker.
    pub(super) fn poll_command(&mut self) -> Option<(NodeId, Command)> {
        self.commands.pop_front()
    }

    /// One step of a poll. Returns the result of the poll if there is one, and otherwise asks for records. `wanted` is called only in that
    /// case: it gives the assigned partitions by leader, or the group's refusal.
    pub(super) fn poll(
        &mut self,
        wanted: impl FnOnce() -> Result<BTreeMap<NodeId, Partitions>, ClientError>,
        now: Instant,
    ) -> Option<Result<Vec<ShareRecord>, ClientError>> {
        self.accept_implied();
        let polled = self.next_delivery(now).or_else(|| wanted().map(|it| self.fetch(it)).err().map(Err));
        self.tell_all(&Next::Nothing);
        polled
    }

    pub(super) fn acknowledge(
        &mut self,
        record: &ShareRecord,
        kind: AcknowledgeType,
    ) -> Result<(), ClientError> {
        let place = (record.id, record.offset.0);
        if kind == AcknowledgeType::Renew {
            self.implied.retain(|implied| *implied != place);
        }
        self.settle(place, kind)
            .ok_or_else(|| topic_error(&record.partition.to_string(), ErrorCode::InvalidRecordState))
    }

    /// Begins a commit, which lasts while [`Self::is_committing`].
    pub(super) fn commit(&mut self) {
        self.accept_implied();
        self.tell_all(&Next::Nothing);
    }

    /// Whether acknowledgements are sent and not answered.
    pub(super) fn is_committing(&self) -> bool {
        self.brokers.values().any(|broker| broker.pending.contains(&true))
    }

    /// Begins to close the sessions, which lasts while [`Self::is_busy`]. No record is accepted implicitly.
    pub(super) fn close(&mut self) {
        self.tell_all(&Next::Close);
    }

    /// Whether any command has no report yet.
    pub(super) fn is_busy(&self) -> bool {
        self.brokers.values().any(|broker| !broker.pending.is_empty())
    }

    /// The result of each partition with acknowledgements since the last call. Of several errors, the first counts.
    pub(super) fn take_results(&mut self) -> Outcomes<TopicPartition, ()> {
        std::mem::take(&mut self.results)
    }

    pub(super) fn handle(&mut self, Report { node, acknowledged, delivery }: Report) {
        if let Some(broker) = self.brokers.get_mut(&node) {
            broker.pending.pop_front();
            broker.is_fetching &= delivery.is_none();
        }
        self.deliveries.extend(delivery.map(|delivery| (node, delivery)));
        for (id, result) in acknowledged {
            let Some(partition) = self.names.get(&id) else { continue };
            if let Err(error) = &result {
                tracing::warn!(%partition, %error, "acknowledged records may be delivered again");
            }
            let first = self.results.entry(partition.clone()).or_insert(Ok(()));
            *first = first.clone().and(result);
        }
    }

    fn tell_all(&mut self, next: &Next) {
        for (node, broker) in &mut self.brokers {
            self.commands.extend(broker.command(next.clone()).map(|command| (*node, command)));
        }
    }

    fn accept_implied(&mut self) {
        for place in std::mem::take(&mut self.implied) {
            self.settle(place, AcknowledgeType::Accept);
        }
    }

    /// `None` if the record is not held.
    fn settle(&mut self, place @ (id, offset): (TopicIdPartition, i64), kind: AcknowledgeType) -> Option<()> {
        let node = if kind == AcknowledgeType::Renew {
            self.held.get(&place).copied()
        } else {
            self.held.remove(&place)
        };
        self.brokers.get_mut(&node?).map(|broker| broker.unsent.add(id, offset, offset, kind as i8))
    }

    /// What the poll returns now. Records whose locks have expired belong to others.
    fn next_delivery(&mut self, now: Instant) -> Option<Result<Vec<ShareRecord>, ClientError>> {
        let config = &self.config;
        while let Some((node, delivery)) = self.deliveries.pop_front() {
            let (mut records, mut error) = (Vec::new(), delivery.error);
            let is_locked = delivery.locked_until.is_none_or(|until| now < until);
            for fetched in delivery.partitions.into_iter().filter(|_| is_locked) {
                let unsent = &mut self.brokers.get_mut(&node)?.unsent;
                error = error.or(fetched.decode(config.check_crcs, &mut records, unsent).err());
                self.names.insert(fetched.id, fetched.partition);
            }
            if records.is_empty() {
                let Some(error) = error else { continue };
                return Some(Err(error));
            }
            if error.is_some() {
                self.deliveries.push_front((node, Delivery { error, ..Delivery::default() }));
            }
            let places = records.iter().map(|record| (record.id, record.offset.0));
            self.held.extend(places.clone().map(|place| (place, node)));
            self.implied
                .extend(places.filter(|_| config.acknowledgement_mode == AcknowledgementMode::Implicit));
            return Some(Ok(records));
        }
        None
    }

    /// Asks those of the `wanted` leaders that are not asked yet.
    fn fetch(&mut self, mut wanted: BTreeMap<NodeId, Partitions>) {
        if self.config.acquire_mode == AcquireMode::RecordLimit {
            let next = wanted.keys().find(|node| **node > self.asked_last).or(wanted.keys().next()).copied();
            let is_idle = !self.brokers.values().any(|broker| broker.is_fetching);
            wanted.retain(|node, _| is_idle && Some(*node) == next);
        }
        for (node, partitions) in wanted {
            let broker = self.brokers.entry(node).or_default();
            if !broker.is_fetching {
                self.commands.extend(broker.command(Next::Fetch(partitions)).map(|command| (node, command)));
                self.asked_last = node;
            }
        }
    }
}
