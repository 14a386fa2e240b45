//! The *collector* deletes the shared objects that no replica or tail needs, and finishes switches of the storage mode. It is the unfenced
//! broker with remote storage that has the lowest id. Two collectors do no harm.

use std::collections::BTreeSet;
use std::time::Duration;

use diskless::{Floors, ReplicaReport, Reports, storage_modes};
use futures_util::future::join_all;
use metadata::MetadataImage;
use protocol::private_messages::describe_replicas_request::DescribeReplicasRequest;
use protocol::private_messages::finish_switch_request::FinishSwitchRequest;
use tokio::time::{Instant, sleep, timeout};
use types::{NodeId, Offset, PartitionIndex, TopicIdPartition};

use super::Diskless;
use crate::Peers;
use crate::tiered_storage::TailPointers;

/// Between two rounds while a topic is switching.
const PAUSE: Duration = Duration::from_secs(1);
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) async fn run(diskless: &Diskless) {
    futures_util::future::join(collect(diskless), finish_switches(diskless)).await;
}

async fn collect(diskless: &Diskless) {
    let (peers, mut floors, mut has_failed) = (diskless.leaders.peers.apart(), Floors::default(), false);
    let mut tails = TailPointers::default();
    // Late puts and stale listings are found by later rounds. An empty directory is looked at less often.
    let mut next_look = Instant::now();
    loop {
        let config = diskless.tier.config();
        sleep(config.interval.max(PAUSE)).await;
        let image = diskless.metadata().image();
        let is_in_use = image.features.level(metadata::DISKLESS_FEATURE) > 0;
        let is_due = diskless.is_collector(&image) && (is_in_use || Instant::now() >= next_look);
        let Some(objects) = diskless.tier.shared.objects().ok().filter(|_| is_due) else { continue };
        let (floor, straggler) = floors.update(&image, &diskless.ask_replicas(&peers, &image).await);
        tracing::debug!(floor, ?straggler, "shared objects of earlier generations are deleted");
        let deleted = diskless.tier.deletions.delete_shared_objects(&objects, floor, &mut tails).await;
        match &deleted {
            Ok(false) if !is_in_use => next_look = Instant::now() + config.sweep_interval,
            Ok(_) => next_look = Instant::now(),
            Err(_) if has_failed => {}
            Err(error) => {
                tracing::warn!(code = "remote-storage", %error, "old shared objects cannot be deleted")
            }
        }
        has_failed = deleted.is_err();
        diskless.note_collection(floor, straggler, deleted.err());
    }
}

async fn finish_switches(diskless: &Diskless) {
    let (metadata, peers) = (diskless.metadata(), diskless.leaders.peers.apart());
    loop {
        sleep(PAUSE).await;
        let image = metadata.image();
        let mut topics: Vec<_> = storage_modes(&image)
            .filter(|(_, mode)| mode.is_switching() && diskless.is_collector(&image))
            .collect();
        // Twice: a follower may have answered the first time before it got the leader's last pointer.
        for _ in 0..2 {
            if !topics.is_empty() {
                let reports = diskless.ask_replicas(&peers, &image).await;
                topics.retain(|(topic, mode)| reports.is_switched(topic, *mode));
            }
        }
        for (topic, mode) in topics {
            let partition_epochs =
                topic.partitions.values().map(|partition| partition.partition_epoch).collect();
            let request = FinishSwitchRequest { topic_id: topic.id, partition_epochs, ..Default::default() };
            let outcome =
                diskless.controller.call(&request, CALL_TIMEOUT).await.map_err(|error| error.to_string());
            let (topic, mode) = (&*topic.name, mode.name());
            match outcome.and_then(|response| crate::leaders::checked(response.error_code)) {
                Ok(()) => tracing::info!(topic, mode, "the switch of the storage mode is finished"),
                Err(error) => {
                    tracing::info!(topic, mode, error, "the switch of the storage mode is not finished yet")
                }
            }
        }
    }
}

impl Diskless {
    pub(super) fn is_collector(&self, image: &MetadataImage) -> bool {
        let able = image.cluster.unfenced_brokers().filter(|broker| !broker.lacks_remote_storage());
        able.map(|broker| broker.id).min() == Some(self.metadata().node_id())
    }

    async fn ask_replicas(&self, peers: &Peers, image: &MetadataImage) -> Reports {
        let partitions = storage_modes(image).flat_map(|(topic, _)| topic.partitions.values());
        let nodes: BTreeSet<NodeId> =
            partitions.flat_map(|partition| partition.replicas.iter().copied()).collect();
        let request =
            &DescribeReplicasRequest { metadata_offset: image.provenance.offset.0, ..Default::default() };
        let ask = |node| {
            timeout(CALL_TIMEOUT, async move {
                match node == self.metadata().node_id() {
                    true => Some(self.describe_replicas(image.provenance.offset).await),
                    false => Some(peers.call(image, node, request).await.ok()?.replicas),
                }
            })
        };
        let mut reports = Reports::default();
        for (node, replicas) in nodes.iter().zip(join_all(nodes.iter().copied().map(ask)).await) {
            for it in replicas.ok().flatten().unwrap_or_default() {
                let id = TopicIdPartition { topic_id: it.topic_id, partition: PartitionIndex(it.partition) };
                let report = ReplicaReport {
                    partition_epoch: it.partition_epoch,
                    log_start: Offset(it.log_start_offset),
                    floor: it.floor,
                    has_pointers: it.has_pointers,
                    has_all_records: it.has_all_records,
                };
                reports.0.insert((id, *node), report);
            }
        }
        reports
    }
}
