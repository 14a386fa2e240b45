//! Verbs for partitions, features, quotas, credentials and brokers.

use crate::commands::node::{Node, milena, run};

#[test]
fn records_are_deleted_up_to_an_offset() {
    let node = Node::start();
    node.done(&["topic", "create", "t", "-p", "2"]);
    node.ask_with_input(&["produce", "t", "--partition", "0"], b"a\nb\nc\n");
    let delete = ["partition", "delete-records"];
    let told = node.done(&[&delete[..], &["t-0=2", "--dry-run"]].concat());
    assert_eq!(told, "t-0: records before 2 would be deleted\n");
    let told = node.done(&[&delete[..], &["t-0=end", "--dry-run"]].concat());
    assert_eq!(told, "t-0: records before 3 would be deleted\n");
    let left = || node.done(&["consume", "t", "--from-beginning", "--exit-at-end"]);
    assert_eq!(left(), "a\nb\nc\n");
    assert_eq!(node.done(&[&delete[..], &["t-0=2"]].concat()), "t-0: records before 2 deleted\n");
    assert_eq!(left(), "c\n");
    assert_eq!(node.done(&[&delete[..], &["t-0=end"]].concat()), "t-0: records before 3 deleted\n");
    assert_eq!(left(), "");
    let beyond = "the partition does not reach that far";
    node.refused(&[&delete[..], &["t-0=9"]].concat(), 4, beyond);
    node.refused(&[&delete[..], &["t-0=9", "--dry-run"]].concat(), 4, beyond);
    node.refused(&[&delete[..], &["t-2=1"]].concat(), 3, "t has partitions 0 to 1, not 2");
    node.refused(&[&delete[..], &["tt-0=1", "--dry-run"]].concat(), 3, "the topic tt does not exist");
}

#[test]
fn partitions_are_moved_led_and_asked_for_their_producers() {
    let node = Node::start();
    node.done(&["topic", "create", "t", "-p", "2"]);
    let told = node.done(&["partition", "reassign", "t-0=1", "--dry-run"]);
    assert_eq!(told, "partition t-0 would be moved to 1\n");
    assert_eq!(node.done(&["partition", "reassign", "t-0=1"]), "partition t-0 moved to 1\n");
    for (wrong, code) in [("t-0=7", "INVALID_REPLICA_ASSIGNMENT"), ("t-0=", "NO_REASSIGNMENT_IN_PROGRESS")] {
        node.refused(&["partition", "reassign", wrong], 4, code);
        node.refused(&["partition", "reassign", wrong, "--dry-run"], 4, code);
    }
    assert_eq!(node.done(&["partition", "list-moves"]), "");
    assert_eq!(node.done(&["partition", "elect", "t-1", "--dry-run"]), "leader of t-1 not needed\n");
    assert_eq!(node.done(&["partition", "elect", "t-1"]), "leader of t-1 not needed\n");
    assert_eq!(node.done(&["partition", "elect", "--every"]), "");
    node.refused(&["partition", "elect", "t-9"], 3, "t has partitions 0 to 1, not 9");
    node.refused(&["partition", "elect"], 2, "TOPIC-PARTITION");
    node.ask_with_input(&["produce", "t", "--partition", "1"], b"a\nb\n");
    let producers = node.answer(&["partition", "producers", "t-0", "t-1"]);
    let [producer] = &producers.as_array().expect("a list")[..] else { panic!("{producers}") };
    assert_eq!((&producer["name"], &producer["last_sequence"]), (&"t-1".into(), &1.into()));
}

#[test]
fn people_read_what_a_key_comes_to_and_programs_its_value() {
    let node = Node::start();
    node.done(&["topic", "create", "t", "-c", "retention.ms=200000"]);
    let describe = ["config", "describe", "topic", "t", "retention.ms"];
    let table = node.done(&describe);
    assert!(table.contains("  200000 (3m 20s)  "), "{table}");
    assert_eq!(node.answer(&describe)[0]["value"], "200000");
}

#[test]
fn what_is_no_key_is_not_unset() {
    let node = Node::start();
    node.done(&["topic", "create", "t", "-c", "retention.ms=5"]);
    let unset = |key| ["config", "unset", "topic", "t", key];
    node.refused(&unset("retenton.ms"), 3, "topic t has no key retenton.ms; did you mean retention.ms?");
    node.refused(&unset("log.retention.ms"), 3, "topic t has no key log.retention.ms");
    node.refused(&["topic", "alter", "t", "--unset", "retenton.ms"], 3, "did you mean retention.ms?");
    assert_eq!(node.done(&unset("retention.ms")), "topic t: retention.ms unset\n");
    let of_brokers = ["config", "unset", "broker", "all", "log.retention.ms"];
    assert_eq!(node.done(&of_brokers), "broker: log.retention.ms unset\n");
}

#[test]
fn features_are_told_and_set() {
    let node = Node::start();
    let level = || {
        let features = node.answer(&["feature", "list"]);
        let features = features.as_array().expect("a list").clone();
        features.into_iter().find(|it| it["name"] == "group.version").expect("Kafka has it")["level"].clone()
    };
    assert_eq!(level(), 1);
    let set = ["feature", "set", "group.version=0"];
    node.refused(&set, 4, "group.version");
    let down = [&set[..], &["--downgrade"]].concat();
    assert_eq!(node.done(&[&down[..], &["--dry-run"]].concat()), "feature group.version would be set to 0\n");
    assert_eq!(level(), 1);
    assert_eq!(node.done(&down), "feature group.version set to 0\n");
    assert_ne!(level(), 1);
    node.refused(&["feature", "set", "grop.version=1"], 3, "did you mean group.version?");
    node.refused(&["feature", "set", "group.version=x"], 2, "a level is a number");
}

#[test]
fn a_cluster_goes_back_to_an_earlier_release_if_no_metadata_is_lost() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = &directory.path().join("data");
    let told = run(milena().args(["storage", "format", "--release-version", "4.2", "--data-dir"]).arg(data));
    assert_eq!(told.code, Some(0), "{}", told.err);
    let levels = |node: &Node| {
        let features = node.answer(&["feature", "list"]);
        let level = |name: &str| {
            let features = features.as_array().into_iter().flatten();
            features.clone().find(|it| it["name"] == name).and_then(|it| it["level"].as_i64()).unwrap_or(0)
        };
        ["metadata.version", "share.version", "transaction.version"].map(level)
    };
    let set = |words: &[&'static str]| [&["feature", "set"], words].concat();
    let node = Node::start_on(data);
    assert_eq!(levels(&node), [29, 1, 2]);
    node.refused(&set(&["metadata.version=4.1"]), 4, "only an upgrade is requested");
    node.refused(&set(&["metadata.version=3.9", "--downgrade"]), 4, "would be lost");
    node.refused(&set(&["metadata.version=3.9", "--downgrade", "--unsafe"]), 4, "would be lost");
    node.refused(&set(&["metadata.version=9.9"]), 2, "the release does not exist");
    node.done(&set(&["--release-version", "4.1", "--downgrade", "--dry-run"]));
    assert_eq!(levels(&node), [29, 1, 2], "nothing is done");
    node.done(&set(&["--release-version", "4.1", "--downgrade"]));
    node.stop();
    let node = Node::start_on(data);
    assert_eq!(levels(&node), [27, 0, 2]);
    node.done(&set(&["--release-version", "4.3"]));
    node.stop();
    let node = Node::start_on(data);
    assert_eq!(levels(&node), [30, 1, 2], "a start raises nothing");
    node.done(&set(&["--release-version", "4.4"]));
    assert_eq!(levels(&node), [33, 2, 2]);
    node.refused(&set(&["--release-version", "4.3", "--downgrade"]), 4, "would be lost");
}

#[test]
fn quotas_are_set_shown_and_taken_away() {
    let node = Node::start();
    let anna = ["--user", "anna"];
    let set = [&["quota", "set", "producer_byte_rate=1000"], &anna[..]].concat();
    let show = ["quota", "describe", "-o", "template={name}: {key}={value}"];
    let told = node.done(&[&set[..], &["--dry-run"]].concat());
    assert_eq!(told, "user anna: producer_byte_rate would be set\n");
    assert_eq!(node.done(&show), "");
    assert_eq!(node.done(&set), "user anna: producer_byte_rate set\n");
    node.done(&["quota", "set", "request_percentage=50", "--user-defaults", "--client-id", "c"]);
    node.done(&["quota", "set", "request_percentage=60", "--user", "default", "--client-id", "c"]);
    assert_eq!(
        node.done(&show).lines().collect::<std::collections::BTreeSet<_>>(),
        [
            "user anna: producer_byte_rate=1000",
            "client-id c, default user: request_percentage=50",
            "client-id c, user default: request_percentage=60"
        ]
        .into()
    );
    let named = node.done(&[&show[..], &["--user", "default"]].concat());
    assert_eq!(named, "client-id c, user default: request_percentage=60\n");
    let defaults = node.done(&[&show[..], &["--user-defaults"]].concat());
    assert_eq!(defaults, "client-id c, default user: request_percentage=50\n");
    assert_eq!(node.done(&[&show[..], &anna[..]].concat()), "user anna: producer_byte_rate=1000\n");
    let unset = |quota, user| ["quota", "unset", quota, "--user", user];
    let none = "user ana has no quota producer_byte_rate";
    node.refused(&unset("producer_byte_rate", "ana"), 3, none);
    node.refused(&[&unset("producer_byte_rate", "ana")[..], &["--dry-run"]].concat(), 3, none);
    node.refused(&unset("producer_bite_rate", "anna"), 3, "did you mean producer_byte_rate?");
    assert_eq!(node.done(&unset("producer_byte_rate", "anna")), "user anna: producer_byte_rate removed\n");
    assert_eq!(node.done(&[&show[..], &anna[..]].concat()), "");
    node.refused(&["quota", "set", "producer_byte_rate=1"], 2, "name its users or clients");
    node.refused(&[&["quota", "set", "no_such=1"], &anna[..]].concat(), 4, "no_such");
    let slip = ["quota", "set", "producer_bite_rate=1"];
    node.refused(&[&slip[..], &anna[..]].concat(), 2, "did you mean producer_byte_rate?");
}

#[test]
fn quorum_credentials_and_brokers_are_told() {
    let node = Node::start();
    let quorum = node.answer(&["cluster", "quorum"]);
    assert_eq!((&quorum["leader"], &quorum["replicas"][0]["role"]), (&1.into(), &"leader".into()));
    assert_eq!(node.done(&["scram", "list"]), "");
    node.refused(&["scram", "list", "anna"], 3, "RESOURCE_NOT_FOUND");
    node.refused(&["node", "unregister", "1"], 4, "node 1 is in service");
    node.refused(&["node", "unregister", "7", "--dry-run"], 3, "there is no broker 7; there are 1");
    for words in [
        ["node", "describe", "7"].as_slice(),
        &["config", "describe", "broker", "7"],
        &["config", "set", "broker", "7", "log.retention.ms=5"],
    ] {
        node.refused(words, 3, "there is no broker 7; there are 1");
    }
    node.refused(&["node", "unregister", "7"], 4, "BROKER_ID_NOT_REGISTERED");
}
