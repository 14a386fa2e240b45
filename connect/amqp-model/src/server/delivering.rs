//! Messages on their way to consumers. Consumers take turns, and a group stays with one of them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::Arc;

use super::Server;
use super::parts::{Channel, Connection, ConnectionId, LinkFlow, OUTPUT_BYTES_MAX, Partial};
use crate::codec::codes;
use crate::error::Condition;
use crate::message::Message;
use crate::store::{Candidate, LinkId, Reading, Role, Span, SubscriptionId, View};

/// All windows together, unless each has only one message.
const WINDOWS_BYTES_MAX: usize = 128 << 20;
const WINDOW_BYTES_MAX: usize = 4 << 20;
const UNSETTLED_MAX: usize = 500_000;
/// More than the fields of a `transfer` and the header of a message need.
const FRAME_OVERHEAD_BYTES: usize = 96;
/// A drain is answered if its view has read nothing for so long.
const STALL_MS: i64 = 5000;
/// A consumer may wait for a whole batch before it acknowledges.
const TRIAL_MS: i64 = 30_000;

pub(super) struct Consumer {
    pub(super) channel: Channel,
    pub(super) handle: u32,
    pub(super) subscription: SubscriptionId,
    /// Whether a message is done as soon as it is sent.
    is_settled: bool,
    pub(super) delivery_count: u32,
    pub(super) credit: u32,
    /// Since when the client wants to know whether there is more, and how many sends of the destination must be answered first.
    pub(super) drain: Option<(i64, u64)>,
    pub(super) unsettled: usize,
    /// The messages that it has called undeliverable here.
    pub(super) refused: BTreeSet<(usize, i64)>,
    /// The messages that it has released.
    pub(super) released: BTreeSet<(usize, i64)>,
    /// Whether it has settled a message in a transaction.
    pub(super) is_transacted: bool,
    /// A message in its last delivery, and until when no other one follows it. So a bad message takes no good one of its batch to the dead letters.
    pub(super) trial: Option<(Span, i64)>,
}

impl Consumer {
    pub(super) fn new(channel: Channel, handle: u32, subscription: SubscriptionId, is_settled: bool) -> Self {
        Self {
            channel,
            handle,
            subscription,
            is_settled,
            delivery_count: 0,
            credit: 0,
            drain: None,
            unsettled: 0,
            refused: BTreeSet::new(),
            released: BTreeSet::new(),
            is_transacted: false,
            trial: None,
        }
    }

    pub(super) fn flow(&self) -> LinkFlow {
        LinkFlow {
            handle: self.handle,
            delivery_count: self.delivery_count,
            credit: self.credit,
            is_drained: false,
        }
    }

    /// Whether it can take a message now.
    fn is_ready(&self, connections: &mut BTreeMap<ConnectionId, Box<Connection>>) -> bool {
        self.credit > 0
            && self.unsettled < UNSETTLED_MAX
            && self.trial.is_none()
            && self.has_room(connections)
    }

    /// Whether its session can take a frame now.
    fn has_room(&self, connections: &mut BTreeMap<ConnectionId, Box<Connection>>) -> bool {
        let Some(connection) = connections.get_mut(&self.channel.connection) else { return false };
        connection.is_congested |= connection.output.len() >= OUTPUT_BYTES_MAX;
        let session = connection.sessions.get(&self.channel.number);
        !connection.is_congested && session.is_some_and(|it| it.client_window > 0 && it.partial.is_none())
    }
}

/// What becomes of a message in a window.
enum Turn {
    Of(LinkId),
    /// Its consumer is busy, and others are not.
    Later,
    /// Earlier messages are aside for the consumer of its group.
    Behind(LinkId),
    /// All consumers are busy.
    Nobody,
    /// All consumers have refused it.
    Never,
}

impl Server {
    /// Reads and delivers until the consumers of a subscription are served, or something is missing.
    pub(super) fn deliver(&mut self, id: SubscriptionId) {
        let Some(subscription) = self.subscriptions.get_mut(&id) else { return };
        match subscription.is_stored {
            true => _ = self.commits.changed.insert(id),
            false => subscription.partitions.iter_mut().for_each(|it| it.forget_changes()),
        }
        let window_weight_max =
            WINDOW_BYTES_MAX.min(WINDOWS_BYTES_MAX / self.upkeep.views.max(self.consumers.len()).max(1));
        for at in 0..if self.is_paused { 0 } else { subscription.views.len() } {
            while self.fill(id, at, window_weight_max) && self.empty_window(id, at, window_weight_max) {}
            self.answer_drains(id, at, window_weight_max);
        }
    }

    /// Returns whether the view is still there.
    fn fill(&mut self, id: SubscriptionId, at: usize, window_weight_max: usize) -> bool {
        let Some(subscription) = self.subscriptions.get_mut(&id) else { return false };
        let Some(destination) = self.destinations.get_mut(&subscription.destination) else { return false };
        let is_needed = |view: &&mut View| view.selector.is_none() || !view.consumers.is_empty();
        let Some(view) = subscription.views.get_mut(at).filter(is_needed) else { return false };
        let mut missed = Vec::new();
        let mut reading = Reading {
            role: subscription.role,
            no_local: subscription.definition.no_local,
            window_weight_max,
            now_ms: self.now_ms,
            expired: &mut subscription.counts.expired,
            index_room: &mut self.upkeep.index_room,
            miss: &mut |partition, offset, extent| missed.push((partition, offset, extent)),
        };
        if let Err(error) = view.fill(&destination.logs, &mut subscription.partitions, &mut reading) {
            view.consumers.clone().into_iter().for_each(|link| self.fail_link(link, &error));
            return false;
        }
        for (partition, offset, extent) in missed {
            self.reads.want(subscription.destination, destination, partition, offset, extent);
        }
        true
    }

    /// Returns whether the view should read again.
    fn empty_window(&mut self, id: SubscriptionId, at: usize, window_weight_max: usize) -> bool {
        let (mut after, mut has_changed) = (Bound::Unbounded, false);
        loop {
            let Some(subscription) = self.subscriptions.get_mut(&id) else { return false };
            let (is_browser, buries) = (subscription.role == Role::Browser, subscription.buries());
            let view = &mut subscription.views[at];
            let Some((&rank, &Candidate { span, ref message })) =
                view.window.range((after, Bound::Unbounded)).next()
            else {
                let has_room = &mut |link| self.consumers[&link].is_ready(&mut self.connections);
                return view.make_way(window_weight_max, has_room) || has_changed;
            };
            after = Bound::Excluded(rank);
            let (progress, group) = (&mut subscription.partitions[span.partition], message.group);
            if progress.end_of_unavailable(span.start).is_some() {
                view.remove(rank);
            } else if message.is_expired(self.now_ms) {
                view.remove(rank);
                progress.finish(span.offsets());
                subscription.counts.expired += 1;
            } else if buries && progress.failures(span.start) >= self.limits.deliveries {
                let message = view.remove(rank).message;
                self.bury(id, at, span, &message);
            } else {
                match choose(
                    view,
                    span,
                    group.filter(|_| !is_browser),
                    &self.consumers,
                    &mut self.connections,
                ) {
                    Turn::Nobody => return has_changed,
                    Turn::Later => continue,
                    Turn::Behind(owner) => {
                        view.remove(rank);
                        view.groups.put_aside(owner, span);
                    }
                    Turn::Never => {
                        view.remove(rank);
                        view.parked.push(span);
                    }
                    Turn::Of(link) => {
                        let message = view.remove(rank).message;
                        self.hand_over(link, span, message);
                    }
                }
            }
            has_changed = true;
        }
    }

    fn hand_over(&mut self, link: LinkId, span: Span, message: Arc<Message>) {
        let Some(consumer) = self.consumers.get_mut(&link) else { return };
        let Some(subscription) = self.subscriptions.get_mut(&consumer.subscription) else { return };
        let Some(connection) = self.connections.get_mut(&consumer.channel.connection) else { return };
        let buries = subscription.buries();
        let (progress, Channel { number, .. }) =
            (&mut subscription.partitions[span.partition], consumer.channel);
        let mut header = Vec::with_capacity(32);
        message.write_header(progress.delivery_count(span.start), &mut header);
        let failures = progress.failures(span.start);
        if failures > 0 && failures == self.limits.deliveries - 1 && !consumer.is_settled && buries {
            consumer.trial = Some((span, self.now_ms + TRIAL_MS));
        }
        if progress.take(span.offsets()) && subscription.is_stored {
            self.commits.hold(consumer.channel.connection, &mut connection.output);
        }
        self.commits.is_urgent |= subscription.is_stored && progress.position().bound > progress.stored.bound;
        connection.has_settled |= subscription.is_stored;
        subscription.counts.delivered += 1;
        (consumer.credit, consumer.delivery_count) =
            (consumer.credit - 1, consumer.delivery_count.wrapping_add(1));
        let Some(session) = connection.sessions.get_mut(&number) else { return };
        let delivery = session.next_delivery;
        session.next_delivery = delivery.wrapping_add(1);
        if consumer.is_settled {
            progress.finish(span.offsets());
            subscription.counts.acknowledged += 1;
        } else {
            session.unsettled.insert(delivery, (link, span));
            consumer.unsettled += 1;
        }
        let bytes_sent = message.sections().len().min(connection.frame_bytes_max - FRAME_OVERHEAD_BYTES);
        let has_more = bytes_sent < message.sections().len();
        let fields = |it: &mut crate::codec::Writer<'_>| {
            it.uint(consumer.handle)
                .uint(delivery)
                .binary(&delivery.to_be_bytes())
                .uint(0)
                .flag(consumer.is_settled)
                .flag(has_more);
        };
        connection.output.frame_with(
            number,
            codes::TRANSFER,
            &fields,
            &[&header, &message.sections()[..bytes_sent]],
        );
        (session.next_outgoing, session.client_window) =
            (session.next_outgoing.wrapping_add(1), session.client_window - 1);
        session.partial = has_more.then_some(Partial { handle: consumer.handle, message, bytes_sent });
        connection.continue_delivery(number);
        self.woken.insert(consumer.channel.connection);
    }

    /// Tells consumers that there is nothing more, once that is known.
    fn answer_drains(&mut self, id: SubscriptionId, at: usize, window_weight_max: usize) {
        let Some((subscription, view)) =
            self.subscriptions.get(&id).and_then(|it| Some((it, it.views.get(at)?)))
        else {
            return;
        };
        let (destination, mut answers) = (&self.destinations[&subscription.destination], Vec::new());
        for link in &view.consumers {
            let Some((consumer, (since_ms, sent))) =
                self.consumers.get(link).and_then(|it| Some((it, it.drain?)))
            else {
                continue;
            };
            let is_known =
                destination.answered >= sent && view.has_caught_up(&destination.logs, window_weight_max);
            let is_stalled = self.now_ms - since_ms.max(view.advanced_ms) > STALL_MS;
            if (consumer.credit == 0 || is_known || is_stalled) && consumer.has_room(&mut self.connections) {
                answers.push((*link, subscription.role == Role::Browser && !is_known && consumer.credit > 0));
            }
        }
        for (link, is_incomplete) in answers {
            if is_incomplete {
                let text = "the queue cannot be read to its end: its brokers do not respond, or a transaction is open there";
                self.fail_link(link, &Condition::InternalError.because(text));
            } else if let Some(consumer) = self.consumers.get_mut(&link) {
                consumer.delivery_count = consumer.delivery_count.wrapping_add(consumer.credit);
                (consumer.credit, consumer.drain) = (0, None);
                let (channel, flow) = (consumer.channel, LinkFlow { is_drained: true, ..consumer.flow() });
                self.write_flow(channel, Some(flow));
            }
        }
    }
}

fn choose(
    view: &mut View,
    span: Span,
    group: Option<(u64, bool)>,
    consumers: &BTreeMap<LinkId, Consumer>,
    connections: &mut BTreeMap<ConnectionId, Box<Connection>>,
) -> Turn {
    let owner = view.groups.owner(group);
    let is_unwanted = |link: &LinkId| consumers[link].refused.contains(&(span.partition, span.start));
    let (mut turn, owner) = (Turn::Nobody, owner.filter(|it| !is_unwanted(it)));
    for (at, link) in view.consumers.iter().enumerate() {
        if !consumers[link].is_ready(connections) {
            continue;
        }
        if let Some(owner) = owner.filter(|owner| view.groups.is_behind(*owner, span)) {
            return Turn::Behind(owner);
        }
        if is_unwanted(link) || owner.is_some_and(|owner| owner != *link) {
            turn = Turn::Later;
            continue;
        }
        let link = *link;
        // Otherwise one consumer could get all new groups.
        if owner.is_none() {
            view.consumers.rotate_left(at + 1);
        }
        group.into_iter().for_each(|group| view.groups.assign(group, link));
        return Turn::Of(link);
    }
    if matches!(turn, Turn::Later) && view.consumers.iter().all(is_unwanted) { Turn::Never } else { turn }
}

impl Connection {
    /// Writes further frames of a large message, as far as there is room.
    pub(super) fn continue_delivery(&mut self, channel: u16) {
        let Some(session) = self.sessions.get_mut(&channel) else { return };
        while let Some(partial) = session.partial.as_mut().filter(|_| session.client_window > 0) {
            if self.output.len() >= OUTPUT_BYTES_MAX {
                self.is_congested = true;
                return;
            }
            let rest = &partial.message.sections()[partial.bytes_sent..];
            let (part, rest) = rest.split_at(rest.len().min(self.frame_bytes_max - FRAME_OVERHEAD_BYTES));
            let has_more = !rest.is_empty();
            self.output.frame_with(
                channel,
                codes::TRANSFER,
                &|it| _ = it.uint(partial.handle).nulls(4).flag(has_more),
                &[part],
            );
            partial.bytes_sent += part.len();
            (session.next_outgoing, session.client_window) =
                (session.next_outgoing.wrapping_add(1), session.client_window - 1);
            session.partial.take_if(|_| !has_more);
        }
    }
}
