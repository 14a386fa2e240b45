//! Raises the leader epochs and the next producer id above those that the partitions' logs have used.

use std::path::{Path, PathBuf};

use io::Disk;
use io::disk::OpenMode;
use metadata::MetadataImage;
use protocol::records::producer_ids_record::ProducerIdsRecord;
use record::{BatchHeader, HEADER_SIZE};
use types::NodeId;

use super::StoppedNode;
use super::found::{FoundPartition, UNWRITTEN_EPOCHS_MAX};
use crate::inspection::log_scan;

/// A producer id this far above the next one was invented by a client, or by the restore of a local topic.
const PRODUCER_ID_DISTANCE_MAX: i64 = 1 << 47;
/// Room for the producers that have written to no log of this node.
const PRODUCER_ID_LEAP: i64 = 1_000_000_000;

/// Returns a log that was ahead of `image`.
pub(super) fn raise(
    image: &mut MetadataImage,
    found: &[FoundPartition],
    node: &StoppedNode,
) -> Option<PathBuf> {
    let mut newer = None;
    for log in found {
        let index = log.name.partition.partition;
        let partition = image.topics.by_id(log.topic_id).and_then(|topic| topic.partition(index));
        let Some(partition) = partition.filter(|it| it.replicas.contains(&node.id)) else { continue };
        if log.leader_epoch.0 - UNWRITTEN_EPOCHS_MAX > partition.leader_epoch.0 {
            let has_eligible = image.features.has_eligible_leader_replicas();
            let mut record = partition.to_record(log.topic_id, index, image.metadata_version(), has_eligible);
            record.leader_epoch = log.leader_epoch.0;
            record.partition_epoch = record.partition_epoch.saturating_add(1);
            image.replay(&record.into()).expect("the partition is there");
            newer = Some(&log.path);
        }
        let next = image.producer_ids.next().map_or(0, |next| next.0);
        if let Some(highest) =
            highest_producer_id(&node.disk, &log.path, next.saturating_add(PRODUCER_ID_DISTANCE_MAX))
                .filter(|id| *id >= next)
        {
            let record = ProducerIdsRecord {
                broker_id: NodeId::NONE.0,
                broker_epoch: -1,
                next_producer_id: highest + PRODUCER_ID_LEAP,
                ..Default::default()
            };
            image.replay(&record.into()).expect("producer ids contradict nothing");
            newer = Some(&log.path);
        }
    }
    newer.cloned()
}

/// Reads the newest producer snapshot, and the last segment, which no snapshot covers after a crash.
fn highest_producer_id(disk: &Disk, partition: &Path, below: i64) -> Option<i64> {
    let names = disk.read_directory(partition).ok()?.into_iter().map(|entry| entry.name);
    let snapshot = names.filter(|name| name.ends_with(".snapshot")).max();
    let producers =
        snapshot.and_then(|name| storage::decode_producer_snapshot(&disk.read(&partition.join(name)).ok()?));
    let (_, last) = log_scan::segments(disk, partition).ok()?.pop()?;
    let file = disk.open(&last, OpenMode::Read).ok()?;
    let mut position = 0;
    let in_segment = std::iter::from_fn(|| {
        let mut bytes = [0; HEADER_SIZE];
        file.read_exact_at(&mut bytes, position).ok()?;
        let header = BatchHeader::parse(&bytes).ok()?;
        position += header.size() as u64;
        Some(header.producer_id.0)
    });
    let in_snapshot = producers.into_iter().flatten().map(|it| it.producer_id.0);
    in_snapshot.chain(in_segment).filter(|id| *id < below).max()
}
