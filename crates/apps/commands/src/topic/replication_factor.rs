//! `milena topic alter --replication-factor`: adds or removes replicas by a reassignment.

use std::collections::{BTreeMap, BTreeSet};

use client::admin::{Admin, Effect, FencedBrokers, NodeDescription, PartitionDescription};
use operations::tiering::Tiering;
use operations::{missing, rights};
use terminal::failure::{Failure, FailureClass};
use types::{ErrorCode, NodeId, TopicPartition};

/// Gives each partition of the topics `factor` replicas. New ones are copied in the background.
pub(crate) async fn alter(
    admin: &Admin,
    topics: &[String],
    factor: usize,
    effect: Effect,
    is_dry_run: bool,
) -> Result<Vec<Failure>, Failure> {
    let cluster = admin.describe_cluster(FencedBrokers::Excluded).await?;
    if cluster.nodes.len() < factor {
        let message = format!(
            "--replication-factor {factor} needs {factor} brokers in service, and there are {}: milena node list",
            cluster.nodes.len()
        );
        return Err(Failure::new(FailureClass::Refused, ErrorCode::InvalidReplicationFactor.name(), message));
    }
    let (described, mut failures) = missing::settle(admin, admin.describe_topics(topics).await?).await;
    let mut placement = Placement::new(&cluster.nodes);
    described.iter().flat_map(|(_, topic)| &topic.partitions).for_each(|it| placement.note(it));
    let tiering = Tiering::read(admin, topics, &|_| true).await?;
    let mut moves = BTreeMap::new();
    for (name, topic) in &described {
        for partition in &topic.partitions {
            let replicas = placement.replicas(partition, factor, tiering.unfit_for(name));
            if replicas != partition.replicas {
                let name = TopicPartition::new(name.as_str(), partition.index);
                tiering.check(&name, &partition.replicas, &replicas)?;
                moves.insert(name, Some(replicas));
            }
        }
    }
    if is_dry_run && !moves.is_empty() {
        rights::on_cluster(admin, rights::ALTER).await?;
    }
    if effect == Effect::Apply && !moves.is_empty() {
        let altered = admin.alter_reassignments(&moves).await?;
        missing::done(admin, altered, &mut failures).await;
    }
    Ok(failures)
}

/// Chooses brokers for new replicas: prefers other racks than those of the existing replicas, and then the broker with the fewest
/// replicas.
struct Placement {
    racks: BTreeMap<NodeId, Option<String>>,
    replicas: BTreeMap<NodeId, usize>,
}

impl Placement {
    fn new(brokers: &[NodeDescription]) -> Self {
        let racks = brokers.iter().map(|broker| (broker.id, broker.rack.clone())).collect();
        Self { racks, replicas: BTreeMap::new() }
    }

    /// Counts the existing replicas.
    fn note(&mut self, partition: &PartitionDescription) {
        for node in &partition.replicas {
            *self.replicas.entry(*node).or_default() += 1;
        }
    }

    /// The new replicas of the partition. Existing ones keep their order, and so the preferred leader. If there are too many,
    /// replicas that are not in sync are removed first, and then the last ones. An `unfit` broker is chosen only if no other is left.
    fn replicas(&mut self, partition: &PartitionDescription, factor: usize, unfit: &[NodeId]) -> Vec<NodeId> {
        let mut replicas = partition.replicas.clone();
        while replicas.len() > factor {
            let is_behind = |node: &NodeId| !partition.in_sync_replicas.contains(node);
            replicas.remove(replicas.iter().rposition(is_behind).unwrap_or(replicas.len() - 1));
        }
        while replicas.len() < factor {
            let used: BTreeSet<&String> =
                replicas.iter().filter_map(|node| self.racks.get(node)?.as_ref()).collect();
            let others = self.racks.iter().filter(|(node, _)| !replicas.contains(node));
            let next = others.min_by_key(|(node, rack)| {
                let is_used = rack.as_ref().is_some_and(|rack| used.contains(rack));
                (unfit.contains(node), is_used, self.replicas.get(*node).copied().unwrap_or(0), **node)
            });
            let Some((node, _)) = next else { break };
            let node = *node;
            *self.replicas.entry(node).or_default() += 1;
            replicas.push(node);
        }
        replicas
    }
}

#[cfg(test)]
mod tests {
    use operations::replicas::fixture;

    use super::*;

    fn brokers(racks: &[(i32, Option<&str>)]) -> Vec<NodeDescription> {
        let broker = |(id, rack): &(i32, Option<&str>)| NodeDescription {
            id: NodeId(*id),
            host: "h".to_owned(),
            port: 1,
            rack: rack.map(str::to_owned),
            is_fenced: false,
        };
        racks.iter().map(broker).collect()
    }

    fn altered(
        racks: &[(i32, Option<&str>)],
        factor: usize,
        partitions: &[(&[i32], &[i32])],
    ) -> Vec<Vec<i32>> {
        let partitions: Vec<_> =
            partitions.iter().map(|(replicas, in_sync)| (None, *replicas, *in_sync)).collect();
        let topic = fixture::topic(1, &partitions).topic;
        let mut placement = Placement::new(&brokers(racks));
        topic.partitions.iter().for_each(|partition| placement.note(partition));
        let altered = topic.partitions.iter().map(|partition| placement.replicas(partition, factor, &[]));
        altered.map(|replicas| replicas.into_iter().map(|node| node.0).collect()).collect()
    }

    #[test]
    fn new_replicas_are_spread_and_the_preferred_leaders_stay() {
        let three = [(1, None), (2, None), (3, None)];
        let one: (&[i32], &[i32]) = (&[1], &[1]);
        assert_eq!(altered(&three, 2, &[one, one, one]), [[1, 2], [1, 3], [1, 2]]);
        assert_eq!(altered(&three, 3, &[(&[2, 1], &[2])]), [[2, 1, 3]]);
    }

    #[test]
    fn another_rack_is_preferred_to_a_broker_with_fewer_replicas() {
        let racks = [(1, Some("a")), (2, Some("a")), (3, Some("b"))];
        assert_eq!(altered(&racks, 2, &[(&[1], &[1]), (&[3], &[3]), (&[1], &[1])]), [[1, 3], [3, 2], [1, 3]]);
    }

    #[test]
    fn a_broker_that_cannot_serve_the_topic_is_passed_over() {
        let mut placement = Placement::new(&brokers(&[(1, Some("a")), (2, Some("b")), (3, Some("a"))]));
        let topic = fixture::topic(1, &[(None, &[1], &[1])]).topic;
        assert_eq!(placement.replicas(&topic.partitions[0], 2, &[NodeId(2)]), [1, 3].map(NodeId));
    }

    #[test]
    fn a_replica_that_is_behind_goes_first() {
        let three = [(1, None), (2, None), (3, None)];
        assert_eq!(altered(&three, 2, &[(&[1, 2, 3], &[1, 3]), (&[1, 2, 3], &[1, 2, 3])]), [[1, 3], [1, 2]]);
    }
}
