//! The application's topology, and its tasks in messages.

use std::collections::BTreeSet;

use protocol::messages::streams_group_heartbeat_request::{
    KeyValue, Subtopology, TaskIds, TopicInfo, Topology,
};

/// The subtopology that reads the clients' topic.
pub(super) const STATELESS: &str = "0";
/// The subtopology with the store.
pub(super) const STATEFUL: &str = "1";
pub(super) const INTERNAL_TOPICS: [&str; 2] = ["app-keys-repartition", "app-counts-changelog"];

/// Subtopologies and partitions.
pub(super) type Tasks = BTreeSet<(String, i32)>;

/// The [`Tasks`] in a list of any response.
macro_rules! tasks {
    ($ids:expr) => {
        $ids.iter()
            .flat_map(|it| it.partitions.iter().map(|partition| (it.subtopology_id.clone(), *partition)))
            .collect::<$crate::cluster::streams::topology::Tasks>()
    };
}
pub(super) use tasks;

pub(super) fn task_ids(tasks: &Tasks) -> Vec<TaskIds> {
    let of = |id: &str| TaskIds {
        subtopology_id: id.to_owned(),
        partitions: tasks.iter().filter(|task| task.0 == id).map(|task| task.1).collect(),
        ..Default::default()
    };
    [STATELESS, STATEFUL].into_iter().map(of).filter(|ids| !ids.partitions.is_empty()).collect()
}

/// The coordinator derives the numbers of partitions.
pub(super) fn topology() -> Topology {
    let [repartition, changelog] = INTERNAL_TOPICS;
    let topic = |name: &str, policy: &str| {
        let config =
            KeyValue { key: "cleanup.policy".to_owned(), value: policy.to_owned(), ..Default::default() };
        vec![TopicInfo { name: name.to_owned(), topic_configs: vec![config], ..Default::default() }]
    };
    let stateless = Subtopology {
        subtopology_id: STATELESS.to_owned(),
        source_topics: vec!["t".to_owned()],
        repartition_sink_topics: vec![repartition.to_owned()],
        ..Default::default()
    };
    let stateful = Subtopology {
        subtopology_id: STATEFUL.to_owned(),
        repartition_source_topics: topic(repartition, "delete"),
        state_changelog_topics: topic(changelog, "compact"),
        ..Default::default()
    };
    Topology { subtopologies: vec![stateless, stateful], ..Default::default() }
}
