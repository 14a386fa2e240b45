//! The events of one webhook that are in memory: which one is sent next, and what follows from an answer.
//!
//! There is no IO and no clock here. Times are milliseconds of any monotonic clock.

use std::collections::{BTreeMap, BTreeSet};

use types::Backoff;

use crate::event::{Event, Failure};
use crate::model::{Order, TroubleKind, Webhook};
use crate::settings::Delays;

const EVENTS_MAX: usize = 1000;
/// How far later events may get ahead of one that waits. A restart repeats them.
const SPAN_MAX: i64 = 100_000;
/// So many different events must fail in a row before the target counts as down.
const FAILURES_UNTIL_DOWN: usize = 5;
const BACKOFF: Backoff = Backoff::from_millis(1_000, 300_000);
/// A late timer may be made up for, so that high rates are reached.
const RATE_SLACK_MS: f64 = 10.0;

#[derive(Debug)]
pub(super) enum Answer {
    Delivered,
    /// This event can never be delivered.
    Refused(Failure),
    /// The target wants no further events.
    Gone(Failure),
    /// With the pause for which the target asks.
    Failed(Failure, Option<i64>),
}

/// How an event leaves the courier, unless it is delivered.
#[derive(Debug)]
pub(crate) enum Exit {
    Letter(Failure),
    /// To this partition of the topic for retries.
    Retry(usize),
    /// From that topic back to its queue.
    Due,
}

#[derive(Default)]
pub(super) struct Window {
    /// By their offsets in the queue.
    slots: BTreeMap<i64, Slot>,
    last_offset: i64,
    bytes: usize,
    pub bytes_max: usize,
    in_flight: usize,
    /// The places in the bus of the events that have failed since the last success.
    failed: BTreeSet<(i32, i64)>,
    failure: Option<Failure>,
    is_paused: bool,
    probes: u32,
    probe_at: i64,
    /// By `Retry-After`.
    held_until: i64,
    /// By the rate.
    turn_at: f64,
}

struct Slot {
    event: Event,
    routed_at: i64,
    due_at: i64,
    is_in_flight: bool,
}

impl Window {
    pub fn push(&mut self, offset: i64, event: Event, routed_at: i64) {
        (self.last_offset, self.bytes) = (offset, self.bytes + event.message.size_bytes());
        if let Some(replaced) =
            self.slots.insert(offset, Slot { event, routed_at, due_at: 0, is_in_flight: false })
        {
            self.forget(&replaced);
        }
    }

    /// The offset of the first event that is not settled.
    pub fn first(&self) -> Option<i64> {
        self.slots.keys().next().copied()
    }

    pub fn in_flight(&self) -> usize {
        self.in_flight
    }

    /// Whether the window holds at least a `divisor`th of what it may.
    pub fn is_filled(&self, divisor: usize) -> bool {
        self.first().is_some_and(|first| {
            self.slots.len() * divisor >= EVENTS_MAX
                || self.bytes * divisor >= self.bytes_max
                || self.last_offset - first >= SPAN_MAX
        })
    }

    pub fn trouble(&self) -> Option<(TroubleKind, &Failure)> {
        let kind = if self.is_down() { TroubleKind::Down } else { TroubleKind::Failing };
        Some((if self.is_paused { TroubleKind::Paused } else { kind }, self.failure.as_ref()?))
    }

    pub fn pause(&mut self, failure: Failure) {
        (self.is_paused, self.failure) = (true, Some(failure));
    }

    /// The target was changed or resumed, so everything is worth a new attempt.
    pub fn resume(&mut self) {
        (self.is_paused, self.failure, self.probes, self.held_until, self.turn_at) = Default::default();
        self.failed.clear();
        self.slots.values_mut().for_each(|slot| slot.due_at = 0);
    }

    /// The next event to send, with its offset. Otherwise the time at which there can be one without any answer or new event.
    pub fn start(&mut self, webhook: &Webhook, now: i64) -> Result<(i64, Event), Option<i64>> {
        let is_down = self.is_down();
        if self.is_paused || self.in_flight >= if is_down { 1 } else { webhook.concurrency } {
            return Err(None);
        }
        let allowed_at =
            self.held_until.max(self.turn_at.ceil() as i64).max(if is_down { self.probe_at } else { 0 });
        if allowed_at > now {
            return Err(self.first().map(|_| allowed_at));
        }
        let (mut keys, mut due_at) = (BTreeSet::new(), None::<i64>);
        let mut free = self.slots.iter().filter(|(_, slot)| {
            (webhook.order == Order::None || keys.insert(&slot.event.message.key)) && !slot.is_in_flight
        });
        let chosen = match is_down {
            true => free.min_by_key(|(_, slot)| slot.event.ticket.attempts),
            false => {
                free.find(|(_, slot)| *due_at.insert(slot.due_at.min(due_at.unwrap_or(i64::MAX))) <= now)
            }
        };
        let offset = *chosen.ok_or(due_at)?.0;
        if let Some(rate) = webhook.rate {
            self.turn_at = self.turn_at.max(now as f64 - RATE_SLACK_MS) + 1000.0 / rate;
        }
        if is_down {
            self.probes += 1;
        }
        let slot = self.slots.get_mut(&offset).expect("it was just found");
        (slot.is_in_flight, self.in_flight) = (true, self.in_flight + 1);
        Ok((offset, slot.event.clone()))
    }

    /// Takes the answer for an event. `random` spreads the pauses of different targets.
    pub fn finish(
        &mut self,
        (webhook, delays): (&Webhook, &Delays),
        offset: i64,
        answer: Answer,
        (now, random): (i64, u8),
    ) -> Option<(Exit, Event)> {
        self.slots.get(&offset).filter(|slot| slot.is_in_flight)?;
        let was_full = self.is_filled(2);
        let mut slot = self.take(offset);
        slot.event.ticket.attempts += 1;
        let ticket = &slot.event.ticket;
        let pause =
            |failures: u32| BACKOFF.delay(failures).as_millis() as i64 * (1024 - i64::from(random)) / 1024;
        match answer {
            Answer::Delivered => {
                self.note_life();
                return None;
            }
            Answer::Refused(failure) => {
                failure.status.inspect(|_| self.note_life());
                return Some((Exit::Letter(failure), slot.event));
            }
            Answer::Gone(failure) => self.pause(failure),
            Answer::Failed(..) if self.is_paused => {}
            Answer::Failed(failure, asked_ms) => {
                match asked_ms {
                    Some(asked_ms) => self.held_until = self.held_until.max(now + asked_ms),
                    None if !self.is_down() => drop(self.failed.insert((ticket.partition, ticket.offset))),
                    None => {}
                }
                (self.failure, self.probe_at) = (Some(failure.clone()), now + pause(self.probes));
                let left_ms = slot.routed_at + webhook.max_age_ms - now;
                if left_ms <= 0 || webhook.max_attempts.is_some_and(|max| ticket.attempts >= max) {
                    return Some((Exit::Letter(failure), slot.event));
                }
                // A probe leaves only a full window, in which all events may be bad ones.
                let is_probe_of_full = was_full && self.probes > 0;
                if webhook.order == Order::None && asked_ms.is_none() && (!self.is_down() || is_probe_of_full)
                {
                    let step = retry_step(delays, ticket.attempts, left_ms, webhook.max_age_ms);
                    return Some((step.map_or(Exit::Letter(failure), Exit::Retry), slot.event));
                }
                slot.due_at = now + pause(ticket.attempts - 1).min(left_ms);
            }
        }
        self.bytes += slot.event.message.size_bytes();
        self.slots.insert(offset, Slot { is_in_flight: false, ..slot });
        None
    }

    /// While the target is down, the first event gives up when it is too old. Otherwise the time at which it will be.
    pub fn expire(&mut self, webhook: &Webhook, now: i64) -> Result<(Exit, Event), Option<i64>> {
        let Some((TroubleKind::Down, failure)) = self.trouble() else { return Err(None) };
        let (offset, slot) = self.slots.iter().find(|(_, slot)| !slot.is_in_flight).ok_or(None)?;
        match slot.routed_at + webhook.max_age_ms {
            end if end > now => Err(Some(end)),
            _ => Ok((Exit::Letter(failure.clone()), self.take(*offset).event)),
        }
    }

    /// Removes the first event that is not being sent.
    pub fn abandon(&mut self) -> Option<Event> {
        let (offset, _) = self.slots.iter().find(|(_, slot)| !slot.is_in_flight)?;
        Some(self.take(*offset).event)
    }

    fn is_down(&self) -> bool {
        self.failed.len() >= FAILURES_UNTIL_DOWN
    }

    fn note_life(&mut self) {
        if self.is_down() {
            self.slots.values_mut().for_each(|slot| slot.due_at = 0);
        }
        (self.failed, self.probes) = Default::default();
        self.failure.take_if(|_| !self.is_paused && self.slots.values().all(|slot| slot.due_at == 0));
    }

    fn take(&mut self, offset: i64) -> Slot {
        let slot = self.slots.remove(&offset).expect("the caller has found it");
        self.forget(&slot);
        slot
    }

    fn forget(&mut self, slot: &Slot) {
        self.bytes -= slot.event.message.size_bytes();
        if slot.is_in_flight {
            self.in_flight -= 1;
        }
    }
}

/// The regular step, or a shorter one that fits into the time that is left. `None` if that would end a long time with a burst of attempts.
fn retry_step(delays: &Delays, attempts: u32, left_ms: i64, max_age_ms: i64) -> Option<usize> {
    let regular = delays.len().min(attempts as usize) - 1;
    let step = delays[..=regular].iter().rposition(|delay| *delay <= left_ms).unwrap_or(0);
    (step == regular || delays[step] * 100 >= max_age_ms).then_some(step)
}

#[cfg(test)]
#[path = "window_test.rs"]
mod tests;
