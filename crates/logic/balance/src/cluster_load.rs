//! The input of a plan: brokers and partitions, with the load that the brokers have reported.

use std::collections::BTreeMap;

use config::StorageMode;
use metadata::{ConfigResource, MetadataImage};
use types::load::{BrokerLoad, DirectoryLoad, Rates, ReplicaLoad};
use types::{NodeId, TopicPartition};

/// A snapshot of a cluster's brokers, partitions and load.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ClusterLoad {
    /// The registered brokers.
    pub brokers: Vec<Broker>,
    /// The partitions of all topics.
    pub partitions: Vec<Partition>,
}

/// A broker.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub struct Broker {
    pub id: NodeId,
    pub rack: Option<String>,
    pub availability: Availability,
    /// The maximum number of bytes that a plan may move to the broker.
    pub room: u64,
    /// Whether the broker is known to have no remote storage. Such a broker gets no tiered partition.
    pub lacks_store: bool,
}

/// Whether a broker can get replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Availability {
    /// The broker can get replicas.
    Serving,
    /// All directories of the broker are cordoned: controllers refuse every assignment that names the broker (KIP-1066).
    Cordoned,
    /// The broker is fenced, or about to stop.
    Down,
}

/// A partition.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs, reason = "the names say it")]
pub struct Partition {
    pub name: TopicPartition,
    /// The replicas, with the preferred leader first. During a reassignment, the list holds the target replicas.
    pub replicas: Vec<NodeId>,
    /// The broker that leads the partition now; `None` if there is no leader, or if the plan need not elect preferred leaders.
    pub leader: Option<NodeId>,
    pub health: Health,
    /// Whether the topic has `remote.storage.enable=true`.
    pub is_tiered: bool,
    /// Whether the topic is diskless: the leader sends its followers only pointers.
    pub is_diskless: bool,
    /// Whether the number of replicas follows that of the brokers, so that a drain may lower it.
    pub may_shrink: bool,
    /// The size of the largest replica, in bytes.
    pub bytes: u64,
    /// The bytes per second that are written to the partition and read from it. `bytes_in` is the highest rate among the replicas, and
    /// `bytes_out` is the sum over the replicas.
    pub rates: Rates,
    /// The CPU time that is attributed to the partition, in CPU seconds per second. It is an estimate: a broker's CPU time is divided among
    /// the partitions whose preferred leader it is.
    pub cpu: f64,
}

/// The state of a partition's replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Health {
    /// All replicas are in sync.
    InSync,
    /// The partition has a leader, and some replicas are not in sync.
    Behind,
    /// The partition is being reassigned.
    Moving,
    /// The partition has no leader.
    Offline,
}

/// Whether a topic with this `value` of `remote.storage.enable` is tiered. The setting has no effect on internal topics.
pub fn is_tiered(topic: &str, value: &str) -> bool {
    value.trim().eq_ignore_ascii_case("true")
        && config::InternalRule::broken_by(topic, "remote.storage.enable", value).is_none()
}

impl Partition {
    /// A partition whose load is not known yet.
    pub fn new(name: TopicPartition, replicas: Vec<NodeId>, health: Health) -> Self {
        Self {
            name,
            replicas,
            leader: None,
            health,
            is_tiered: false,
            is_diskless: false,
            may_shrink: false,
            bytes: 0,
            rates: Rates::default(),
            cpu: 0.0,
        }
    }
}

impl Health {
    /// The health of a partition. `replicas` is the number of all replicas, and `in_sync` is the number of in-sync replicas.
    pub fn of(has_leader: bool, is_reassigning: bool, replicas: usize, in_sync: usize) -> Self {
        match (has_leader, is_reassigning) {
            (false, _) => Self::Offline,
            (true, true) => Self::Moving,
            (true, false) if in_sync < replicas => Self::Behind,
            (true, false) => Self::InSync,
        }
    }
}

impl ClusterLoad {
    /// Reads the brokers and partitions from the metadata image. All sizes and rates are zero.
    pub fn of_image(image: &MetadataImage) -> Self {
        let brokers = image.cluster.brokers().map(|broker| Broker {
            id: broker.id,
            rack: broker.rack.clone(),
            availability: match (broker.is_active(), broker.has_uncordoned_directories()) {
                (_, false) => Availability::Cordoned,
                (false, true) => Availability::Down,
                (true, true) => Availability::Serving,
            },
            room: u64::MAX,
            lacks_store: broker.lacks_remote_storage(),
        });
        let partitions = image.topics.iter().flat_map(|topic| {
            let overrides = image.configs.of(&ConfigResource::topic(&*topic.name));
            let is_diskless = StorageMode::of(overrides) == StorageMode::Diskless;
            let setting = overrides.get(StorageMode::TIERED_KEY);
            let is_tiered = setting.is_some_and(|value| is_tiered(&topic.name, value));
            topic.partitions.iter().map(move |(index, it)| {
                let health =
                    Health::of(it.leader.is_some(), it.is_reassigning(), it.replicas.len(), it.isr.len());
                let staying = it.replicas.iter().copied().filter(|id| !it.removing_replicas.contains(id));
                let name = TopicPartition::new(topic.name.clone(), *index);
                Partition { is_tiered, is_diskless, ..Partition::new(name, staying.collect(), health) }
            })
        });
        Self { brokers: brokers.collect(), partitions: partitions.collect() }
    }

    /// Adds the load that brokers have reported. The CPU time of a broker is divided among the partitions that have this broker as their
    /// preferred leader, in proportion to their traffic.
    pub fn add_reports(&mut self, reports: &BTreeMap<NodeId, BrokerLoad>) {
        let mut reported: BTreeMap<&TopicPartition, Vec<&ReplicaLoad>> = BTreeMap::new();
        for replica in reports.values().flat_map(BrokerLoad::replicas) {
            reported.entry(&replica.partition).or_default().push(replica);
        }
        let traffic =
            |partition: &Partition| partition.rates.bytes_in as f64 + partition.rates.bytes_out as f64;
        let mut led: BTreeMap<Option<NodeId>, f64> = BTreeMap::new();
        for partition in &mut self.partitions {
            let replicas = || reported.get(&partition.name).into_iter().flatten();
            partition.bytes = replicas().map(|replica| replica.bytes).max().unwrap_or(0);
            partition.rates = Rates {
                bytes_in: replicas().map(|replica| replica.rates.bytes_in).max().unwrap_or(0),
                bytes_out: replicas().map(|replica| replica.rates.bytes_out).fold(0, u64::saturating_add),
            };
            *led.entry(partition.replicas.first().copied()).or_default() += traffic(partition);
        }
        for partition in self.partitions.iter_mut().filter(|partition| traffic(partition) > 0.0) {
            let leader = partition.replicas.first().copied();
            let cpu = leader.and_then(|id| reports.get(&id)?.cpu).unwrap_or(0.0);
            partition.cpu = cpu * traffic(partition) / led[&leader];
        }
        for broker in &mut self.brokers {
            let Some(BrokerLoad { directories, .. }) = reports.get(&broker.id) else { continue };
            broker.room = directories.iter().map(DirectoryLoad::room).fold(0, u64::saturating_add);
            if directories.iter().all(|directory| directory.is_cordoned) {
                broker.availability = Availability::Cordoned;
            }
        }
    }
}
