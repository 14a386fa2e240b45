//! Brokers and a controller with seeded load, lost and late messages, dead brokers and new controllers.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use types::{BrokerEpoch, NodeId, Offset, Uuid};

use super::{Admission, Cluster, Direction, Leases, Lessee, Lessor, PartitionSize, Report, Shares, Ticket};
use crate::change_test::change;
use crate::{Action, Teams};

const RATE: usize = 10_000_000;
const STORAGE: i64 = 150_000_000;
const BATCH_MAX: u64 = 60_000;
const STEP: Duration = Duration::from_millis(5);
/// The steps in ten seconds.
const WINDOW: usize = 2_000;

#[derive(Default)]
struct Broker {
    epoch: i64,
    is_dead: bool,
    is_fenced: bool,
    shares: Shares,
    lessee: Lessee,
    report_at: Duration,
    /// The report in progress, its response if that is not lost, and when the call ends.
    call: Option<(Report, Option<Leases>, Duration)>,
    /// The batch that waits, and the bytes that its client could have sent by now.
    batch: Option<(Option<Ticket>, usize)>,
    backlog: usize,
    /// Bytes per step.
    demand: usize,
}

struct World {
    seed: u64,
    now: Duration,
    teams: Teams,
    lessor: Lessor,
    has_controller: bool,
    offset: i64,
    unfenced: BTreeMap<NodeId, BrokerEpoch>,
    /// Of a thousand messages.
    lost: u64,
    brokers: Vec<Broker>,
    /// One partition for each broker, which the next unfenced broker leads while that one is fenced.
    sizes: Vec<i64>,
    late: Vec<Report>,
    written: VecDeque<usize>,
    rejected: usize,
}

impl World {
    fn new(seed: u64, limit: &str) -> Self {
        let teams = Teams::default().changed(&[change("t", Action::Create, &format!("prefix=t. {limit}"))]);
        let count = 1 + seed as usize % 5;
        let mut world = Self {
            seed,
            now: Duration::ZERO,
            teams: teams.unwrap(),
            lessor: Lessor::default(),
            has_controller: true,
            offset: 0,
            unfenced: BTreeMap::new(),
            lost: 0,
            brokers: (0..count).map(|_| Broker::default()).collect(),
            sizes: vec![0; count],
            late: Vec::new(),
            written: VecDeque::new(),
            rejected: 0,
        };
        (0..count).for_each(|id| world.start(id));
        world
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.seed = self.seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.seed >> 33) % bound
    }

    fn start(&mut self, id: usize) {
        let Broker { epoch, demand, .. } = self.brokers[id];
        let mut broker = Broker { epoch: epoch + 1, demand, ..Broker::default() };
        broker.shares.set_limits(self.teams.limits("t"), self.brokers.len(), self.now);
        self.brokers[id] = broker;
    }

    /// Skews the load at random. At least one live broker wants twice the limit.
    fn shuffle_load(&mut self) {
        for id in 0..self.brokers.len() {
            self.brokers[id].demand = RATE / 200 * [0, 0, 5, 30, 200][self.below(5) as usize] / 100;
        }
        let first = self.below(self.brokers.len() as u64) as usize;
        let id = (first..).map(|id| id % self.brokers.len()).find(|id| !self.brokers[*id].is_dead).unwrap();
        self.brokers[id].demand = RATE / 100;
    }

    fn fault(&mut self) {
        let id = self.below(self.brokers.len() as u64) as usize;
        match self.below(6) {
            0 if self.brokers.iter().filter(|it| !it.is_dead).count() > 1 => self.brokers[id].is_dead = true,
            1 => self.brokers.iter_mut().for_each(|it| it.is_fenced = it.is_dead),
            2 if self.brokers[id].is_dead => self.start(id),
            3 => (self.lessor, self.has_controller) = (Lessor::default(), self.below(3) > 0),
            4 => self.lost = self.below(300),
            _ => self.shuffle_load(),
        }
    }

    fn heal(&mut self) {
        self.brokers.iter_mut().for_each(|it| it.is_fenced = it.is_dead);
        (self.has_controller, self.lost) = (true, 0);
        self.shuffle_load();
    }

    /// The offset of the metadata log, which grows when a broker is fenced or starts.
    fn offset(&mut self) -> i64 {
        let unfenced = self.brokers.iter().zip(0..).filter(|(it, _)| !it.is_fenced);
        let unfenced = BTreeMap::from_iter(unfenced.map(|(it, id)| (NodeId(id), BrokerEpoch(it.epoch))));
        self.offset += i64::from(unfenced != self.unfenced);
        self.unfenced = unfenced;
        self.offset
    }

    fn ask(&mut self, report: &Report) -> Leases {
        let (offset, brokers) = (Offset(self.offset()), self.unfenced.clone());
        let cluster = Cluster { teams: &self.teams, brokers, offset, topic_name: &|_| Some("t.a") };
        self.lessor.lease(report, cluster, self.now)
    }

    fn step(&mut self) {
        self.now += STEP;
        let mut written = 0;
        for id in 0..self.brokers.len() {
            if !self.brokers[id].is_dead {
                self.exchange(id);
                written += self.write(id);
            }
        }
        self.written.push_back(written);
        if self.written.len() > WINDOW {
            self.written.pop_front();
        }
        if self.has_controller && !self.late.is_empty() && self.below(100) == 0 {
            let report = self.late.remove(0);
            self.ask(&report);
        }
    }

    fn exchange(&mut self, id: usize) {
        let (now, count, metadata_offset) = (self.now, self.brokers.len(), self.offset());
        let led = Vec::from_iter((0..count).filter(|partition| {
            (*partition..).map(|it| it % count).find(|it| !self.brokers[*it].is_fenced) == Some(id)
        }));
        let Broker { lessee, shares, call, report_at, epoch, .. } = &mut self.brokers[id];
        if let Some((report, leases, _)) = call.take_if(|(.., ends_at)| *ends_at <= now) {
            let pause = leases.map(|it| lessee.finish((&report, it), |_, apply| apply(shares), now));
            *report_at = now + pause.unwrap_or(super::REPORT_INTERVAL);
        }
        if call.is_some() || now < *report_at {
            return;
        }
        let mut report =
            Report { broker_id: id as i32, broker_epoch: *epoch, metadata_offset, ..lessee.begin(now) };
        if let Some(team) = lessee.add(&mut report, ("t", shares), now) {
            let size = |it: usize| PartitionSize {
                topic_id: Uuid::ZERO,
                partition: it as i32,
                bytes: self.sizes[it],
                ..Default::default()
            };
            team.sizes = led.into_iter().map(size).collect();
        }
        let arrives = self.has_controller && self.below(1_000) >= self.lost;
        let leases = arrives.then(|| self.ask(&report)).filter(|_| self.below(1_000) >= self.lost);
        if !arrives && self.has_controller {
            self.late.push(report.clone());
        }
        let duration = Duration::from_millis(if leases.is_some() { self.below(20) } else { 1_000 });
        self.brokers[id].call = Some((report, leases, now + duration));
    }

    /// Returns the bytes that the broker's client has written in this step.
    fn write(&mut self, id: usize) -> usize {
        let (now, bytes, mut written) = (self.now, 1 + self.below(BATCH_MAX) as usize, 0);
        let Broker { shares, batch, backlog, demand, .. } = &mut self.brokers[id];
        *backlog = (*backlog + *demand).min(4 * BATCH_MAX as usize);
        loop {
            if batch.is_none() && *backlog >= bytes {
                *backlog -= bytes;
                *batch = Some((shares.rate(Direction::Write).map(|it| it.take(bytes, now)), bytes));
            }
            let Some((ticket, bytes)) = *batch else { return written };
            if ticket.is_some_and(|it| !shares.rate(Direction::Write).unwrap().wait(it, now).is_zero()) {
                return written;
            }
            match shares.storage().map_or(Admission::Admitted, |it| it.admit(bytes)) {
                Admission::Undecided => return written,
                Admission::Full => self.rejected += 1,
                Admission::Admitted => {
                    (written, self.sizes[id]) = (written + bytes, self.sizes[id] + bytes as i64)
                }
            }
            *batch = None;
        }
    }

    /// Runs for so many seconds, with a fault about once a second, and checks after every step.
    fn run(&mut self, seconds: usize, has_faults: bool, check: &dyn Fn(&Self)) {
        for _ in 0..seconds * 200 {
            if has_faults && self.below(200) == 0 {
                self.fault();
            }
            self.step();
            check(self);
        }
    }

    /// The part of the limit that was written in the last ten seconds; `None` between the checks.
    fn used(&self) -> Option<f64> {
        let is_checked = self.now.subsec_millis().is_multiple_of(100);
        is_checked.then(|| self.written.iter().sum::<usize>() as f64 / (10 * RATE) as f64)
    }
}

fn seeds() -> std::ops::Range<u64> {
    0..std::env::var("TEAMS_SEEDS").map_or(30, |count| count.parse().unwrap())
}

#[test]
fn a_rate_is_never_exceeded_and_returns_whole_after_any_faults() {
    for seed in seeds() {
        let mut world = World::new(seed, &format!("write={RATE}"));
        let at_most = |world: &World| {
            assert!(world.used() <= Some(1.1), "seed {seed} at {:?}: {:?}", world.now, world.used());
        };
        world.shuffle_load();
        world.run(40, true, &at_most);
        world.heal();
        world.run(13, false, &at_most);
        assert!(world.used() >= Some(0.95), "seed {seed}: {:?}", world.used());
    }
}

#[test]
fn a_rate_holds_within_a_tenth_while_the_load_moves_and_a_broker_dies() {
    for seed in seeds() {
        let mut world = World::new(seed, &format!("write={RATE}"));
        let within = |world: &World| {
            let is_within = world.used().is_none_or(|it| (0.9..=1.1).contains(&it));
            // The shares of a new limit take up to two seconds to grow.
            assert!(
                is_within || world.now.as_secs() < 12,
                "seed {seed} at {:?}: {:?}",
                world.now,
                world.used()
            );
        };
        for round in 0..8 {
            if round == 4 && world.brokers.len() > 1 {
                world.brokers[0].is_dead = true;
            }
            world.heal();
            world.run(4, false, &within);
        }
    }
}

#[test]
fn storage_is_never_exceeded_and_all_of_it_can_be_used_again() {
    for seed in seeds() {
        let mut world = World::new(seed, &format!("storage={STORAGE}"));
        let stored = |world: &World| world.sizes.iter().sum::<i64>();
        let at_most = |world: &World| assert!(stored(world) <= STORAGE, "seed {seed} at {:?}", world.now);
        world.shuffle_load();
        for _ in 0..2 {
            world.run(15, true, &at_most);
            world.heal();
            world.run(15, false, &at_most);
            assert!(stored(&world) > STORAGE - BATCH_MAX as i64, "seed {seed}: {}", stored(&world));
            assert!(std::mem::take(&mut world.rejected) > 0, "seed {seed}");
            // Retention.
            world.sizes.iter_mut().for_each(|size| *size /= 4);
        }
    }
}
