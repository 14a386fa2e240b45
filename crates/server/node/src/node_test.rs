//! A node without sockets, across restarts.

use std::sync::Arc;
use std::time::Duration;

use broker::Broker;
use broker::produce::{ProduceEntry, ProduceOutcome};
use config::NodeConfig;
use controller_node::{DeleteAccess, Heartbeat, NewTopic, TopicToDelete};
use io::disk::SimulatedDisk;
use io::{Blocking, Clock, Disk, Entropy};
use types::Mutex;

use crate::assembly::{Progress, Silent};
use crate::{BoundListener, Descriptors, Environment, Node};

/// The time of the tests.
pub(super) const NOW_MS: i64 = 1_795_253_500_000;

/// For tests that need records which are readable, but not synced.
pub(super) const PAGE_CACHE: (&str, &str) = ("milena.replica.durability", "page-cache");

/// Appends with acks=all, and waits for the acknowledgement.
pub(super) async fn produce_entry(node: &Node, entry: ProduceEntry) -> ProduceOutcome {
    let service = node.broker().produce();
    let mut appends = service.append(vec![entry], -1).finished().await;
    let waits = service.acknowledge(appends.unacknowledged, Duration::from_secs(30), Default::default());
    assert!(waits.await.iter().all(|(_, result)| result.is_ok()));
    appends.outcomes.pop().expect("one")
}

pub(super) fn environment(disk: &SimulatedDisk) -> Environment {
    Environment {
        disk: Disk::Simulated(disk.clone()),
        clock: Clock::simulated(NOW_MS),
        entropy: Entropy::from_seed(1),
        blocking: Blocking::Inline,
        descriptors: Descriptors::UNLIMITED,
        connector: net::client::Connector::Tcp,
        remote_store: None,
    }
}

pub(super) async fn start(disk: &SimulatedDisk) -> Node {
    start_with(disk, &[]).await.0
}

/// A node with its own settings, and its clock.
pub(super) async fn start_with(disk: &SimulatedDisk, settings: &[(&str, &str)]) -> (Node, Clock) {
    start_in(environment(disk), settings).await
}

/// The settings of a node; its data is in `/data` by default.
pub(super) fn config(settings: &[(&str, &str)]) -> NodeConfig {
    let mut properties = NodeConfig::embedded_defaults();
    properties.set("log.dirs", "/data");
    for (key, value) in settings {
        properties.set(*key, *value);
    }
    NodeConfig::from_properties(properties, "localhost").expect("the settings are valid").0
}

/// As [`start_with`], in another environment.
pub(super) async fn start_in(environment: Environment, settings: &[(&str, &str)]) -> (Node, Clock) {
    let config = config(settings);
    let listener = BoundListener { name: "PLAINTEXT".to_owned(), host: "localhost".to_owned(), port: 9092 };
    let clock = environment.clock.clone();
    let node = Node::start(config, environment, &[listener]).await.expect("the directory is this node's");
    (node, clock)
}

async fn create(node: &Node, name: &str, partitions: i32) {
    create_with(node, name, partitions, &[]).await;
}

/// Creates a topic with settings, and waits until the broker has it.
pub(super) async fn create_with(node: &Node, name: &str, partitions: i32, configs: &[(&str, &str)]) {
    let configs = configs.iter().map(|(key, value)| ((*key).to_owned(), Some((*value).to_owned()))).collect();
    let name = name.to_owned();
    let topic = NewTopic { name, partitions, replication_factor: 1, configs, ..Default::default() };
    let controller = node.controller().expect("its controller is here");
    let outcomes = controller.create_topics(vec![topic], false).await.expect("decided");
    assert!(outcomes[0].result.is_ok(), "{:?}", outcomes[0].result);
    node.broker().metadata().applied(controller.image().provenance.offset).await;
}

/// Lets the controller remove every leadership from the broker, and restore them after `meanwhile`.
pub(super) async fn lead_anew(node: &Node, meanwhile: impl FnOnce()) {
    let id = node.broker().identity().node_id;
    let controller = node.controller().expect("its controller is here");
    let epoch = controller.image().cluster.broker(id).expect("registered").epoch;
    let beat = async |want_fence| {
        let heartbeat = Heartbeat {
            id,
            epoch,
            metadata_offset: controller.image().provenance.offset,
            want_fence,
            want_shut_down: false,
            offline_directories: Vec::new(),
            cordoned_directories: None,
        };
        let reply = controller.broker_heartbeat(heartbeat).await.expect("heard");
        assert_eq!(reply.is_fenced, want_fence);
        node.broker().metadata().applied(controller.image().provenance.offset).await;
    };
    beat(true).await;
    meanwhile();
    beat(false).await;
}

/// Advances the paused time until a condition is true, at most ten seconds: failed operations are retried every second.
pub(super) async fn time_passes_until(mut is_so: impl AsyncFnMut() -> bool) {
    let waiting = async {
        while !is_so().await {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(10), waiting).await.expect("it becomes so in time");
}

/// Records the number of available partitions each time a log was opened.
struct Served {
    broker: Arc<Broker>,
    noted: Arc<Mutex<Vec<(usize, usize)>>>,
}

impl Progress for Served {
    fn logs_opened(&self, opened: usize, _total: usize) {
        self.noted.lock().push((opened, self.broker.partitions().all().len()));
    }
}

#[tokio::test]
async fn each_partition_is_served_and_led_as_soon_as_its_log_is_open() {
    let disk = SimulatedDisk::default();
    let mut node = start(&disk).await;
    node.open(Silent).await.expect("opened");
    create(&node, "t", 3).await;
    node.stop().await.expect("it stops cleanly");
    disk.release_locks();

    let mut node = start(&disk).await;
    let noted = Arc::new(Mutex::new(Vec::new()));
    let progress = Served { broker: node.broker().clone(), noted: noted.clone() };
    let report = node.open(progress).await.expect("opened");
    assert_eq!((report.opened, report.failed, report.stray), (3, 0, 0));
    assert_eq!(*noted.lock(), [(1, 1), (2, 2), (3, 3)]);
    for partition in node.broker().partitions().all() {
        assert!(partition.check_epoch(None).is_ok(), "{} is led here", partition.name());
    }
}

/// Its log may have lost records of the old epoch. New ones at their offsets must be told apart from them.
#[tokio::test]
async fn a_leader_that_was_killed_leads_in_a_new_epoch() {
    let disk = SimulatedDisk::default();
    let mut node = start(&disk).await;
    node.open(Silent).await.expect("opened");
    create(&node, "t", 1).await;
    let led_epoch = |node: &Node| node.broker().partitions().all()[0].led_epoch().expect("it leads");
    let before = led_epoch(&node);
    drop(node);
    disk.release_locks();

    let mut node = start(&disk).await;
    node.open(Silent).await.expect("opened");
    assert!(led_epoch(&node) > before);
}

#[tokio::test]
async fn a_log_that_no_topic_claims_is_set_aside_and_one_being_deleted_goes_on() {
    let disk = SimulatedDisk::default();
    let mut node = start(&disk).await;
    node.open(Silent).await.expect("opened");
    create(&node, "kept", 1).await;
    node.stop().await.expect("it stops cleanly");
    disk.release_locks();
    let environment = environment(&disk);
    for name in
        ["stranger-0", "gone-0.0123456789abcdef0123456789abcdef-delete", "moving-0.0123456789abcdef-future"]
    {
        environment.disk.create_directory(&std::path::Path::new("/data").join(name)).expect("made");
    }

    let mut node = start(&disk).await;
    let report = node.open(Silent).await.expect("opened");
    assert_eq!((report.opened, report.failed, report.stray), (1, 0, 2));
    let names: Vec<String> = environment
        .disk
        .read_directory(std::path::Path::new("/data"))
        .expect("listed")
        .into_iter()
        .map(|entry| entry.name)
        .collect();
    assert!(
        names.iter().any(|name| name.starts_with("stranger-0.") && name.ends_with("-stray")),
        "{names:?}"
    );
    assert!(
        names.iter().any(|name| name.starts_with("moving-0.") && name.ends_with("-stray")),
        "a copy without a log is set aside"
    );
    node.broker().partitions().log_dirs().remove_deleted(i64::MAX).expect("removed");
    assert!(
        !environment
            .disk
            .exists(std::path::Path::new("/data/gone-0.0123456789abcdef0123456789abcdef-delete"))
    );
}

#[tokio::test]
async fn a_topic_whose_log_cannot_be_opened_can_be_deleted_and_made_anew() {
    let disk = SimulatedDisk::default();
    let mut node = start(&disk).await;
    node.open(Silent).await.expect("opened");
    create(&node, "t", 1).await;
    node.stop().await.expect("it stops cleanly");
    disk.release_locks();
    let epochs = std::path::Path::new("/data/t-0/leader-epoch-checkpoint");
    environment(&disk).disk.write_atomically(epochs, b"no epochs").expect("written");

    let mut node = start(&disk).await;
    assert_eq!(node.open(Silent).await.expect("opened").failed, 1);
    let controller = node.controller().expect("its controller is here").clone();
    let topic = TopicToDelete { name: Some("t".to_owned()), id: types::Uuid::ZERO };
    controller.delete_topics(vec![topic], |_: &str| DeleteAccess::Delete).await.expect("decided");
    create(&node, "t", 1).await;
    let served = node.broker().partitions().all();
    assert!(served.first().expect("its log was made").check_epoch(None).is_ok(), "and it is led here");
}

#[tokio::test]
async fn a_directory_of_another_node_is_refused_by_name() {
    let disk = SimulatedDisk::default();
    drop(start(&disk).await);
    disk.release_locks();
    let mut properties = NodeConfig::embedded_defaults();
    properties.set("log.dirs", "/data");
    properties.set("node.id", "7");
    let (config, _) = NodeConfig::from_properties(properties, "localhost").expect("valid");
    let refused = Node::start(config, environment(&disk), &[]).await.expect_err("it belongs to node 1");
    let told = format!("{refused}; {}", refused.help());
    assert!(told.contains("/data") && told.contains("node.id=1") && told.contains('7'), "{told}");
}

/// Waits until the metadata contains the directory of every partition of a topic, and returns them by partition. They
/// must match the logs.
async fn directories_told(node: &Node, topic: &str) -> Vec<types::Uuid> {
    let is_told = |image: &std::sync::Arc<metadata::MetadataImage>| {
        let topic = image.topics.by_name(topic).expect("it was made");
        topic.partitions.values().all(|it| it.directories != [metadata::DirectoryId::UNASSIGNED])
    };
    let mut images = node.controller().expect("its controller is here").images();
    let image = images.wait_for(is_told).await.expect("the controller serves").clone();
    let topic = image.topics.by_name(topic).expect("it was made");
    let told = topic.partitions.iter().map(|(index, partition)| {
        let name = types::TopicPartition { topic: topic.name.clone(), partition: *index };
        let held = node.broker().partitions().log_dirs().directory_id(&name).expect("its log is open");
        assert_eq!(partition.directories, [held], "{name}");
        held
    });
    told.collect()
}

#[tokio::test]
async fn the_controller_is_told_in_which_directory_each_replica_lies() {
    let disk = SimulatedDisk::default();
    let settings = [("log.dirs", "/one,/two")];
    let mut node = start_with(&disk, &settings).await.0;
    node.open(Silent).await.expect("opened");
    create(&node, "t", 4).await;
    let told = directories_told(&node, "t").await;
    assert_eq!(told.iter().collect::<std::collections::BTreeSet<_>>().len(), 2, "both are used");
    node.stop().await.expect("it stops cleanly");
    disk.release_locks();
    // A log that was moved to the other directory while the node was stopped.
    let environment = environment(&disk);
    let holder = if environment.disk.exists(std::path::Path::new("/one/t-0")) { "one" } else { "two" };
    let other = if holder == "one" { "two" } else { "one" };
    let (from, to) = (format!("/{holder}/t-0"), format!("/{other}/t-0"));
    environment.disk.rename(from.as_ref(), to.as_ref()).expect("moved");

    let mut node = start_with(&disk, &settings).await.0;
    node.open(Silent).await.expect("opened");
    let moved = |image: &std::sync::Arc<metadata::MetadataImage>| {
        let topic = image.topics.by_name("t").expect("it was made");
        topic.partitions.values().next().is_some_and(|partition| partition.directories != [told[0]])
    };
    node.controller()
        .expect("its controller is here")
        .images()
        .wait_for(moved)
        .await
        .expect("the controller serves");
    let told_again = directories_told(&node, "t").await;
    assert_eq!(told_again[1..], told[1..]);
}

#[test]
fn the_address_that_clients_are_told_is_one_that_they_take() {
    let address = |host: &str| {
        BoundListener { name: "PLAINTEXT".to_owned(), host: host.to_owned(), port: 9092 }.address()
    };
    assert_eq!(address("localhost"), "localhost:9092");
    assert_eq!(address("::1"), "[::1]:9092");
}
