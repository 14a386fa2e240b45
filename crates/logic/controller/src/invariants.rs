//! The invariants of the metadata that controllers decide.
//!
//! | function | assumes | called by |
//! |---|---|---|
//! | [`breaches`] | that only controllers of this program have written the log | tests, simulated clusters |
//! | [`breaches_between`] | the same | tests, simulated clusters |
//! | [`breaches_of_decision`] | nothing about earlier records | the controller's driver in debug builds, tests |
//!
//! Other programs write metadata, too, and a disk may return anything. So a breach in an image does not mean that this process has made
//! a mistake, and a running controller asserts only that its decisions break nothing that was intact.

use std::collections::BTreeSet;
use std::sync::Arc;

use metadata::{LeaderRecoveryState, MetadataImage, PartitionImage, TopicChange, TopicImage};
use types::NodeId;

/// Every breach in one image, as sentences; empty if there is none.
pub fn breaches(image: &MetadataImage) -> Vec<String> {
    let mut breaches: Vec<_> =
        image.topics.iter_by_id().flat_map(|topic| topic_breaches(image, topic)).collect();
    let empty = image.topics.iter().filter(|topic| topic.partitions.is_empty());
    breaches.extend(empty.map(|topic| format!("{} has no partitions", topic.name)));
    if image.topics.iter().count() != image.topics.len() {
        breaches.push("two topics share a name".to_owned());
    }
    if image.topics.iter_by_id().map(|topic| topic.partitions.len()).sum::<usize>()
        != image.topics.partition_count()
    {
        breaches.push("the count of partitions is wrong".to_owned());
    }
    breaches
}

fn topic_breaches(image: &MetadataImage, topic: &TopicImage) -> Vec<String> {
    let mut breaches = Vec::new();
    if image.topics.id_of(&topic.name) != Some(topic.id) {
        breaches.push(format!("the name {} does not lead to the topic {}", topic.name, topic.id));
    }
    let numbers = topic.partitions.keys().map(|index| index.0);
    if !numbers.eq(0..topic.partitions.len() as i32) {
        breaches.push(format!("the partitions of {} are not numbered from 0", topic.name));
    }
    for (index, partition) in &topic.partitions {
        let found = partition_breaches(image, partition);
        breaches.extend(found.into_iter().map(|breach| format!("{}-{index}: {breach}", topic.name)));
    }
    breaches
}

fn partition_breaches(image: &MetadataImage, partition: &PartitionImage) -> Vec<&'static str> {
    let distinct = |nodes: &[NodeId]| nodes.iter().collect::<BTreeSet<_>>().len() == nodes.len();
    let among_replicas = |nodes: &[NodeId]| nodes.iter().all(|node| partition.replicas.contains(node));
    let is_active = |id: NodeId| image.cluster.broker(id).is_some_and(|broker| broker.is_active());
    let is_online = |id: NodeId| {
        let placed = image.cluster.broker(id).zip(partition.directory(id));
        placed.is_some_and(|(broker, directory)| broker.has_online_directory(directory))
    };
    let eligible = &partition.eligible_leader_replicas;
    let rules = [
        (!partition.replicas.is_empty(), "it has no replicas"),
        (distinct(&partition.replicas), "a broker holds two of its replicas"),
        (partition.directories.len() == partition.replicas.len(), "not every replica has a directory"),
        (among_replicas(&partition.isr), "a stranger is in sync"),
        (distinct(&partition.isr), "a replica is in sync twice"),
        // As in Kafka, a replica that was removed may still be listed.
        (distinct(eligible), "a replica is eligible twice"),
        (eligible.iter().all(|id| !partition.isr.contains(id)), "a replica is in sync and eligible"),
        (partition.leader.is_none_or(|id| partition.isr.contains(&id)), "its leader is not in sync"),
        (partition.leader.is_none_or(is_active), "its leader is fenced, stopping or gone"),
        (
            partition.leader.is_some() || !partition.isr.iter().any(|id| is_active(*id) && is_online(*id)),
            "it has no leader though an active replica is in sync",
        ),
    ];
    rules.into_iter().filter(|(holds, _)| !holds).map(|(_, breach)| breach).collect()
}

/// Every breach between an image and a later one of the same log, with any number of decisions in between.
pub fn breaches_between(before: &MetadataImage, after: &MetadataImage) -> Vec<String> {
    let mut breaches = Vec::new();
    for change in after.topics.changes_since(&before.topics) {
        if let TopicChange::Changed { before, after } = change {
            breaches.extend(counter_breaches(&before, &after));
        }
    }
    for broker in before.cluster.brokers() {
        // A broker's epoch is the offset of its registration, unless another program has written that.
        let is_of_this_log = broker.epoch.0 <= before.provenance.offset.0;
        if is_of_this_log && after.cluster.broker(broker.id).is_some_and(|later| later.epoch < broker.epoch) {
            breaches.push(format!("the epoch of broker {} fell", broker.id));
        }
    }
    if after.producer_ids.next() < before.producer_ids.next() {
        breaches.push("producer ids are given away twice".to_owned());
    }
    breaches
}

fn counter_breaches(before: &TopicImage, after: &TopicImage) -> Vec<String> {
    let mut breaches = Vec::new();
    for (index, was) in &before.partitions {
        let mut breach = |what: &str| breaches.push(format!("{}-{index}: {what}", before.name));
        let Some(is) = after.partition(*index) else {
            breach("the partition is gone while its topic lives");
            continue;
        };
        // Records of other programs may have the largest numbers, which then stay.
        if was.partition_epoch == i32::MAX || was.leader_epoch.0 == i32::MAX {
            continue;
        }
        if is.leader_epoch < was.leader_epoch {
            breach("its leader epoch fell");
        }
        if is.partition_epoch < was.partition_epoch {
            breach("its partition epoch fell");
        }
        if is.leader != was.leader && is.leader_epoch == was.leader_epoch {
            breach("its leader changed within one leader epoch");
        }
        if is != was && is.partition_epoch == was.partition_epoch {
            breach("it changed within one partition epoch");
        }
    }
    breaches
}

/// What one decision has broken: `before` is the image on which it was made, `after` the one with its records. Topics that had a breach
/// before are left out.
pub fn breaches_of_decision(before: &MetadataImage, after: &MetadataImage) -> Vec<String> {
    let mut breaches = breaches_between(before, after);
    let changes = after.topics.changes_since(&before.topics);
    let changed = changes.iter().filter_map(|change| match change {
        TopicChange::Deleted(_) => None,
        TopicChange::Created(topic) | TopicChange::Changed { after: topic, .. } => Some(topic),
    });
    let concerned: Vec<&Arc<TopicImage>> = match after.cluster.is_same(&before.cluster) {
        true => changed.collect(),
        // Whether a replica may lead depends on its broker.
        false => after.topics.iter_by_id().collect(),
    };
    for topic in concerned {
        let was = before.topics.by_id(topic.id);
        if was.is_none_or(|was| topic_breaches(before, was).is_empty()) {
            breaches.extend(topic_breaches(after, topic));
            breaches.extend(was.into_iter().flat_map(|was| recovery_breaches(was, topic)));
        }
    }
    breaches
}

fn recovery_breaches(before: &TopicImage, after: &TopicImage) -> Vec<String> {
    let lacks_recovery = |was: &PartitionImage, is: &PartitionImage| {
        let held_all = |id| was.isr.contains(&id) || was.eligible_leader_replicas.contains(&id);
        // A reassignment that is undone may go back to a replica that lacks records, if that is allowed.
        was.leader.is_none()
            && !was.is_reassigning()
            && is.leader.is_some_and(|id| !held_all(id))
            && is.leader_recovery_state == LeaderRecoveryState::Recovered
    };
    let pairs =
        before.partitions.iter().filter_map(|(index, was)| Some((index, was, after.partition(*index)?)));
    pairs
        .filter(|(_, was, is)| lacks_recovery(was, is))
        .map(|(index, ..)| {
            format!("{}-{index}: a leader that may lack records is not told to recover", after.name)
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use protocol::records::partition_change_record::PartitionChangeRecord;

    use super::*;
    use crate::fixture::Cluster;

    #[test]
    fn a_decision_answers_only_for_what_was_intact() {
        let mut cluster = Cluster::of(2);
        cluster.assign("t", &[&[1, 2]]);
        let intact = cluster.controller.image().clone();
        let topic_id = intact.topics.id_of("t").expect("it was created");
        let isr = Some(vec![2]);
        let change = PartitionChangeRecord { topic_id, partition_id: 0, isr, ..Default::default() };
        cluster.append(&[change.into()]);
        let broken = cluster.controller.image().clone();
        let breach = ["t-0: its leader is not in sync"];
        assert_eq!(breaches(&broken), breach);
        assert_eq!(breaches_of_decision(&intact, &broken), breach);

        cluster.register(NodeId(3));
        cluster.create("u", 1, 1);
        let after = cluster.controller.image();
        assert!(!breaches(after).is_empty());
        assert_eq!(breaches_of_decision(&broken, after), Vec::<String>::new(), "others have written it");
    }
}
