//! Results that wait in `_bus.BUS.held` for a topic that takes no records. There is no IO here.
//!
//! A result is two records there: its event, for a dead letter, and then its message. It enters and leaves in transactions that also have
//! the counts of its route, so it still arrives exactly once.
//!
//! *Invariant:* while any result for a topic is held, all later ones for that topic are held, too.

use std::collections::BTreeMap;

use super::ledger::{Ledger, Outgoing};
use crate::event::{Event, Message};
use crate::model::{Held, Mark, Route, Trouble, TroubleKind};
use crate::names;
use crate::plan::WAIT_MS_MAX;
use crate::rule_set::EVENT_BYTES_MAX;
use crate::store::BusState;

/// The last header of a held message, with its topic.
const TOPIC: &str = "milena-topic";
/// A review reads so much more than its commit adds, so that a topic catches up under any load.
const GAIN_BYTES: usize = 16 << 20;

/// The topics that take no records, with the causes.
pub(super) type Outages = BTreeMap<String, String>;

impl Ledger {
    pub fn must_hold(&self, outages: &Outages, result: &Outgoing) -> bool {
        outages.contains_key(&result.topic) || self.held_topics.contains(&result.topic)
    }

    /// Holds the results that have to wait. `end` is that of `_bus.BUS.held`.
    pub fn hold(&mut self, outages: &Outages, end: &Mark) {
        for (result, event) in std::mem::take(&mut self.results) {
            if result.is_released || !self.must_hold(outages, &result) {
                self.results.push((result, event));
            } else if result.message.size_bytes().max(event.message.size_bytes()) > EVENT_BYTES_MAX {
                self.give_up(result, event, "the event exceeds 15 MiB, so it cannot wait for its topic");
            } else {
                let Outgoing { topic, mut message, .. } = result;
                let first = || Held {
                    offset: end.offsets[0],
                    topic_id: end.topic_id.clone(),
                    routed_ms: event.ticket.routed_ms,
                    ..Held::default()
                };
                self.tally(&event.ticket.route).held.entry(topic.clone()).or_insert_with(first).count += 1;
                message.headers.push((TOPIC.into(), Some(topic.clone().into())));
                self.own.extend(
                    [event.packed(), message].map(|it| Outgoing::new(names::held(&self.bus), Some(0), it)),
                );
                self.held_topics.insert(topic);
            }
        }
    }

    /// Undoes the release of results whose topic has failed again. Returns false if one of them has become a dead letter since; the
    /// ledger must then not be committed.
    pub fn take_back(&mut self, outages: &Outages) -> bool {
        let dropped =
            self.results.extract_if(.., |(it, _)| it.is_released && outages.contains_key(&it.topic)).count();
        let taken =
            Vec::from_iter(self.taken_out.extract_if(.., |(_, topic), _| outages.contains_key(topic)));
        let is_whole = taken.iter().map(|(_, it)| it.count).sum::<u64>() == dropped as u64;
        for ((route, topic), earlier) in taken {
            let held = self.tally(&route).held.entry(topic.clone()).or_default();
            *held = Held { count: earlier.count + held.count, ..earlier };
            self.held_topics.insert(topic);
        }
        is_whole
    }

    fn held(&mut self, (route, topic): &(Route, String)) -> &mut Held {
        self.tally(route).held.get_mut(topic).expect("only the end of a review removes it")
    }
}

/// One pass over the held results, which takes out those whose topic is back or whose time is over.
pub(super) struct Review<'a> {
    ledger: &'a mut Ledger,
    /// The routes and topics that may have more to take out. During an outage, that is what was routed up to this time.
    open: BTreeMap<(Route, String), i64>,
    /// The event for the next record, with its offset.
    event: Option<(i64, Message)>,
    /// The offset after the last whole result.
    next: i64,
    bytes_left: usize,
    released: Vec<(Outgoing, Event)>,
}

impl<'a> Review<'a> {
    /// Notes the outages in the status. `None` if there is nothing to take out.
    pub fn new(ledger: &'a mut Ledger, bus: &BusState, outages: &Outages, now_ms: i64) -> Option<Self> {
        let mut open = BTreeMap::new();
        for route in ledger.routes(&|_, tally| !tally.held.is_empty()) {
            for (topic, held) in ledger.status.tally(&route).held {
                let cause = outages.get(&topic);
                let until_ms = cause.map_or(i64::MAX, |_| now_ms - max_wait_ms(bus, &route, &topic));
                let key = (route.clone(), topic);
                if held.trouble.map(|it| it.error).as_ref() != cause {
                    ledger.held(&key).trouble = cause.cloned().map(|error| {
                        tracing::warn!(
                            bus = bus.name,
                            rule = route.rule,
                            error,
                            "results wait for their topic"
                        );
                        Trouble { kind: TroubleKind::Down, error, since_ms: now_ms, revision: String::new() }
                    });
                }
                open.extend((held.routed_ms <= until_ms).then_some((key, until_ms)));
            }
        }
        let bytes_left = GAIN_BYTES + 2 * ledger.bytes;
        (!open.is_empty()).then_some(Self {
            ledger,
            open,
            event: None,
            next: 0,
            bytes_left,
            released: Vec::new(),
        })
    }

    /// The offset from which to read, in a topic that has this end now.
    pub fn start(&mut self, end: &Mark) -> i64 {
        let offsets = self.open.keys().map(|key| {
            let held = self.ledger.held(key);
            if held.topic_id != end.topic_id {
                held.topic_id.clone_from(&end.topic_id);
                held.offset = 0;
            }
            held.offset
        });
        offsets.min().expect("a review has something to take out")
    }

    /// Takes the next record, and returns whether more are wanted.
    pub fn visit(&mut self, Event { mut message, ticket: place }: Event) -> bool {
        self.bytes_left = self.bytes_left.saturating_sub(message.size_bytes());
        let Some((_, Some(topic))) = message.headers.pop_if(|(name, _)| *name == TOPIC) else {
            self.event = Some((place.offset, message));
            return true;
        };
        self.next = place.offset + 1;
        if let Some((offset, packed)) = self.event.take() {
            let result = Outgoing::new(String::from_utf8_lossy(&topic).into(), None, message);
            self.take_out(offset, result, Event::unpacked(packed));
        }
        self.bytes_left > 0 && !self.open.is_empty()
    }

    /// Puts the released results before the new ones. What a reader that `is_at_end` has not found was deleted.
    pub fn finish(self, is_at_end: bool) {
        let Self { ledger, open, next, released, .. } = self;
        for key @ (route, topic) in open.keys() {
            let held = ledger.held(key);
            held.offset = held.offset.max(next);
            if is_at_end {
                let lost = std::mem::take(&mut held.count);
                tracing::error!(
                    bus = ledger.bus,
                    topic,
                    lost,
                    "results were deleted while they waited for their topic"
                );
                ledger.tally(route).lost += lost;
            }
        }
        ledger.status.routes.values_mut().for_each(|tally| tally.held.retain(|_, held| held.count > 0));
        ledger.held_topics = ledger.status.held_topics();
        ledger.results.splice(..0, released);
    }

    fn take_out(&mut self, offset: i64, result: Outgoing, event: Event) {
        let key = (event.ticket.route.clone(), result.topic.clone());
        let Some(&until_ms) = self.open.get(&key) else { return };
        let held = self.ledger.held(&key);
        if offset < held.offset {
            return;
        }
        held.offset = offset;
        held.routed_ms = event.ticket.routed_ms;
        if held.routed_ms > until_ms {
            self.open.remove(&key);
            return;
        }
        held.count -= 1;
        if held.count == 0 {
            self.open.remove(&key);
        }
        match held.trouble.clone() {
            Some(trouble) => self.ledger.give_up(result, event, &trouble.error),
            None => {
                let first = Held { count: 0, ..held.clone() };
                self.ledger.taken_out.entry(key).or_insert(first).count += 1;
                self.released.push((Outgoing { is_released: true, ..result }, event));
            }
        }
    }
}

fn max_wait_ms(bus: &BusState, route: &Route, topic: &str) -> i64 {
    let mut targets = bus.rules.get(&route.rule).into_iter().flat_map(|rule| &rule.current().rule.targets);
    let target = targets.find(|it| it.id == route.target && it.topic.as_deref() == Some(topic));
    target.and_then(|it| it.max_wait_ms).unwrap_or(WAIT_MS_MAX)
}

#[cfg(test)]
#[path = "held_test.rs"]
mod tests;
