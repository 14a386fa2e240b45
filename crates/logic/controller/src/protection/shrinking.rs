//! What changes when a broker is unregistered: others take its replicas. With fewer than three brokers, the settings that the third one
//! has raised would stop producers and groups for good.

use config::SET_BY_CONTROLLER;
use metadata::MetadataRecord;

use super::{BROKERS, MINIMUM, cluster_setting};
use crate::Controller;
use crate::bootstrap::MIN_INSYNC_REPLICAS;

impl Controller {
    /// The changes for the removal of a broker, which is not in this image any more. If only the first of them are applied, the next
    /// call returns the rest.
    pub(crate) fn shrinking_records(&self) -> Vec<MetadataRecord> {
        if !self.may_protect() || self.grown_factor().is_none() {
            return Vec::new();
        }
        let mut records = Vec::new();
        if self.manages_replicas() {
            records = self.after(&self.lowered_settings()).replicas_of_lost_brokers();
        }
        records.extend(self.after(&records).lowered_settings());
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
    use types::NodeId;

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
