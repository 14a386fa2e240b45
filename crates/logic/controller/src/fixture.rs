//! A cluster for tests: a controller whose decisions are replayed at once, and its brokers.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::Duration;

use config::NodeConfig;
use metadata::{ConfigResource, Endpoint, ImageLoader, MetadataRecord, PartitionImage, SecurityProtocol};
use types::{ErrorCode, NodeId, Offset, PartitionIndex, Uuid};

use crate::brokers::heartbeat::Heartbeat;
use crate::brokers::register::NewBroker;
use crate::configs::{ConfigChange, ConfigOperation, ResourceChanges};
use crate::partitions::alter_partitions::{AlteredPartition, InSyncReplica, PartitionAlteration};
use crate::partitions::reassign::Reassignment;
use crate::topics::create::{NewTopic, TopicOutcome};
use crate::{Controller, ControllerError, ControllerSettings, Decision, PartitionLimit, bootstrap};

/// The controller and the end of its log.
pub(crate) struct Cluster {
    pub(crate) controller: Controller,
    pub(crate) next_offset: Offset,
    pub(crate) now: Duration,
    seed: Cell<u64>,
}

impl Cluster {
    /// A new cluster with the brokers 1 to `brokers`, all unfenced.
    pub(crate) fn of(brokers: i32) -> Self {
        let mut cluster = Self::with_features(&bootstrap::default_records());
        for id in 1..=brokers {
            cluster.register(NodeId(id));
            cluster.unfence(NodeId(id));
        }
        cluster
    }

    /// A new cluster without brokers, at the levels of this metadata version.
    pub(crate) fn at(version: &str) -> Self {
        let version = metadata::MetadataVersion::from_name(version).expect("it exists");
        Self::with_features(
            &bootstrap::records_at(version, &Default::default()).expect("a release fits together"),
        )
    }

    /// A new cluster without brokers, whose log begins with these records.
    pub(crate) fn with_features(bootstrap: &[MetadataRecord]) -> Self {
        let mut properties = NodeConfig::embedded_defaults();
        // Replication is as Kafka's, unless a test is about Milena's protection rule.
        properties.set("default.replication.factor", "1");
        let settings = ControllerSettings {
            cluster_id: "cluster".to_owned(),
            node_id: NodeId(1),
            num_partitions: 2,
            default_replication_factor: 1,
            partition_limit: PartitionLimit::NONE,
            file_names_ignore_case: false,
            delete_topic_enable: true,
            broker_session_timeout: Duration::from_secs(9),
            properties,
        };
        let controller = Controller::new(settings, ImageLoader::default());
        let seed = Cell::new(1);
        let mut cluster = Self { controller, next_offset: Offset(1), now: Duration::from_secs(100), seed };
        let activation = cluster.controller.decide_activation(bootstrap);
        cluster.append(&activation.records);
        cluster
    }

    /// Random numbers; each call continues the sequence.
    pub(crate) fn random(&self) -> impl FnMut() -> u64 {
        || {
            // splitmix64
            self.seed.set(self.seed.get().wrapping_add(0x9e37_79b9_7f4a_7c15));
            let mut z = self.seed.get();
            z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
            z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
            z ^ (z >> 31)
        }
    }

    /// Random numbers with another seed.
    pub(crate) fn reseed(&mut self, seed: u64) {
        self.seed.set(seed);
    }

    pub(crate) fn append(&mut self, records: &[MetadataRecord]) {
        for record in records {
            self.controller.replay(record, self.next_offset).expect("a decision's records replay");
            self.next_offset = self.next_offset.plus(1);
        }
    }

    /// Another controller takes over from a snapshot.
    pub(crate) fn fail_over(&mut self) {
        let image = self.controller.image();
        let loader = ImageLoader::from_snapshot(image.snapshot_records(), image.provenance);
        self.controller = Controller::new(self.controller.settings.clone(), loader.expect("it is whole"));
    }

    pub(crate) fn register(&mut self, id: NodeId) {
        self.register_with(id, |_| {});
    }

    /// Registers a broker that differs from the others.
    pub(crate) fn register_with(&mut self, id: NodeId, edit: impl FnOnce(&mut NewBroker)) {
        let mut new = new_broker(id.0);
        edit(&mut new);
        let decided = self.controller.decide_register_broker(&new, self.next_offset, self.now);
        self.append(&decided.expect("the broker is fine").records);
    }

    pub(crate) fn unregister(&mut self, id: NodeId) {
        let decided = self.controller.decide_unregister_broker(id).expect("it is registered");
        self.append(&decided.records);
    }

    /// Registers a broker that has stopped cleanly and starts again.
    pub(crate) fn restart(&mut self, id: NodeId) {
        self.now += self.controller.settings.broker_session_timeout * 2;
        let known = self.controller.image().cluster.broker(id).expect("the broker is registered");
        let (previous_epoch, incarnation_id) =
            (Some(known.epoch), Uuid::from_halves(7, known.epoch.0 as u64));
        let new = NewBroker { previous_epoch, incarnation_id, ..new_broker(id.0) };
        let decided = self.controller.decide_register_broker(&new, self.next_offset, self.now);
        self.append(&decided.expect("its session has ended").records);
        self.unfence(id);
    }

    /// A heartbeat of a broker that has read the whole log and wants to be unfenced.
    pub(crate) fn heartbeat_of(&self, id: NodeId) -> Heartbeat {
        let broker = self.controller.image().cluster.broker(id).expect("the broker is registered");
        Heartbeat {
            id,
            epoch: broker.epoch,
            metadata_offset: self.next_offset.plus(-1),
            want_fence: false,
            want_shut_down: false,
            offline_directories: Vec::new(),
            cordoned_directories: None,
        }
    }

    /// Fences one broker whose session has ended by now, while the controller was running.
    pub(crate) fn fence_stale_broker(&mut self) -> Decision<Option<NodeId>> {
        let expected_for = self.controller.settings.broker_session_timeout / 8 + Duration::from_millis(1);
        self.controller.expect_heartbeats(self.now.saturating_sub(expected_for));
        self.controller.decide_fence_stale_broker(self.now)
    }

    pub(crate) fn heartbeat(&mut self, id: NodeId) {
        self.send(&self.heartbeat_of(id));
    }

    pub(crate) fn unfence(&mut self, id: NodeId) {
        self.heartbeat(id);
    }

    pub(crate) fn fence(&mut self, id: NodeId) {
        self.send(&Heartbeat { want_fence: true, ..self.heartbeat_of(id) });
    }

    pub(crate) fn send(&mut self, heartbeat: &Heartbeat) {
        self.controller.note_heartbeat(heartbeat, self.now);
        let decided = self.controller.decide_heartbeat(heartbeat).expect("the epoch is the registered one");
        self.append(&decided.records);
    }

    pub(crate) fn create_topics(&mut self, topics: Vec<NewTopic>, validate_only: bool) -> Vec<TopicOutcome> {
        let decided =
            self.controller.decide_create_topics(&topics, validate_only, &mut no_quota, &mut self.random());
        let decided = decided.expect("they are not too many");
        self.append(&decided.records);
        decided.response
    }

    pub(crate) fn create(&mut self, name: &str, partitions: i32, replication_factor: i16) -> Uuid {
        let topic = NewTopic { partitions, replication_factor, ..new_topic(name) };
        self.create_topics(vec![topic], false).remove(0).result.expect("the topic is fine").id
    }

    /// Creates a topic with these replicas.
    pub(crate) fn assign(&mut self, name: &str, replicas: &[&[i32]]) {
        let assignments = replicas
            .iter()
            .zip(0..)
            .map(|(ids, index)| (PartitionIndex(index), ids.iter().copied().map(NodeId).collect()));
        let topic = NewTopic {
            partitions: -1,
            replication_factor: -1,
            assignments: assignments.collect(),
            ..new_topic(name)
        };
        self.create_topics(vec![topic], false).remove(0).result.expect("the topic is fine");
    }

    /// The request of a partition's leader for this ISR.
    pub(crate) fn alteration(&self, topic: &str, index: i32, isr: &[NodeId]) -> PartitionAlteration {
        let image = self.controller.image();
        let topic = image.topics.by_name(topic).expect("the topic exists");
        let partition = topic.partition(PartitionIndex(index)).expect("the partition exists");
        let in_sync = |broker: &NodeId| {
            let broker_epoch = image.cluster.broker(*broker).map(|broker| broker.epoch);
            InSyncReplica { broker: *broker, broker_epoch }
        };
        PartitionAlteration {
            topic_id: topic.id,
            partition: PartitionIndex(index),
            leader_epoch: partition.leader_epoch,
            partition_epoch: partition.partition_epoch,
            isr: isr.iter().map(in_sync).collect(),
            leader_recovery_state: partition.leader_recovery_state,
        }
    }

    /// A broker requests another ISR for one partition.
    pub(crate) fn alter_partition(
        &mut self,
        broker: NodeId,
        asked: PartitionAlteration,
    ) -> Result<AlteredPartition, ControllerError> {
        let epoch = self.controller.image().cluster.broker(broker).expect("the broker is registered").epoch;
        let mut decided = self.controller.decide_alter_partitions(broker, epoch, &[asked])?;
        self.append(&decided.records);
        decided.response.remove(0)
    }

    /// A replica that has caught up joins the ISR.
    pub(crate) fn join_isr(&mut self, topic: &str, index: i32, broker: NodeId) {
        let partition = self.partition(topic, index);
        let asked = self.alteration(topic, index, &[partition.isr, vec![broker]].concat());
        match self.alter_partition(partition.leader.expect("it has a leader"), asked) {
            Ok(_) | Err(ControllerError::NewLeaderElected) => {}
            Err(refusal) => panic!("{refusal}"),
        }
    }

    /// Gives a partition other replicas.
    pub(crate) fn reassign(&mut self, topic: &str, index: i32, replicas: &[i32]) {
        let replicas = Some(replicas.iter().copied().map(NodeId).collect());
        let asked = Reassignment { topic: topic.to_owned(), partition: PartitionIndex(index), replicas };
        let decided = self.controller.decide_reassign(&[asked], true);
        assert_eq!(decided.response, [Ok(())]);
        self.append(&decided.records);
    }

    pub(crate) fn set_topic_config(&mut self, topic: &str, name: &str, value: &str) {
        let (name, value) = (name.to_owned(), Some(value.to_owned()));
        let changes = vec![ConfigChange { name, operation: ConfigOperation::Set, value }];
        let resources = [ResourceChanges { resource: ConfigResource::topic(topic), changes }];
        let decided = self
            .controller
            .decide_incremental_alter_configs(&resources, false)
            .expect("they are not too many");
        assert_eq!(decided.response[0].1, Ok(()));
        self.append(&decided.records);
    }

    pub(crate) fn partition(&self, topic: &str, index: i32) -> PartitionImage {
        let topic = self.controller.image().topics.by_name(topic).expect("the topic exists");
        topic.partition(PartitionIndex(index)).expect("the partition exists").as_ref().clone()
    }
}

/// A topic with one partition and one replica.
pub(crate) fn new_topic(name: &str) -> NewTopic {
    NewTopic {
        name: name.to_owned(),
        partitions: 1,
        replication_factor: 1,
        may_be_described: true,
        ..NewTopic::default()
    }
}

/// A broker with one listener and one directory.
pub(crate) fn new_broker(id: i32) -> NewBroker {
    let endpoint =
        Endpoint { host: "h".to_owned(), port: 9092, security_protocol: SecurityProtocol::Plaintext };
    NewBroker {
        cluster_id: "cluster".to_owned(),
        id: NodeId(id),
        incarnation_id: Uuid::from_halves(1, id as u64),
        listeners: BTreeMap::from([("PLAINTEXT".to_owned(), endpoint)]),
        features: metadata::supported_features(),
        rack: None,
        directories: vec![Uuid::from_halves(2, id as u64)],
        previous_epoch: None,
        is_migrating_zk_broker: false,
    }
}

/// The wire's code for a result.
pub(crate) fn code_of<T>(result: Result<T, ControllerError>) -> ErrorCode {
    result.err().map_or(ErrorCode::None, |error| error.code())
}

/// A client without a quota.
pub(crate) fn no_quota(_: usize) -> Result<(), ControllerError> {
    Ok(())
}
