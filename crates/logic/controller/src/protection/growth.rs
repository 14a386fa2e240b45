//! What changes when a broker can take replicas that could not before: it is new, its cordon ends, or it gets remote storage.
//!
//! The third broker raises the cluster's settings. The topics whose number of replicas nobody has chosen get a replica on each such
//! broker, up to three. Any such broker takes the place of one that was unregistered, in all partitions that other brokers lead.

use config::SET_BY_CONTROLLER;
use metadata::{BrokerRegistration, ConfigResource, MetadataRecord, PartitionImage, TopicImage};
use protocol::records::config_record::ConfigRecord;
use types::{NodeId, PartitionIndex};

use super::pairs::own_minimum_of;
use super::{BROKERS, FACTOR, MINIMUM, cluster_setting, setting};
use crate::Controller;
use crate::bootstrap::MIN_INSYNC_REPLICAS;

impl Controller {
    /// The changes for a broker that was not registered before, and is in this image. If only the first of them are applied, the
    /// next call returns the rest.
    pub(crate) fn growth_records(&self, new: NodeId) -> Vec<MetadataRecord> {
        let is_third = self.may_protect() && self.image().cluster.brokers().count() == BROKERS;
        let mut records = if is_third { self.raised_settings() } else { Vec::new() };
        records.extend(self.after(&records).added_replicas(new, |_| true));
        records
    }

    /// Gives `new` its replicas of the topics that `concerns` picks, if it can take them in this image.
    pub(crate) fn added_replicas(
        &self,
        new: NodeId,
        concerns: impl Fn(&TopicImage) -> bool,
    ) -> Vec<MetadataRecord> {
        let mut records = Vec::new();
        for topic in self.image().topics.iter().filter(|it| self.may_protect() && concerns(it)) {
            let is_tiered = self.topic_config(topic).remote_storage_enable;
            let fits = |it: &BrokerRegistration| {
                it.has_uncordoned_directories() && !(is_tiered && it.lacks_remote_storage())
            };
            let fit: Vec<_> = self.image().cluster.brokers().filter(|it| fits(it)).map(|it| it.id).collect();
            if !fit.contains(&new) {
                continue;
            }
            let (manages, grows) = (self.manages_replicas(), self.grows(topic));
            let is_of_brokers = self.is_of_brokers(&topic.name);
            for (index, partition) in &topic.partitions {
                let managed = || self.replicas_with(new, &fit, is_of_brokers, *index, partition);
                let added = || self.one_more_replica(new, &fit, topic, partition);
                let replicas = manages.then(managed).flatten().or_else(|| grows.then(added).flatten());
                records
                    .extend(replicas.and_then(|it| self.extend_reassignment(topic, *index, partition, &it)));
            }
        }
        records.extend(self.reassigned_pairs(&records));
        records
    }

    /// The replicas of a partition with `new`; `None` unless it is on all other brokers that `fit`. Otherwise somebody has reassigned it.
    fn one_more_replica(
        &self,
        new: NodeId,
        fit: &[NodeId],
        topic: &TopicImage,
        partition: &PartitionImage,
    ) -> Option<Vec<NodeId>> {
        let may_grow = partition.replicas.len() < BROKERS
            && partition.removing_replicas.is_empty()
            && !partition.replicas.iter().any(|id| self.is_lost(*id))
            && fit.iter().all(|id| (*id == new) != partition.replicas.contains(id));
        let replicas = may_grow.then(|| [&partition.replicas[..], &[new]].concat())?;
        self.check_tiered_move(topic, partition, &replicas).is_ok().then_some(replicas)
    }

    /// The replicas of a partition after `new` has become one of the brokers that `fit`; `None` if they stay as they are.
    fn replicas_with(
        &self,
        new: NodeId,
        fit: &[NodeId],
        is_of_brokers: bool,
        index: PartitionIndex,
        partition: &PartitionImage,
    ) -> Option<Vec<NodeId>> {
        if !partition.removing_replicas.iter().all(|id| self.is_lost(*id)) {
            // Somebody reassigns the partition, which decides.
            return None;
        }
        let stays = |replica: &NodeId| !partition.removing_replicas.contains(replica);
        let mut replicas: Vec<_> = partition.replicas.iter().copied().filter(stays).collect();
        if is_of_brokers {
            let registered = self.image().cluster.brokers().map(|it| it.id);
            let mut all: Vec<_> = registered.filter(|id| fit.contains(id) || replicas.contains(id)).collect();
            if all.len() <= BROKERS {
                // A different preferred leader for each partition.
                let first = index.0.unsigned_abs() as usize % all.len();
                all.rotate_left(first);
                return all.iter().any(|id| !replicas.contains(id)).then_some(all);
            }
        }
        // Without a leader, the only records may be on the broker that was unregistered.
        if partition.leader.is_none() || replicas.contains(&new) {
            return None;
        }
        *replicas.iter_mut().find(|replica| self.is_lost(**replica))? = new;
        Some(replicas)
    }

    fn is_lost(&self, broker: NodeId) -> bool {
        self.image().cluster.broker(broker).is_none()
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
                false if !has_its_own && replicas == Some(2) => records.push(own_minimum_of(resource)),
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

#[cfg(test)]
mod tests {
    use super::super::tests::{factor, grown, join, minimum};
    use super::*;
    use crate::brokers::heartbeat::Heartbeat;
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
    fn the_second_replica_is_still_being_added_when_the_third_broker_joins() {
        let mut cluster = grown(1);
        cluster.create("t", 1, -1);
        join(&mut cluster, 2);
        join(&mut cluster, 3);
        assert_eq!(cluster.partition("t", 0).adding_replicas, nodes(&[2, 3]));
    }

    fn cordon(cluster: &mut Cluster, id: i32, is_cordoned: bool) {
        let cordoned_directories = Some(if is_cordoned { new_broker(id).directories } else { Vec::new() });
        cluster.send(&Heartbeat { cordoned_directories, ..cluster.heartbeat_of(NodeId(id)) });
    }

    #[test]
    fn a_topic_that_missed_a_broker_grows_when_its_cordon_ends() {
        for restarts in [false, true] {
            let mut cluster = grown(2);
            cluster.fence(NodeId(2));
            cluster.create("fenced", 1, -1);
            cordon(&mut cluster, 2, true);
            cluster.create("default", 1, -1);
            cluster.create("__consumer_offsets", 1, 1);
            cluster.create("one", 1, 1);
            let factors = |cluster: &Cluster| {
                ["fenced", "default", "__consumer_offsets", "one"].map(|it| factor(cluster, it))
            };
            if restarts {
                cluster.restart(NodeId(2));
            }
            assert_eq!(factors(&cluster), [2, 1, 1, 1]);
            cordon(&mut cluster, 2, false);
            assert_eq!(factors(&cluster), [2, 2, 2, 1]);
        }
    }

    #[test]
    fn a_new_broker_replaces_one_that_was_drained_and_is_still_registered() {
        for brokers in [2, 3] {
            let (mut cluster, topics) = (grown(brokers), ["t", "__consumer_offsets"]);
            cluster.create("t", 1, -1);
            cluster.create("__consumer_offsets", 1, 1);
            cordon(&mut cluster, brokers, true);
            let mut wanted = Vec::from_iter(1..brokers);
            topics.iter().for_each(|topic| cluster.reassign(topic, 0, &wanted));
            assert_eq!(topics.map(|topic| minimum(&cluster, topic)), [1, 1]);
            join(&mut cluster, 4);
            wanted.push(4);
            for topic in topics {
                cluster.join_isr(topic, 0, NodeId(4));
                assert_eq!(
                    (cluster.partition(topic, 0).replicas, minimum(&cluster, topic)),
                    (nodes(&wanted), brokers - 1)
                );
            }
        }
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
