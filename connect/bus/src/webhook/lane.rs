//! A partition that the courier reads: the queue of a webhook, or one step of the retries.

use std::collections::VecDeque;
use std::sync::Arc;

use client::{Clock, Offset};

use super::endpoint::Endpoint;
use super::outbox::Outbox;
use super::window::{Answer, Exit, Window};
use crate::event::{Event, Failure};
use crate::model::{Trouble, TroubleKind};
use crate::names::random;
use crate::reader::Polled;
use crate::rule_set::NO_TARGET;
use crate::settings::Delays;

/// A webhook without events closes its connections after this time.
const IDLE_MS: i64 = 15_000;

/// Times are milliseconds since the start of the courier.
pub(super) struct Lane {
    /// The offset after the records that were read.
    pub next: Offset,
    pub is_paused: bool,
    pub wake_at: Option<i64>,
    pub work: Work,
}

pub(super) enum Work {
    Queue(Box<Queue>),
    /// All events have the same delay, so the first is due first. Each has its offset and its time.
    Retries {
        delay_ms: i64,
        waiting: VecDeque<(i64, i64, Event)>,
    },
}

#[derive(Default)]
pub(super) struct Queue {
    /// `None` if the target was removed.
    pub endpoint: Option<Arc<Endpoint>>,
    pub window: Window,
    reported: Option<Trouble>,
    answered_at: Option<i64>,
    /// By the concurrency of the webhook and its share of the connections.
    requests_max: usize,
}

/// Starts the request for the event at an offset.
pub(super) type Start<'a> = dyn FnMut(Arc<Endpoint>, i64, Event) + 'a;

impl Lane {
    pub fn take(&mut self, polled: Polled, now: i64) {
        let now_ms = Clock::System.now_ms();
        let moment = |time_ms: i64| now - now_ms.saturating_sub(time_ms).clamp(0, i64::MAX / 2);
        self.next = polled.next;
        for Event { message, ticket: place } in polled.records {
            let event = Event::unpacked(message);
            let routed_at = moment(event.ticket.routed_ms);
            match &mut self.work {
                Work::Queue(queue) => queue.window.push(place.offset, event, routed_at),
                Work::Retries { delay_ms, waiting } => {
                    waiting.push_back((place.offset, moment(place.timestamp_ms) + *delay_ms, event));
                }
            }
        }
    }

    /// Does what is due, and decides whether to read on and when to wake. Returns the offset that may be committed.
    pub fn advance(&mut self, now: i64, outbox: &mut Outbox, start: &mut Start<'_>) -> Offset {
        let first = match &mut self.work {
            Work::Queue(queue) => {
                self.wake_at = queue.advance(now, outbox, start);
                // A pause discards what was fetched, so it should be rare.
                self.is_paused = queue.window.is_filled(if self.is_paused { 2 } else { 1 });
                queue.window.first()
            }
            Work::Retries { waiting, .. } => {
                while let Some((.., event)) = waiting.pop_front_if(|(_, due_at, _)| *due_at <= now) {
                    outbox.push((Exit::Due, event));
                }
                self.wake_at = waiting.front().map(|(_, due_at, _)| *due_at);
                self.is_paused = !waiting.is_empty();
                waiting.front().map(|(offset, ..)| *offset)
            }
        };
        first.map_or(self.next, Offset)
    }
}

impl Queue {
    /// Continues with a new revision of the rule. `stored` is what an earlier courier has reported.
    pub fn adopt(&mut self, endpoint: Endpoint, stored: Option<Trouble>) {
        self.window.resume();
        if self.endpoint.is_none() {
            self.reported = stored;
        }
        if let Some(Trouble { kind: TroubleKind::Paused, error, revision, .. }) = &self.reported
            && *revision == endpoint.rule.entry.revision
        {
            self.window.pause(Failure::new(error));
        }
        self.endpoint = Some(Arc::new(endpoint));
    }

    pub fn finish(
        &mut self,
        (from, offset, answer): (Arc<Endpoint>, i64, Answer),
        delays: &Delays,
        now: i64,
    ) -> Option<(Exit, Event)> {
        let is_current = self.endpoint.as_ref().is_some_and(|endpoint| Arc::ptr_eq(endpoint, &from));
        // The former URL of a target must not stop the new one.
        let answer = match answer {
            Answer::Gone(failure) | Answer::Failed(failure, _) if !is_current => {
                Answer::Failed(failure, Some(0))
            }
            answer => answer,
        };
        let jitter = if matches!(answer, Answer::Failed(..)) { random::<1>()[0] } else { 0 };
        self.answered_at = Some(now);
        self.window.finish((from.webhook(), delays), offset, answer, (now, jitter))
    }

    fn advance(&mut self, now: i64, outbox: &mut Outbox, start: &mut Start<'_>) -> Option<i64> {
        let Some(endpoint) = self.endpoint.clone() else {
            while let Some(event) = self.window.abandon() {
                outbox.push((Exit::Letter(Failure::new(NO_TARGET)), event));
            }
            return None;
        };
        let requests_max = endpoint.share.size().clamp(1, endpoint.webhook().concurrency);
        if requests_max < std::mem::replace(&mut self.requests_max, requests_max) {
            endpoint.close_connections();
        }
        let start_at = loop {
            if self.window.in_flight() >= requests_max {
                break None;
            }
            match self.window.start(endpoint.webhook(), now) {
                Ok((offset, event)) => start(endpoint.clone(), offset, event),
                Err(time) => break time,
            }
        };
        let expire_at = loop {
            match self.window.expire(endpoint.webhook(), now) {
                Ok(letter) => outbox.push(letter),
                Err(time) => break time,
            }
        };
        if self.answered_at.take_if(|at| *at + IDLE_MS <= now).is_some() {
            endpoint.close_connections();
        }
        self.report(&endpoint, outbox);
        [start_at, expire_at, self.answered_at.map(|at| at + IDLE_MS)].into_iter().flatten().min()
    }

    fn report(&mut self, endpoint: &Endpoint, outbox: &mut Outbox) {
        let trouble = self.window.trouble().map(|(kind, failure)| Trouble {
            kind,
            error: failure.error.clone(),
            since_ms: self.reported.as_ref().map_or_else(|| Clock::System.now_ms(), |it| it.since_ms),
            revision: endpoint.rule.entry.revision.clone(),
        });
        if trouble != self.reported {
            outbox.troubles.insert(endpoint.route.clone(), trouble.clone());
            self.reported = trouble;
        }
    }
}
