//! Tiered topics, and the internal topics that they depend on.

use std::time::Duration;

use tokio::time::Instant;

use super::node::Node;

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

#[test]
fn offsets_by_time_are_the_same_on_the_disk_and_in_the_store() {
    let store = tempfile::tempdir().expect("a temporary directory");
    let directory = format!("rsm.config.dir={}", store.path().display());
    let settings = [
        "remote.log.storage.system.enable=true",
        "remote.log.storage.manager.class.name=org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
        &directory,
        "rlmm.config.remote.log.metadata.topic.num.partitions=1",
        "remote.log.manager.task.interval.ms=20",
        "log.retention.check.interval.ms=20",
        "log.initial.task.delay.ms=0",
    ];
    let options = settings.into_iter().flat_map(|setting| ["--override", setting]);
    let node = Node::start_with(&options.chain(["--ephemeral"]).collect::<Vec<_>>());
    node.done(&words("topic create t --config internal.segment.bytes=150 --config retention.ms=-1"));
    let produce = |second: u32| {
        let told = node.ask_with_input(&words(&format!("produce t --timestamp 170000000{second}")), b"x\n");
        assert_eq!(told.code, Some(0), "{}", told.err);
    };
    let offset = |time: &str| {
        let line = format!("kafka get-offsets --bootstrap-server {} --topic t --time {time}", node.bootstrap);
        super::node::run(super::node::milena().args(words(&line))).out.trim().to_owned()
    };
    let answers = || ["earliest", "max-timestamp", "1700000002000", "1700000006000"].map(offset);
    [1, 3, 2, 5, 5].into_iter().for_each(produce);
    let on_disk = answers();
    assert_eq!(on_disk, ["t:0:0", "t:0:3", "t:0:1", ""]);

    node.done(&words("config set topic t remote.storage.enable=true local.retention.ms=1"));
    let deadline = Instant::now() + Duration::from_secs(120);
    while offset("earliest-local") != "t:0:5" {
        assert!(Instant::now() < deadline, "the segments leave the disk");
    }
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
