//! Which shared objects no replica needs.
//!
//! 1. An object has the *generation* of the metadata that its writer knew.
//! 2. A leader accepts only pointers from [`oldest_accepted`] on.
//! 3. The *floor* of a replica is the lower of that bound and its oldest pointer that the tier does not cover.
//! 4. The floor of a partition counts only if all replicas report, at the same partition epoch: any of them may lead later, with pointers
//!    that the leader lacks. No log may start below the leader's, because earlier pointers may still be on their way to it.
//!
//! Later replicas and topics come with later metadata, so a floor stays true for ever.

use std::collections::BTreeMap;

use config::StorageMode;
use metadata::{ConfigResourceType, MetadataImage, PartitionImage, TopicImage};
use types::{NodeId, Offset, TopicIdPartition};

/// About four minutes in an idle cluster.
const OFFSETS_PER_GENERATION: i64 = 512;

/// The generation of the objects that a broker with this metadata writes.
pub fn generation(image: &MetadataImage) -> i64 {
    image.provenance.offset.0.max(0) / OFFSETS_PER_GENERATION
}

/// The oldest generation whose pointers a leader with this metadata appends.
pub fn oldest_accepted(image: &MetadataImage) -> i64 {
    generation(image) - 1
}

/// The topics that are diskless or switching. Their replicas report.
pub fn storage_modes(image: &MetadataImage) -> impl Iterator<Item = (&TopicImage, StorageMode)> {
    let topics =
        image.configs.iter().filter(|(resource, _)| resource.resource_type == ConfigResourceType::Topic);
    let modes = topics
        .filter_map(|(it, overrides)| Some((&**image.topics.by_name(&it.name)?, StorageMode::of(overrides))));
    modes.filter(|(_, mode)| mode.may_have_pointers() || mode.is_switching())
}

/// What a replica says about itself. It knows at least the metadata of the broker that has asked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaReport {
    /// In the replica's metadata.
    pub partition_epoch: i32,
    /// The replica keeps at least this log start after a crash.
    pub log_start: Offset,
    /// The replica needs no object of a lower generation.
    pub floor: i64,
    /// Whether its disk may have a pointer, also one that the tier covers.
    pub has_pointers: bool,
    /// Whether its disk has the log from the log start on.
    pub has_all_records: bool,
}

/// The answers to one round of questions.
#[derive(Clone, Debug, Default)]
pub struct Reports(pub BTreeMap<(TopicIdPartition, NodeId), ReplicaReport>);

/// The replica that keeps the oldest objects from being deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Straggler {
    /// Its partition.
    pub partition: TopicIdPartition,
    /// Its broker.
    pub replica: NodeId,
    /// Whether it has not answered, or is behind the others. Otherwise its pointers wait for their copy to the tier.
    pub is_silent: bool,
}

/// The last floor of each partition.
#[derive(Debug, Default)]
pub struct Floors(BTreeMap<TopicIdPartition, i64>);

impl Reports {
    /// Whether each replica of a switching topic is in sync, and no longer needs what the switch takes away.
    pub fn is_switched(&self, topic: &TopicImage, mode: StorageMode) -> bool {
        let is_ready = |(_, it): &(NodeId, ReplicaReport)| {
            !it.has_pointers && (mode == StorageMode::Draining || it.has_all_records)
        };
        mode.is_switching()
            && topic.partitions.iter().all(|(index, partition)| {
                let reports = self.of(TopicIdPartition { topic_id: topic.id, partition: *index }, partition);
                partition.isr.len() == partition.replicas.len()
                    && reports.is_ok_and(|reports| reports.iter().all(is_ready))
            })
    }

    /// The reports of all replicas, or a replica whose report is missing or outdated.
    fn of(
        &self,
        id: TopicIdPartition,
        partition: &PartitionImage,
    ) -> Result<Vec<(NodeId, ReplicaReport)>, NodeId> {
        let report = |node: &NodeId| {
            self.0.get(&(id, *node)).filter(|it| it.partition_epoch == partition.partition_epoch)
        };
        // A former leader can keep a higher log start, of which the present one has never heard.
        let highest = || partition.replicas.iter().filter_map(report).map(|it| it.log_start).max();
        let log_start = partition.leader.as_ref().and_then(report).map(|it| it.log_start).or_else(highest);
        let current = |node: &NodeId| {
            Ok((*node, *report(node).filter(|it| Some(it.log_start) >= log_start).ok_or(*node)?))
        };
        partition.replicas.iter().map(current).collect()
    }
}

impl Floors {
    /// Takes the reports for `image`. Returns the generation below which all objects can be deleted, and the replica that keeps it so low.
    pub fn update(&mut self, image: &MetadataImage, reports: &Reports) -> (i64, Option<Straggler>) {
        let earlier = std::mem::take(&mut self.0);
        let mut lowest = (oldest_accepted(image), None);
        for (topic, _) in storage_modes(image).filter(|(_, mode)| mode.may_have_pointers()) {
            for (index, partition) in topic.partitions.iter() {
                let id = TopicIdPartition { topic_id: topic.id, partition: *index };
                let reported = reports
                    .of(id, partition)
                    .and_then(|all| all.iter().map(|(node, it)| (it.floor, *node)).min().ok_or(NodeId::NONE));
                let (floor, replica) = reported.unwrap_or_else(|node| (0, node));
                let floor = floor.max(earlier.get(&id).copied().unwrap_or(0));
                self.0.insert(id, floor);
                if floor < lowest.0 {
                    lowest =
                        (floor, Some(Straggler { partition: id, replica, is_silent: reported.is_err() }));
                }
            }
        }
        lowest
    }
}
