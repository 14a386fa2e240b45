//! What happens because time passes.

use std::sync::Arc;

use super::Server;
use crate::error::{Condition, Error};
use crate::store::Role;

const ROUND_MS: i64 = 1000;
/// How long a view outlives its last consumer.
const VIEW_IDLE_MS: i64 = 10_000;
/// How often the oldest messages of a queue without consumers are read, so that expired ones leave.
const SWEEP_MS: i64 = 60_000;
/// A backlog up to this size is also read after each change, so that it counts only messages.
const EXACT_BACKLOG_MAX: i64 = 1000;
/// The messages in the indexes of correlation ids of all queues, each of about 32 bytes. Views read the others one by one.
const INDEXED_MAX: usize = 2_000_000;

pub(super) struct Upkeep {
    round_ms: i64,
    /// As of the last round.
    pub(super) views: usize,
    /// At least the weight of the messages in temporary destinations.
    pub(super) temporary_weight: usize,
    /// What is left of [`INDEXED_MAX`].
    pub(super) index_room: usize,
}

impl Default for Upkeep {
    fn default() -> Self {
        Self { round_ms: 0, views: 0, temporary_weight: 0, index_room: INDEXED_MAX }
    }
}

/// How far the subscriptions of a destination are.
#[derive(Clone, Debug)]
pub struct Position {
    /// Of the destination.
    pub name: Arc<str>,
    /// Of its topic.
    pub topic: Arc<str>,
    /// Of its topic.
    pub topic_id: [u8; 16],
    /// The name of a group for each stored subscription, and its first open offset in each partition.
    pub groups: Vec<(String, Vec<i64>)>,
    /// For each partition, the offsets that no subscription needs any more. Empty unless the server has created the topic.
    pub finished: Vec<std::ops::Range<i64>>,
}

impl Server {
    /// Whether a client is connected. [`Self::tick`] should then be called about twenty times a second, and otherwise once.
    pub fn has_clients(&self) -> bool {
        !self.connections.is_empty()
    }

    /// Does what is due.
    pub fn tick(&mut self) {
        for (id, subscription) in &mut self.subscriptions {
            for view in &mut subscription.views {
                let is_draining = |link| self.consumers.get(link).is_some_and(|it| it.drain.is_some());
                if view.tick(self.now_ms) || view.consumers.iter().any(is_draining) {
                    self.stirred.insert(*id);
                }
            }
        }
        let starved = self.producers.iter().filter(|(_, it)| it.credit == 0 || !it.waiting.is_empty());
        for link in Vec::from_iter(starved.map(|(link, _)| *link)) {
            self.admit_waiting(link);
            self.grant(link);
        }
        self.admit_commits();
        self.resume_commits();
        if !(0..ROUND_MS).contains(&(self.now_ms - self.upkeep.round_ms)) {
            self.upkeep.round_ms = self.now_ms;
            self.consumers
                .values_mut()
                .for_each(|it| _ = it.trial.take_if(|(_, end_ms)| *end_ms < self.now_ms));
            self.tend_views();
            self.free_temporaries();
        }
    }

    fn tend_views(&mut self) {
        for (id, subscription) in &mut self.subscriptions {
            let destination = &self.destinations[&subscription.destination];
            let expired = subscription.partitions.iter_mut().map(|it| it.expire(self.now_ms)).sum::<i64>();
            subscription.counts.expired += expired as u64;
            subscription
                .views
                .retain(|view| !view.consumers.is_empty() || self.now_ms - view.used_ms < VIEW_IDLE_MS);
            if subscription.views.is_empty() && destination.is_known() {
                subscription.partitions.iter_mut().for_each(|it| it.clear_bound());
                let is_swept = subscription.role == Role::Queue || subscription.definition.selector.is_none();
                let backlog = subscription.backlog(&destination.logs);
                let is_due = self.now_ms - subscription.used_ms > SWEEP_MS
                    || backlog >= self.limits.queue_messages
                    || backlog <= EXACT_BACKLOG_MAX && backlog != subscription.swept_backlog;
                if is_swept && is_due && backlog > 0 {
                    (subscription.used_ms, subscription.swept_backlog) = (self.now_ms, backlog);
                    subscription.view(None, self.now_ms - VIEW_IDLE_MS + 2 * ROUND_MS);
                }
            }
            self.stirred.insert(*id);
        }
        self.upkeep.views = self.subscriptions.values().map(|it| it.views.len()).sum();
        let partitions = self.subscriptions.values_mut().flat_map(|it| &mut it.partitions);
        self.upkeep.index_room =
            INDEXED_MAX.saturating_sub(partitions.map(|it| it.tend_correlations(self.now_ms)).sum());
        // The views that are left ask again.
        for log in self.destinations.values_mut().flat_map(|it| &mut it.logs) {
            (log.watched, log.is_stalled) = (None, false);
        }
    }

    fn free_temporaries(&mut self) {
        self.upkeep.temporary_weight = 0;
        for destination in self.destinations.values_mut().filter(|it| it.owner.is_some()) {
            let readers = Vec::from_iter(
                destination.subscriptions.iter().map(|id| &self.subscriptions[id].partitions[0]),
            );
            let log = &mut destination.logs[0];
            log.slots.retain(|offset, _| readers.iter().any(|it| !it.done.contains(*offset)));
            log.weight = log.slots.values().map(|slot| slot.weight()).sum();
            self.upkeep.temporary_weight += log.weight;
        }
    }

    /// Whether temporary destinations can take so many more bytes.
    pub(super) fn room_in_memory(&mut self, weight: usize) -> Result<(), Error> {
        let fits = |server: &Self| {
            weight == 0 || server.upkeep.temporary_weight + weight <= server.limits.held_bytes
        };
        if !fits(self) {
            self.free_temporaries();
        }
        match fits(self) {
            true => Ok(()),
            false => Err(Condition::ResourceLimitExceeded
                .because("temporary destinations have used up held.bytes.max of the server")),
        }
    }

    /// The positions of all destinations that have a topic, as far as they are stored.
    pub fn positions(&self) -> Vec<Position> {
        let mut positions = Vec::new();
        for destination in self.destinations.values().filter(|it| it.owner.is_none()) {
            let (name, record) = (destination.name.clone(), &destination.record);
            let subscriptions =
                Vec::from_iter(destination.subscriptions.iter().map(|id| &self.subscriptions[id]));
            let first_open = |it: &crate::store::Subscription| {
                let of = |progress: &crate::store::Progress| {
                    // After a partition was truncated, the stored position is too high until the next commit.
                    progress.first_open().min(if it.is_stored {
                        progress.stored.first_open
                    } else {
                        i64::MAX
                    })
                };
                Vec::from_iter(it.partitions.iter().map(of))
            };
            let all = Vec::from_iter(subscriptions.iter().map(|it| first_open(it)));
            let finished = destination.logs.iter().enumerate().filter(|_| record.is_own);
            let finished: Vec<_> = finished
                .map(|(at, log)| log.start..all.iter().map(|it| it[at]).fold(log.end, i64::min))
                .collect();
            assert_eq!(self.breach_of_trim(destination, &finished), None);
            let groups = subscriptions.iter().zip(all).filter(|(it, _)| it.is_stored);
            let groups = groups.map(|(it, offsets)| (it.group(&record.topic), offsets)).collect();
            positions.push(Position {
                name,
                topic: record.topic.clone(),
                topic_id: record.topic_id,
                groups,
                finished,
            });
        }
        positions
    }
}
