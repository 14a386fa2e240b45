//! What a broker that was unregistered leaves to the others: its replicas, if there are brokers that do not have them yet.
//!
//! Otherwise a cluster that shrinks from five brokers to three has partitions with one replica, which take no `acks=all`.

use std::collections::BTreeMap;

use balance::placement::UsableBroker;
use metadata::{MetadataRecord, PartitionImage};
use types::NodeId;

use crate::Controller;

/// The brokers that may get replicas, and how many each has.
type Load = BTreeMap<NodeId, usize>;

impl Controller {
    /// Reassigns the replicas of brokers that are not registered any more. Partitions without a leader stay as they are: their only records
    /// may be on such a broker, which may come back.
    pub(super) fn replicas_of_lost_brokers(&self) -> Vec<MetadataRecord> {
        let usable = self.usable_brokers(i16::MAX);
        let mut load: Load = usable.iter().map(|broker| (broker.id, 0)).collect();
        let partitions = || self.image().topics.iter().flat_map(|topic| topic.partitions.values());
        for replica in partitions().flat_map(|partition| &partition.replicas) {
            load.entry(*replica).and_modify(|count| *count += 1);
        }
        let mut records = Vec::new();
        for topic in self.image().topics.iter() {
            for (index, partition) in &topic.partitions {
                let replicas = self.without_lost_brokers(partition, &usable, &mut load);
                records
                    .extend(replicas.and_then(|it| self.begin_reassignment(topic, *index, partition, &it)));
            }
        }
        records
    }

    /// The replicas of a partition after others have taken the places of lost ones; `None` if they stay as they are.
    fn without_lost_brokers(
        &self,
        partition: &PartitionImage,
        usable: &[UsableBroker],
        load: &mut Load,
    ) -> Option<Vec<NodeId>> {
        let is_lost = |replica: &NodeId| self.image().cluster.broker(*replica).is_none();
        partition.leader?;
        let stays = |replica: &NodeId| !partition.removing_replicas.contains(replica);
        let mut replicas: Vec<_> = partition.replicas.iter().copied().filter(stays).collect();
        let mut has_changed = false;
        while let Some(place) = replicas.iter().position(is_lost) {
            let racks: Vec<_> = (usable.iter().filter(|broker| replicas.contains(&broker.id)))
                .filter_map(|broker| broker.rack.as_deref())
                .collect();
            let is_second_in_rack =
                |broker: &UsableBroker| broker.rack.as_deref().is_some_and(|it| racks.contains(&it));
            // A replica that a reassignment removes stays until the new ones are in sync.
            let free = usable
                .iter()
                .filter(|broker| !replicas.contains(&broker.id) && !partition.replicas.contains(&broker.id));
            // One that is restarting copies the partition when it is back.
            let cost = |broker: &&UsableBroker| {
                (broker.fenced, is_second_in_rack(broker), load.get(&broker.id).copied(), broker.id)
            };
            let Some(new) = free.min_by_key(cost) else { break };
            *load.entry(new.id).or_default() += 1;
            replicas[place] = new.id;
            has_changed = true;
        }
        has_changed.then_some(replicas)
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::grown;
    use super::*;
    use crate::fixture::Cluster;

    fn nodes(ids: &[i32]) -> Vec<NodeId> {
        ids.iter().copied().map(NodeId).collect()
    }

    /// Lets the replicas that stay copy the partition.
    fn copy(cluster: &mut Cluster, topic: &str, index: i32) {
        let partition = cluster.partition(topic, index);
        let is_missing = |replica: &NodeId| {
            !partition.removing_replicas.contains(replica) && !partition.isr.contains(replica)
        };
        for replica in partition.replicas.iter().copied().filter(is_missing) {
            cluster.join_isr(topic, index, replica);
        }
    }

    #[test]
    fn a_cluster_that_shrinks_to_three_brokers_keeps_three_replicas() {
        let mut cluster = grown(5);
        cluster.assign("t", &[&[3, 4, 5], &[4, 5, 1], &[5, 1, 2], &[1, 2, 3]]);
        cluster.fence(NodeId(4));
        cluster.fence(NodeId(5));
        cluster.unregister(NodeId(5));
        assert_eq!(cluster.partition("t", 0).adding_replicas.len(), 1, "node 4 may come back");
        cluster.unregister(NodeId(4));
        for index in 0..4 {
            copy(&mut cluster, "t", index);
            let mut partition = cluster.partition("t", index);
            partition.replicas.sort();
            assert!(!partition.is_reassigning() && partition.isr.len() == 3, "{partition:?}");
            assert_eq!(partition.replicas, nodes(&[1, 2, 3]));
        }
    }

    #[test]
    fn lost_replicas_are_spread_over_the_others_and_their_racks() {
        let mut cluster = grown(3);
        for (id, rack) in [(4, "a"), (5, "b"), (6, "b")] {
            cluster.register_with(NodeId(id), |broker| broker.rack = Some(rack.to_owned()));
            cluster.unfence(NodeId(id));
        }
        cluster.assign("t", &[&[1, 2], &[1, 2], &[1, 2], &[1, 2]]);
        cluster.assign("racks", &[&[4, 2], &[5, 2]]);
        cluster.unregister(NodeId(2));
        let added = |topic, index| cluster.partition(topic, index).adding_replicas;
        assert_eq!(added("racks", 0), nodes(&[3]));
        assert_ne!(added("racks", 1), nodes(&[6]));
        let mut others: Vec<_> = (0..4).flat_map(|index| added("t", index)).collect();
        others.sort();
        others.dedup();
        assert!(others.len() > 2, "{others:?}");
    }

    #[test]
    fn a_broker_that_is_lost_during_a_reassignment_is_replaced_too() {
        let mut cluster = grown(5);
        cluster.assign("single", &[&[1]]);
        cluster.assign("pair", &[&[2, 3]]);
        cluster.reassign("single", 0, &[4]);
        cluster.reassign("pair", 0, &[4, 3]);
        cluster.fence(NodeId(4));
        cluster.unregister(NodeId(4));
        for (topic, left) in [("single", 1), ("pair", 3)] {
            copy(&mut cluster, topic, 0);
            let partition = cluster.partition(topic, 0);
            let is_whole = !partition.is_reassigning() && partition.isr.len() == partition.replicas.len();
            assert!(is_whole && !partition.replicas.contains(&NodeId(4)), "{topic}: {partition:?}");
            assert_eq!(partition.replicas.contains(&NodeId(left)), left == 3, "{topic}: {partition:?}");
        }
    }

    #[test]
    fn a_broker_that_is_restarting_gets_replicas_if_no_other_can() {
        let mut cluster = grown(4);
        cluster.assign("t", &[&[1, 2, 4]]);
        cluster.fence(NodeId(3));
        cluster.fence(NodeId(4));
        cluster.unregister(NodeId(4));
        assert_eq!(cluster.partition("t", 0).adding_replicas, nodes(&[3]));
    }

    #[test]
    fn what_only_a_lost_broker_has_waits_for_it() {
        let mut cluster = grown(4);
        cluster.assign("t", &[&[4]]);
        cluster.fence(NodeId(4));
        cluster.unregister(NodeId(4));
        let partition = cluster.partition("t", 0);
        assert_eq!((partition.leader, partition.replicas), (None, nodes(&[4])));
    }

    #[test]
    fn replicas_are_not_moved_in_a_cluster_of_kafka() {
        let mut cluster = Cluster::of(4);
        cluster.assign("t", &[&[1, 4]]);
        cluster.unregister(NodeId(4));
        assert_eq!(cluster.partition("t", 0).replicas, nodes(&[1, 4]));
    }
}
