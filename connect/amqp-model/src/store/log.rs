//! A destination, and the part of its partitions that is in memory.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::records::DestinationRecord;
use super::{LinkId, SubscriptionId};
use crate::message::Message;

/// A name that clients use as a queue, as a topic, or as both.
#[derive(Default)]
pub(crate) struct Destination {
    pub(crate) name: Arc<str>,
    pub(crate) record: DestinationRecord,
    /// Of a temporary destination, whose messages are only in memory: the link with which it ends.
    pub(crate) owner: Option<LinkId>,
    /// Whether its topic has been seen since the start, and not been missed since.
    pub(crate) is_open: bool,
    /// Whether its open topic has passed the check of its retention.
    pub(crate) is_retention_checked: bool,
    pub(crate) logs: Vec<Log>,
    pub(crate) queue: Option<SubscriptionId>,
    /// With the queue.
    pub(crate) subscriptions: BTreeSet<SubscriptionId>,
    /// The sends that were given to the brokers, and those that they have answered.
    pub(crate) sent: u64,
    pub(crate) answered: u64,
    pub(crate) accepted: u64,
}

impl Destination {
    /// Whether messages may wait here: no retention deletes them, unless somebody has asked for that.
    pub(crate) fn keeps_messages(&self) -> bool {
        self.record.is_own || self.owner.is_some() || self.is_retention_checked
    }

    /// Whether it is open, and the ends of all its partitions are known.
    pub(crate) fn is_known(&self) -> bool {
        self.is_open && !self.has_pending_logs()
    }

    pub(crate) fn has_pending_logs(&self) -> bool {
        self.logs.iter().any(|log| log.is_pending)
    }
}

#[derive(Default)]
pub(crate) struct Log {
    /// Whether its partition has been unavailable since the topic was opened. Its offsets are then unknown, and nobody reads it.
    pub(crate) is_pending: bool,
    /// Records before it are deleted.
    pub(crate) start: i64,
    /// The log reaches at least so far.
    pub(crate) end: i64,
    /// By their first offsets.
    pub(crate) slots: BTreeMap<i64, Slot>,
    pub(crate) weight: usize,
    /// The offsets from which reads are waiting or under way.
    pub(crate) asked: BTreeSet<i64>,
    /// The offset at which a view waits for a record that the brokers do not have yet.
    pub(crate) watched: Option<i64>,
    /// Whether a read from there has brought nothing, because a transaction is open or a broker is away.
    pub(crate) is_stalled: bool,
    /// When the server last sent a record there.
    pub(crate) sent_ms: i64,
}

/// Offsets up to `end`, of which only the first can have a message.
#[derive(Clone)]
pub(crate) struct Slot {
    pub(crate) end: i64,
    pub(crate) message: Option<Arc<Message>>,
}

impl Slot {
    pub(crate) fn weight(&self) -> usize {
        self.message.as_ref().map_or(64, |message| message.weight())
    }
}

impl Log {
    /// What is at this offset, if that is in memory.
    pub(crate) fn at(&self, offset: i64) -> Option<Slot> {
        let (start, slot) = self.slots.range(..=offset).next_back().filter(|(_, slot)| slot.end > offset)?;
        Some(Slot { end: slot.end, message: slot.message.clone().filter(|_| *start == offset) })
    }

    pub(crate) fn put(&mut self, start: i64, slot: Slot) {
        self.reaches(slot.end);
        self.weight += slot.weight();
        self.weight -= self.slots.insert(start, slot).map_or(0, |replaced| replaced.weight());
    }

    pub(crate) fn reaches(&mut self, end: i64) {
        self.end = self.end.max(end);
    }

    /// Forgets the slots that begin at these offsets.
    pub(crate) fn forget(&mut self, offsets: std::ops::Range<i64>) {
        while let Some((&start, _)) = self.slots.range(offsets.clone()).next() {
            self.weight -= self.slots.remove(&start).map_or(0, |slot| slot.weight());
        }
    }
}
