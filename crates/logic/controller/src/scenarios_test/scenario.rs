//! The commands of the scenarios. `conformance/java/ControllerScenarios.java` has the same ones.

use std::collections::BTreeMap;
use std::time::Duration;

use metadata::{
    ConfigResource, LeaderRecoveryState, MetadataImage, MetadataRecord, MetadataVersion, VersionRange,
};
use protocol::records::feature_level_record::FeatureLevelRecord;
use types::{BrokerEpoch, LeaderEpoch, NodeId, PartitionIndex, Uuid};

use super::texts;
use crate::brokers::heartbeat::Heartbeat;
use crate::brokers::register::NewBroker;
use crate::configs::{ConfigChange, ConfigOperation, ResourceChanges};
use crate::fixture::{Cluster, new_broker, new_topic, no_quota};
use crate::partitions::alter_partitions::{InSyncReplica, PartitionAlteration};
use crate::partitions::assign_directories::DirectoryAssignment;
use crate::partitions::elect_leaders::ElectionKind;
use crate::partitions::reassign::Reassignment;
use crate::topics::create::NewTopic;
use crate::{ControllerError, Decision};

/// One scenario.
pub(super) struct Scenario {
    /// Levels of features, by name.
    levels: BTreeMap<String, i16>,
    cluster: Option<Cluster>,
    incarnations: u64,
    /// The random number that was drawn last.
    drawn: u64,
    lines: Vec<String>,
}

impl Default for Scenario {
    fn default() -> Self {
        let levels = [(MetadataVersion::FEATURE, 29), ("eligible.leader.replicas.version", 1)];
        let levels = levels.map(|(name, level)| (name.to_owned(), level)).into();
        Self { levels, cluster: None, incarnations: 0, drawn: 0, lines: Vec::new() }
    }
}

/// The arguments of a command: names, and keys with values.
struct Arguments<'a> {
    names: Vec<&'a str>,
    options: BTreeMap<&'a str, &'a str>,
}

impl<'a> Arguments<'a> {
    fn option(&self, name: &str, default: &'a str) -> &'a str {
        self.options.get(name).copied().unwrap_or(default)
    }

    fn number(&self, name: &str) -> i64 {
        self.option(name, "0").parse().expect("it is a number")
    }

    fn node(&self) -> NodeId {
        NodeId(self.names[0].parse().expect("it is the id of a broker"))
    }
}

impl Scenario {
    pub(super) fn run(mut self, scenario: &str) -> String {
        let mut out = String::new();
        for line in scenario.lines().filter(|line| !line.starts_with("  ")) {
            out += &format!("{line}\n");
            if !line.trim().is_empty() && !line.starts_with('#') {
                self.command(line);
                self.lines.drain(..).for_each(|result| out += &format!("  {result}\n"));
            }
        }
        out
    }

    fn command(&mut self, line: &str) {
        let mut words = line.split_whitespace();
        let command = words.next().expect("the line is not empty");
        let (options, names) = words.partition::<Vec<_>, _>(|word| word.contains('='));
        let options = options.into_iter().filter_map(|option| option.split_once('=')).collect();
        let words = Arguments { names, options };
        match command {
            "settings" => {
                let level = |(name, level): (&&str, &&str)| {
                    ((*name).to_owned(), level.parse().expect("it is a level"))
                };
                self.levels.extend(words.options.iter().map(level));
            }
            "brokers" => {
                for name in &words.names {
                    let words = Arguments { names: vec![name], options: words.options.clone() };
                    self.register(&words);
                    self.heartbeat(&Arguments { options: BTreeMap::new(), ..words });
                }
            }
            "register" => self.register(&words),
            "heartbeat" => self.heartbeat(&words),
            "unregister" => {
                let decided = self.cluster().controller.decide_unregister_broker(words.node());
                self.answer(decided, |()| vec!["unregistered".to_owned()]);
            }
            "pass" => self.pass(&words),
            "topic" => self.topic(&words),
            "config" => self.config(&words),
            "alter" => self.alter(&words),
            "reassign" => self.reassign(&words),
            "elect" => self.elect(&words),
            "directory" => self.directory(&words),
            "balance" => {
                let decided = self.cluster().controller.decide_balance_leaders();
                self.answer(Ok(decided), |_| vec!["balanced".to_owned()]);
            }
            "unclean" => {
                let decided = self.cluster().controller.decide_unclean_elections();
                self.answer(Ok(decided), |_| vec!["elected".to_owned()]);
            }
            other => panic!("{other} is no command"),
        }
    }

    fn cluster(&mut self) -> &mut Cluster {
        let levels = &self.levels;
        self.cluster.get_or_insert_with(|| {
            let record = |(name, level): (&String, &i16)| {
                let (name, feature_level) = (name.clone(), *level);
                MetadataRecord::from(FeatureLevelRecord { name, feature_level, ..Default::default() })
            };
            // The metadata version is first: the others are written at it.
            let (first, rest): (Vec<_>, Vec<_>) =
                levels.iter().partition(|(name, _)| *name == MetadataVersion::FEATURE);
            let records = first.into_iter().chain(rest).map(record);
            Cluster::with_features(&records.collect::<Vec<_>>())
        })
    }

    /// Replays a decision, and writes the reply and the records to the output.
    fn answer<R>(
        &mut self,
        decided: Result<Decision<R>, ControllerError>,
        text: impl FnOnce(&R) -> Vec<String>,
    ) {
        match decided {
            Err(_) => self.lines.push(texts::code(&decided)),
            Ok(mut decided) => {
                self.lines.extend(text(&decided.response));
                let image = self.cluster().controller.image();
                decided.records.iter_mut().for_each(|record| forget_stand_ins(image, record));
                self.cluster().append(&decided.records);
                let image = self.cluster().controller.image();
                let records = texts::records(image, &decided.records);
                self.lines.extend(records);
            }
        }
    }

    fn epoch(&mut self, broker: NodeId) -> BrokerEpoch {
        let image = self.cluster().controller.image();
        image.cluster.broker(broker).map_or(BrokerEpoch(-1), |broker| broker.epoch)
    }

    fn register(&mut self, words: &Arguments<'_>) {
        self.incarnations += 1;
        let id = words.node();
        let features = self.levels.iter().filter(|(_, level)| **level > 0);
        let features = features.map(|(name, level)| (name.clone(), VersionRange { min: 0, max: *level }));
        let own = id.0.to_string();
        let new = NewBroker {
            incarnation_id: Uuid::from_halves(8, self.incarnations),
            features: features.collect(),
            rack: words.options.get("rack").map(|&rack| rack.to_owned()),
            directories: numbers(words.option("directories", "-")).map(directory).collect(),
            previous_epoch: Some(match words.option("stopped", "killed") {
                "cleanly" => self.epoch(id),
                _ => BrokerEpoch(-1),
            }),
            ..new_broker(id.0)
        };
        let directories = match words.options.contains_key("directories") {
            true => new.directories,
            false => numbers(&own).map(directory).collect(),
        };
        let new = NewBroker { directories, ..new };
        let cluster = self.cluster();
        let decide = |new: &NewBroker| {
            cluster.controller.decide_register_broker(new, cluster.next_offset, cluster.now)
        };
        // A deliberate difference: Kafka's controller lets a broker wait even if its earlier process has stopped cleanly.
        let of_kafka = decide(&NewBroker { previous_epoch: None, ..new.clone() });
        let decided = match of_kafka {
            Err(ControllerError::DuplicateBroker { .. }) => of_kafka,
            _ => decide(&new),
        };
        self.answer(decided, |_| vec!["registered".to_owned()]);
    }

    fn heartbeat(&mut self, words: &Arguments<'_>) {
        let id = words.node();
        let epoch = self.epoch(id);
        let cluster = self.cluster();
        let heartbeat = Heartbeat {
            id,
            epoch,
            metadata_offset: cluster.next_offset.plus(-1 - words.number("behind")),
            want_fence: words.option("want", "").contains("fence"),
            want_shut_down: words.option("want", "").contains("stop"),
            offline_directories: numbers(words.option("offline", "-")).map(directory).collect(),
            cordoned_directories: None,
        };
        cluster.controller.note_heartbeat(&heartbeat, cluster.now);
        let decided = cluster.controller.decide_heartbeat(&heartbeat);
        self.answer(decided, |reply| vec![texts::heartbeat(reply)]);
    }

    /// Advances the clock, while only some brokers send heartbeats.
    fn pass(&mut self, words: &Arguments<'_>) {
        let seconds = words.names[0].parse().expect("it is a number of seconds");
        let cluster = self.cluster();
        cluster.now += Duration::from_secs(seconds);
        let now = cluster.now;
        for id in nodes(words.option("alive", "-")) {
            let metadata_offset = cluster.controller.sessions.metadata_offset(id);
            let heartbeat = Heartbeat { metadata_offset, ..cluster.heartbeat_of(id) };
            cluster.controller.note_heartbeat(&heartbeat, now);
        }
        loop {
            let decided = self.cluster().fence_stale_broker();
            if decided.response.is_none() {
                return;
            }
            self.answer(Ok(decided), |_| Vec::new());
        }
    }

    fn topic(&mut self, words: &Arguments<'_>) {
        let replicas = words.names[1..].iter().zip(0..);
        let settings = words.options.iter().filter(|(name, _)| !["partitions", "factor"].contains(name));
        let topic = NewTopic {
            partitions: words.option("partitions", "-1").parse().expect("it is a number"),
            replication_factor: words.option("factor", "-1").parse().expect("it is a number"),
            assignments: replicas.map(|(replicas, index)| (PartitionIndex(index), nodes(replicas))).collect(),
            configs: settings.map(|(name, value)| ((*name).to_owned(), Some((*value).to_owned()))).collect(),
            ..new_topic(words.names[0])
        };
        // Numbers that differ, as required for ids, and are 0 for the choice among a few brokers or racks.
        let drawn = &mut self.drawn;
        let mut random = || {
            *drawn += 232_792_560;
            *drawn
        };
        let controller = &self.cluster.as_ref().expect("brokers come first").controller;
        let decided = controller.decide_create_topics(&[topic], false, &mut no_quota, &mut random);
        self.answer(decided, |outcomes| vec![texts::code(&outcomes[0].result)]);
    }

    /// Sets keys of a topic or, named "-", of all brokers; without a value they are removed.
    fn config(&mut self, words: &Arguments<'_>) {
        let resource = match words.names[0] {
            "-" => ConfigResource::broker_defaults(),
            topic => ConfigResource::topic(topic),
        };
        let change = |(name, value): (&&str, &&str)| ConfigChange {
            name: (*name).to_owned(),
            operation: if value.is_empty() { ConfigOperation::Delete } else { ConfigOperation::Set },
            value: (!value.is_empty()).then(|| (*value).to_owned()),
        };
        let changes = words.options.iter().map(change).collect();
        let resources = [ResourceChanges { resource, changes }];
        let decided = self.cluster().controller.decide_incremental_alter_configs(&resources, false);
        self.answer(decided, |outcomes| vec![texts::code(&outcomes[0].1)]);
    }

    /// A broker, by default the leader, requests another ISR, by default with the current epochs. "+2" is the ISR with
    /// broker 2, "-2" the one without.
    fn alter(&mut self, words: &Arguments<'_>) {
        let (topic, index) = partition(words.names[1]);
        let image = self.cluster().controller.image().clone();
        let topic_id = image.topics.id_of(topic).unwrap_or(Uuid::from_halves(5, 5));
        let known = image.topics.partition(topic_id, index);
        let broker = match words.names[0] {
            "leader" => known.and_then(|it| it.leader).unwrap_or(NodeId::NONE),
            _ => words.node(),
        };
        let others = |id: &str| {
            let id = NodeId(id.parse().expect("it is the id of a broker"));
            let isr = known.map_or(&[][..], |it| &it.isr);
            (id, isr.iter().copied().filter(|member| *member != id).collect::<Vec<_>>())
        };
        let isr = match words.names[2].split_at(1) {
            ("+", id) => {
                let (id, others) = others(id);
                [others, vec![id]].concat()
            }
            ("-", id) if !id.is_empty() => others(id).1,
            _ => nodes(words.names[2]),
        };
        let (leader_epoch, partition_epoch, recovery) = known
            .map_or((0, 0, 0), |it| (it.leader_epoch.0, it.partition_epoch, it.leader_recovery_state.id()));
        let recovery = words.options.get("recovery").map_or(recovery, |it| it.parse().expect("a number"));
        let late = words.number("broker-epoch");
        let in_sync = |member: NodeId| {
            let late = if member == broker { 0 } else { late };
            let epoch = BrokerEpoch(self.epoch(member).0 + late);
            let is_told = !words.options.contains_key("v2") && epoch.0 != -1;
            InSyncReplica { broker: member, broker_epoch: is_told.then_some(epoch) }
        };
        let asked = PartitionAlteration {
            topic_id,
            partition: index,
            leader_epoch: LeaderEpoch(leader_epoch + words.number("leader-epoch") as i32),
            partition_epoch: partition_epoch + words.number("partition-epoch") as i32,
            isr: isr.into_iter().map(in_sync).collect(),
            leader_recovery_state: LeaderRecoveryState::from_id(recovery).expect("it is a state"),
        };
        let epoch = BrokerEpoch(self.epoch(broker).0 + words.number("own-epoch"));
        let decided = self.cluster().controller.decide_alter_partitions(broker, epoch, &[asked]);
        self.answer(decided, |results| {
            vec![results[0].as_ref().map_or_else(|_| texts::code(&results[0]), texts::altered)]
        });
    }

    fn reassign(&mut self, words: &Arguments<'_>) {
        let (topic, index) = partition(words.names[0]);
        let replicas = (words.names[1] != "cancel").then(|| nodes(words.names[1]));
        let asked = Reassignment { topic: topic.to_owned(), partition: index, replicas };
        let may_change_factor = !words.options.contains_key("same-factor");
        let decided = self.cluster().controller.decide_reassign(&[asked], may_change_factor);
        self.answer(Ok(decided), |results| vec![texts::code(&results[0])]);
    }

    fn elect(&mut self, words: &Arguments<'_>) {
        let kind = match words.names[0] {
            "unclean" => ElectionKind::Unclean,
            _ => ElectionKind::Preferred,
        };
        let asked = words.names[1..].iter().map(|name| {
            let (topic, index) = partition(name);
            (topic.to_owned(), vec![index])
        });
        let asked: Vec<_> = asked.collect();
        let asked = (!asked.is_empty()).then_some(asked);
        let decided = self.cluster().controller.decide_elect_leaders(kind, asked.as_deref());
        self.answer(Ok(decided), |outcome| {
            let of_topic = |(topic, results): &(String, Vec<_>)| -> Vec<_> {
                results
                    .iter()
                    .map(|(index, result)| format!("{topic}-{index} {}", texts::code(result)))
                    .collect()
            };
            let mut lines: Vec<_> = outcome.iter().flat_map(of_topic).collect();
            lines.sort();
            lines
        });
    }

    /// A broker reports the directory of one of its replicas.
    fn directory(&mut self, words: &Arguments<'_>) {
        let (topic, index) = partition(words.names[1]);
        let topic_id = self.cluster().controller.image().topics.id_of(topic);
        let number = words.names[2].parse().expect("it is the number of a directory");
        let assignment = DirectoryAssignment {
            topic_id: topic_id.unwrap_or(Uuid::from_halves(5, 5)),
            partition: index,
            directory: directory(number),
        };
        let broker = words.node();
        let epoch = self.epoch(broker);
        let decided = self.cluster().controller.decide_assign_directories(broker, epoch, &[assignment]);
        self.answer(decided, |results| vec![texts::code(&results[0])]);
    }
}

fn numbers(text: &str) -> impl Iterator<Item = u64> {
    let numbers = text.split(',').filter(|number| *number != "-");
    numbers.map(|number| number.parse().expect("it is a number"))
}

fn nodes(text: &str) -> Vec<NodeId> {
    numbers(text).map(|id| NodeId(id as i32)).collect()
}

fn directory(number: u64) -> Uuid {
    Uuid::from_halves(7, number)
}

fn partition(name: &str) -> (&str, PartitionIndex) {
    let (topic, index) = name.rsplit_once('-').expect("it is a topic and a partition");
    (topic, PartitionIndex(index.parse().expect("it is the number of a partition")))
}

/// A deliberate difference: Kafka's controller forgets the replicas that have left the ISR of a partition with a leader.
fn forget_stand_ins(before: &MetadataImage, record: &mut MetadataRecord) {
    let MetadataRecord::PartitionChange(change) = record else { return };
    let partition = before.topics.partition(change.topic_id, PartitionIndex(change.partition_id));
    if partition.is_some_and(|it| it.leader.is_some()) && change.leader != NodeId::NONE.0 {
        change.last_known_elr = None;
    }
}
