//! The consumers of a subscription that have one selector. A view reads the log by itself, so messages that it skips block nobody.
//!
//! *Invariant:* each open message that the selector wants is unread, in the window, delayed, parked, aside for its group, or taken.

use std::cmp::Reverse;
use std::collections::{BTreeMap, VecDeque};
use std::ops::Bound;
use std::sync::Arc;

use super::groups::Groups;
use super::ranges::Ranges;
use super::{LinkId, Log, Progress, Role, Span};
use crate::address::{Kind, hash};
use crate::error::Error;
use crate::message::Message;
use crate::selector::Selector;

/// Beyond so many entries, neighbours share one, and are read again when the first of them is due.
const DELAYED_EXACT_MAX: usize = 100_000;
const DELAYED_SPAN_MAX: i64 = 1024;
/// The messages of one partition before the next one has its turn.
const TURN_MESSAGES: usize = 64;

/// After so many steps of its selector, a view waits for the next tick, so that other clients have their turns.
const TICK_STEPS_MAX: i64 = 3_000_000;

/// The order of a window: by priority, then as read.
pub(crate) type Rank = (Reverse<u8>, u64);

pub(crate) struct Candidate {
    pub(crate) span: Span,
    pub(crate) message: Arc<Message>,
}

#[derive(Default)]
pub(crate) struct View {
    pub(crate) selector: Option<Selector>,
    /// The one whose turn it is comes first.
    pub(crate) consumers: VecDeque<LinkId>,
    pub(crate) groups: Groups,
    /// The next messages. Some may have been taken through another view since.
    pub(crate) window: BTreeMap<Rank, Candidate>,
    window_weight: usize,
    unread: Vec<Ranges>,
    /// By due time.
    delayed: BTreeMap<(i64, usize, i64), i64>,
    last_delayed: Option<(i64, Span)>,
    /// What all present consumers have refused.
    pub(crate) parked: Vec<Span>,
    pub(crate) offsets_read: u64,
    /// Of its selector, since the last tick.
    steps: i64,
    pub(crate) used_ms: i64,
    /// When it last read something.
    pub(crate) advanced_ms: i64,
}

/// How much a view needs from an offset on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Extent {
    /// Only the message there: the view skips its neighbours.
    OneMessage,
    /// As much as a fetch returns.
    Onward,
}

/// What a view needs to know to read.
pub(crate) struct Reading<'a> {
    pub(crate) role: Role,
    pub(crate) no_local: Option<u64>,
    pub(crate) window_weight_max: usize,
    pub(crate) now_ms: i64,
    /// Counts the messages that have expired before they were read.
    pub(crate) expired: &'a mut u64,
    /// How many more messages the indexes of correlation ids may list.
    pub(crate) index_room: &'a mut usize,
    /// Gets the partition and the offset of a record that is not in memory, and how much to fetch there.
    pub(crate) miss: &'a mut dyn FnMut(usize, i64, Extent),
}

impl View {
    pub(crate) fn new(selector: Option<Selector>) -> Self {
        Self { selector, ..Self::default() }
    }

    /// Moves messages from the logs into the window, as far as they are in memory.
    ///
    /// # Errors
    /// If the selector is too expensive.
    pub(crate) fn fill(
        &mut self,
        logs: &[Log],
        partitions: &mut [Progress],
        reading: &mut Reading<'_>,
    ) -> Result<(), Error> {
        while self.unread.len() < logs.len() {
            self.unread.push(Ranges::default());
            self.unread.last_mut().into_iter().for_each(|all| all.add(0..i64::MAX));
        }
        if reading.role == Role::Queue && self.correlation_ids().is_some() {
            partitions.iter_mut().for_each(|it| it.use_correlations(reading.now_ms));
        }
        let (first, before) = (self.offsets_read as usize, self.offsets_read);
        let partitions_in_turn = (0..logs.len()).map(|at| (first + at) % logs.len());
        let mut turns = VecDeque::from_iter(partitions_in_turn.filter(|at| !logs[*at].is_pending));
        let is_crowded = self.is_crowded(reading.window_weight_max);
        'turns: while let Some(partition) = turns.pop_front() {
            for _ in 0..TURN_MESSAGES {
                if self.window_weight >= reading.window_weight_max || self.steps > TICK_STEPS_MAX {
                    break 'turns;
                }
                let start = self.next_unread(partition, &partitions[partition]);
                if is_crowded && self.unread[partition].end_of(start) == Some(i64::MAX) {
                    continue 'turns;
                }
                let Some(slot) = logs[partition].at(start) else {
                    if self.window_weight <= reading.window_weight_max / 2 {
                        let index = partitions[partition].correlations.as_ref().zip(self.correlation_ids());
                        let is_isolated = index.is_some_and(|(index, ids)| index.is_isolated(start, ids));
                        (reading.miss)(
                            partition,
                            start,
                            if is_isolated { Extent::OneMessage } else { Extent::Onward },
                        );
                    }
                    continue 'turns;
                };
                let span = Span { partition, start, end: slot.end };
                self.examine(span, slot.message, &mut partitions[partition], reading)?;
                self.unread[partition].remove(span.offsets());
                self.offsets_read += 1;
            }
            turns.push_back(partition);
        }
        if self.offsets_read > before {
            self.advanced_ms = reading.now_ms;
        }
        Ok(())
    }

    /// Whether what is aside weighs as much as a window. The view then reads only what returns, and no further in the log.
    fn is_crowded(&self, window_weight_max: usize) -> bool {
        self.groups.weight() >= window_weight_max
    }

    fn correlation_ids(&self) -> Option<&[u64]> {
        self.selector.as_ref()?.correlation_ids.as_deref()
    }

    fn next_unread(&mut self, partition: usize, progress: &Progress) -> i64 {
        loop {
            let start = self.unread[partition].from(0).map_or(i64::MAX, |range| range.start);
            let index = progress.correlations.as_ref().zip(self.correlation_ids());
            let of_others = index.and_then(|(index, ids)| index.end_of_others(start, ids));
            match of_others.or_else(|| progress.end_of_unavailable(start)) {
                Some(end) => self.unread[partition].remove(start..end),
                None => return start,
            }
        }
    }

    fn examine(
        &mut self,
        mut span: Span,
        message: Option<Arc<Message>>,
        progress: &mut Progress,
        reading: &mut Reading<'_>,
    ) -> Result<(), Error> {
        let kind = if reading.role == Role::Subscriber { Kind::Topic } else { Kind::Queue };
        let is_meant =
            |it: &Arc<Message>| it.kind.is_none_or(|its| its == kind) && Some(it.origin) != reading.no_local;
        let Some(message) = message.filter(is_meant) else {
            progress.finish(span.offsets());
            return Ok(());
        };
        let is_indexed = progress.correlations.is_some() && self.correlation_ids().is_some();
        // So the backlog of a queue without consumers, such as one of dead letters, counts no markers. Neither do expiry and the index.
        let markers = span.start + 1..span.end;
        if !markers.is_empty()
            && (self.consumers.is_empty()
                || message.expires_ms.is_some()
                || is_indexed
                || progress.done.contains(markers.start))
        {
            span.end = markers.start;
            progress.finish(markers);
        }
        let matches = |it: &Selector| it.matches(&message, progress.delivery_count(span.start));
        let (is_wanted, steps) = self.selector.as_ref().map_or(Ok((true, 0)), matches)?;
        self.steps += steps;
        if !is_wanted && reading.role != Role::Queue {
            progress.finish(span.offsets());
            return Ok(());
        } else if message.is_expired(reading.now_ms) {
            progress.finish(span.offsets());
            *reading.expired += 1;
            return Ok(());
        } else if let Some(expires_ms) = message.expires_ms {
            progress.expire_later(span.start, expires_ms, reading.now_ms);
        }
        if let Some(index) = progress.correlations.as_mut().filter(|_| is_indexed) {
            index.add(span.start, message.correlation_id().as_deref().map(hash), reading.index_room);
        }
        if is_wanted && message.due_ms > reading.now_ms {
            self.delay(span, message.due_ms);
        } else if is_wanted {
            self.window_weight += message.weight();
            self.window
                .insert((Reverse(message.priority.min(9)), self.offsets_read), Candidate { span, message });
        }
        Ok(())
    }

    pub(crate) fn remove(&mut self, rank: Rank) -> Candidate {
        let candidate = self.window.remove(&rank).expect("the rank was found in the window");
        self.window_weight -= candidate.message.weight();
        candidate
    }

    /// For a window whose messages all wait for busy consumers: fetches what is aside for the others, and makes room for it and for
    /// further groups. Returns whether there is something new to read.
    pub(crate) fn make_way(
        &mut self,
        window_weight_max: usize,
        has_room: &mut dyn FnMut(LinkId) -> bool,
    ) -> bool {
        let has_returned = self.groups.bring_back(&mut self.unread, has_room);
        let (before, mut end) = (self.window_weight, Bound::Unbounded);
        while before > window_weight_max / 2
            && self.window_weight > window_weight_max / 4
            && let Some((&rank, last)) = self.window.range((Bound::Unbounded, end)).next_back()
        {
            end = Bound::Excluded(rank);
            if let Some(owner) = self.groups.owner(last.message.group).filter(|it| !has_room(*it)) {
                let span = self.remove(rank).span;
                self.groups.put_aside(owner, span);
            }
        }
        has_returned || self.window_weight < before
    }

    /// Empties the window, too, so that nothing overtakes the message while it is read.
    pub(crate) fn read_again(&mut self, span: Span) {
        if self.unread.get(span.partition).is_some_and(|unread| !unread.contains(span.start)) {
            self.window_weight = 0;
            for Candidate { span, .. } in std::mem::take(&mut self.window).into_values() {
                self.unread[span.partition].add(span.offsets());
            }
        }
        self.unread.get_mut(span.partition).into_iter().for_each(|unread| unread.add(span.offsets()));
    }

    pub(crate) fn delay(&mut self, mut span: Span, mut due_ms: i64) {
        if let Some((last_due_ms, last)) =
            self.last_delayed.filter(|_| self.delayed.len() >= DELAYED_EXACT_MAX)
            && last.partition == span.partition
            && (last.end..last.start + DELAYED_SPAN_MAX).contains(&span.start)
            && self.delayed.remove(&(last_due_ms, last.partition, last.start)).is_some()
        {
            (span.start, due_ms) = (last.start, due_ms.min(last_due_ms));
        }
        let end = self.delayed.entry((due_ms, span.partition, span.start)).or_insert(span.end);
        span.end = span.end.max(*end);
        (*end, self.last_delayed) = (span.end, Some((due_ms, span)));
    }

    /// Makes the messages unread that are due. Returns whether there were any, or whether the view has waited for this tick.
    pub(crate) fn tick(&mut self, now_ms: i64) -> bool {
        let count = self.delayed.len();
        while let Some((&(_, partition, start), &end)) =
            self.delayed.first_key_value().filter(|(key, _)| key.0 <= now_ms)
        {
            self.delayed.pop_first();
            self.read_again(Span { partition, start, end });
        }
        std::mem::take(&mut self.steps) > TICK_STEPS_MAX || self.delayed.len() < count
    }

    pub(crate) fn next_due_ms(&self) -> Option<i64> {
        self.delayed.first_key_value().map(|(key, _)| key.0)
    }

    /// Whether the view has read all that it can: up to the known ends, or until its window is no longer half empty.
    pub(crate) fn has_caught_up(&self, logs: &[Log], window_weight_max: usize) -> bool {
        let is_crowded = self.is_crowded(window_weight_max);
        let is_at_end = |(unread, log): (&Ranges, &Log)| {
            unread.from(0).is_none_or(|it| it.start >= log.end || is_crowded && it.end == i64::MAX)
        };
        self.window_weight > window_weight_max / 2 || self.unread.iter().zip(logs).all(is_at_end)
    }
}
