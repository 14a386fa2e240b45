//! Seeded runs of the machine with clients and brokers in memory. Commits fail, connections break, a topic is unavailable, and the
//! server stops or crashes.

mod full_queues;
mod groups;
mod outages;
mod rejections;
mod replies;
mod semantics;
mod stops;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::codec::{Fields, Value, Writer, codes};
use crate::frames::{AMQP_HEADER, Frame, Output};
use crate::message::{Header, Record, Stored};
use crate::{
    Commit, Condition, ConnectionId, Limits, Message, Need, Outages, Outgoing, Sending, Server, TopicFacts,
    Written,
};

type StoredRecord = (Option<Vec<u8>>, Vec<(Vec<u8>, Option<Vec<u8>>)>);

/// `None` in a log is a marker, or an aborted record.
#[derive(Default)]
struct Brokers {
    logs: BTreeMap<(Arc<str>, usize), Vec<Option<StoredRecord>>>,
    /// Of each topic, beyond the first.
    further_partitions: usize,
    state: BTreeMap<String, Vec<u8>>,
    /// The topic whose partitions have no leader.
    unavailable: Option<&'static str>,
}

impl Brokers {
    fn append(&mut self, Outgoing { topic, message, partition, .. }: &Outgoing) -> Written {
        let Record { value, headers, .. } = message.record(topic);
        let headers =
            headers.into_iter().map(|(key, value)| (key.to_vec(), value.map(|it| it.into_owned()))).collect();
        // Groups are spread as the keys of a Kafka producer would be.
        let by_key = message.group.map(|(hash, _)| hash as usize % (1 + self.further_partitions));
        let partition = by_key.or(*partition).unwrap();
        let log = self.logs.entry((topic.clone(), partition)).or_default();
        log.push(Some((value.map(<[u8]>::to_vec), headers)));
        (partition, log.len() as i64 - 1)
    }

    fn commit(&mut self, commit: Commit) -> Vec<Written> {
        let written = commit.sends.iter().map(|it| self.append(it)).collect();
        for topic in BTreeSet::from_iter(commit.sends.iter().map(|it| it.topic.clone())) {
            self.logs.entry((topic, 0)).or_default().push(None);
        }
        for (key, value) in commit.records {
            match value {
                Some(value) => self.state.insert(key, value),
                None => self.state.remove(&key),
            };
        }
        written
    }

    fn facts(&mut self, topic: &Arc<str>) -> TopicFacts {
        let has_leader = self.unavailable != Some(&**topic);
        let offsets =
            |at| has_leader.then_some(0..self.logs.entry((topic.clone(), at)).or_default().len() as i64);
        TopicFacts {
            topic: topic.clone(),
            id: [1; 16],
            is_created: false,
            is_retention_checked: true,
            partitions: (0..=self.further_partitions).map(offsets).collect(),
        }
    }

    fn numbers(&self, topic: &str) -> Vec<u32> {
        let values =
            self.logs.get(&(topic.into(), 0)).into_iter().flatten().flatten().flat_map(|(value, _)| value);
        values.map(|text| std::str::from_utf8(text).unwrap().parse().unwrap()).collect()
    }
}

const PRODUCER: u32 = 0;
const CONSUMER: u32 = 1;
const RELAY: u32 = 2;
const COORDINATOR: u32 = 3;
/// It is never acknowledged.
const POISON: u32 = 7;

/// Sends numbers to `in`, and relays them to `out` in transactions.
struct Client {
    id: ConnectionId,
    input: Output,
    next_delivery: u32,
    delivery_count: u32,
    /// By delivery id.
    sending: BTreeMap<u32, u32>,
    received: Vec<(u32, u32)>,
    transaction: Option<Vec<u8>>,
    is_asking: bool,
    /// The numbers in its commit that has no answer yet.
    committing: Vec<u32>,
    /// Of its last transaction.
    outcome: Option<u64>,
}

struct World {
    seed: u64,
    now_ms: i64,
    brokers: Brokers,
    server: Server,
    sendings: Vec<Sending>,
    commit: Option<Commit>,
    clients: Vec<Client>,
    next_number: u32,
    accepted: BTreeSet<u32>,
    seen: BTreeSet<u32>,
}

fn server(brokers: &Brokers) -> Server {
    let limits = Limits {
        has_logins: false,
        message_bytes: 1 << 20,
        held_bytes: 1 << 20,
        queue_messages: 1 << 30,
        deliveries: 4,
        destinations: 9,
    };
    Server::load(limits, String::new(), Box::new(String::new), &brokers.state).unwrap()
}

impl Client {
    fn new(server: &mut Server, selector: &str) -> Self {
        let mut input = Output::default();
        input.header(AMQP_HEADER);
        input.frame(0, codes::OPEN, &|it| _ = it.text("client"));
        input.frame(0, codes::BEGIN, &|it| _ = it.nulls(1).uint(0).uint(u32::MAX).uint(u32::MAX));
        for (handle, address) in [(PRODUCER, "in"), (RELAY, "out"), (COORDINATOR, "")] {
            let kind = if handle == COORDINATOR { codes::COORDINATOR } else { codes::TARGET };
            input.frame(0, codes::ATTACH, &|it| {
                _ = it
                    .text(address)
                    .uint(handle)
                    .flag(false)
                    .nulls(3)
                    .composite(kind, &|it| _ = it.text(address))
            });
        }
        let filter = |it: &mut Writer<'_>| {
            let mut described = [&[0, 0x80][..], &codes::SELECTOR.to_be_bytes()].concat();
            Writer::new(&mut described).text(selector);
            it.symbol("jms-selector").encoded(&described);
        };
        input.frame(0, codes::ATTACH, &|it| {
            it.text("c")
                .uint(CONSUMER)
                .flag(true)
                .nulls(2)
                .composite(codes::SOURCE, &|it| _ = it.text("in").nulls(6).map(&filter));
        });
        let id = server.connect(String::new());
        Self {
            id,
            input,
            next_delivery: 0,
            delivery_count: 0,
            sending: BTreeMap::new(),
            received: Vec::new(),
            transaction: None,
            is_asking: false,
            committing: Vec::new(),
            outcome: None,
        }
    }

    fn transfer(&mut self, handle: u32, sections: &dyn Fn(&mut Writer<'_>)) -> u32 {
        let (mut payload, delivery, transaction) =
            (Vec::new(), self.next_delivery, self.transaction.as_ref().filter(|_| handle == RELAY));
        sections(&mut Writer::new(&mut payload));
        let fields = |it: &mut Writer<'_>| {
            it.uint(handle).uint(delivery).nulls(5);
            transaction
                .iter()
                .for_each(|id| _ = it.composite(codes::TRANSACTIONAL_STATE, &|it| _ = it.binary(id)));
        };
        self.input.frame_with(0, codes::TRANSFER, &fields, &[&payload]);
        self.next_delivery += 1;
        delivery
    }

    fn send(&mut self, handle: u32, number: u32, delay_ms: u32) -> u32 {
        self.transfer(handle, &|it| {
            it.composite(codes::HEADER, &|it| _ = it.flag(true).ubyte((number % 3) as u8));
            it.descriptor(codes::APPLICATION_PROPERTIES)
                .map(&|it| _ = it.text("n").uint(number).text("AMQ_SCHEDULED_DELAY").uint(delay_ms));
            it.descriptor(codes::VALUE).text(&number.to_string());
        })
    }

    /// Takes the next step of its relay.
    fn relay(&mut self, is_rollback: bool) {
        let count = self.delivery_count;
        self.input.frame(0, codes::FLOW, &|it| {
            _ = it.nulls(1).uint(u32::MAX).nulls(2).uint(CONSUMER).uint(count).uint(3)
        });
        if self.is_asking || self.received.is_empty() {
            return;
        }
        self.is_asking = true;
        let Some(id) = self.transaction.clone() else {
            self.transfer(COORDINATOR, &|it| {
                _ = it.descriptor(codes::VALUE).composite(codes::DECLARE, &|_| {})
            });
            return;
        };
        for (delivery, number) in std::mem::take(&mut self.received) {
            let state = |it: &mut Writer<'_>| match number {
                POISON => _ = it.composite(codes::MODIFIED, &|it| _ = it.flag(true)),
                _ => {
                    _ = it.composite(codes::TRANSACTIONAL_STATE, &|it| {
                        crate::server::parts::accepted(it.binary(&id))
                    })
                }
            };
            self.input
                .frame(0, codes::DISPOSITION, &|it| state(it.flag(true).uint(delivery).nulls(1).flag(true)));
            if number != POISON {
                self.send(RELAY, number, 0);
                self.committing.push(number);
            }
        }
        self.transfer(COORDINATOR, &|it| {
            _ = it
                .descriptor(codes::VALUE)
                .composite(codes::DISCHARGE, &|it| _ = it.binary(&id).flag(is_rollback))
        });
    }
}

impl World {
    fn new(seed: u64) -> Self {
        let brokers = Brokers::default();
        let (server, sendings, clients, accepted, seen) =
            (server(&brokers), Vec::new(), Vec::new(), BTreeSet::new(), BTreeSet::new());
        Self {
            seed,
            now_ms: 1,
            brokers,
            server,
            sendings,
            commit: None,
            clients,
            next_number: 0,
            accepted,
            seen,
        }
    }

    fn below(&mut self, end: usize) -> usize {
        self.seed = self.seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.seed >> 33) as usize % end
    }

    fn step(&mut self, has_faults: bool) {
        while self.clients.len() < 3 {
            self.clients.push(Client::new(&mut self.server, ["n % 2 = 0", "n > 40", ""][self.clients.len()]));
        }
        let (at, is_fault) = (self.below(3), has_faults && self.below(5) == 0);
        self.server.set_time(self.now_ms);
        match self.below(12) {
            0 | 1 if has_faults => {
                let delay_ms = if self.below(9) == 0 { 500 } else { 0 };
                let delivery = self.clients[at].send(PRODUCER, self.next_number, delay_ms);
                self.clients[at].sending.insert(delivery, self.next_number);
                self.next_number += 1;
            }
            2 | 3 => self.clients[at].relay(is_fault),
            4 => {
                let results =
                    std::mem::take(&mut self.sendings).into_iter().map(|it| (self.brokers.append(&it.1), it));
                self.server.sent(results.map(|(written, it)| (it, Ok(written))).collect());
            }
            5 | 6 => match self.commit.take() {
                Some(commit) if is_fault && !commit.sends.is_empty() => {
                    self.server.committed(Err(Condition::InternalError.because("aborted"))).unwrap();
                }
                commit => commit
                    .into_iter()
                    .for_each(|it| self.server.committed(Ok(self.brokers.commit(it))).unwrap()),
            },
            7 => self.fetch(),
            8 if is_fault && self.below(6) == 0 => {
                if let Some(commit) = self.commit.take().filter(|_| self.below(2) == 0) {
                    self.brokers.commit(commit);
                }
                (self.server, self.sendings, self.clients) = (server(&self.brokers), Vec::new(), Vec::new());
            }
            9 if is_fault && self.below(3) == 0 => {
                self.clients.drain(at..).for_each(|it| self.server.disconnect(it.id))
            }
            10 => {
                self.now_ms += self.below(400) as i64;
                self.server.tick();
                for opening in self.server.take_openings() {
                    self.server.learn(&opening.name, self.brokers.facts(&opening.topic));
                }
                self.refresh();
            }
            11 if is_fault && self.below(20) == 0 => self.server.drain(),
            11 if is_fault || !has_faults => {
                let down = ["in", "out", "out"].get(self.below(9)).copied().filter(|_| has_faults);
                self.set_unavailable(down);
                self.exchange(at);
            }
            _ => self.exchange(at),
        }
        self.server.advance();
        self.sendings.extend(self.server.take_sendings());
        if self.commit.is_none() {
            self.commit = self.server.next_commit();
            assert!(!self.server.is_commit_blocked(), "no commit starts with an unavailable partition");
        }
        if self.server.is_stopping && self.server.is_drained() {
            self.restart();
        }
    }

    fn refresh(&mut self) {
        for position in self.server.positions() {
            self.server.refresh(&position.name, self.brokers.facts(&position.topic));
        }
    }

    fn set_unavailable(&mut self, topic: Option<&'static str>) {
        self.brokers.unavailable = topic;
        let mut outages = Outages::default();
        topic.into_iter().for_each(|it| outages.add(it, 0));
        self.server.set_outages(outages);
    }

    /// Stops a server that is drained. What its clients will repeat must not be stored.
    fn restart(&mut self) {
        self.server.stop();
        self.server.advance();
        while let Some(commit) = self.commit.take().or_else(|| self.server.next_commit()) {
            self.server.committed(Ok(self.brokers.commit(commit))).unwrap();
        }
        self.sendings.drain(..).for_each(|it| _ = self.brokers.append(&it.1));
        (0..self.clients.len()).for_each(|at| self.exchange(at));
        let [sent, out] = ["in", "out"].map(|topic| self.brokers.numbers(topic));
        for client in self.clients.drain(..) {
            assert!(client.sending.values().all(|it| self.accepted.contains(it) == sent.contains(it)));
            assert!(client.committing.iter().all(|it| !out.contains(it)), "a commit has no answer");
        }
        self.server = server(&self.brokers);
    }

    fn fetch(&mut self) {
        for place in self.server.next_read().into_iter().chain(self.server.watched()) {
            let count = if place.extent == crate::Extent::OneMessage { 1 } else { 1 + self.below(9) };
            let log = self.brokers.logs[&(place.topic.clone(), place.partition)]
                .iter()
                .zip(0..)
                .skip(place.offset as usize)
                .take(count);
            let message = |(record, offset): (&Option<StoredRecord>, i64)| {
                let (value, headers) = record.as_ref()?;
                let headers = headers
                    .iter()
                    .map(|(key, value)| -> Header<'_> { (key, value.as_deref().map(Into::into)) })
                    .collect();
                let record = Record { timestamp_ms: 0, key: None, value: value.as_deref(), headers };
                Some((
                    offset,
                    Message::of_record(
                        &record,
                        Stored { topic: &place.topic, partition: place.partition, offset },
                        false,
                    ),
                ))
            };
            let end = place.offset + log.clone().count() as i64;
            self.server.read(&place, log.filter_map(message).collect(), end);
        }
    }

    fn exchange(&mut self, at: usize) {
        let client = &mut self.clients[at];
        let mut input = client.input.take(0);
        while let (done, Some(Need::Opening(opening))) = self.server.receive(client.id, &input) {
            input.drain(..done);
            self.server.opened(client.id, &opening.name, Ok(self.brokers.facts(&opening.topic)));
        }
        let (output, is_last) = self.server.take_output(client.id);
        assert!(!is_last || self.server.is_stopping, "{:?}", self.server.take_notices());
        let mut rest = output.strip_prefix(AMQP_HEADER).unwrap_or(&output);
        while let Some(Frame { size, performative: Some(fields), mut payload, .. }) =
            Frame::read(rest, usize::MAX).unwrap()
        {
            rest = &rest[size..];
            let first = || fields.required_number(1).unwrap();
            match fields.descriptor {
                codes::DETACH => panic!("{:?}", self.server.take_notices()),
                codes::TRANSFER => {
                    let message = Message::parse(payload, 0).unwrap();
                    let count = Fields::of(Value::read(&mut payload).unwrap())
                        .unwrap()
                        .unwrap()
                        .required_number(4)
                        .unwrap();
                    let number = message.body().text().unwrap().parse().unwrap();
                    assert!(self.seen.insert(number) || count > 0, "{number} is repeated without a mark");
                    client.received.push((first(), number));
                    client.delivery_count += 1;
                }
                codes::DISPOSITION => match fields.inner(4).unwrap().unwrap() {
                    state if state.descriptor == codes::TRANSACTIONAL_STATE => {}
                    _ if client.sending.contains_key(&first()) => {
                        self.accepted.extend(
                            (first()..=fields.required_number(2).unwrap()).map(|it| client.sending[&it]),
                        );
                    }
                    state => {
                        let id =
                            state.binary(0).ok().flatten().filter(|_| state.descriptor == codes::DECLARED);
                        (client.transaction, client.is_asking) = (id.map(<[u8]>::to_vec), false);
                        (client.committing, client.outcome) = (Vec::new(), Some(state.descriptor));
                    }
                },
                _ => {}
            }
        }
    }
}

#[test]
fn every_accepted_message_is_relayed_once_or_is_a_dead_letter() {
    let mut relayed = 0;
    for seed in 0..std::env::var("MILENA_SEEDS").map_or(40, |it| it.parse().unwrap()) {
        let mut world = World::new(seed);
        (0..2500).for_each(|_| world.step(true));
        let is_empty = |world: &World| {
            // The backlog omits the messages of a running commit.
            let is_done = |it: &crate::SubscriptionReport| it.backlog == 0 && it.unacknowledged == 0;
            world.server.report().iter().any(|it| it.name == "in" && is_done(&it.subscriptions[0]))
        };
        for _ in 0..50 {
            (0..1000).for_each(|_| world.step(false));
            if is_empty(&world) {
                break;
            }
        }
        let [mut sent, out, dead] = ["in", "out", "dlq.in"].map(|topic| world.brokers.numbers(topic));
        assert!(world.accepted.iter().all(|it| sent.contains(it)) && !out.contains(&POISON), "seed {seed}");
        relayed += out.len();
        let mut finished = [out, dead].concat();
        (_, _) = (finished.sort_unstable(), sent.sort_unstable());
        assert_eq!(finished, sent, "seed {seed}");
        assert!(is_empty(&world), "seed {seed}");
    }
    assert!(relayed > 1000, "most messages pass");
}

#[test]
fn a_record_returns_its_message_unchanged() {
    let bodies: [&dyn Fn(&mut Writer<'_>); 6] = [
        &|_| {},
        &|it| _ = it.descriptor(codes::VALUE).nulls(1),
        &|it| _ = it.descriptor(codes::VALUE).text("größe"),
        &|it| _ = it.descriptor(codes::VALUE).binary(b"\xff"),
        &|it| _ = it.descriptor(codes::DATA).binary(b"a").descriptor(codes::DATA).binary(&[0; 300]),
        &|it| _ = it.descriptor(codes::VALUE).map(&|it| _ = it.text("a").ulong(1)),
    ];
    for body in bodies {
        let mut bytes = Vec::new();
        body(Writer::new(&mut bytes).composite(codes::PROPERTIES, &|it| _ = it.ulong(7)));
        Writer::new(&mut bytes).descriptor(codes::FOOTER).map(&|it| _ = it.symbol("sum").uint(1));
        let (message, at) =
            (Message::parse(&bytes, 5).unwrap(), Stored { topic: "t", partition: 0, offset: 0 });
        assert_eq!(Message::of_record(&message.record("t"), at, false).sections(), bytes);
    }
}
