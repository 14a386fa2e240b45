//! What changes when a broker is unregistered: others take its replicas. With fewer than three brokers, the settings that the third one
//! has raised would stop producers and groups for good.

use config::SET_BY_CONTROLLER;
use metadata::MetadataRecord;
use types::NodeId;

use super::{BROKERS, MINIMUM, cluster_setting};
use crate::Controller;
use crate::bootstrap::MIN_INSYNC_REPLICAS;

impl Controller {
    /// The changes for the removal of a broker, which is not in this image any more. If only the first of them are applied, the next
    /// call returns the rest.
    pub(crate) fn shrinking_records(&self) -> Vec<MetadataRecord> {
        if !self.may_protect() {
            return Vec::new();
        }
        let has_grown = self.grown_factor().is_some();
        let mut records = Vec::new();
        if has_grown && self.manages_replicas() {
            records = self.after(&self.lowered_settings()).replicas_of_lost_brokers();
        }
        records.extend(self.after(&records).fewer_replicas());
        if has_grown {
            records.extend(self.after(&records).lowered_settings());
        }
        records
    }

    /// With fewer than three brokers, topics that have a replica on each broker give up those on unregistered ones. Partitions without a
    /// leader keep them: the only records may be there.
    fn fewer_replicas(&self) -> Vec<MetadataRecord> {
        let (image, mut records) = (self.image(), Vec::new());
        if image.cluster.brokers().count() >= BROKERS {
            return records;
        }
        let is_registered = |id: &NodeId| image.cluster.broker(*id).is_some();
        for topic in image.topics.iter().filter(|it| self.grows(it) || self.is_managed_internal(&it.name)) {
            let rules = self.topic_rules(topic);
            for (index, partition) in topic.partitions.iter().filter(|(_, it)| it.leader.is_some()) {
                let may_lead = |broker| self.can_lead(partition, broker);
                if !partition.replicas.iter().all(is_registered) {
                    records.extend(self.changed(topic, *index, partition, rules, &may_lead, |change| {
                        change.replicas.retain(is_registered);
                        change.adding.retain(is_registered);
                        change.removing.retain(is_registered);
                    }));
                }
            }
        }
        records
    }

    /// Only what the next growth would set again. A `min.insync.replicas` that somebody has changed since stays.
    fn lowered_settings(&self) -> Vec<MetadataRecord> {
        if self.image().cluster.brokers().count() >= BROKERS {
            return Vec::new();
        }
        let mut configs = Vec::new();
        if self.cluster_minimum() == MINIMUM && self.may_set_minimum() {
            configs.push(cluster_setting(MIN_INSYNC_REPLICAS, Some(1)));
        }
        // It comes last: without it, the cluster has not grown.
        configs.push(cluster_setting(SET_BY_CONTROLLER, None));
        let forgotten = self.forgotten_eligible(&configs);
        forgotten.into_iter().chain(configs.into_iter().map(MetadataRecord::from)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{factor, grown, join, minimum};
    use super::*;

    #[test]
    fn what_growing_sets_shrinking_undoes() {
        let mut cluster = grown(4);
        cluster.assign("t", &[&[1, 2, 3]]);
        cluster.unregister(NodeId(4));
        assert_eq!(minimum(&cluster, "t"), 2, "three brokers are left");
        cluster.unregister(NodeId(3));
        cluster.create("small", 1, -1);
        assert_eq!((factor(&cluster, "t"), factor(&cluster, "small")), (3, 2));
        assert_eq!((minimum(&cluster, "t"), minimum(&cluster, "small")), (1, 1));
        join(&mut cluster, 5);
        assert_eq!((cluster.controller.default_factor(), minimum(&cluster, "t")), (3, 2));
    }

    #[test]
    fn a_second_broker_that_is_unregistered_takes_only_unchosen_replicas_with_it() {
        let mut cluster = grown(1);
        cluster.create("copying", 1, -1);
        cluster.create("__consumer_offsets", 1, 1);
        join(&mut cluster, 2);
        cluster.create("default", 1, -1);
        cluster.create("two", 1, 2);
        cluster.unregister(NodeId(2));
        let topics = ["copying", "__consumer_offsets", "default", "two"];
        assert_eq!(topics.map(|topic| factor(&cluster, topic)), [1, 1, 1, 2]);
        assert!(!cluster.partition("copying", 0).is_reassigning());
        join(&mut cluster, 3);
        assert_eq!(cluster.partition("default", 0).replicas, [NodeId(1), NodeId(3)]);
    }

    #[test]
    fn what_no_growth_would_set_again_stays() {
        let mut cluster = grown(3);
        cluster.controller.settings.properties.set(MIN_INSYNC_REPLICAS, "2");
        cluster.unregister(NodeId(3));
        assert_eq!((cluster.controller.grown_factor(), cluster.controller.cluster_minimum()), (None, 2));
    }

    #[test]
    fn a_minimum_that_somebody_has_set_stays() {
        let mut cluster = grown(3);
        cluster.append(&[cluster_setting(MIN_INSYNC_REPLICAS, Some(3)).into()]);
        cluster.unregister(NodeId(3));
        assert_eq!((cluster.controller.default_factor(), cluster.controller.cluster_minimum()), (2, 3));
    }

    #[test]
    fn a_replica_that_stays_behind_is_not_eligible_any_more() {
        let mut cluster = grown(3);
        cluster.assign("t", &[&[1, 2, 3]]);
        cluster.fence(NodeId(3));
        cluster.fence(NodeId(2));
        assert_eq!(cluster.partition("t", 0).eligible_leader_replicas, [NodeId(2)]);
        cluster.unregister(NodeId(3));
        let partition = cluster.partition("t", 0);
        assert_eq!((partition.isr, partition.eligible_leader_replicas), (vec![NodeId(1)], vec![]));
    }
}
