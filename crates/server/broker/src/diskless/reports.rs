//! What the replicas on this broker tell the collector.

use config::StorageMode;
use metadata::MetadataImage;
use protocol::private_messages::describe_replicas_response::DescribedReplica;
use types::{Offset, TopicIdPartition};

use super::Diskless;
use crate::Partitions;
use crate::partition::Partition;

impl Diskless {
    /// The replicas of the topics that are diskless or switching, once this broker has applied the metadata up to `metadata_offset`. A replica
    /// whose disk fails, or that may have lost pointers, is left out.
    #[io::boxed]
    pub async fn describe_replicas(&self, metadata_offset: Offset) -> Vec<DescribedReplica> {
        self.metadata().applied(metadata_offset).await;
        let (partitions, image) = (self.leaders.partitions.clone(), self.metadata().image());
        self.ports.blocking.run(move || describe_all(&partitions, &image)).await
    }
}

fn describe_all(partitions: &Partitions, image: &MetadataImage) -> Vec<DescribedReplica> {
    let (mut described, mut names) = (Vec::new(), Vec::new());
    for (topic, mode) in diskless::storage_modes(image) {
        for (index, state) in topic.partitions.iter() {
            let Some(partition) = partitions.get(&TopicIdPartition { topic_id: topic.id, partition: *index })
            else {
                continue;
            };
            let is_current =
                || !partition.is_held() && partition.leadership().partition_epoch() == state.partition_epoch;
            // The epoch holds before and after, so no truncation for another leader lies between.
            let replica = is_current()
                .then(|| describe(&partition, mode, diskless::oldest_accepted(image)))
                .flatten()
                .filter(|_| is_current());
            described.extend(
                replica.map(|replica| DescribedReplica { partition_epoch: state.partition_epoch, ..replica }),
            );
            names.push(partition.name().clone());
        }
    }
    // After a crash, a replica must not need the pointers below the log start that it has reported.
    partitions.log_dirs().checkpoint_deletions(&names).map_or_else(|_| Vec::new(), |()| described)
}

fn describe(partition: &Partition, mode: StorageMode, bound: i64) -> Option<DescribedReplica> {
    let (id, log) = (partition.id(), partition.log());
    let log_start = log.log_start_offset();
    let floor = log.pointer_floor(bound);
    let has_pointers = !mode.is_switching() || log.has_pointers_on_disk().ok()?;
    let offsets = Some(log.offsets()).filter(|offsets| offsets.log_start == log_start)?;
    let has_all_records = offsets.local_start == log_start;
    Some(DescribedReplica {
        topic_id: id.topic_id,
        partition: id.partition.0,
        log_start_offset: log_start.0,
        floor,
        has_pointers,
        has_all_records,
        ..Default::default()
    })
}
