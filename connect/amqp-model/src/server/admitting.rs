//! Full queues, and producers without a destination of their own. Credit cannot hold such a producer back, so its messages wait here.

use std::collections::VecDeque;
use std::sync::Arc;

use super::Server;
use super::budget::Charge;
use super::parts::{Ending, Outgoing, Ticket};
use crate::address::Kind;
use crate::error::{Condition, Error};
use crate::store::LinkId;

/// A message for a full queue, or one that its producer has sent after such a message.
pub(super) struct Waiting {
    ticket: Ticket,
    outgoing: Outgoing,
    _charge: Charge,
}

impl Server {
    fn has_room_for(&self, outgoing: &Outgoing) -> bool {
        self.room(outgoing.destination, outgoing.message.kind.unwrap_or(Kind::Queue)) > 0
    }

    /// For a message of a transaction, whose commit could overtake it if it waited.
    pub(super) fn admitted(&self, outgoing: Outgoing) -> Result<Outgoing, Error> {
        if self.has_room_for(&outgoing) {
            return Ok(outgoing);
        }
        let name = &self.destinations[&outgoing.destination].name;
        Err(Condition::ResourceLimitExceeded
            .because(format!("{name} has as many messages as queue.messages.max allows")))
    }

    pub(super) fn send_or_wait(&mut self, ticket: Ticket, outgoing: Outgoing) {
        let has_room = self.has_room_for(&outgoing);
        let Some(producer) =
            self.producers.get_mut(&ticket.link).filter(|it| !has_room || !it.waiting.is_empty())
        else {
            return self.send(ticket, outgoing);
        };
        let mut charge = self.budget.charge();
        match charge.add(outgoing.message.weight()) {
            Ok(()) => producer.waiting.push_back(Waiting { ticket, outgoing, _charge: charge }),
            Err(error) => self.answer(ticket, Err(error)),
        }
    }

    /// Sends the first messages of a producer for which there is room now.
    pub(super) fn admit_waiting(&mut self, link: LinkId) {
        while let Some(first) = self.producers.get(&link).and_then(|it| it.waiting.front())
            && self.has_room_for(&first.outgoing)
            && let Some(first) = self.producers.get_mut(&link).and_then(|it| it.waiting.pop_front())
        {
            self.send_late(first);
        }
    }

    /// A producer has ended. What it takes for sent exceeds the limit; after a lost connection, it repeats the rest itself.
    pub(super) fn end_waiting(&mut self, waiting: VecDeque<Waiting>, ending: Ending) {
        let is_sent = |it: &Waiting| it.ticket.delivery.is_none() || ending == Ending::Orderly;
        waiting.into_iter().filter(is_sent).for_each(|it| self.send_late(it));
    }

    /// The topic may have changed in the meantime.
    fn send_late(&mut self, Waiting { ticket, outgoing, .. }: Waiting) {
        if self.destinations.get(&outgoing.destination).is_some_and(|it| it.is_open) {
            let message = Arc::unwrap_or_clone(outgoing.message);
            return self.send(ticket, self.outgoing(outgoing.destination, message, ticket.link.0));
        }
        let text = "the destination was deleted while the message waited for room";
        self.answer(ticket, Err(Condition::ResourceDeleted.because(text)));
    }
}
