//! Topics with two replicas in a cluster that has grown: with the cluster's `min.insync.replicas`, they could not be written to after the
//! failure of one broker. They get one of their own, unless somebody has chosen it, and lose it with the third replica.

use std::collections::BTreeSet;

use config::TopicOverrides;
use metadata::{ConfigResource, MetadataRecord, PartitionImage, TopicImage};
use protocol::records::config_record::ConfigRecord;

use super::{MINIMUM, setting};
use crate::Controller;
use crate::bootstrap::MIN_INSYNC_REPLICAS;

/// The minimum that the controller gives a topic. Both Milena and Apache Kafka parse it and show it as 1, and the zero tells it from a 1
/// that somebody has set.
pub(super) const OWN_MINIMUM: &str = "01";

/// Sets [`OWN_MINIMUM`].
pub(super) fn own_minimum_of(topic: ConfigResource) -> ConfigRecord {
    ConfigRecord { value: Some(OWN_MINIMUM.to_owned()), ..setting(topic, MIN_INSYNC_REPLICAS, None) }
}

impl Controller {
    /// Gives a new topic with so many replicas its `min.insync.replicas`.
    pub(crate) fn keep_pair_writable(&self, replicas: usize, overrides: &mut TopicOverrides) {
        if replicas == 2 && self.has_raised_minimum() {
            overrides.entry(MIN_INSYNC_REPLICAS.to_owned()).or_insert_with(|| OWN_MINIMUM.to_owned());
        }
    }

    /// What topics need that `records` reassign to two replicas, or from two to more.
    pub(crate) fn reassigned_pairs(&self, records: &[MetadataRecord]) -> Vec<MetadataRecord> {
        let reassigned = records.iter().filter_map(|record| match record {
            MetadataRecord::PartitionChange(change)
                if change.replicas.is_some() || change.adding_replicas.is_some() =>
            {
                Some(change.topic_id)
            }
            _ => None,
        });
        let reassigned: BTreeSet<_> = reassigned.collect();
        if reassigned.is_empty() || !self.has_raised_minimum() {
            return Vec::new();
        }
        let after = self.after(records);
        let topics = reassigned.into_iter().filter_map(|id| after.image().topics.by_id(id));
        let configs = topics.filter_map(|topic| {
            let resource = ConfigResource::topic(&*topic.name);
            let own = after.image().configs.of(&resource).get(MIN_INSYNC_REPLICAS).cloned();
            match own.as_deref() {
                None if is_pair(topic) => Some(own_minimum_of(resource)),
                Some(OWN_MINIMUM) if fewest_replicas(topic) > 2 => {
                    Some(setting(resource, MIN_INSYNC_REPLICAS, None))
                }
                _ => None,
            }
        });
        let configs: Vec<ConfigRecord> = configs.collect();
        // With a larger minimum, eligible replicas stay eligible.
        let lowered: Vec<_> = configs.iter().filter(|config| config.value.is_some()).cloned().collect();
        let forgotten = after.forgotten_eligible(&lowered);
        forgotten.into_iter().chain(configs.into_iter().map(MetadataRecord::from)).collect()
    }

    fn has_raised_minimum(&self) -> bool {
        self.grown_factor().is_some() && self.may_set_minimum() && self.cluster_minimum() >= MINIMUM
    }
}

/// Whether the partitions of the topic have two replicas at most, and not only if a reassignment ends, or is cancelled.
fn is_pair(topic: &TopicImage) -> bool {
    topic.partitions.values().flat_map(|partition| replicas_afterwards(partition)).max() == Some(2)
}

/// The replicas that every partition of the topic has, however a reassignment ends.
fn fewest_replicas(topic: &TopicImage) -> usize {
    topic.partitions.values().flat_map(|partition| replicas_afterwards(partition)).min().unwrap_or(0)
}

/// How many replicas a partition has if its reassignment is cancelled, and if it ends.
fn replicas_afterwards(partition: &PartitionImage) -> [usize; 2] {
    [&partition.adding_replicas, &partition.removing_replicas]
        .map(|rest| partition.replicas.len() - rest.len())
}

#[cfg(test)]
mod tests {
    use types::NodeId;

    use super::super::tests::{grown, join, minimum};
    use super::*;
    use crate::fixture::{Cluster, new_topic};
    use crate::topics::create::NewTopic;

    #[test]
    fn two_replicas_need_only_one_of_them_unless_their_topic_says_otherwise() {
        let mut cluster = grown(2);
        cluster.create("before", 1, 2);
        join(&mut cluster, 3);
        cluster.create("after", 1, 2);
        cluster.assign("assigned", &[&[1, 2], &[2, 3]]);
        let configs = vec![(MIN_INSYNC_REPLICAS.to_owned(), Some("2".to_owned()))];
        let strict = NewTopic { replication_factor: 2, configs, ..new_topic("strict") };
        cluster.create_topics(vec![strict], false);
        let minimums = ["before", "after", "assigned", "strict"].map(|topic| minimum(&cluster, topic));
        assert_eq!(minimums, [1, 1, 1, 2]);
    }

    #[test]
    fn a_topic_that_is_reassigned_to_two_replicas_needs_only_one_of_them() {
        let mut cluster = grown(4);
        cluster.assign("t", &[&[1, 2, 3], &[2, 3, 1]]);
        cluster.reassign("t", 0, &[1, 2]);
        assert_eq!(minimum(&cluster, "t"), 2, "the other partition has three");
        cluster.reassign("t", 1, &[2, 4]);
        assert_eq!(minimum(&cluster, "t"), 2, "this may be cancelled");
        cluster.join_isr("t", 1, NodeId(4));
        assert_eq!((cluster.partition("t", 1).replicas.len(), minimum(&cluster, "t")), (2, 1));
        cluster.assign("single", &[&[1]]);
        cluster.reassign("single", 0, &[1, 2]);
        assert_eq!(minimum(&cluster, "single"), 1, "producers do not wait for the copy");
    }

    #[test]
    fn a_topic_with_a_third_replica_needs_two_of_them_again() {
        let mut cluster = grown(3);
        cluster.assign("t", &[&[1, 2], &[2, 3]]);
        assert_eq!(minimum(&cluster, "t"), 1);
        cluster.reassign("t", 0, &[1, 2, 3]);
        cluster.join_isr("t", 0, NodeId(3));
        cluster.reassign("t", 1, &[2, 3, 1]);
        assert_eq!(minimum(&cluster, "t"), 1, "the copy is not there yet");
        cluster.join_isr("t", 1, NodeId(1));
        assert_eq!(minimum(&cluster, "t"), 2);
        cluster.set_topic_config("t", MIN_INSYNC_REPLICAS, "1");
        cluster.reassign("t", 0, &[3, 2, 1]);
        assert_eq!(minimum(&cluster, "t"), 1, "somebody has chosen it for three replicas");
    }

    #[test]
    fn an_explicit_minimum_of_one_survives_the_third_replica() {
        let mut cluster = grown(1);
        cluster.create("early", 1, -1);
        cluster.create("late", 1, -1);
        cluster.set_topic_config("early", MIN_INSYNC_REPLICAS, "1");
        join(&mut cluster, 2);
        join(&mut cluster, 3);
        cluster.set_topic_config("late", MIN_INSYNC_REPLICAS, "1");
        for topic in ["early", "late"] {
            cluster.join_isr(topic, 0, NodeId(2));
            cluster.join_isr(topic, 0, NodeId(3));
            assert_eq!((cluster.partition(topic, 0).isr.len(), minimum(&cluster, topic)), (3, 1));
        }
    }

    #[test]
    fn a_minimum_that_somebody_has_chosen_is_kept() {
        let mut cluster = grown(3);
        cluster.assign("t", &[&[1, 2, 3]]);
        cluster.set_topic_config("t", MIN_INSYNC_REPLICAS, "2");
        cluster.reassign("t", 0, &[1, 2]);
        assert_eq!(minimum(&cluster, "t"), 2);
        let mut cluster = Cluster::of(3);
        cluster.assign("t", &[&[1, 2, 3]]);
        cluster.reassign("t", 0, &[1, 2]);
        let overrides = cluster.controller.image().configs.of(&ConfigResource::topic("t"));
        assert!(overrides.is_empty(), "this cluster has not grown: {overrides:?}");
    }
}
