//! What a router has to write with its next commit, and its counts. There is no IO here.

use std::collections::{BTreeMap, BTreeSet};

use client::consumer::{OffsetAndMetadata, Offsets};
use client::{LeaderEpoch, Offset, TopicPartition};
use connector::Positions;

use super::letter_topics::LetterTopics;
use crate::event::{Event, Failure, Message};
use crate::model::{Held, Progress, Route, StatusKey, Tally, Trouble, TroubleKind, to_json};
use crate::names::{self, STATUS_TOPIC};
use crate::rule_set::{NO_TARGET, Output};
use crate::store::{BusState, BusStatus};
use crate::topics::Extent;
use crate::webhook::{Exit, Outbox};

const BYTES_MAX: usize = 16 << 20;

/// What a router has done since its last report.
#[derive(Clone, Copy, Default)]
pub struct Round {
    /// Events that have met the rules.
    pub events: usize,
    /// Records for topics and for the queues of webhooks.
    pub results: usize,
    /// Dead letters.
    pub letters: usize,
    /// Transactions.
    pub commits: usize,
    /// Whether events still wait for the cause that the router has last named.
    pub is_waiting: bool,
}

pub(super) struct Outgoing {
    pub topic: String,
    pub partition: Option<i32>,
    pub message: Message,
    /// Whether it was held, and so precedes all that still are.
    pub is_released: bool,
}

impl Outgoing {
    pub fn new(topic: String, partition: Option<i32>, message: Message) -> Self {
        Self { topic, partition, message, is_released: false }
    }
}

#[derive(Default)]
pub(super) struct Ledger {
    pub bus: String,
    pub bus_id: String,
    pub status: BusStatus,
    changed: BTreeSet<StatusKey>,
    /// Of all partitions that are read, with the ids of their topics.
    positions: Offsets,
    moved: BTreeSet<TopicPartition>,
    /// For the users' topics, each with its event.
    pub results: Vec<(Outgoing, Event)>,
    /// Of dead letters, until they join the results. Their events have only the tickets of those letters.
    pub copies: Vec<(Outgoing, Event)>,
    pub letter_topics: Option<LetterTopics>,
    /// [`BusStatus::held_topics`], which each result is compared with.
    pub held_topics: BTreeSet<String>,
    /// Where the released ones among the results were held, by route and topic.
    pub taken_out: BTreeMap<(Route, String), Held>,
    /// For the retries, the held results and the dead letters.
    pub own: Vec<Outgoing>,
    /// For the queues, which take no part in transactions.
    pub queued: Vec<Outgoing>,
    pub bytes: usize,
    pub round: Round,
}

impl Ledger {
    pub fn new(bus: &BusState, status: &BusStatus) -> Self {
        Self {
            bus: bus.name.clone(),
            bus_id: bus.entry.id.clone(),
            status: status.clone(),
            held_topics: status.held_topics(),
            ..Self::default()
        }
    }

    pub fn is_full(&self) -> bool {
        self.bytes >= BYTES_MAX
    }

    pub fn is_urgent(&self) -> bool {
        !self.results.is_empty() || self.is_full()
    }

    pub fn is_empty(&self) -> bool {
        self.results.is_empty() && self.changed.is_empty() && self.moved.is_empty()
    }

    /// Begins to read a topic at `offsets`, or at its start if retention has passed them. `route` gets the count of what is missing.
    pub fn begin(&mut self, extent: &Extent, mut offsets: Vec<i64>, route: &Route) -> Positions {
        let lost = extent.skip_deleted(&mut offsets);
        if lost > 0 {
            tracing::error!(
                bus = self.bus,
                topic = &*extent.topic,
                lost,
                "events were deleted before they were routed or delivered"
            );
            self.tally(route).lost += lost;
        }
        let positions = extent.positions(&offsets);
        for (partition, offset) in &positions {
            let mut position = OffsetAndMetadata::at(*offset);
            position.metadata.clone_from(&extent.end.topic_id);
            self.positions.insert(partition.clone(), position);
            self.moved.insert(partition.clone());
        }
        positions
    }

    /// No longer commits positions of a topic.
    pub fn end(&mut self, topic: &str) {
        self.positions.retain(|partition, _| *partition.topic != *topic);
        self.moved.retain(|partition| *partition.topic != *topic);
    }

    pub fn advance(&mut self, partition: &TopicPartition, offset: Offset) {
        self.advance_in_epoch(partition, offset, LeaderEpoch::NONE);
    }

    /// With the epoch, the next router notices if the log was cut in between (KIP-320).
    pub fn advance_in_epoch(&mut self, partition: &TopicPartition, offset: Offset, epoch: LeaderEpoch) {
        if let Some(position) =
            self.positions.get_mut(partition).filter(|it| (it.offset, it.leader_epoch) != (offset, epoch))
        {
            (position.offset, position.leader_epoch) = (offset, epoch);
            self.moved.insert(partition.clone());
        }
    }

    pub fn has_read(&self, extent: &Extent) -> bool {
        extent
            .positions(&extent.end.offsets)
            .iter()
            .all(|(it, end)| self.positions.get(it).is_none_or(|at| at.offset >= *end))
    }

    /// The id and the number of partitions of each topic that is read.
    pub fn identities(&self) -> BTreeMap<String, (String, usize)> {
        let all = self.positions.iter();
        all.map(|(it, at)| (it.topic.to_string(), (at.metadata.clone(), it.partition.0 as usize + 1)))
            .collect()
    }

    /// The next commit has all positions.
    pub fn renew(&mut self) {
        self.moved.extend(self.positions.keys().cloned());
    }

    pub fn tally(&mut self, route: &Route) -> &mut Tally {
        self.changed.insert(StatusKey::Route(self.bus_id.clone(), route.clone()));
        self.status.routes.entry(route.clone()).or_default()
    }

    pub fn routes(&self, is_wanted: &dyn Fn(&Route, &Tally) -> bool) -> Vec<Route> {
        self.status
            .routes
            .iter()
            .filter(|(route, it)| is_wanted(route, it))
            .map(|(route, _)| route.clone())
            .collect()
    }

    pub fn progress(&mut self, replay_id: &str) -> &mut Progress {
        self.changed.insert(StatusKey::Replay(self.bus_id.clone(), replay_id.into()));
        self.status.replays.entry(replay_id.into()).or_default()
    }

    pub fn set_trouble(&mut self, route: &Route, trouble: Option<Trouble>) {
        let before = std::mem::replace(&mut self.tally(route).trouble, trouble.clone()).map(|it| it.kind);
        if let Some(Trouble { kind, error, .. }) =
            trouble.filter(|it| it.kind != TroubleKind::Failing && Some(it.kind) != before)
        {
            tracing::warn!(
                bus = self.bus,
                rule = route.rule,
                target = route.target,
                ?kind,
                error,
                "events do not pass"
            );
        }
    }

    /// Forgets what was deleted. A route with dead letters stays, so that their numbers are never given again.
    pub fn prune(&mut self, bus: &BusState) {
        for route in self.routes(&|route, it| {
            it.trouble.is_some() && !route.target.is_empty() && bus.queue(route).is_none()
        }) {
            self.set_trouble(&route, None);
        }
        let routes = self
            .status
            .routes
            .extract_if(.., |route, it| it.letters + it.waiting() == 0 && !bus.has_route(route));
        self.changed.extend(routes.map(|(route, _)| StatusKey::Route(self.bus_id.clone(), route)));
        let replays = self.status.replays.extract_if(.., |id, _| bus.replays.values().all(|it| it.id != *id));
        self.changed.extend(replays.map(|(id, _)| StatusKey::Replay(self.bus_id.clone(), id)));
    }

    pub fn add(&mut self, output: Output) {
        match output {
            Output::Topic(topic, message, event) => {
                self.bytes += message.size_bytes() + event.message.size_bytes();
                self.results.push((Outgoing::new(topic, None, message), event));
            }
            Output::Queue(topic, event) => {
                let record = self.pack(topic, 0, event);
                self.queued.push(record);
                self.round.results += 1;
            }
            Output::Letter(failure, event) => self.add_letter(failure, event, None),
        }
    }

    pub fn settle(&mut self, bus: &BusState, outbox: Outbox) {
        for (exit, event) in outbox.exits {
            let route = &event.ticket.route;
            match exit {
                Exit::Letter(failure) => self.add_letter(failure, event, None),
                Exit::Retry(step) => {
                    self.tally(route).retrying += 1;
                    let record = self.pack(names::retries(&self.bus), step as i32, event);
                    self.own.push(record);
                }
                Exit::Due => {
                    let tally = self.tally(route);
                    tally.retrying = tally.retrying.saturating_sub(1);
                    self.add(match bus.queue(route) {
                        Some(queue) => Output::Queue(queue.topic.clone(), event),
                        None => Output::Letter(Failure::new(NO_TARGET), event),
                    });
                }
            }
        }
        outbox.positions.iter().for_each(|(partition, offset)| self.advance(partition, *offset));
        outbox
            .troubles
            .into_iter()
            .filter(|(route, _)| bus.queue(route).is_some())
            .for_each(|(route, trouble)| self.set_trouble(&route, trouble));
    }

    /// The records for `_bus_status`, and the positions that have moved.
    pub fn changes(&self) -> (Vec<Outgoing>, Offsets) {
        let records = self.changed.iter().map(|key| {
            let value = match key {
                StatusKey::Route(_, route) => self.status.routes.get(route).map(to_json),
                StatusKey::Replay(_, id) => self.status.replays.get(id).map(to_json),
            };
            let message =
                Message { key: Some(to_json(key).into()), value: value.map(Into::into), headers: Vec::new() };
            Outgoing::new(STATUS_TOPIC.into(), Some(0), message)
        });
        (records.collect(), self.moved.iter().map(|it| (it.clone(), self.positions[it].clone())).collect())
    }

    pub fn committed(&mut self) {
        self.round.results += self.results.len();
        self.round.commits += 1;
        self.taken_out.clear();
        (self.results, self.own, self.changed, self.moved, self.bytes) = Default::default();
    }

    pub fn pack(&mut self, topic: String, partition: i32, event: Event) -> Outgoing {
        let message = event.packed();
        self.bytes += message.size_bytes();
        Outgoing::new(topic, Some(partition), message)
    }
}
