//! A disk that becomes full under a node, and has space again.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use broker::coordinators::groups::GroupWhyError;
use broker::coordinators::transactions::TransactionWhyError;
use broker::partition::Partition;
use broker::{OFFSETS_TOPIC, TRANSACTIONS_TOPIC};
use bytes::Bytes;
use controller_node::{DeleteAccess, NewTopic, TopicToDelete};
use io::Disk;
use io::disk::SimulatedDisk;
use record::{BatchBuilder, BatchOptions};
use types::{PartitionIndex, Uuid};
use waits::{Explanation, PartitionWait};

use crate::Node;
use crate::assembly::{Progress, Silent};
use crate::groups_test::{ask, commit_of, coordinating, delete, fetch_of};
use crate::node_test::{NOW_MS, create_with, start, time_passes_until};
use crate::why_test::{codes, why_group};

fn topic(name: &str) -> NewTopic {
    NewTopic { name: name.to_owned(), partitions: 1, replication_factor: 1, ..Default::default() }
}

fn bytes_in(disk: &SimulatedDisk, directory: &str) -> u64 {
    let disk = Disk::Simulated(disk.clone());
    let files = disk.read_directory(Path::new(directory)).expect("listed").into_iter();
    files.map(|file| disk.read(&Path::new(directory).join(file.name)).expect("read").len() as u64).sum()
}

fn batch() -> Bytes {
    let mut builder = BatchBuilder::new(BatchOptions::default()).expect("no options are wrong");
    builder.append(NOW_MS, Some(b"key"), Some(b"value"), &[]).expect("fits");
    builder.build().expect("built").expect("not empty")
}

fn serves(node: &Node, topic: &str) -> bool {
    let all = node.broker().partitions().all();
    let served = all.iter().find(|partition| &*partition.name().topic == topic);
    served.is_some_and(|partition: &Arc<Partition>| partition.append(batch(), 1, None, NOW_MS).is_ok())
}

async fn until_served(node: &Node, topic: &str) {
    time_passes_until(async || serves(node, topic)).await;
}

/// The disk has space for the metadata of a new topic, but not for the topic's log.
async fn create_while_full(node: &Node, disk: &SimulatedDisk, name: &str) {
    let used =
        || Disk::Simulated(disk.clone()).space(Path::new("/data")).map(|space| space.total - space.usable);
    let before = used().expect("a simulated disk knows");
    create_with(node, "first", 1, &[]).await;
    let metadata = used().expect("a simulated disk knows") - before - bytes_in(disk, "/data/first-0");
    disk.set_bytes_left(Some(metadata));
    let controller = node.controller().expect("its controller is here");
    let outcomes = controller.create_topics(vec![topic(name)], false).await.expect("decided");
    assert!(outcomes[0].result.is_ok(), "{:?}", outcomes[0].result);
    node.broker().metadata().applied(controller.image().provenance.offset).await;
}

#[tokio::test]
async fn that_the_disk_refuses_records_is_told_until_it_takes_some() {
    let disk = SimulatedDisk::default();
    let mut node = start(&disk).await;
    node.open(Silent).await.expect("opened");
    create_with(&node, "t", 1, &[]).await;
    let defects = || node.broker().partitions().why_node().defects;
    assert!(serves(&node, "t") && defects().is_empty());
    disk.set_bytes_left(Some(0));
    assert!(!serves(&node, "t"));
    assert!(matches!(&defects()[..], [(_, PartitionWait::AppendRefused { .. })]), "{:?}", defects());
    disk.set_bytes_left(None);
    assert!(serves(&node, "t") && defects().is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_topic_that_is_created_while_the_disk_is_full_is_served_when_there_is_room() {
    let disk = SimulatedDisk::default();
    let mut node = start(&disk).await;
    node.open(Silent).await.expect("opened");
    create_while_full(&node, &disk, "later").await;
    assert!(!serves(&node, "later"));
    tokio::time::sleep(Duration::from_secs(10)).await;
    assert!(!serves(&node, "later"), "there is no room yet");
    let why = node.broker().partitions().why_partition("later", PartitionIndex(0)).expect("it is led here");
    let [PartitionWait::LogNotMade { reason, .. }] = &why.waits[..] else { panic!("{why:?}") };
    assert!(reason.contains("/data/later-0"), "{reason}");
    disk.set_bytes_left(None);
    until_served(&node, "later").await;
    node.stop().await.expect("it stops cleanly");
    disk.release_locks();

    let mut node = start(&disk).await;
    let report = node.open(Silent).await.expect("opened");
    assert_eq!((report.opened, report.failed, report.stray), (2, 0, 0));
    let all = node.broker().partitions().all();
    let later = all.iter().find(|partition| &*partition.name().topic == "later").expect("served");
    assert_eq!(later.log().log_end_offset().0, 1);
}

/// Sets a limit of the disk.
type Bound = fn(&SimulatedDisk, Option<u64>);

/// Sets a limit of the disk to zero when the first log of a start is open.
struct RunsOut(SimulatedDisk, Bound);

impl Progress for RunsOut {
    fn logs_opened(&self, _opened: usize, _total: usize) {
        (self.1)(&self.0, Some(0));
    }
}

/// A node that has one record in each of these topics, and was restarted while the disk only had space for the first.
async fn started_while_full(disk: &SimulatedDisk, topics: &[&str]) -> Node {
    started_without(disk, SimulatedDisk::set_bytes_left, topics).await
}

/// As [`started_while_full`], for another limit.
async fn started_without(disk: &SimulatedDisk, bound: Bound, topics: &[&str]) -> Node {
    let mut node = start(disk).await;
    node.open(Silent).await.expect("opened");
    for topic in topics {
        create_with(&node, topic, 1, &[]).await;
        assert!(serves(&node, topic));
    }
    // It is not stopped cleanly: the next start has to write the state that it finds in the logs.
    drop(node);
    disk.release_locks();

    let mut node = start(disk).await;
    let report = node.open(RunsOut(disk.clone(), bound)).await.expect("opened");
    assert_eq!((report.opened, report.failed), (1, topics.len() - 1));
    node
}

fn log_end(node: &Node, topic: &str) -> i64 {
    let all = node.broker().partitions().all();
    let served = all.iter().find(|partition| &*partition.name().topic == topic).expect("served");
    served.log().log_end_offset().0
}

#[tokio::test(start_paused = true)]
async fn a_log_that_a_start_could_not_open_on_a_full_disk_is_served_when_there_is_room() {
    let disk = SimulatedDisk::default();
    let node = started_while_full(&disk, &["first", "second"]).await;
    tokio::time::sleep(Duration::from_secs(10)).await;
    assert!(!serves(&node, "second"), "there is no room yet");
    let why = node.broker().partitions().why_partition("second", PartitionIndex(0)).expect("it is led here");
    let [PartitionWait::LogNotOpenedYet { reason, .. }] = &why.waits[..] else { panic!("{why:?}") };
    assert!(reason.contains("/data/second-0"), "{reason}");
    disk.set_bytes_left(None);
    until_served(&node, "second").await;
    assert_eq!(log_end(&node, "second"), 2, "what was there before is there");
}

#[tokio::test(start_paused = true)]
async fn a_log_for_which_a_start_had_no_file_descriptor_is_served_when_there_is_one() {
    let disk = SimulatedDisk::default();
    let node = started_without(&disk, SimulatedDisk::set_opens_left, &["first", "second"]).await;
    assert!(!serves(&node, "second"));
    disk.set_opens_left(None);
    until_served(&node, "second").await;
    assert_eq!(log_end(&node, "second"), 2, "what was there before is there");
}

#[tokio::test(start_paused = true)]
async fn a_log_that_was_opened_late_needs_no_recovery_after_a_clean_stop() {
    let disk = SimulatedDisk::default();
    let node = started_while_full(&disk, &["first", "second"]).await;
    disk.set_bytes_left(None);
    until_served(&node, "second").await;
    node.stop().await.expect("it stops cleanly");
    disk.release_locks();
    assert!(start(&disk).await.broker().partitions().log_dirs().had_clean_shutdown());
}

#[tokio::test(start_paused = true)]
async fn who_waits_for_a_coordinator_is_told_that_its_log_waits_for_room() {
    let disk = SimulatedDisk::default();
    // Logs are opened in the order of their names: a capital comes before an underscore.
    let node = started_while_full(&disk, &["First", OFFSETS_TOPIC, TRANSACTIONS_TOPIC]).await;
    let Err(GroupWhyError::NotLoaded(group)) = node.broker().groups().why("readers") else {
        panic!("the log of the coordinator is not open")
    };
    let Err(TransactionWhyError::NotLoaded(transaction)) = node.broker().transactions().why("writer") else {
        panic!("the log of the coordinator is not open")
    };
    for (told, code, topic) in [
        (Explanation::from(&*group), "group.log-not-opened", OFFSETS_TOPIC),
        (Explanation::from(&transaction), "transaction.log-not-opened", TRANSACTIONS_TOPIC),
    ] {
        assert_eq!(told.code, code);
        assert!(told.evidence[0].contains("space on its disk"), "{told}");
        assert!(told.evidence[1].contains(&format!("/data/{topic}-0")), "{told}");
        assert!(told.freed_by.contains("retries every second"), "{told}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_topic_is_deleted_and_made_anew_while_logs_are_opened_again() {
    let disk = SimulatedDisk::default();
    let topics = ["first", "second", "third"];
    let node = started_while_full(&disk, &topics).await;
    disk.set_bytes_left(None);
    // The time of the next attempt.
    tokio::time::sleep(Duration::from_secs(1)).await;
    delete(&node, "third").await;
    create_with(&node, "third", 1, &[]).await;
    for topic in topics {
        until_served(&node, topic).await;
    }
    assert_eq!(topics.map(|topic| log_end(&node, topic)), [2, 2, 1], "the log of the third is another one");
}

#[tokio::test(start_paused = true)]
async fn a_topic_is_deleted_to_make_room_although_its_log_could_not_be_opened() {
    let disk = SimulatedDisk::default();
    let node = started_while_full(&disk, &["first", "second"]).await;
    // For the metadata log.
    disk.set_bytes_left(None);
    delete(&node, "second").await;
    node.broker().partitions().log_dirs().remove_deleted(i64::MAX).expect("removed");
    let left = Disk::Simulated(disk).read_directory(Path::new("/data")).expect("listed");
    assert!(!left.iter().any(|entry| entry.name.starts_with("second-0")), "{left:?}");
}

#[tokio::test(start_paused = true)]
async fn a_topic_is_made_anew_once_the_directory_of_the_old_one_can_be_renamed() {
    let disk = SimulatedDisk::default();
    let mut node = start(&disk).await;
    node.open(Silent).await.expect("opened");
    create_with(&node, "t", 1, &[]).await;
    assert!(serves(&node, "t"));
    disk.set_name_changes_left(Some(0));
    delete(&node, "t").await;
    create_with(&node, "t", 1, &[]).await;
    assert!(!serves(&node, "t"));
    let why = node.broker().partitions().why_partition("t", PartitionIndex(0)).expect("it is led here");
    let [PartitionWait::LogNotMade { reason, .. }] = &why.waits[..] else { panic!("{why:?}") };
    assert!(reason.contains("/data/t-0"), "{reason}");
    disk.set_name_changes_left(None);
    until_served(&node, "t").await;
    assert_eq!(log_end(&node, "t"), 1, "nothing is left of the old one");
}

#[tokio::test(start_paused = true)]
async fn a_start_goes_on_although_a_log_that_nobody_claims_cannot_be_renamed() {
    let disk = SimulatedDisk::default();
    let mut node = start(&disk).await;
    Disk::Simulated(disk.clone()).create_directory(Path::new("/data/t-0")).expect("made");
    disk.set_name_changes_left(Some(0));
    let report = node.open(Silent).await.expect("opened");
    assert_eq!((report.opened, report.failed, report.stray), (0, 0, 1));
    create_with(&node, "t", 1, &[]).await;
    assert!(!serves(&node, "t"), "the other log is in the way");
    disk.set_name_changes_left(None);
    until_served(&node, "t").await;
}

#[tokio::test(start_paused = true)]
async fn a_topic_that_is_deleted_before_its_log_could_be_made_is_forgotten() {
    let disk = SimulatedDisk::default();
    let mut node = start(&disk).await;
    node.open(Silent).await.expect("opened");
    create_while_full(&node, &disk, "later").await;
    disk.set_bytes_left(None);
    let controller = node.controller().expect("its controller is here").clone();
    let topic = TopicToDelete { name: Some("later".to_owned()), id: Uuid::ZERO };
    controller.delete_topics(vec![topic], |_: &str| DeleteAccess::Delete).await.expect("decided");
    node.broker().metadata().applied(controller.image().provenance.offset).await;
    tokio::time::sleep(Duration::from_secs(10)).await;
    assert!(!serves(&node, "later"));
    assert!(!Disk::Simulated(disk).exists(Path::new("/data/later-0")));
}

#[tokio::test(start_paused = true)]
async fn offsets_of_a_topic_that_is_deleted_while_the_disk_is_full_go_when_there_is_room() {
    let disk = SimulatedDisk::default();
    let node = coordinating(&disk, &[]).await;
    create_with(&node, "u", 1, &[]).await;
    create_with(&node, "v", 1, &[]).await;
    assert!(ask(&node, commit_of("u", 8)).await.is_ok());
    let metadata = || bytes_in(&disk, "/data/__cluster_metadata-0");
    let before = metadata();
    delete(&node, "v").await;
    // The disk has space for the deletion of the topic, but not for that of its offsets.
    disk.set_bytes_left(Some(metadata() - before));
    delete(&node, "u").await;
    tokio::time::sleep(Duration::from_secs(10)).await;
    disk.set_bytes_left(None);
    // A client that requests offsets during the loading of their coordinator retries without a pause, so the time would
    // not advance.
    let is_loaded = async || codes(&why_group(&node).await).is_empty();
    time_passes_until(async || is_loaded().await && fetch_of(&node, "u").await.is_none()).await;
}
