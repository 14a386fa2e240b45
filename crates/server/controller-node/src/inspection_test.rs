//! Damage with which a start is refused, and incomplete writes of a crash, which it must accept.

use std::collections::BTreeMap;
use std::io::IoSlice;
use std::path::{Path, PathBuf};

use controller::Decision;
use io::disk::OpenMode;
use metadata::ConfigResourceType;
use protocol::records::config_record::ConfigRecord;
use protocol::records::partition_record::PartitionRecord;
use storage::checkpoint::{OffsetCheckpoint, OffsetCheckpointKind, PartitionMetadataFile};
use types::{LeaderEpoch, Offset, TopicPartition, Uuid};

use crate::controller_driver_test::{create, start, topics};
use crate::fixture::{self, Node, Roles};
use crate::{ControllerFailure, ControllerNode};
use quorum::{LongerLog, MetadataRefusal};

pub(super) const SEGMENT: &str = "/data/__cluster_metadata-0/00000000000000000000.log";

/// A node that has created so many topics, each with a partition's directory, and was killed.
pub(super) async fn with_topics(count: u64) -> Node {
    let node = fixture::formatted();
    let controller = start(&node).await;
    for number in 0..count {
        create(&controller.handle, number).await.expect("committed");
        let partition = PartitionRecord {
            partition_id: 0,
            topic_id: Uuid::from_halves(1, number),
            replicas: vec![1],
            isr: vec![1],
            leader: -1,
            leader_epoch: 0,
            ..Default::default()
        };
        let decided = controller.handle.decide(move |_| Ok(Decision::atomic(vec![partition.into()], ())));
        decided.await.expect("committed");
    }
    for topic in controller.handle.image().topics.iter() {
        let directory = PathBuf::from(format!("/data/{}-0", topic.name));
        node.options.disk.create_directory(&directory).expect("made");
        let file = PartitionMetadataFile::new(node.options.disk.clone(), &directory);
        file.write(topic.id).expect("written");
    }
    kill(controller).await;
    node
}

async fn kill(controller: ControllerNode) {
    controller.task.abort();
    let _ = controller.task.await;
}

pub(super) async fn stop(controller: ControllerNode) {
    controller.handle.stop().await;
    controller.task.await.expect("no panic").expect("stopped cleanly");
}

/// Every file below the data directory.
fn files(node: &Node) -> BTreeMap<PathBuf, Vec<u8>> {
    let disk = &node.options.disk;
    let (mut found, mut directories) = (BTreeMap::new(), vec![PathBuf::from("/data")]);
    while let Some(directory) = directories.pop() {
        for entry in disk.read_directory(&directory).expect("there") {
            let path = directory.join(&entry.name);
            match entry.is_directory {
                true => directories.push(path),
                false => drop(found.insert(path.clone(), disk.read(&path).expect("there"))),
            }
        }
    }
    found
}

/// The error of a start, which must not change any file.
async fn refused(node: &Node) -> MetadataRefusal {
    let before = files(node);
    let failure = ControllerNode::start(node.controller_options()).await.map(|_| ());
    assert!(files(node) == before, "something was changed: {failure:?}");
    match failure {
        Err(ControllerFailure::Refused { refusal, .. }) => refusal,
        other => panic!("not refused: {other:?}"),
    }
}

fn length(node: &Node) -> u64 {
    node.options.disk.open(Path::new(SEGMENT), OpenMode::Read).and_then(|file| file.len()).expect("there")
}

pub(super) fn damage(node: &Node, position: u64) {
    let file = node.options.disk.open(Path::new(SEGMENT), OpenMode::ReadWrite).expect("there");
    file.append(&mut [IoSlice::new(b"damaged!")], position).expect("written");
}

fn cut(node: &Node, length: u64) {
    let file = node.options.disk.open(Path::new(SEGMENT), OpenMode::ReadWrite).expect("there");
    file.set_len(length).expect("cut");
}

#[tokio::test]
async fn damage_anywhere_before_the_last_write_is_refused() {
    let intact = with_topics(6).await;
    let length = length(&intact);
    let bytes = intact.options.disk.read(Path::new(SEGMENT)).expect("there");
    // The last batch is the topic that was created last.
    let last = bytes.windows(7).position(|window| window == b"topic-5").expect("its name") as u64 - 80;
    for position in (0..last).step_by(37) {
        let node = with_topics(6).await;
        assert_eq!(self::length(&node), length);
        damage(&node, position);
        let refusal = refused(&node).await;
        assert!(matches!(refusal, MetadataRefusal::Damaged(_)), "at {position}: {refusal:?}");
    }
}

#[tokio::test]
async fn a_last_write_that_is_torn_is_cut_off() {
    let node = with_topics(0).await;
    let controller = start(&node).await;
    create(&controller.handle, 1).await.expect("committed");
    let committed = length(&node);
    create(&controller.handle, 2).await.expect("committed");
    kill(controller).await;
    damage(&node, committed + 70);
    let image = start(&node).await.handle.image();
    assert_eq!(topics(&image), 1, "the torn batch is gone, those before it are not");
}

#[tokio::test]
async fn a_log_that_is_gone_or_empty_beside_partitions_is_refused() {
    for how in ["file", "directory", "content"] {
        let node = with_topics(3).await;
        match how {
            "file" => node.options.disk.remove_file(Path::new(SEGMENT)).expect("removed"),
            "content" => cut(&node, 0),
            _ => {
                let directory = Path::new(SEGMENT).parent().expect("it has one");
                node.options.disk.remove_directory(directory).expect("removed");
            }
        }
        match refused(&node).await {
            MetadataRefusal::UnknownPartitions { others, end, .. } => {
                assert_eq!((others, end), (2, Offset(0)), "{how}");
            }
            other => panic!("{how}: {other:?}"),
        }
    }
}

#[tokio::test]
async fn topics_with_records_in_remote_storage_are_refused_by_name() {
    let node = with_topics(3).await;
    let set = async |topic: &str, value: &str| {
        let controller = start(&node).await;
        let record = ConfigRecord {
            resource_type: ConfigResourceType::Topic.id(),
            resource_name: topic.to_owned(),
            name: "remote.storage.enable".to_owned(),
            value: Some(value.to_owned()),
            ..Default::default()
        };
        let decided = controller.handle.decide(move |_| Ok(Decision::atomic(vec![record.into()], ())));
        decided.await.expect("committed");
        kill(controller).await;
    };
    set("topic-0", "false").await;
    set("elsewhere", "true").await;
    set("topic-1", "true").await;
    // A node that has served these logs without remote storage goes on.
    kill(start(&node).await).await;
    let starts =
        OffsetCheckpoint::new(node.options.disk.clone(), Path::new("/data"), OffsetCheckpointKind::LogStart);
    let kept = ["topic-0", "topic-1", "topic-2"].map(|topic| (TopicPartition::new(topic, 0), Offset(0)));
    starts.write(&kept.into()).expect("as Kafka writes it");
    let refusal = refused(&node).await;
    assert_eq!(
        refusal.to_string(),
        "the topic topic-1 has records in remote storage (remote.storage.enable=true), and this node has none (remote.log.storage.system.enable)"
    );
}

#[tokio::test]
async fn a_log_that_lacks_whole_batches_is_refused_by_what_they_left() {
    let node = with_topics(3).await;
    let bytes = node.options.disk.read(Path::new(SEGMENT)).expect("there");
    let third = bytes.windows(7).position(|window| window == b"topic-2").expect("its name") as u64;
    cut(&node, third);
    let refusal = refused(&node).await;
    assert!(
        matches!(&refusal, MetadataRefusal::UnknownPartitions { others: 0, partition, .. } if partition.topic.as_ref() == "topic-2"),
        "{refusal:?}"
    );
    // A later start began its epoch after them.
    let node = with_topics(3).await;
    stop(start(&node).await).await;
    cut(&node, third);
    let refusal = refused(&node).await;
    assert!(
        matches!(refusal, MetadataRefusal::EndsEarly { proof: LongerLog::Epoch { .. }, .. }),
        "{refusal:?}"
    );
}

#[tokio::test]
async fn a_log_that_ends_before_its_own_snapshot_is_refused() {
    let mut node = fixture::formatted();
    node.options.log.log_max_record_bytes_between_snapshots = 1_000;
    let controller = start(&node).await;
    for number in 0..20 {
        create(&controller.handle, number).await.expect("committed");
    }
    stop(controller).await;
    node.options.disk.remove_file(Path::new(SEGMENT)).expect("removed");
    let refusal = refused(&node).await;
    assert!(
        matches!(refusal, MetadataRefusal::EndsEarly { proof: LongerLog::Snapshot(_), .. }),
        "{refusal:?}"
    );
}

#[tokio::test]
async fn a_deleted_topic_whose_directory_is_still_there_is_known() {
    let node = with_topics(2).await;
    let controller = start(&node).await;
    let topic =
        controller::topics::delete::TopicToDelete { name: Some("topic-1".to_owned()), id: Uuid::ZERO };
    let access = |_: &str| controller::topics::delete::DeleteAccess::Delete;
    controller.handle.delete_topics(vec![topic], access).await.expect("committed");
    kill(controller).await;
    assert_eq!(topics(&start(&node).await.handle.image()), 1);
}

const SMALL_FILES: [&str; 5] = [
    "bootstrap.checkpoint",
    "__cluster_metadata-0/quorum-state",
    "__cluster_metadata-0/leader-epoch-checkpoint",
    "__cluster_metadata-0/partition.metadata",
    "__cluster_metadata-0/00000000000000000000-0000000000.checkpoint",
];

fn spoil(node: &Node, name: &str) {
    let content = b"\x00damaged\n";
    node.options.disk.write_atomically(&Path::new("/data").join(name), content).expect("written");
}

#[tokio::test]
async fn small_files_are_made_anew_from_the_log() {
    for name in SMALL_FILES {
        let node = with_topics(2).await;
        spoil(&node, name);
        let controller = start(&node).await;
        assert_eq!(topics(&controller.handle.image()), 2, "{name}");
        assert_eq!(controller.handle.quorum().epoch, LeaderEpoch(2), "{name}");
        stop(controller).await;
        stop(start(&node).await).await;
        if name != SMALL_FILES[4] {
            let content = node.options.disk.read(&Path::new("/data").join(name)).expect("it is there again");
            assert!(!content.starts_with(b"\x00damaged"), "{name}");
        }
    }
}

#[tokio::test]
async fn what_formatting_left_is_not_guessed_before_the_first_start() {
    for name in [SMALL_FILES[0], SMALL_FILES[4]] {
        let node = fixture::formatted();
        spoil(&node, name);
        let refusal = refused(&node).await;
        assert!(matches!(refusal, MetadataRefusal::Unused(_)), "{name}: {refusal:?}");
    }
}
