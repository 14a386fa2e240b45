//! Data directories that cannot be used, at a start and later: the others are used, and no empty log replaces one that
//! may return.

use std::cell::Cell;
use std::path::Path;

use broker::{LookupError, TopicKey};
use controller_node::{DirectoryAssignment, FeatureUpdate, UpgradeType, records_at};
use io::disk::SimulatedDisk;
use io::{Disk, Entropy};
use metadata::{DirectoryId, MetadataVersion};
use quorum::Endpoints;
use quorum::format::{Bootstrap, FormatOptions, NewQuorum, format_fresh};
use storage::checkpoint::CleanShutdownFile;
use storage::log_dirs::DataDirectory;
use types::{BrokerEpoch, NodeId, PartitionIndex};
use waits::{Explanation, PartitionWait};

use super::survey_test::used;
use super::{ForgetError, forget_directory};
use crate::assembly::Silent;
use crate::node_test::{config, create_with, environment, start_in, time_passes_until};
use crate::{Environment, Node};

thread_local! {
    /// Counts the starts of a test.
    static STARTS: Cell<u64> = const { Cell::new(100) };
}

const BOTH: [(&str, &str); 1] = [("log.dirs", "/one,/two")];

/// Starts a node that has the topic `t` with four partitions, two in each of `/one` and `/two`. Returns how many logs were
/// opened, and how many are offline.
async fn open(disk: &SimulatedDisk, settings: &[(&str, &str)]) -> (Node, usize, usize) {
    // A registration with the same id would be treated as the same incarnation of the broker.
    let entropy = Entropy::from_seed(STARTS.with(|starts| starts.replace(starts.get() + 1)));
    let mut node = start_in(Environment { entropy, ..environment(disk) }, settings).await.0;
    let report = node.open(Silent).await.expect("opened");
    assert_eq!((report.failed, report.stray), (0, 0));
    (node, report.opened, report.offline)
}

async fn stop(node: Node, disk: &SimulatedDisk) {
    node.stop().await.expect("stopped cleanly");
    disk.release_locks();
}

/// The error of each partition of `t`: `None` if it is available and led here.
fn refusals(node: &Node) -> Vec<Option<LookupError>> {
    let find = |index| node.broker().partitions().find(&TopicKey::Name("t".into()), PartitionIndex(index));
    let image = node.broker().metadata().image();
    let topic = image.topics.by_name("t").expect("it was made");
    let check = |index| {
        let partition = find(index)?;
        let known = topic.partition(PartitionIndex(index));
        assert!(partition.check_epoch(None).is_ok(), "{index}: {known:?}, {:?}", image.cluster);
        Ok(())
    };
    (0..4).map(|index| check(index).err()).collect()
}

fn offline(node: &Node) -> usize {
    refusals(node).iter().filter(|refusal| **refusal == Some(LookupError::Offline)).count()
}

fn names(disk: &SimulatedDisk, directory: &str) -> Vec<String> {
    let entries = environment(disk).disk.read_directory(Path::new(directory)).unwrap_or_default();
    let logs = entries.into_iter().filter(|entry| entry.is_directory && !entry.name.starts_with("__"));
    logs.map(|entry| entry.name).collect()
}

#[tokio::test(start_paused = true)]
async fn a_directory_that_cannot_be_read_keeps_no_other_from_being_served() {
    let disk = used().await;
    disk.lose(Path::new("/two"));
    let (node, opened, waiting) = open(&disk, &BOTH).await;
    assert_eq!((opened, waiting, offline(&node)), (2, 2, 2));
    let lost = refusals(&node).iter().position(|refusal| refusal.is_some()).expect("two are lost");
    let index = PartitionIndex(i32::try_from(lost).expect("there are four"));
    let why = node.broker().partitions().why_partition("t", index).expect("every broker says it");
    let told = why.waits.iter().map(|wait| Explanation::from(wait).evidence.join("; "));
    assert!(told.collect::<Vec<_>>().join("; ").contains("storage forget /two"), "{:?}", why.waits);
    let described = node.broker().partitions().describe_log_dirs(None);
    let told: Vec<_> = described.iter().map(|it| (it.path.as_str(), it.space.is_ok())).collect();
    assert_eq!(told, [("/one", true), ("/two", false)]);
    // A topic that is created in the meantime is available.
    create_with(&node, "u", 2, &[]).await;
    assert_eq!(names(&disk, "/one").len(), 4);
    stop(node, &disk).await;
    disk.bring_back(Path::new("/two"));
    let (node, opened, waiting) = open(&disk, &BOTH).await;
    assert_eq!((opened, waiting), (6, 0));
    assert_eq!(refusals(&node), [const { None }; 4], "all are led again");
}

#[tokio::test(start_paused = true)]
async fn a_directory_that_left_log_dirs_is_waited_for_until_it_is_forgotten() {
    let disk = used().await;
    let one = [("log.dirs", "/one")];
    let (node, opened, waiting) = open(&disk, &one).await;
    assert_eq!((opened, waiting, offline(&node)), (2, 2, 2));
    stop(node, &disk).await;
    // After the directory is restored, everything is as before.
    let (node, opened, waiting) = open(&disk, &BOTH).await;
    assert_eq!((opened, waiting, offline(&node)), (4, 0, 0));
    stop(node, &disk).await;

    let forget = async |settings: &[(&str, &str)], directory: &str, dry_run| {
        let forgotten = forget_directory(&config(settings), &environment(&disk), directory, dry_run).await;
        disk.release_locks();
        forgotten.map(|forgotten| forgotten.partitions.len())
    };
    let refused = forget(&BOTH, "/two", false).await;
    assert!(matches!(refused, Err(ForgetError::InUse(_))), "{refused:?}");
    assert_eq!(forget(&one, "/two", true).await.expect("they are there"), 2);
    assert_eq!(forget(&one, "/two", false).await.expect("they are there"), 2);
    let marker = CleanShutdownFile::new(environment(&disk).disk, Path::new("/one"));
    assert_eq!(marker.read(), Some(BrokerEpoch(-1)), "a broker that has lost logs is no eligible leader");
    let refused = forget(&one, "/two", false).await;
    assert!(matches!(refused, Err(ForgetError::NothingMissing(_))), "{refused:?}");
    let (node, opened, waiting) = open(&disk, &one).await;
    assert_eq!((opened, waiting), (2, 0));
    assert_eq!(refusals(&node), [const { None }; 4], "empty logs are led");
    assert_eq!(node.broker().partitions().log_dirs().findings().len(), 2, "and it is told that they are new");
}

#[tokio::test(start_paused = true)]
async fn a_directory_that_was_forgotten_in_part_is_forgotten_whole() {
    let disk = used().await;
    let one = [("log.dirs", "/one")];
    let (node, _, waiting) = open(&disk, &one).await;
    assert_eq!(waiting, 2);
    let (controller, identity) =
        (node.controller().expect("its controller is here"), node.broker().identity());
    let image = controller.image();
    let topic = image.topics.by_name("t").expect("it was made");
    let lost = topic.partitions.iter().filter(|(_, partition)| partition.leader.is_none());
    // The first of the two steps.
    let assigned = lost.map(|(index, _)| DirectoryAssignment {
        topic_id: topic.id,
        partition: *index,
        directory: DirectoryId::LOST,
    });
    let epoch = image.cluster.broker(identity.node_id).expect("registered").epoch;
    let told = controller.assign_directories(identity.node_id, epoch, assigned.collect()).await;
    assert_eq!(told.expect("decided"), [Ok(()), Ok(())]);
    stop(node, &disk).await;

    let forgotten = forget_directory(&config(&one), &environment(&disk), "/two", false).await;
    assert_eq!(forgotten.expect("the second step is left").partitions.len(), 2);
    disk.release_locks();
    let (node, opened, waiting) = open(&disk, &one).await;
    assert_eq!((opened, waiting, refusals(&node)), (2, 0, vec![None; 4]));
}

#[tokio::test(start_paused = true)]
async fn an_empty_directory_is_new_only_if_no_log_is_missing() {
    let disk = used().await;
    let three = [("log.dirs", "/one,/two,/three")];
    let (node, opened, waiting) = open(&disk, &three).await;
    assert_eq!((opened, waiting), (4, 0));
    create_with(&node, "u", 2, &[]).await;
    assert_eq!(names(&disk, "/three").len(), 2, "it is in use");
    stop(node, &disk).await;
    environment(&disk).disk.remove_directory(Path::new("/two")).expect("there");
    environment(&disk).disk.create_directory(Path::new("/two")).expect("as a mount point is");
    let (node, opened, waiting) = open(&disk, &three).await;
    assert_eq!((opened, waiting, offline(&node)), (4, 2, 2));
    assert_eq!(environment(&disk).disk.read_directory(Path::new("/two")).expect("there"), []);
}

#[tokio::test(start_paused = true)]
async fn a_directory_that_is_removed_under_the_running_node_is_out_of_service_within_seconds() {
    let disk = used().await;
    let (mut node, ..) = open(&disk, &BOTH).await;
    environment(&disk).disk.remove_directory(Path::new("/two")).expect("there");
    time_passes_until(async || offline(&node) == 2).await;
    create_with(&node, "u", 2, &[]).await;
    assert_eq!(names(&disk, "/one").len(), 4);
    assert!(!environment(&disk).disk.exists(Path::new("/two")), "it is not made anew");
    let is_told = |image: &std::sync::Arc<metadata::MetadataImage>| {
        let topic = image.topics.by_name("t").expect("it was made");
        topic.partitions.values().any(|partition| partition.leader.is_none())
    };
    node.controller()
        .expect("its controller is here")
        .images()
        .wait_for(is_told)
        .await
        .expect("the controller serves");

    environment(&disk).disk.remove_directory(Path::new("/one")).expect("there");
    let failure = node.failed().await;
    assert_eq!(failure.code(), "directory-lost", "{failure}");
    assert!(failure.to_string().contains("/one"), "{failure}");
}

#[tokio::test(start_paused = true)]
async fn a_disk_that_dies_under_the_running_node_keeps_no_other_from_being_served() {
    let disk = used().await;
    let (node, ..) = open(&disk, &BOTH).await;
    disk.lose(Path::new("/two"));
    time_passes_until(async || offline(&node) == 2).await;
    stop(node, &disk).await;
    disk.bring_back(Path::new("/two"));
    let (node, opened, waiting) = open(&disk, &BOTH).await;
    assert_eq!((opened, waiting), (4, 0));
    assert_eq!(refusals(&node), [const { None }; 4], "all are led again");
}

#[tokio::test(start_paused = true)]
async fn a_log_that_is_removed_under_the_running_node_begins_anew_with_the_next_start() {
    let disk = used().await;
    let (node, ..) = open(&disk, &BOTH).await;
    let removed = Path::new("/one").join(&names(&disk, "/one")[0]);
    environment(&disk).disk.remove_directory(&removed).expect("there");
    time_passes_until(async || offline(&node) == 1).await;
    assert!(!environment(&disk).disk.exists(&removed));
    let defects = node.broker().partitions().why_node().defects;
    assert!(matches!(&defects[..], [(_, PartitionWait::LogNotOpened { .. })]), "{defects:?}");
    stop(node, &disk).await;
    let (node, opened, waiting) = open(&disk, &BOTH).await;
    assert_eq!((opened, waiting), (3, 0));
    assert_eq!(refusals(&node), [const { None }; 4]);
    let findings = node.broker().partitions().log_dirs().findings();
    assert!(findings.len() == 1 && findings[0].missing.contains("/one"), "{findings:?}");
    let defects = node.broker().partitions().why_node().defects;
    assert!(matches!(&defects[..], [(_, PartitionWait::RecordsLost { .. })]), "{defects:?}");
}

#[tokio::test(start_paused = true)]
async fn a_node_whose_metadata_directory_is_removed_ends() {
    let disk = super::survey_test::used_with(&[("log.dirs", "/one"), ("metadata.log.dir", "/meta")]).await;
    let (mut node, ..) = open(&disk, &[("log.dirs", "/one"), ("metadata.log.dir", "/meta")]).await;
    environment(&disk).disk.remove_directory(Path::new("/meta")).expect("there");
    let failure = node.failed().await;
    assert_eq!(failure.code(), "directory-lost", "{failure}");
    assert!(failure.to_string().contains("/meta"), "{failure}");
}

/// KAFKA-16757.
#[tokio::test(start_paused = true)]
async fn the_controller_knows_after_an_upgrade_what_a_failed_disk_takes_with_it() {
    let (simulated, entropy) = (SimulatedDisk::default(), Entropy::from_seed(9));
    let disk = Disk::Simulated(simulated.clone());
    let old = MetadataVersion::from_name("3.6-IV2").expect("a version");
    let options = FormatOptions {
        cluster_id: "c".to_owned(),
        node_id: NodeId(1),
        quorum: NewQuorum::Standalone(Endpoints::single("CONTROLLER", "localhost", 9093)),
        bootstrap: Bootstrap::InFile(records_at(old, &Default::default()).expect("a release")),
    };
    let mut directories =
        ["/one", "/two"].map(|path| DataDirectory::lock(disk.clone(), Path::new(path)).expect("free"));
    format_fresh(&disk, &mut directories, &options, &entropy, 0).expect("formatted");
    drop(directories);
    simulated.release_locks();
    let node = open(&simulated, &BOTH).await.0;
    create_with(&node, "t", 4, &[]).await;
    let known = || {
        let image = node.controller().expect("its controller is here").image();
        let registered = image.cluster.broker(NodeId(1)).expect("registered").directories.clone();
        let topic = image.topics.by_name("t").expect("it was made").clone();
        let of_topic = topic.partitions.values().filter_map(|partition| partition.directory(NodeId(1)));
        (registered.clone(), of_topic.filter(|directory| registered.contains(directory)).count())
    };
    assert_eq!(known(), (Vec::new(), 0));
    let raise = FeatureUpdate {
        name: MetadataVersion::FEATURE.to_owned(),
        level: MetadataVersion::LATEST_PRODUCTION.level(),
        upgrade_type: Some(UpgradeType::Upgrade),
    };
    let controller = node.controller().expect("its controller is here");
    controller.update_features(vec![raise], false).await.expect("supported");
    time_passes_until(async || known().0.len() == 2 && known().1 == 4).await;
}
