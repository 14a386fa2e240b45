//! Full queues, and producers without a destination of their own. Credit cannot hold such a producer back, so its messages wait here,
//! and its transactions wait at their commit.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use super::Server;
use super::budget::Charge;
use super::parts::{Ending, Outgoing, Ticket, Transaction};
use crate::address::Kind;
use crate::error::Condition;
use crate::store::{DestinationId, LinkId};

/// The messages of a producer that wait, in their order. No list is empty.
pub(super) type WaitingRoom = BTreeMap<DestinationId, VecDeque<Waiting>>;

/// A message for a full queue, or one that its producer has sent there after such a message.
pub(super) struct Waiting {
    ticket: Ticket,
    outgoing: Outgoing,
    _charge: Charge,
}

impl Server {
    /// How many more messages a queue takes, beyond those that are on their way to the brokers.
    fn free(&self, id: DestinationId) -> i64 {
        let Some((destination, queue)) = self.destinations.get(&id).and_then(|it| Some((it, it.queue?)))
        else {
            return i64::MAX;
        };
        self.limits.queue_messages - self.backlog(queue) - (destination.sent - destination.answered) as i64
    }

    /// A message also waits for a pending partition, whose new subscribers would otherwise start behind it.
    pub(super) fn has_room_for(&self, outgoing: &Outgoing) -> bool {
        (outgoing.message.kind == Some(Kind::Topic) || self.free(outgoing.destination) > 0)
            && !self.destinations.get(&outgoing.destination).is_some_and(|it| it.has_pending_logs())
    }

    /// A transaction that also takes messages from a full queue does not wait for it, because it may be the one to make room.
    pub(super) fn waits_for_room(&self, Transaction { unit, full_queues, .. }: &Transaction) -> bool {
        let is_taken_from = |id: DestinationId| {
            let queue = self.destinations.get(&id).and_then(|it| it.queue);
            unit.settlements.iter().any(|it| Some(it.subscription) == queue)
        };
        full_queues.iter().any(|id| self.free(*id) <= 0 && !is_taken_from(*id))
    }

    pub(super) fn send_or_wait(&mut self, ticket: Ticket, outgoing: Outgoing) {
        let (has_room, destination) = (self.has_room_for(&outgoing), outgoing.destination);
        let Some(producer) = self
            .producers
            .get_mut(&ticket.link)
            .filter(|it| !has_room || it.waiting.contains_key(&destination))
        else {
            return self.send(ticket, outgoing);
        };
        let mut charge = self.budget.charge();
        match charge.add(outgoing.message.weight()) {
            Ok(()) => producer.waiting.entry(destination).or_default().push_back(Waiting {
                ticket,
                outgoing,
                _charge: charge,
            }),
            Err(error) => self.answer(ticket, Err(error)),
        }
    }

    /// Sends the first messages of a producer for which there is room now.
    pub(super) fn admit_waiting(&mut self, link: LinkId) {
        let Some(producer) = self.producers.get_mut(&link) else { return };
        let mut room = std::mem::take(&mut producer.waiting);
        room.retain(|_, waiting| {
            while let Some(first) = waiting.pop_front_if(|it| self.has_room_for(&it.outgoing)) {
                self.send_late(first);
            }
            !waiting.is_empty()
        });
        match self.producers.get_mut(&link) {
            Some(producer) => producer.waiting = room,
            None => self.end_waiting(room, Ending::Orderly),
        }
    }

    /// A producer has ended. What it takes for sent exceeds the limit; after a lost connection, it repeats the rest itself.
    pub(super) fn end_waiting(&mut self, room: WaitingRoom, ending: Ending) {
        let is_sent = |it: &Waiting| it.ticket.delivery.is_none() || ending == Ending::Orderly;
        room.into_values().flatten().filter(is_sent).for_each(|it| self.send_late(it));
    }

    /// The topic may have changed in the meantime.
    fn send_late(&mut self, Waiting { ticket, outgoing, .. }: Waiting) {
        if self.destinations.get(&outgoing.destination).is_some_and(|it| it.is_open) {
            let message = Arc::unwrap_or_clone(outgoing.message);
            return self.send(ticket, self.outgoing(outgoing.destination, message));
        }
        let text = "the destination was deleted while the message waited for room";
        self.answer(ticket, Err(Condition::ResourceDeleted.because(text)));
    }
}
