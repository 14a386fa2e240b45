//! Shards and requests that targets and their seeds have in common.

use std::sync::Arc;

use coordinator::{Ask, Now};
use group_coordinator::consumer::ConsumerGroupSettings;
use group_coordinator::share::{
    AlterShareOffsets, DeleteShareOffsets, DescribeShareGroup, ShareHeartbeat, StateChanged,
};
use group_coordinator::streams::{
    DescribeStreamsGroup, InternalTopic, StreamsHeartbeat, Subtopology, Topology,
};
use group_coordinator::{Cluster, ClusterView, GroupRequest, GroupSettings, GroupShard, Topic};
use share_coordinator::{OfPartition, SharePartitionKey, ShareSettings, ShareShard};
use types::{Offset, PartitionIndex, TopicIdPartition, TopicName, Uuid};

/// When a shard is loaded.
pub const NOW: Now = Now { clock_ms: 1_700_000_100_000, uptime_ms: 0 };

/// The first partition of the only topic, `t`.
const PARTITION: TopicIdPartition =
    TopicIdPartition { topic_id: Uuid::from_halves(1, 1), partition: PartitionIndex(0) };

const SETTINGS: GroupSettings = GroupSettings {
    session_timeout_ms_min: 6_000,
    session_timeout_ms_max: 1_800_000,
    initial_rebalance_delay_ms: 3_000,
    members_max: 2,
    offset_metadata_bytes_max: 4_096,
    offsets_retention_ms: 1_000,
    offsets_retention_check_interval_ms: 600,
    consumer: group_coordinator::consumer::ConsumerSettings::DEFAULT,
};

#[derive(Debug)]
struct OneTopic;

impl Cluster for OneTopic {
    fn version(&self) -> i64 {
        0
    }

    fn topic(&self, name: &str) -> Option<Topic> {
        (name == "t").then(|| Topic { id: PARTITION.topic_id, name: name.into(), partitions: 3 })
    }

    fn topic_name(&self, id: Uuid) -> Option<TopicName> {
        (id == PARTITION.topic_id).then(|| "t".into())
    }

    fn topic_names(&self) -> Box<dyn Iterator<Item = TopicName> + '_> {
        Box::new(std::iter::once("t".into()))
    }

    fn racks(&self, _: Uuid, _: PartitionIndex) -> Vec<String> {
        Vec::new()
    }

    fn consumer_group_settings(&self, _: &str) -> ConsumerGroupSettings {
        ConsumerGroupSettings::DEFAULT
    }
}

/// An empty shard of `__consumer_offsets`.
pub fn group_shard() -> GroupShard {
    GroupShard::with_cluster(SETTINGS, ClusterView::new(Arc::new(OneTopic)))
}

/// An empty shard of `__share_group_state`.
pub fn share_shard() -> ShareShard {
    ShareShard::new(ShareSettings { updates_per_snapshot: 2, cold_ms: 1_000 })
}

/// A request about the share partition of the seeds.
pub fn of_partition<T>(request: T) -> OfPartition<T> {
    OfPartition {
        key: SharePartitionKey { group_id: "g".into(), partition: PARTITION },
        exists: true,
        request,
    }
}

/// The life of a share group: it gets offsets, a member joins and leaves, and the offsets are deleted.
pub fn share_group_life(group_id: &str) -> [GroupRequest; 6] {
    let id = || group_id.to_owned();
    let heartbeat = |member_epoch| ShareHeartbeat {
        group_id: id(),
        member_id: "comes".to_owned(),
        member_epoch,
        rack_id: None,
        subscribed_topics: Some(["t".into()].into()),
        client_id: "client".to_owned(),
        client_host: "/127.0.0.1".to_owned(),
    };
    [
        AlterShareOffsets { group_id: id(), start_offsets: [(PARTITION, Offset(5))].into() }.request(),
        StateChanged { group_id: id(), initialized: [PARTITION].into(), ..StateChanged::default() }.request(),
        heartbeat(0).request(),
        DescribeShareGroup(id()).request(),
        heartbeat(-1).request(),
        DeleteShareOffsets { group_id: id(), topics: None }.request(),
    ]
}

/// The life of a streams group: a member joins and leaves. Its changelog is the only topic, so that none is missing.
pub fn streams_group_life(group_id: &str) -> [GroupRequest; 4] {
    let changelog =
        InternalTopic { name: "t".into(), partitions: 0, replication_factor: 0, configs: Vec::new() };
    let subtopology = Subtopology {
        id: "0".into(),
        source_topics: vec!["t".into()],
        changelog_topics: vec![changelog],
        ..Default::default()
    };
    let topology = Arc::new(Topology { epoch: 0, subtopologies: vec![subtopology] });
    let heartbeat = |member_epoch| {
        GroupRequest::StreamsHeartbeat(Box::new(StreamsHeartbeat {
            group_id: group_id.to_owned(),
            member_id: "comes".to_owned(),
            member_epoch,
            rebalance_timeout_ms: Some(1_000),
            topology: (member_epoch == 0).then(|| topology.clone()),
            owned: Some(Default::default()),
            process_id: Some("process".to_owned()),
            ..Default::default()
        }))
    };
    [heartbeat(0), heartbeat(0), DescribeStreamsGroup(group_id.to_owned()).request(), heartbeat(-1)]
}
