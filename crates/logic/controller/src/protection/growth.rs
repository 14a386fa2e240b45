//! What changes when a broker registers that the cluster did not have.
//!
//! The third broker raises the cluster's settings. Until there are three, the topics whose number of replicas nobody has
//! chosen get a replica on each broker. Any new broker takes the place of one that was unregistered, in all partitions that other brokers lead.

use config::SET_BY_CONTROLLER;
use metadata::{ConfigResource, MetadataRecord, PartitionImage, TopicImage};
use protocol::records::config_record::ConfigRecord;
use types::{NodeId, PartitionIndex};

use super::{BROKERS, FACTOR, MINIMUM, cluster_setting, setting};
use crate::Controller;
use crate::bootstrap::MIN_INSYNC_REPLICAS;

impl Controller {
    /// The changes for a broker that was not registered before, and is in this image. If only the first of them are applied, the
    /// next call returns the rest.
    pub(crate) fn growth_records(&self, new: NodeId) -> Vec<MetadataRecord> {
        if !self.may_protect() {
            return Vec::new();
        }
        let brokers: Vec<_> = self.image().cluster.brokers().map(|broker| broker.id).collect();
        let mut records = if brokers.len() == BROKERS { self.raised_settings() } else { Vec::new() };
        for topic in self.image().topics.iter() {
            let is_of_brokers = self.is_of_brokers(&topic.name);
            let is_tiered = self.topic_config(topic).remote_storage_enable;
            let fit = if is_tiered { self.brokers_with_store() } else { brokers.len() };
            let grows = fit <= BROKERS && self.grows(topic);
            for (index, partition) in &topic.partitions {
                let managed = || replicas_with(new, &brokers, is_of_brokers, *index, partition);
                let added = || self.one_more_replica(new, fit, topic, partition);
                let replicas = self.manages_replicas().then(managed).flatten();
                let replicas = replicas.or_else(|| grows.then(added).flatten());
                records
                    .extend(replicas.and_then(|it| self.begin_reassignment(topic, *index, partition, &it)));
            }
        }
        records
    }

    /// The changes for a known broker that has got remote storage, and has it in this image: tiered topics can grow now.
    pub(crate) fn tiered_growth_records(&self, new: NodeId) -> Vec<MetadataRecord> {
        let (fit, mut records) = (self.brokers_with_store(), Vec::new());
        if !self.may_protect() || fit > BROKERS {
            return records;
        }
        let topics = self.image().topics.iter();
        for topic in topics.filter(|it| self.grows(it) && self.topic_config(it).remote_storage_enable) {
            for (index, partition) in &topic.partitions {
                let replicas = self.one_more_replica(new, fit, topic, partition);
                records
                    .extend(replicas.and_then(|it| self.begin_reassignment(topic, *index, partition, &it)));
            }
        }
        records.extend(self.reassigned_pairs(&records));
        records
    }

    /// The replicas of a partition with `new`, the last of so many `brokers`; `None` unless it had as many as there were brokers. With
    /// another number, somebody has reassigned it.
    fn one_more_replica(
        &self,
        new: NodeId,
        brokers: usize,
        topic: &TopicImage,
        partition: &PartitionImage,
    ) -> Option<Vec<NodeId>> {
        let was_everywhere = partition.replicas.len() + 1 == brokers && !partition.replicas.contains(&new);
        if !was_everywhere || !partition.removing_replicas.is_empty() {
            return None;
        }
        let replicas = [&partition.replicas[..], &[new]].concat();
        self.check_tiered_move(topic, partition, &replicas).is_ok().then_some(replicas)
    }

    /// The cluster's values come last, because the others depend on what they were.
    fn raised_settings(&self) -> Vec<MetadataRecord> {
        let mut records = Vec::new();
        if self.cluster_minimum() < MINIMUM && self.may_set_minimum() {
            let configs = self.minimums_of_topics();
            // With a larger minimum, eligible replicas stay eligible.
            let lowered: Vec<_> =
                configs.iter().filter(|config| self.own_minimum(config) > MINIMUM).cloned().collect();
            records.extend(self.forgotten_eligible(&lowered));
            records.extend(configs.into_iter().map(MetadataRecord::from));
            records.push(cluster_setting(MIN_INSYNC_REPLICAS, Some(MINIMUM)).into());
        }
        records.push(cluster_setting(SET_BY_CONTROLLER, Some(FACTOR)).into());
        records
    }

    /// What topics need when the cluster's `min.insync.replicas` is raised. Those with two replicas keep theirs: they could not be
    /// written to after the failure of one broker, or while their third replica is being copied. Topics of coordinators use the cluster's value.
    fn minimums_of_topics(&self) -> Vec<ConfigRecord> {
        let mut records = Vec::new();
        for topic in self.image().topics.iter() {
            let resource = ConfigResource::topic(&*topic.name);
            let has_its_own = self.image().configs.of(&resource).contains_key(MIN_INSYNC_REPLICAS);
            let replicas = topic.partitions.values().map(|partition| partition.replicas.len()).max();
            match self.is_managed_internal(&topic.name) {
                true if has_its_own => records.push(setting(resource, MIN_INSYNC_REPLICAS, None)),
                false if !has_its_own && replicas == Some(2) => {
                    records.push(setting(resource, MIN_INSYNC_REPLICAS, Some(self.cluster_minimum())));
                }
                _ => {}
            }
        }
        records
    }

    /// The `min.insync.replicas` that a topic has by itself and that `changed` removes, else 0.
    fn own_minimum(&self, changed: &ConfigRecord) -> i16 {
        if changed.value.is_some() {
            return 0;
        }
        let configs = self.image().configs.of(&ConfigResource::topic(&*changed.resource_name));
        configs.get(MIN_INSYNC_REPLICAS).and_then(|value| value.trim().parse().ok()).unwrap_or(0)
    }
}

/// The replicas of a partition after `new` has become one of the `brokers`; `None` if they stay as they are.
fn replicas_with(
    new: NodeId,
    brokers: &[NodeId],
    is_of_brokers: bool,
    index: PartitionIndex,
    partition: &PartitionImage,
) -> Option<Vec<NodeId>> {
    let is_lost = |replica: &NodeId| !brokers.contains(replica);
    if !partition.removing_replicas.iter().all(is_lost) {
        // Somebody reassigns the partition, which decides.
        return None;
    }
    let stays = |replica: &NodeId| !partition.removing_replicas.contains(replica);
    let mut replicas: Vec<_> = partition.replicas.iter().copied().filter(stays).collect();
    if is_of_brokers && brokers.len() <= BROKERS {
        let is_missing = brokers.iter().any(|broker| !replicas.contains(broker));
        replicas = brokers.to_vec();
        // A different preferred leader for each partition.
        replicas.rotate_left(index.0.unsigned_abs() as usize % brokers.len());
        return is_missing.then_some(replicas);
    }
    // Without a leader, the only records may be on the broker that was unregistered.
    if partition.leader.is_none() || replicas.contains(&new) {
        return None;
    }
    *replicas.iter_mut().find(|replica| is_lost(replica))? = new;
    Some(replicas)
}

#[cfg(test)]
mod tests {
    use super::super::tests::{factor, grown, join, minimum};
    use super::*;
    use crate::fixture::{Cluster, new_broker, new_topic};
    use crate::topics::create::NewTopic;

    fn nodes(ids: &[i32]) -> Vec<NodeId> {
        ids.iter().copied().map(NodeId).collect()
    }

    #[test]
    fn a_cluster_that_grows_replicates_what_coordinators_keep() {
        let mut cluster = grown(1);
        cluster.create("__consumer_offsets", 3, 1);
        join(&mut cluster, 2);
        for index in 0..3 {
            let partition = cluster.partition("__consumer_offsets", index);
            assert_eq!((partition.replicas.len(), partition.leader), (2, Some(NodeId(1))));
            cluster.join_isr("__consumer_offsets", index, NodeId(2));
        }
        join(&mut cluster, 3);
        cluster.join_isr("__consumer_offsets", 1, NodeId(3));
        let partition = cluster.partition("__consumer_offsets", 1);
        assert_eq!(partition.replicas, nodes(&[2, 3, 1]));
        assert!(!partition.is_reassigning() && partition.isr.len() == 3);
        assert!(!partition.directories.contains(&metadata::DirectoryId::UNASSIGNED));
        assert_eq!(minimum(&cluster, "__consumer_offsets"), 2);
    }

    #[test]
    fn earlier_topics_grow_unless_somebody_has_chosen_their_replicas() {
        let mut cluster = grown(1);
        cluster.create("default", 1, -1);
        cluster.create("reduced", 1, -1);
        cluster.create("one", 1, 1);
        cluster.assign("assigned", &[&[1]]);
        cluster.controller.settings.properties.set(SET_BY_CONTROLLER, "1");
        cluster.create("configured", 1, -1);
        cluster.controller.settings.properties.remove(SET_BY_CONTROLLER);
        cluster.fail_over();
        join(&mut cluster, 2);
        cluster.join_isr("reduced", 0, NodeId(2));
        cluster.reassign("reduced", 0, &[1]);
        cluster.create("two", 1, 2);
        join(&mut cluster, 3);
        join(&mut cluster, 4);
        let topics = ["default", "reduced", "one", "assigned", "configured", "two"];
        assert_eq!(topics.map(|topic| factor(&cluster, topic)), [3, 1, 1, 1, 1, 2]);
    }

    #[test]
    fn a_growing_topic_stays_writable_and_then_needs_two_replicas() {
        let mut cluster = grown(1);
        cluster.create("t", 1, -1);
        join(&mut cluster, 2);
        join(&mut cluster, 3);
        assert_eq!((cluster.partition("t", 0).leader, minimum(&cluster, "t")), (Some(NodeId(1)), 1));
        cluster.join_isr("t", 0, NodeId(2));
        cluster.join_isr("t", 0, NodeId(3));
        assert_eq!((cluster.partition("t", 0).isr.len(), minimum(&cluster, "t")), (3, 2));
    }

    #[test]
    fn a_tiered_topic_grows_when_a_broker_gets_remote_storage() {
        let mut cluster = grown(1);
        cluster.controller.settings.properties.set("remote.log.storage.system.enable", "true");
        let create = |cluster: &mut Cluster, name: &str| {
            let configs = vec![("remote.storage.enable".to_owned(), Some("true".to_owned()))];
            let topic = NewTopic { replication_factor: -1, configs, ..new_topic(name) };
            cluster.create_topics(vec![topic], false).remove(0).result.expect("one broker has a store");
        };
        create(&mut cluster, "before");
        cluster.register_with(NodeId(2), |new| {
            let lack = metadata::VersionRange { min: 0, max: 0 };
            new.features.insert(metadata::NO_REMOTE_STORAGE.to_owned(), lack);
        });
        create(&mut cluster, "meanwhile");
        let factors = |cluster: &Cluster| ["before", "meanwhile"].map(|topic| factor(cluster, topic));
        assert_eq!(factors(&cluster), [1, 1]);
        cluster.restart(NodeId(2));
        assert_eq!(factors(&cluster), [2, 2]);
        join(&mut cluster, 3);
        assert_eq!(factors(&cluster), [3, 3]);
    }

    #[test]
    fn the_audit_topic_grows_under_the_name_that_the_settings_give_it() {
        for (name, replicas) in [(None, [3, 1]), (Some("trail"), [1, 3])] {
            let (mut cluster, topics) = (grown(1), ["__milena_audit", "trail"]);
            if let Some(name) = name {
                cluster.controller.settings.properties.set("milena.audit.topic", name);
            }
            for topic in topics {
                cluster.create(topic, 1, 1);
            }
            join(&mut cluster, 2);
            join(&mut cluster, 3);
            assert_eq!(topics.map(|topic| cluster.partition(topic, 0).replicas.len()), replicas);
        }
    }

    #[test]
    fn whoever_has_all_records_still_leads_after_the_cluster_has_grown() {
        let mut cluster = grown(2);
        cluster.assign("t", &[&[2]]);
        cluster.fence(NodeId(2));
        assert_eq!(cluster.partition("t", 0).leader, None);
        join(&mut cluster, 3);
        cluster.unfence(NodeId(2));
        assert_eq!(cluster.partition("t", 0).leader, Some(NodeId(2)));
    }

    #[test]
    fn new_brokers_take_the_places_of_those_that_were_unregistered() {
        let mut cluster = grown(3);
        cluster.assign("t", &[&[1, 2, 3]]);
        cluster.assign("lost", &[&[3]]);
        cluster.create("__consumer_offsets", 1, 1);
        cluster.unregister(NodeId(3));
        cluster.unregister(NodeId(2));
        join(&mut cluster, 4);
        join(&mut cluster, 5);
        for topic in ["t", "__consumer_offsets"] {
            cluster.join_isr(topic, 0, NodeId(4));
            cluster.join_isr(topic, 0, NodeId(5));
            let partition = cluster.partition(topic, 0);
            assert!(!partition.is_reassigning(), "{partition:?}");
            assert_eq!((partition.replicas, partition.isr.len()), (nodes(&[1, 4, 5]), 3));
        }
        assert_eq!(cluster.partition("lost", 0).replicas, nodes(&[3]), "its records may come back");
        cluster.create("again", 1, -1);
        assert_eq!((factor(&cluster, "again"), minimum(&cluster, "again")), (3, 2));
    }

    #[test]
    fn a_registration_that_was_only_written_in_part_is_completed_by_the_next() {
        let grow = |cut: usize| {
            let mut cluster = grown(3);
            cluster.assign("t", &[&[1, 2, 3], &[2, 3, 1], &[3, 1, 2]]);
            cluster.create("__consumer_offsets", 2, 1);
            cluster.unregister(NodeId(2));
            cluster.unregister(NodeId(3));
            join(&mut cluster, 4);
            cluster.assign("pair", &[&[1, 4]]);
            let new = new_broker(5);
            let decide = |cluster: &Cluster| {
                let decided =
                    cluster.controller.decide_register_broker(&new, cluster.next_offset, cluster.now);
                decided.expect("the broker is fine").records
            };
            let records = decide(&cluster);
            cluster.append(&records[..cut.min(records.len())]);
            cluster.append(&decide(&cluster));
            let partitions = (0..3).map(|index| cluster.partition("t", index));
            let partitions =
                partitions.chain((0..2).map(|index| cluster.partition("__consumer_offsets", index)));
            let settings = cluster.controller.image().configs.clone();
            (records.len(), partitions.collect::<Vec<_>>(), settings)
        };
        let whole = grow(usize::MAX);
        assert!(whole.0 > 5, "{whole:?}");
        for cut in 0..whole.0 {
            assert_eq!(grow(cut), whole, "after {cut} records");
        }
    }

    #[test]
    fn a_broker_that_comes_back_keeps_its_replicas_and_further_ones_change_nothing() {
        let mut cluster = grown(3);
        cluster.assign("t", &[&[1, 2, 3]]);
        cluster.unregister(NodeId(3));
        for id in [3, 4] {
            join(&mut cluster, id);
            let partition = cluster.partition("t", 0);
            assert_eq!((partition.replicas.clone(), partition.is_reassigning()), (nodes(&[1, 2, 3]), false));
        }
    }

    #[test]
    fn a_reassignment_under_way_is_left_to_those_who_asked_for_it() {
        let mut cluster = grown(3);
        cluster.assign("t", &[&[1, 2]]);
        cluster.reassign("t", 0, &[1, 3]);
        cluster.unregister(NodeId(3));
        let before = cluster.partition("t", 0);
        assert_eq!(before.replicas, nodes(&[1, 3, 2]));
        join(&mut cluster, 4);
        assert_eq!(cluster.partition("t", 0), before);
    }

    #[test]
    fn a_new_broker_takes_nobodys_place_in_a_cluster_of_kafka() {
        let mut cluster = Cluster::of(3);
        cluster.assign("t", &[&[1, 3]]);
        cluster.unregister(NodeId(3));
        join(&mut cluster, 4);
        assert_eq!(cluster.partition("t", 0).replicas, nodes(&[1, 3]));
    }
}
