//! The plan of a cluster's run from its seed: settings, clients, faults and their times.

use std::ops::RangeInclusive;
use std::time::Duration;

use config::NodeConfig;
use io::Entropy;
use remote_storage::{Cause, Operation};

use super::machine::End;
use super::network::{CLIENTS, Place};

/// The brokers with which a cluster begins: the first machines. See [`Plan::controllers`].
pub(super) const NODES: usize = 3;
/// The brokers of a cluster that has grown.
const GROWN: Place = 12;
/// The data directories of their nodes; others have only the first.
pub(super) const DIRECTORIES: [&str; 2] = ["/data", "/more"];
/// The racks of a cluster with diskless topics.
pub(super) const ZONES: [&str; 3] = ["a", "b", "c"];
/// The compacted topic of the share group.
pub(super) const COMPACTED: &str = "queue-compacted";
/// The compacted topic with tombstones and transactions.
pub(super) const TABLE: &str = "table";
/// The cluster's id.
const CLUSTER_ID: &str = "c2ltdWxhdGVkLWNsdXN0ZQ";
/// The port of every controller.
pub(super) const CONTROLLER_PORT: u16 = 9093;
/// The longest jump of a clock: those of a run hardly add up to a day, after which producers are forgotten.
const JUMP_MS_MAX: u64 = 3 * 3_600_000;

/// The plan of a run.
#[derive(Clone)]
pub(super) struct Plan {
    pub(super) cluster_id: String,
    pub(super) troubles: Vec<PlannedFault>,
    /// The machines that have a broker, at some time.
    pub(super) brokers: Place,
    pub(super) partitions: i32,
    pub(super) idempotent_producers: usize,
    pub(super) plain_producers: usize,
    pub(super) leader_only_producers: usize,
    pub(super) readers: usize,
    /// Clients that commit offsets to a group's coordinator.
    pub(super) committers: usize,
    /// Transactional producers.
    pub(super) transactors: usize,
    /// Clients that create and delete topics.
    pub(super) administrators: usize,
    /// The brokers have tiered storage, and the topics of the clients use it.
    pub(super) is_tiered: bool,
    /// Brokers and most clients have zones, and topics may be diskless.
    pub(super) is_diskless: bool,
    /// Of the store of such a cluster.
    pub(super) put_median: Duration,
    /// Otherwise nodes notice failures within a second.
    pub(super) has_default_timeouts: bool,
    /// A clean stop begins with `Node::hand_over`, as in the program.
    pub(super) hands_over: bool,
    /// A share group and a streams group are at work.
    pub(super) has_groups: bool,
    /// Its brokers also listen for another cluster.
    pub(super) has_links: bool,
    /// Several controllers, not only the first node.
    pub(super) quorum: Option<Quorum>,
    /// Mean pause of a client between two calls.
    pub(super) pause: Duration,
    /// Mean delay of data.
    pub(super) delay: Duration,
    /// Of all nodes; the last value of a key counts.
    pub(super) settings: Vec<(&'static str, &'static str)>,
}

/// The controllers, if there are several.
#[derive(Clone, Copy, Debug)]
pub(super) struct Quorum {
    /// They are on machines of their own, not on those of the brokers.
    pub(super) is_apart: bool,
    /// The voters are in the metadata log, and can change (KIP-853).
    pub(super) is_dynamic: bool,
}

/// A planned fault.
#[derive(Clone, Copy, Debug)]
pub(super) struct PlannedFault {
    /// Its start, relative to that of the previous one.
    pub(super) after: Duration,
    pub(super) lasts: Duration,
    pub(super) what: Fault,
}

/// The kinds of faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    /// A node ends, and is restarted.
    Node(Place, End),
    /// The same for the next broker that confirms an acknowledgement, as soon as the member has that.
    Confirmer(End),
    /// One direction of a link is interrupted.
    OneWay(Place, Place),
    /// The link between these two is interrupted.
    BothWays(Place, Place),
    /// A node neither receives nor sends data, as if its process were suspended.
    Alone(Place),
    /// Connections between these two end.
    Connections(Place, Place),
    /// The link between these two loses a part of its packets, which are repeated after a while.
    Lossy(Place, Place),
    /// The power of all machines fails at once.
    Everywhere,
    /// A machine's clock jumps by so many milliseconds.
    Clock(Place, i64),
    /// Not a fault: every partition gets another preferred leader, which is elected.
    Leaderships,
    /// Not a fault: a controller is removed from the voters, and added again.
    Voter(Place),
    /// Not a fault: a broker moves all its replicas to one of its directories. It may end in this way in the meantime.
    Directories(Place, Option<End>),
    /// Remote storage fails for one kind of request, or for all.
    Store(Option<Operation>, remote_storage::Fault),
}

impl Plan {
    pub(super) fn draw(entropy: &Entropy) -> Self {
        let settings: &[(&str, &[&str])] = &[
            ("replica.fetch.wait.max.ms", &["50", "200"]),
            ("replica.fetch.backoff.ms", &["20", "100"]),
            ("replica.high.watermark.checkpoint.interval.ms", &["5000", "100"]),
            ("log.flush.interval.messages", &["9223372036854775807", "9223372036854775807", "1"]),
            ("log.flush.offset.checkpoint.interval.ms", &["60000", "100"]),
            ("milena.journal.bytes", &["65536", "262144"]),
            ("milena.journal.enable", &["true", "true", "true", "false"]),
            ("milena.write.buffer.bytes", &["16384", "65536", "67108864"]),
            ("num.replica.fetchers", &["1", "2"]),
        ];
        let draw = |values: &[&'static str]| values[entropy.below(values.len() as u64) as usize];
        Self {
            cluster_id: CLUSTER_ID.to_owned(),
            troubles: (0..1 + entropy.below(5)).map(|_| PlannedFault::draw(entropy)).collect(),
            brokers: NODES as Place,
            partitions: 1 + entropy.below(3) as i32,
            idempotent_producers: 1 + entropy.below(2) as usize,
            plain_producers: entropy.below(2) as usize,
            leader_only_producers: entropy.below(2) as usize,
            readers: 1 + entropy.below(2) as usize,
            committers: entropy.below(2) as usize,
            transactors: [0, 0, 1, 2][entropy.below(4) as usize],
            administrators: 0,
            is_tiered: false,
            is_diskless: false,
            put_median: Duration::ZERO,
            has_default_timeouts: false,
            hands_over: false,
            has_groups: false,
            has_links: false,
            quorum: None,
            pause: Duration::from_millis(20 + entropy.below(60)),
            delay: Duration::from_micros([200, 1_000, 5_000][entropy.below(3) as usize]),
            settings: settings.iter().map(|(key, values)| (*key, draw(values))).collect(),
        }
    }

    /// As [`Self::draw`], with several controllers, and with every kind of fault.
    pub(super) fn of_quorum(entropy: &Entropy) -> Self {
        let quorum = Quorum { is_apart: entropy.below(3) == 0, is_dynamic: entropy.below(3) > 0 };
        let faults = if entropy.below(8) == 0 { 10 + entropy.below(20) } else { 1 + entropy.below(7) };
        // Controllers that have missed much then need a snapshot.
        let snapshots = ["20971520", "2000"][entropy.below(2) as usize];
        let mut plan = Self::draw(entropy);
        plan.quorum = Some(quorum);
        plan.administrators = 1;
        plan.troubles = (0..faults).map(|_| PlannedFault::in_quorum(entropy, plan.machines())).collect();
        // Producers follow other clocks than brokers.
        plan.settings.push(("log.message.timestamp.after.max.ms", "604800000"));
        plan.settings.push(("metadata.log.max.record.bytes.between.snapshots", snapshots));
        plan
    }

    /// Nine more brokers come and go. The first three have the controllers, which balance all the time.
    pub(super) fn of_growth(entropy: &Entropy) -> Self {
        let mut plan = Self::draw(entropy);
        (plan.brokers, plan.partitions) = (GROWN, 12);
        plan.quorum = Some(Quorum { is_apart: false, is_dynamic: entropy.below(2) == 0 });
        plan.administrators = entropy.below(2) as usize;
        plan.troubles = (0..4 + entropy.below(9)).map(|_| PlannedFault::in_growth(entropy)).collect();
        plan.settings.extend([
            ("log.dirs", "/data,/more"),
            ("log.message.timestamp.after.max.ms", "604800000"),
            ("milena.balance.enable", "true"),
            ("milena.balance.interval.ms", "1000"),
        ]);
        plan
    }

    /// As [`Self::of_quorum`], with tiered storage in one of its formats. Followers that were away for a moment are below the local start
    /// of their leaders.
    pub(super) fn of_tiers(entropy: &Entropy) -> Self {
        let mut plan = Self::of_quorum(entropy);
        (plan.is_tiered, plan.administrators) = (true, 0);
        plan.troubles =
            (0..4 + entropy.below(12)).map(|_| PlannedFault::in_tiers(entropy, plan.machines())).collect();
        let either = || ["false", "true"][entropy.below(2) as usize];
        plan.settings.extend([
            ("log.dirs", "/data,/more"),
            ("log.initial.task.delay.ms", "0"),
            ("log.retention.check.interval.ms", "100"),
            ("remote.log.storage.system.enable", "true"),
            ("remote.log.manager.task.interval.ms", "100"),
            ("remote.log.manager.task.retry.backoff.ms", "20"),
            ("remote.log.manager.task.retry.backoff.max.ms", "300"),
            ("rlmm.config.remote.log.metadata.topic.num.partitions", "2"),
            ("milena.tiering.sweep.interval.ms", "1000"),
            ("follower.fetch.last.tiered.offset.enable", either()),
        ]);
        match entropy.below(4) {
            0 => plan.settings.extend([
                (
                    "remote.log.storage.manager.class.name",
                    "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
                ),
                ("rsm.config.dir", "/bucket"),
            ]),
            _ => plan.settings.extend([
                (
                    "remote.log.storage.manager.class.name",
                    "io.aiven.kafka.tieredstorage.RemoteStorageManager",
                ),
                (
                    "rsm.config.storage.backend.class",
                    "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
                ),
                ("rsm.config.storage.root", "/bucket"),
                ("rsm.config.chunk.size", "300"),
                ("rsm.config.compression.enabled", either()),
            ]),
        }
        plan
    }

    /// As [`Self::of_quorum`], with a share group and a streams group. The log of the share coordinator is pruned all the time.
    pub(super) fn of_groups(entropy: &Entropy) -> Self {
        let mut plan = Self::of_quorum(entropy);
        (plan.has_groups, plan.administrators, plan.transactors, plan.readers) = (true, 0, 2, 0);
        plan.troubles =
            (0..6 + entropy.below(12)).map(|_| PlannedFault::in_groups(entropy, plan.machines())).collect();
        let either = |values: [&'static str; 2]| values[entropy.below(2) as usize];
        plan.settings.extend([
            ("log.initial.task.delay.ms", "0"),
            ("log.retention.check.interval.ms", "200"),
            ("log.cleaner.backoff.ms", "200"),
            ("log.cleaner.dedupe.buffer.size", "2097152"),
            ("offsets.topic.num.partitions", "1"),
            ("group.share.min.record.lock.duration.ms", "1000"),
            ("group.share.min.heartbeat.interval.ms", "200"),
            ("group.share.heartbeat.interval.ms", "200"),
            ("group.share.min.session.timeout.ms", "1500"),
            ("group.share.session.timeout.ms", either(["1500", "45000"])),
            ("group.share.assignment.interval.ms", either(["0", "300"])),
            ("group.share.initialize.retry.interval.ms", "5000"),
            ("share.coordinator.state.topic.num.partitions", "2"),
            ("share.coordinator.state.topic.replication.factor", "3"),
            ("share.coordinator.state.topic.min.isr", "2"),
            ("share.coordinator.state.topic.prune.interval.ms", "400"),
            ("share.coordinator.cold.partition.snapshot.interval.ms", "700"),
            ("share.coordinator.snapshot.update.records.per.snapshot", either(["5", "500"])),
            ("group.streams.min.heartbeat.interval.ms", "150"),
            ("group.streams.heartbeat.interval.ms", "150"),
            ("group.streams.min.session.timeout.ms", "1500"),
            ("group.streams.session.timeout.ms", either(["1500", "3000"])),
            ("group.streams.assignment.interval.ms", either(["0", "300"])),
            ("group.streams.initial.rebalance.delay.ms", either(["0", "300"])),
            ("group.streams.num.standby.replicas", "1"),
        ]);
        plan
    }

    /// The number of machines.
    pub(super) fn machines(&self) -> Place {
        self.brokers.max(*self.controllers().end())
    }

    /// Whether a machine is in the cluster from its beginning.
    pub(super) fn is_founder(&self, id: Place) -> bool {
        self.is_diskless || id <= NODES as Place || self.controllers().contains(&id)
    }

    /// The machines with a controller.
    pub(super) fn controllers(&self) -> RangeInclusive<Place> {
        let brokers = NODES as Place;
        match self.quorum {
            None => 1..=1,
            Some(Quorum { is_apart: false, .. }) => 1..=brokers,
            Some(Quorum { is_apart: true, .. }) => brokers + 1..=2 * brokers,
        }
    }

    /// Clients of every kind, and no random faults.
    pub(super) fn of_scenario(entropy: &Entropy) -> Self {
        Self {
            troubles: Vec::new(),
            partitions: 3,
            idempotent_producers: 2,
            plain_producers: 1,
            leader_only_producers: 1,
            readers: 1,
            committers: 2,
            transactors: 1,
            ..Self::draw(entropy)
        }
    }

    /// The settings of a node.
    pub(super) fn config(&self, id: Place) -> NodeConfig {
        let mut properties = NodeConfig::embedded_defaults();
        let (client, controller) =
            (format!("PLAINTEXT://{}", address(id)), format!("CONTROLLER://{}", controller_address(id)));
        let (roles, listeners) = match (id <= self.brokers, self.controllers().contains(&id)) {
            (true, true) => ("broker,controller", format!("{client},{controller}")),
            (true, false) => ("broker", client),
            (false, _) => ("controller", controller),
        };
        let addresses = |name: &dyn Fn(Place) -> String| {
            self.controllers().map(|id| name(id) + &controller_address(id)).collect::<Vec<_>>().join(",")
        };
        let quorum = match self.quorum {
            Some(Quorum { is_dynamic: false, .. }) => {
                ("controller.quorum.voters", addresses(&|id| format!("{id}@")))
            }
            _ => ("controller.quorum.bootstrap.servers", addresses(&|_| String::new())),
        };
        let fixed = [
            ("log.dirs", DIRECTORIES[0]),
            ("min.insync.replicas", "2"),
            ("default.replication.factor", "3"),
            ("offsets.topic.replication.factor", "3"),
            ("offsets.topic.num.partitions", "2"),
            ("transaction.state.log.replication.factor", "3"),
            ("transaction.state.log.min.isr", "2"),
            ("transaction.state.log.num.partitions", "2"),
            ("broker.session.timeout.ms", "600"),
            ("broker.heartbeat.interval.ms", "150"),
            ("replica.lag.time.max.ms", "500"),
            ("replica.socket.timeout.ms", "1000"),
            ("controller.socket.timeout.ms", "1000"),
            ("request.timeout.ms", "1000"),
            ("socket.connection.setup.timeout.ms", "500"),
            ("transaction.abort.timed.out.transaction.cleanup.interval.ms", "100"),
        ];
        let elections: &[(&str, &str)] = match self.quorum {
            Some(_) => &[
                ("controller.quorum.fetch.timeout.ms", "700"),
                ("controller.quorum.election.timeout.ms", "300"),
                ("controller.quorum.election.backoff.max.ms", "200"),
                ("controller.quorum.request.timeout.ms", "700"),
            ],
            None => &[],
        };
        properties.set("node.id", id.to_string());
        properties.set("process.roles", roles);
        properties.set("listeners", listeners.clone());
        properties.set("advertised.listeners", listeners);
        properties.set(quorum.0, quorum.1);
        if self.has_links {
            properties.set(
                "listener.security.protocol.map",
                "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OUTSIDE:PLAINTEXT",
            );
        }
        if self.is_diskless {
            properties.set("broker.rack", zone(id));
        }
        fixed
            .iter()
            .chain(elections)
            .filter(|(key, _)| !(self.has_default_timeouts && key.ends_with(".ms")))
            .chain(&self.settings)
            .for_each(|(key, value)| properties.set(*key, *value));
        let (mut config, _) =
            NodeConfig::from_properties(properties, "localhost").expect("every value drawn is a valid one");
        config.cluster_id = Some(self.cluster_id.clone());
        config
    }
}

impl PlannedFault {
    fn draw(entropy: &Entropy) -> Self {
        let one = 1 + entropy.below(NODES as u64) as Place;
        let other = match entropy.below(NODES as u64) as Place {
            0 => CLIENTS,
            step => 1 + (one - 1 + step) % NODES as Place,
        };
        let what = match entropy.below(12) {
            0..=2 => Fault::Node(one, End::Death),
            3 => Fault::Node(one, End::PowerCut),
            4 => Fault::Node(one, End::CleanStop),
            5 => Fault::OneWay(one, other),
            6 => Fault::OneWay(other, one),
            7 => Fault::BothWays(one, other),
            8 => Fault::Alone(one),
            9 => Fault::Connections(one, other),
            _ => Fault::Leaderships,
        };
        Self::at_any_time(entropy, what)
    }

    /// In a cluster with so many machines and several controllers.
    fn in_quorum(entropy: &Entropy, machines: Place) -> Self {
        let one = 1 + entropy.below(machines as u64) as Place;
        let other = match entropy.below(machines as u64) as Place {
            0 => CLIENTS,
            step => 1 + (one - 1 + step) % machines,
        };
        let jump_ms = entropy.below(2 * JUMP_MS_MAX) as i64 - JUMP_MS_MAX as i64;
        let what = match entropy.below(24) {
            0..=3 => Fault::Node(one, End::Death),
            4..=6 => Fault::Node(one, End::PowerCut),
            7 => Fault::Node(one, End::CleanStop),
            8 => Fault::Everywhere,
            9 | 10 => Fault::OneWay(one, other),
            11 => Fault::OneWay(other, one),
            12 => Fault::BothWays(one, other),
            13 | 14 => Fault::Alone(one),
            15 => Fault::Connections(one, other),
            16 | 17 => Fault::Lossy(one, other),
            18 | 19 => Fault::Clock(one, jump_ms),
            20 => Fault::Leaderships,
            _ => Fault::Voter(one),
        };
        Self::at_any_time(entropy, what)
    }

    /// Half of them concern the first nodes, which have the controllers and all data at first.
    fn in_growth(entropy: &Entropy) -> Self {
        let machines = [NODES as Place, GROWN][entropy.below(2) as usize];
        let one = 1 + entropy.below(machines as u64) as Place;
        let end =
            [None, Some(End::Death), Some(End::PowerCut), Some(End::CleanStop)][entropy.below(4) as usize];
        let planned = Self::in_quorum(entropy, machines);
        match planned.what {
            Fault::Leaderships | Fault::Voter(_) | Fault::Clock(..) => {
                Self { what: Fault::Directories(one, end), ..planned }
            }
            _ => planned,
        }
    }

    /// Half of them are faults of the store.
    pub(super) fn in_tiers(entropy: &Entropy, machines: Place) -> Self {
        use remote_storage::Fault::{FlippedBit, Refused, Slow, Stale, Unanswered};
        let operation =
            [Operation::Put, Operation::Part, Operation::Get, Operation::Delete][entropy.below(4) as usize];
        let time = Duration::from_millis(entropy.below(1_500));
        let what = match entropy.below(20) {
            0 | 1 => Fault::Store(None, Refused(Cause::Away)),
            2 => Fault::Store(Some(operation), Refused(Cause::Denied)),
            3 | 4 => Fault::Store(Some(operation), Unanswered),
            5 => Fault::Store(None, Slow(time)),
            6 | 7 => Fault::Store(Some(operation), Slow(time)),
            8 => Fault::Store(Some(Operation::Get), FlippedBit),
            9 => Fault::Store(Some(Operation::List), Stale(time)),
            10 | 11 => Fault::Leaderships,
            12 => Fault::Directories(1 + entropy.below(NODES as u64) as Place, None),
            _ => return Self::in_quorum(entropy, machines),
        };
        Self::at_any_time(entropy, what)
    }

    /// More leaders change, and the groups have time to work in between.
    fn in_groups(entropy: &Entropy, machines: Place) -> Self {
        let planned = Self::in_quorum(entropy, machines);
        let what = match entropy.below(10) {
            0 => Fault::Confirmer(End::Death),
            1 => Fault::Confirmer(End::PowerCut),
            2 | 3 => Fault::Leaderships,
            _ => planned.what,
        };
        Self { what, after: planned.after * 3 / 2, ..planned }
    }

    fn at_any_time(entropy: &Entropy, what: Fault) -> Self {
        Self {
            after: Duration::from_millis(entropy.below(900)),
            lasts: Duration::from_millis(entropy.below(1_800)),
            what,
        }
    }
}

/// The zone of a machine.
pub(super) fn zone(id: Place) -> &'static str {
    ZONES[(id as usize - 1) % ZONES.len()]
}

/// The name of a machine.
pub(super) fn host(id: Place) -> String {
    format!("node-{id}")
}

/// The endpoint of a node for clients and other brokers.
pub(super) fn address(id: Place) -> String {
    format!("{}:9092", host(id))
}

/// The endpoint of a node's controller.
pub(super) fn controller_address(id: Place) -> String {
    format!("{}:{CONTROLLER_PORT}", host(id))
}
