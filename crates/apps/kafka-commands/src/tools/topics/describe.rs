//! `kafka-topics --describe`.

use std::collections::BTreeMap;

use client::admin::{
    Admin, ConfigEntry, ConfigResource, ConfigSource, PartitionDescription, Reassignment, ResourceType,
    TopicDescription,
};
use types::{ErrorCode, NodeId, TopicPartition};

use super::{REPORTS, existing};
use crate::exception::{Exception, Outcome, Stop, all, illegal};
use crate::print::{joined, or};
use crate::syntax::Options;
use crate::topic_filter::{self, Internal};
use crate::{java, say};

/// A partition with all that its line shows.
struct Partition<'a> {
    of: &'a PartitionDescription,
    moving: Option<&'a Reassignment>,
    /// The eligible leader replicas, and the last known ones.
    eligible: [Option<&'a Vec<NodeId>>; 2],
}

pub(super) async fn describe(admin: &Admin, options: &Options) -> Outcome {
    let id = options.one("topic-id")?.map(java::uuid).transpose()?.filter(|id| !id.is_zero());
    let names = match id {
        None => existing(admin, options).await?,
        Some(id) => {
            let topics =
                topic_filter::listed(admin, Internal::excluded_if(options.has("exclude-internal"))).await?;
            match topics.into_iter().find(|topic| topic.id == id) {
                None if !options.has("if-exists") => {
                    return Err(illegal(format!("TopicId '{id}' does not exist as expected")));
                }
                found => found.map(|topic| topic.name).into_iter().collect(),
            }
        }
    };
    if names.is_empty() {
        return Ok(());
    }
    let page = options.number("partition-size-limit-per-response")?.unwrap_or(2000);
    let described = admin.describe_topic_partitions(&names, page).await?;
    let resources: Vec<_> = names.iter().map(|name| ConfigResource::new(ResourceType::Topic, name)).collect();
    let mut configs = admin.describe_configs(&resources).await?;
    let moves = reassignments(admin).await?;
    for (name, topic) in all(described.topics)? {
        let configs =
            configs.remove(&ConfigResource::new(ResourceType::Topic, &name)).transpose()?.unwrap_or_default();
        let partitions = topic.partitions.iter().map(|of| {
            let partition = TopicPartition::new(name.as_str(), of.index);
            let eligible =
                [of.eligible_leader_replicas.as_ref(), described.last_known_eligible.get(&partition)];
            // Kafka's command asks for a topic id with Metadata, which does not have them.
            Partition {
                of,
                moving: moves.get(&partition),
                eligible: eligible.map(|all| all.filter(|_| id.is_none())),
            }
        });
        print(options, &topic, &configs, &partitions.collect::<Vec<_>>());
    }
    Ok(())
}

/// The moves under way; none if this user may not see them.
async fn reassignments(admin: &Admin) -> Outcome<BTreeMap<TopicPartition, Reassignment>> {
    match admin.list_reassignments(None).await {
        Err(error) => match Exception::from(&error).code {
            Some(ErrorCode::ClusterAuthorizationFailed | ErrorCode::UnsupportedVersion) => {
                Ok(BTreeMap::new())
            }
            _ => Err(Stop::from(error).unchecked()),
        },
        Ok(moves) => Ok(moves),
    }
}

fn print(options: &Options, topic: &TopicDescription, configs: &[ConfigEntry], partitions: &[Partition<'_>]) {
    let mut own: Vec<_> = configs.iter().filter(|entry| entry.source != ConfigSource::Default).collect();
    own.sort_by_key(|entry| &entry.name);
    let (is_report, only_overrides) = (options.count(&REPORTS) > 0, options.has("topics-with-overrides"));
    if !(is_report || only_overrides && own.is_empty()) {
        let id = if topic.id.is_zero() { String::new() } else { format!("\tTopicId: {}", topic.id) };
        let factor = partitions.first().map_or(0, Partition::replication_factor);
        let own = joined(
            own.iter().map(|entry| format!("{}={}", entry.name, or(entry.value.as_ref(), "null"))),
            ",",
        );
        say!(
            "Topic: {}{id}\tPartitionCount: {}\tReplicationFactor: {factor}\tConfigs: {own}",
            topic.name,
            partitions.len()
        );
    }
    let minimum = configs.iter().find(|entry| entry.name == "min.insync.replicas");
    let minimum = minimum.and_then(|entry| entry.value.as_ref()?.parse().ok()).unwrap_or(1);
    let is_reported = |partition: &&Partition<'_>| {
        REPORTS.iter().any(|report| options.has(report) && partition.is(report, minimum))
    };
    for partition in
        partitions.iter().filter(|partition| !only_overrides && (!is_report || is_reported(partition)))
    {
        say!("\tTopic: {}{}", topic.name, partition.line());
    }
}

impl Partition<'_> {
    /// Without the replicas that a move adds.
    fn replication_factor(&self) -> usize {
        let changes = |moving: &&Reassignment| {
            moving.adding.iter().chain(&moving.removing).any(|id| self.of.replicas.contains(id))
        };
        self.moving.filter(changes).map_or(self.of.replicas.len(), |moving| {
            moving.replicas.len().saturating_sub(moving.adding.len())
        })
    }

    /// Whether one of the [`REPORTS`] shows it.
    fn is(&self, report: &str, minimum: usize) -> bool {
        let in_sync = self.of.in_sync_replicas.len();
        match report {
            "under-replicated-partitions" => in_sync < self.replication_factor(),
            "under-min-isr-partitions" => self.of.leader.is_none() || in_sync < minimum,
            "at-min-isr-partitions" => in_sync == minimum,
            _ => self.of.leader.is_none_or(|leader| self.of.offline_replicas.contains(&leader)),
        }
    }

    fn line(&self) -> String {
        let ids = |nodes: &Vec<NodeId>| joined(nodes, ",");
        let PartitionDescription { index, leader, replicas, in_sync_replicas, .. } = self.of;
        let moving = |it: &Reassignment| {
            format!("\tAdding Replicas: {}\tRemoving Replicas: {}", ids(&it.adding), ids(&it.removing))
        };
        let [eligible, last_known] = self.eligible.map(|nodes| or(nodes.map(ids), "N/A"));
        format!(
            "\tPartition: {index}\tLeader: {}\tReplicas: {}\tIsr: {}{}\tElr: {eligible}\tLastKnownElr: {last_known}",
            or(*leader, "none"),
            ids(replicas),
            ids(in_sync_replicas),
            or(self.moving.map(moving), ""),
        )
    }
}
