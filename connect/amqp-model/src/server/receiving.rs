//! Messages from producers: their frames, and their way to the brokers.

use std::sync::Arc;

use super::Server;
use super::admitting::WaitingRoom;
use super::budget::Charge;
use super::parts::{Channel, ConnectionId, LinkFlow, Outgoing, Right, Stop, Target, Ticket, accepted, id_in};
use crate::address::{self, Kind};
use crate::codec::{Fields, Writer, codes};
use crate::error::{Condition, Error, malformed};
use crate::message::{Message, field};
use crate::store::{DestinationId, LinkId, Slot};

/// With so many of its bytes on their way to the brokers, a connection is not read.
const CONNECTION_BYTES_MAX: usize = 16 << 20;
/// With so many bytes of all connections on their way, only those without any are read.
const SENDING_BYTES_MAX: usize = 64 << 20;

pub(super) struct Producer {
    pub(super) channel: Channel,
    pub(super) handle: u32,
    pub(super) target: Target,
    delivery_count: u32,
    pub(super) credit: u32,
    /// Whether it has been told that it has no credit. Messages that were already in transit are still accepted.
    pub(super) is_paused: bool,
    /// Messages that are not answered yet.
    pub(super) under_way: u32,
    /// Above 0 if one of its last messages came before the answer to the one before.
    pipelining: u8,
    incoming: Option<Incoming>,
    pub(super) waiting: WaitingRoom,
}

/// A message of which frames are missing.
struct Incoming {
    head: Head,
    bytes: Vec<u8>,
    charge: Charge,
}

/// What the frames of a message say about it.
#[derive(Clone, Copy)]
struct Head {
    delivery: u32,
    is_settled: bool,
    transaction: Option<u64>,
}

/// A message outside a transaction.
pub type Sending = (Ticket, Outgoing);

/// The partition and the offset of a record; -1 if the offset is not known.
pub type Written = (usize, i64);

#[derive(Default)]
pub(super) struct Sendings {
    waiting: Vec<Sending>,
    /// Whether the producer of one of them waits for its answer.
    is_urgent: bool,
    pub(super) weight: usize,
}

impl Producer {
    pub(super) fn new(channel: Channel, handle: u32, target: Target, delivery_count: u32) -> Self {
        Self {
            channel,
            handle,
            target,
            delivery_count,
            credit: 0,
            is_paused: false,
            under_way: 0,
            pipelining: 0,
            incoming: None,
            waiting: WaitingRoom::new(),
        }
    }

    pub(super) fn flow(&self) -> LinkFlow {
        LinkFlow {
            handle: self.handle,
            delivery_count: self.delivery_count,
            credit: if self.is_paused { 0 } else { self.credit },
            is_drained: false,
        }
    }
}

impl Server {
    pub(super) fn transfer(
        &mut self,
        channel: Channel,
        transfer: &Fields<'_>,
        payload: &[u8],
    ) -> Result<(), Stop> {
        let link = self.link(channel, transfer.required_number(0)?)?;
        let state = transfer.inner(7)?.filter(|it| it.descriptor == codes::TRANSACTIONAL_STATE);
        let named = state.map(|it| id_in(&it)).transpose();
        let earlier = link.and_then(|it| self.producers.get(&it)?.incoming.as_ref()?.head.transaction);
        let transaction = named.as_ref().ok().copied().flatten().or(earlier);
        let taken = match (link, named) {
            (None, _) => Err(Condition::IllegalState.because("the producer of a message was closed").into()),
            (_, Err(error)) => Err(error.into()),
            (Some(link), Ok(_)) => self.take_frame(link, transaction, transfer, payload),
        };
        match taken {
            Err(Stop::Close(error)) => {
                // A client may have sent without waiting, and must not commit only a part.
                if let Some(transaction) = self.transaction(channel, transaction) {
                    transaction.failure.get_or_insert_with(|| error.clone());
                }
                link.into_iter().for_each(|link| self.fail_link(link, &error));
            }
            other => other?,
        }
        self.session(channel).into_iter().for_each(|it| it.next_incoming = it.next_incoming.wrapping_add(1));
        Ok(())
    }

    /// An error ends the link. If the frame has to wait, all is as before.
    fn take_frame(
        &mut self,
        link: LinkId,
        transaction: Option<u64>,
        transfer: &Fields<'_>,
        payload: &[u8],
    ) -> Result<(), Stop> {
        let producer = self
            .producers
            .get_mut(&link)
            .ok_or_else(|| Condition::IllegalState.because("a consumer has sent a message"))?;
        if producer.credit == 0 {
            return Err(Condition::TransferLimitExceeded
                .because("a producer has sent a message without credit")
                .into());
        }
        let (has_more, is_aborted, mut incoming) =
            (transfer.flag(5)?, transfer.flag(9)?, producer.incoming.take());
        let mut head = match &incoming {
            Some(incoming) => incoming.head,
            None => Head { delivery: transfer.required_number(1)?, is_settled: false, transaction: None },
        };
        head.is_settled |= transfer.flag(4)?;
        head.transaction = transaction;
        let earlier = incoming.as_ref().map_or(0, |it| it.bytes.len());
        if earlier + payload.len() > self.limits.message_bytes {
            let text = format!(
                "a message has more than {} bytes, the message.bytes.max of the server",
                self.limits.message_bytes
            );
            return Err(Condition::MessageSizeExceeded.because(text).into());
        }
        if has_more || incoming.is_some() {
            let incoming = incoming.get_or_insert_with(|| Incoming {
                head,
                bytes: Vec::new(),
                charge: self.budget.charge(),
            });
            incoming.charge.add(payload.len())?;
            incoming.bytes.extend_from_slice(payload);
            incoming.head = head;
        }
        let (channel, target) = (producer.channel, producer.target);
        if has_more && !is_aborted {
            producer.incoming = incoming;
            self.transaction(channel, transaction).map(|it| it.incomplete.insert(link));
            return Ok(());
        }
        let bytes = incoming.as_ref().map_or(payload, |it| &it.bytes);
        let routed = match (!is_aborted).then(|| self.route(channel, target, bytes)) {
            Some(Err(Stop::Need(need))) => {
                incoming.iter_mut().for_each(|it| it.bytes.truncate(earlier));
                self.producers.get_mut(&link).into_iter().for_each(|it| it.incoming = incoming.take());
                return Err(Stop::Need(need));
            }
            Some(Err(Stop::Close(error))) => Some(Err(error)),
            Some(Ok(outgoing)) => Some(Ok(outgoing)),
            None => None,
        };
        self.transaction(channel, transaction.filter(|_| incoming.is_some()))
            .map(|it| it.incomplete.remove(&link));
        self.connections.get_mut(&channel.connection).into_iter().for_each(|it| it.answer = None);
        if let Some(producer) = self.producers.get_mut(&link) {
            producer.pipelining =
                if producer.under_way > 0 { 8 } else { producer.pipelining.saturating_sub(1) };
            (producer.credit, producer.under_way) = (producer.credit - 1, producer.under_way + 1);
            producer.delivery_count = producer.delivery_count.wrapping_add(1);
        }
        let ticket = Ticket {
            connection: channel.connection,
            link,
            delivery: (!head.is_settled && !is_aborted).then_some(head.delivery),
        };
        match (routed, head.transaction) {
            (None, _) => self.answer(ticket, Ok(())),
            (Some(Ok(command)), _) if target == Target::Coordinator => {
                self.coordinate(channel, ticket, &command.message)
            }
            (Some(outgoing), Some(transaction)) => {
                let must_wait =
                    target == Target::Any && outgoing.as_ref().is_ok_and(|it| !self.has_room_for(it));
                self.send_within(channel, transaction, ticket, outgoing, must_wait);
            }
            (Some(Err(error)), None) => self.answer(ticket, Err(error)),
            (Some(Ok(outgoing)), None) if target == Target::Any => self.send_or_wait(ticket, outgoing),
            (Some(Ok(outgoing)), None) => self.send(ticket, outgoing),
        }
        Ok(())
    }

    fn route(&mut self, channel: Channel, target: Target, bytes: &[u8]) -> Result<Outgoing, Stop> {
        let mut message = Message::parse(bytes, self.now_ms)?;
        let (id, said) = match target {
            Target::Coordinator => return Ok(self.outgoing(DestinationId::default(), message)),
            Target::Fixed(id, said) => {
                let unready = self.destinations.get(&id).filter(|it| !it.is_open || !it.keeps_messages());
                let id = match unready.map(|it| it.name.clone()) {
                    Some(name) => self.resolve(channel.connection, &name, Right::Write)?,
                    None => id,
                };
                (id, said)
            }
            Target::Any => {
                let to = message
                    .property(field::TO)
                    .text()
                    .ok_or_else(|| malformed("neither the message nor its link has an address"))?;
                let (name, prefixed) = address::split(to);
                let said = message
                    .annotations()
                    .find(|(key, _)| *key == "x-opt-jms-dest")
                    .and_then(|it| it.1.integer());
                let said = said.map(|it| if it % 2 == 0 { Kind::Queue } else { Kind::Topic });
                (self.resolve(channel.connection, name, Right::Write)?, said.or(prefixed))
            }
        };
        message.check_properties()?;
        let said = said.or_else(|| message.routing_type());
        // Without a kind, a message for a queue is also for the subscribers, whichever came first.
        message.kind = Some(self.use_as(id, said)?).filter(|kind| said.is_some() || *kind == Kind::Topic);
        message.origin = address::hash(&self.connections[&channel.connection].container);
        Ok(self.outgoing(id, message))
    }

    /// A queue keeps the order of each session and of each group, which only one partition can do. A topic is spread for Kafka's
    /// consumers: by group, and otherwise by client id.
    pub(super) fn outgoing(&self, id: DestinationId, message: Message) -> Outgoing {
        let destination = self.destinations.get(&id);
        let (topic, topic_id) =
            destination.map(|it| (it.record.topic.clone(), it.record.topic_id)).unwrap_or_default();
        let lane = match message.kind {
            Some(Kind::Topic) => message.group.is_none().then_some(message.origin as usize),
            Some(Kind::Queue) | None => Some(0),
        };
        let partition = lane.and_then(|lane| lane.checked_rem(destination?.logs.len()));
        Outgoing { topic, partition, message: Arc::new(message), destination: id, topic_id }
    }

    pub(super) fn send(&mut self, ticket: Ticket, outgoing: Outgoing) {
        match self.destinations.get_mut(&outgoing.destination).filter(|it| it.owner.is_none()) {
            None => {
                let kept =
                    self.room_in_memory(outgoing.message.weight()).map(|()| self.keep_in_memory(outgoing));
                self.answer(ticket, kept);
            }
            Some(destination) => {
                destination.sent += 1;
                outgoing.partition.into_iter().for_each(|at| destination.logs[at].sent_ms = self.now_ms);
                let weight = outgoing.message.weight();
                self.sendings.weight += weight;
                self.connections
                    .get_mut(&ticket.connection)
                    .into_iter()
                    .for_each(|it| it.sending_weight += weight);
                self.sendings.is_urgent |=
                    self.producers.get(&ticket.link).is_none_or(|it| it.pipelining == 0 || it.credit == 0);
                self.sendings.waiting.push((ticket, outgoing));
            }
        }
    }

    /// Adds a message to a temporary destination, if that still exists.
    pub(super) fn keep_in_memory(&mut self, Outgoing { destination: id, message, .. }: Outgoing) {
        if let Some(destination) = self.destinations.get_mut(&id) {
            let log = &mut destination.logs[0];
            self.upkeep.temporary_weight += message.weight();
            log.put(log.end, Slot { end: log.end + 1, message: Some(message) });
            destination.accepted += 1;
            self.stir(id);
        }
    }

    /// The messages for the brokers, in their order.
    pub fn take_sendings(&mut self) -> Vec<Sending> {
        self.sendings.is_urgent = false;
        std::mem::take(&mut self.sendings.waiting)
    }

    /// `None` if there are no messages for the brokers. Otherwise whether a producer waits for one; if not, they can wait for more.
    pub fn has_urgent_sendings(&self) -> Option<bool> {
        (!self.sendings.waiting.is_empty()).then_some(self.sendings.is_urgent)
    }

    /// Whether the brokers are so far behind that no frames of this connection should be read.
    pub fn is_full(&self, id: ConnectionId) -> bool {
        let own = self.connections.get(&id).map_or(0, |it| it.sending_weight);
        own > CONNECTION_BYTES_MAX || own > 0 && self.sendings.weight > SENDING_BYTES_MAX
    }

    /// The brokers have answered for messages of [`Self::take_sendings`].
    pub fn sent(&mut self, results: Vec<(Sending, Result<Written, Error>)>) {
        // One frame accepts a run of deliveries.
        let mut run: Option<(Ticket, u32)> = None;
        for ((ticket, outgoing), result) in results {
            let weight = outgoing.message.weight();
            self.sendings.weight -= weight;
            self.connections
                .get_mut(&ticket.connection)
                .into_iter()
                .for_each(|it| it.sending_weight -= weight);
            self.destinations.get_mut(&outgoing.destination).into_iter().for_each(|it| it.answered += 1);
            self.stir(outgoing.destination);
            let continues = |(first, count): &mut (Ticket, u32)| {
                first.link == ticket.link
                    && first.delivery.map(|it| it.wrapping_add(*count)) == ticket.delivery
            };
            if let Some((first, count)) = run.take_if(|run| result.is_err() || !continues(run)) {
                self.answer_with(first, count, &accepted);
            }
            match result {
                Ok(written) => {
                    run.get_or_insert((ticket, 0)).1 += 1;
                    if self.note_written(&outgoing, written) {
                        self.cache(
                            outgoing.destination,
                            written.0,
                            vec![(written.1, Slot { end: written.1 + 1, message: Some(outgoing.message) })],
                        );
                    }
                }
                Err(error) => self.answer(ticket, Err(error)),
            }
        }
        run.into_iter().for_each(|(first, count)| self.answer_with(first, count, &accepted));
    }

    /// Returns whether a view waits for the record, or will soon, so that it need not be fetched.
    pub(super) fn note_written(&mut self, outgoing: &Outgoing, (partition, offset): Written) -> bool {
        let destination = self
            .destinations
            .get_mut(&outgoing.destination)
            .filter(|it| it.record.topic_id == outgoing.topic_id);
        let Some(destination) = destination else { return false };
        destination.accepted += 1;
        let Some(log) = destination.logs.get_mut(partition) else { return false };
        log.reaches(offset + 1);
        log.sent_ms = self.now_ms;
        offset >= 0
            && log.at(offset).is_none()
            && destination.subscriptions.iter().any(|id| self.subscriptions[id].consumers().next().is_some())
    }

    pub(super) fn answer(&mut self, ticket: Ticket, result: Result<(), Error>) {
        match result {
            Ok(()) => self.answer_with(ticket, 1, &accepted),
            Err(error) if !self.producers.contains_key(&ticket.link) => {
                self.notice_once(format!("a message is rejected after its producer has ended: {error}"));
            }
            // Nothing else would tell a client that waits for no answers.
            Err(error) if ticket.delivery.is_none() => self.fail_link(ticket.link, &error),
            Err(error) => {
                let connection = self.producers.get(&ticket.link).map(|it| it.channel.connection);
                connection.into_iter().for_each(|it| self.note(it, "a message is rejected", &error));
                self.answer_with(ticket, 1, &|state| {
                    _ = state.composite(codes::REJECTED, &|it| _ = it.error(Some(&error)))
                });
            }
        }
    }

    /// Settles `count` deliveries, of which the ticket names the first.
    pub(super) fn answer_with(&mut self, ticket: Ticket, count: u32, state: &dyn Fn(&mut Writer<'_>)) {
        let Some(producer) = self.producers.get_mut(&ticket.link) else { return };
        producer.under_way -= count;
        if let (Some(first), channel) = (ticket.delivery, producer.channel) {
            self.write(channel, codes::DISPOSITION, &|it| {
                state(it.flag(true).uint(first).uint(first.wrapping_add(count - 1)).flag(true))
            });
        }
        self.grant(ticket.link);
    }
}
