//! Tiered topics, and the internal topics that they depend on.

use std::io::Write;
use std::net::TcpStream;
use std::path::Path;
use std::time::Duration;

use tokio::time::Instant;

use super::node::Node;
use crate::polling::pause;

pub(super) fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

/// A node with its logs in `place/data`, and its store in `place`.
fn tiered_node(place: &Path) -> Node {
    tiered_node_with(place, &[])
}

fn tiered_node_with(place: &Path, more: &[&str]) -> Node {
    let directory = format!("rsm.config.dir={}", place.display());
    let settings = [
        "remote.log.storage.system.enable=true",
        "remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
        &directory,
        "rsm.config.harmless=1",
        "rlmm.config.remote.log.metadata.topic.num.partitions=1",
        // Otherwise the controller moves the ledger when a broker joins, and `balance` refuses to run meanwhile.
        "default.replication.factor=1",
        "remote.log.manager.task.interval.ms=20",
        "log.retention.check.interval.ms=20",
        "log.initial.task.delay.ms=0",
        "offsets.topic.num.partitions=1",
        "milena.http.listener=127.0.0.1:0",
    ];
    let options = settings.iter().chain(more).flat_map(|setting| ["--override", *setting]);
    let data = place.join("data");
    Node::start_with(&options.chain(["--data-dir", data.to_str().expect("UTF-8")]).collect::<Vec<_>>())
}

pub(super) fn wait_until(what: &str, is_reached: &dyn Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(120);
    while !is_reached() {
        assert!(Instant::now() < deadline, "{what}");
        pause();
    }
}

/// What `kafka-get-offsets` prints for the topic `t`.
fn offset_at(node: &Node, time: &str) -> String {
    let line = format!("kafka get-offsets --bootstrap-server {} --topic t --time {time}", node.bootstrap);
    super::node::run(super::node::milena().args(words(&line))).out.trim().to_owned()
}

fn move_to_store(node: &Node) {
    node.done(&words("config set topic t remote.storage.enable=true local.retention.ms=1"));
    let end = offset_at(node, "latest");
    wait_until("the segments leave the disk", &|| offset_at(node, "earliest-local") == end);
}

/// The value of the first series of a metric.
pub(super) fn metric(node: &Node, name: &str) -> Option<f64> {
    let mut stream = TcpStream::connect(node.metrics.as_deref().expect("announced")).expect("it listens");
    write!(stream, "GET /metrics HTTP/1.0\r\n\r\n").expect("it reads");
    let page = std::io::read_to_string(stream).expect("text");
    page.lines().find(|line| line.starts_with(name))?.rsplit(' ').next()?.parse().ok()
}

#[test]
fn a_long_read_downloads_each_byte_once() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let node = tiered_node(place.path());
    node.done(&words("topic create t"));
    // The windows have 1, 2, 4 and 8 MiB, and a prefetch has the rest.
    let lines: String = (0..170).map(|number| format!("{number:05}").repeat(20_000) + "\n").collect();
    assert_eq!(
        node.ask_with_input(&words("produce t -X compression.type=none"), lines.as_bytes()).code,
        Some(0)
    );
    move_to_store(&node);
    assert!(node.done(&words("consume t --from-beginning --exit-at-end")) == lines);
    let ratio = || metric(&node, "milena_remote_downloaded_bytes_total").unwrap_or(0.0) / lines.len() as f64;
    wait_until("the downloads are counted", &|| ratio() >= 1.0);
    assert!(ratio() <= 1.02, "{}", ratio());
}

#[test]
fn the_lag_in_seconds_reaches_into_the_store_and_a_lost_ledger_is_reported() {
    const STEP_SECONDS: u32 = 1_000_000;
    let place = tempfile::tempdir().expect("a temporary directory");
    let node = tiered_node(place.path());
    // Each segment has two records.
    node.done(&words("topic create t --config internal.segment.bytes=150 --config retention.ms=-1 --config segment.ms=99000000000"));
    for step in [0, 1, 2, 9] {
        let line = format!("produce t --timestamp {}", 1_700_000_000 + step * STEP_SECONDS);
        assert_eq!(node.ask_with_input(&words(&line), b"x\n").code, Some(0));
    }
    node.done(&words("group reset g --topic=t --to-offset=2 --execute"));
    let lag = || metric(&node, "kafka_consumergroup_lag_seconds").expect("the group has a lag");
    let on_disk = lag();
    let steps_too_low = || ((on_disk - lag()) / f64::from(STEP_SECONDS)).round() as i64;
    move_to_store(&node);
    assert_eq!(steps_too_low(), 3, "the estimate is halfway between the steps 1 and 9");
    wait_until("the lag is exact", &|| steps_too_low() == 0);
    node.stop();

    // A ledger that was tiered has only an empty segment on the disk.
    let files =
        |path: &Path| Vec::from_iter(path.read_dir().expect("listed").map(|it| it.expect("listed").path()));
    let ledger = place.path().join("data/__remote_log_metadata-0");
    for file in files(&ledger).iter().filter(|it| it.file_stem().is_some_and(|stem| *stem == *"0".repeat(20)))
    {
        std::fs::remove_file(file).expect("removed");
    }
    std::fs::write(ledger.join(format!("{:020}.log", 4)), "").expect("written");
    let objects = || files(&files(&place.path().join("kafka-tiered-storage"))[0]).len();
    let before = objects();
    let node = tiered_node(place.path());
    wait_until("doctor reports it", &|| {
        node.ask(&["doctor"]).out.contains("partition.tier-ledger-incomplete")
    });
    assert_eq!((offset_at(&node, "earliest").as_str(), objects()), ("t:0:0", before));
}

#[test]
fn offsets_by_time_are_the_same_on_the_disk_and_in_the_store() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let node = tiered_node(place.path());
    node.done(&words("topic create t --config internal.segment.bytes=150 --config retention.ms=-1"));
    let produce = |second: u32| {
        let told = node.ask_with_input(&words(&format!("produce t --timestamp 170000000{second}")), b"x\n");
        assert_eq!(told.code, Some(0), "{}", told.err);
    };
    let offset = |time: &str| offset_at(&node, time);
    let answers = || ["earliest", "max-timestamp", "1700000002000", "1700000006000"].map(offset);
    [1, 3, 2, 5, 5].into_iter().for_each(produce);
    let on_disk = answers();
    assert_eq!(on_disk, ["t:0:0", "t:0:3", "t:0:1", ""]);

    move_to_store(&node);
    assert_eq!(answers(), on_disk);
    node.done(&words("config set topic t local.retention.ms=-2"));
    for (second, expected) in [(5, "t:0:3"), (6, "t:0:6")] {
        produce(second);
        assert_eq!(offset("max-timestamp"), expected);
    }
}

#[test]
fn doctor_names_a_harmful_setting_of_an_internal_topic_and_it_cannot_be_set_again() {
    let node = Node::start();
    node.done(&words("topic create __remote_log_metadata --config retention.ms=1"));
    let remedy = "config set topic __remote_log_metadata retention.ms=-1";
    assert!(node.ask(&["doctor"]).out.contains(remedy));
    node.done(&words(remedy));
    assert!(!node.ask(&["doctor"]).out.contains(remedy));
    node.refused(&words("config set topic __remote_log_metadata retention.ms=1"), 4, "has to be -1");
}

#[test]
fn the_broker_refuses_to_delete_records_of_the_ledger() {
    let node = Node::start();
    node.done(&words("topic create __remote_log_metadata"));
    let file = node.directory().join("offsets.json");
    let offsets =
        r#"{"version":1,"partitions":[{"topic":"__remote_log_metadata","partition":0,"offset":-1}]}"#;
    std::fs::write(&file, offsets).expect("written");
    // Kafka's command sends the request without checks of its own.
    let told = node.ask(&["kafka", "delete-records", "--offset-json-file", file.to_str().expect("UTF-8")]);
    assert!(told.out.contains("InvalidTopicException"), "{}{}", told.out, told.err);
}

#[test]
fn the_ledger_is_deleted_only_when_no_topic_is_tiered() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let node = tiered_node(place.path());
    assert_eq!(node.ask_with_input(&words("produce t"), b"x\n").code, Some(0));
    move_to_store(&node);
    let reason = "remote.storage.enable=true, such as t";
    node.refused(&words("topic delete __remote_log_metadata --dry-run"), 4, reason);
    node.refused(&words("topic delete t __remote_log_metadata"), 4, reason);
    // Kafka's command sends the request without checks of its own.
    let told = node.ask(&words("kafka topics --delete --topic __remote_log_metadata"));
    assert!(told.code == Some(1) && told.out.contains(reason), "{told:?}");
    assert_eq!(node.done(&words("consume t --exit-at-end")), "x\n");
    node.done(&words("topic delete t"));
    node.done(&words("topic delete __remote_log_metadata"));
}

#[test]
fn no_command_and_no_preview_puts_a_tiered_partition_on_a_broker_without_a_store() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let node = tiered_node(place.path());
    node.done(&words("topic create t -p 4 -r 1 -c remote.storage.enable=true"));
    let _plain = node.joined_by_another();
    wait_until("node 2 serves", &|| node.answer(&words("node list"))[1]["state"] == "in service");
    node.refused(&words("topic create u -r 2 -c remote.storage.enable=true"), 4, "no remote storage: 2");
    for line in ["partition reassign t-0=2", "topic alter t --replication-factor 2"] {
        for line in [&format!("{line} --dry-run"), line] {
            node.refused(&words(line), 4, "broker 2 has remote.log.storage.system.enable=false");
        }
    }
    node.refused(&words("node drain 1"), 4, "t: tiered, and too few other brokers have");
    let told = node.ask(&words("balance --dry-run -o json"));
    assert!(told.code == Some(0) && told.err.contains("node 2 gets no tiered partition"), "{told:?}");
    assert!(!told.out.contains("\"t-"), "{told:?}");
    assert!(!node.done(&words("config describe topic t")).contains("throttled"));
}

#[test]
fn a_move_warns_if_it_cannot_see_whether_a_broker_has_a_store() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let with_acls = [
        "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found=true",
    ];
    let node = tiered_node_with(place.path(), &with_acls);
    node.done(&words("topic create t -p 1 -c remote.storage.enable=true"));
    node.done(&words("acl allow ANONYMOUS all --cluster"));
    let warns =
        || node.ask(&words("partition reassign t-0=1 --dry-run")).err.contains("of node 1 cannot be read");
    assert!(!warns());
    node.done(&words("acl deny ANONYMOUS describe-configs --cluster"));
    wait_until("the command warns", &warns);
}

#[test]
fn a_node_without_a_store_starts_with_an_internal_topic_that_is_set_to_be_tiered() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let node = tiered_node(place.path());
    node.done(&words("topic create __consumer_offsets -p 1 -c remote.storage.enable=true"));
    assert_eq!(node.ask_with_input(&words("produce t"), b"a\nb\n").code, Some(0));
    node.done(&words("group reset g --topic=t --to-offset=1 --execute"));
    node.stop();
    let node = Node::start_on(&place.path().join("data"));
    assert_eq!(node.done(&words("consume t --group g --exit-at-end")), "b\n");
    assert!(node.ask(&["doctor"]).out.contains("remote.storage.enable"));
}

#[test]
fn a_setting_of_the_plug_in_without_effect_is_named_at_the_start() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let node = tiered_node(place.path());
    let is_warning = |line: &str| line.contains("has no effect") && line.contains("rsm.config.harmless");
    assert!(node.start_log.lines().any(is_warning), "{}", node.start_log);
}

#[test]
fn a_damaged_time_index_makes_a_search_skip_no_record() {
    // The entries name records that are not as old as they claim, or offsets beyond the segment.
    for offsets in [[1_u32, 2], [50, 60]] {
        let place = tempfile::tempdir().expect("a temporary directory");
        let node = tiered_node(place.path());
        node.done(&words("topic create t -p 1"));
        assert_eq!(node.ask_with_input(&["produce", "t"], b"a\nb\nc\n").code, Some(0));
        move_to_store(&node);
        let list = |path: std::path::PathBuf| {
            std::fs::read_dir(path).expect("listed").map(|it| it.expect("listed").path())
        };
        let index = list(place.path().join("kafka-tiered-storage"))
            .filter(|path| path.is_dir())
            .flat_map(list)
            .find(|path| path.to_string_lossy().ends_with("timeindex"));
        let mut damaged = Vec::<u8>::new();
        for (timestamp_ms, offset) in (1_i64..).zip(offsets) {
            damaged.extend(timestamp_ms.to_be_bytes());
            damaged.extend(offset.to_be_bytes());
        }
        std::fs::write(index.expect("the store has a time index"), damaged).expect("written");
        assert_eq!(offset_at(&node, "3"), "t:0:0");
    }
}
