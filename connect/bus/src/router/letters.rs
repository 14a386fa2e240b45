//! How dead letters enter a ledger.

use super::ledger::{Ledger, Outgoing};
use crate::event::{Event, Failure, Letter, Message};
use crate::names;
use crate::rule_set::EVENT_BYTES_MAX;

impl Ledger {
    /// Gives up the results for whose place and topic `reason` has one.
    pub fn divert(&mut self, reason: &mut dyn FnMut(usize, &str) -> Option<String>) {
        for (at, (result, event)) in std::mem::take(&mut self.results).into_iter().enumerate() {
            match reason(at, &result.topic) {
                Some(reason) => self.give_up(result, event, &reason),
                None => self.results.push((result, event)),
            }
        }
    }

    /// Makes a dead letter of a result, unless it is the copy of one.
    pub fn give_up(&mut self, result: Outgoing, event: Event, reason: &str) {
        let Some(letter) = &event.ticket.letter else {
            return self.add_letter(Failure::new(reason), event, Some(result.message));
        };
        let tally = self.tally(&event.ticket.route);
        tally.letter_error = format!("{}; {} has no copy: {reason:.500}", letter.failure.error, result.topic);
        if letter.number.saturating_sub(tally.settled).is_power_of_two() {
            tracing::warn!(bus = self.bus, topic = result.topic, reason, "a dead letter cannot be copied");
        }
    }

    /// `made` is the message for the target, if there is one already.
    pub fn add_letter(&mut self, failure: Failure, mut event: Event, made: Option<Message>) {
        let route = &event.ticket.route;
        let tally = self.tally(route);
        tally.letters += 1;
        tally.letter_error.clone_from(&failure.error);
        let number = tally.letters;
        let count = tally.open_letters();
        if count.is_power_of_two() {
            tracing::warn!(
                bus = self.bus,
                rule = route.rule,
                target = route.target,
                error = failure.error,
                count,
                "a dead letter"
            );
        }
        let is_empty = event.message.size_bytes() > EVENT_BYTES_MAX
            || event.ticket.letter.as_ref().is_some_and(|it| it.is_empty);
        if is_empty {
            event.message = Message::default();
        }
        let topics = self.letter_topics.as_ref().filter(|_| !is_empty);
        let copy = topics.and_then(|it| it.copy(&self.bus, &event, made, &failure));
        event.ticket.letter = Some(Letter { bus_id: self.bus_id.clone(), number, failure, is_empty });
        if let Some((topic, message)) = copy {
            self.bytes += message.size_bytes();
            let origin = Event { ticket: event.ticket.clone(), ..Event::default() };
            self.copies.push((Outgoing::new(topic, None, message), origin));
        }
        let record = self.pack(names::dead_letters(&self.bus), 0, event);
        self.own.push(record);
        self.round.letters += 1;
    }
}
