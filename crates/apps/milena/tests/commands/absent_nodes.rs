//! What the others do without a node: one that was removed from the list of brokers, or the only controller.

use serde_json::json;

use crate::commands::node::{Node, milena};
use crate::polling::pause;

#[test]
fn a_new_broker_does_not_get_the_id_of_one_that_has_the_only_records() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name);
    let first = Node::start_on(&path("one"));
    let mut joining = milena();
    joining.args(["start", "--join", &first.bootstrap, "--port", "0", "--data-dir"]).arg(path("two"));
    let second = Node::start_by(&mut joining);
    first.done(&["topic", "create", "single", "-p", "2", "--replication-factor", "1"]);
    for partition in ["0", "1"] {
        let sent = first.ask_with_input(&["produce", "single", "--partition", partition], b"LH1\nLH2\n");
        assert_eq!(sent.code, Some(0), "{}", sent.err);
    }
    first.refused(&["node", "unregister", "2"], 4, "): 2 records, ");
    second.stop();
    while first.answer(&["node", "list"])[1]["state"] != "fenced" {
        pause();
    }
    let told = first.ask(&["node", "unregister", "2"]);
    assert_eq!((told.code, told.out.as_str()), (Some(0), "node 2 unregistered\n"), "{told:?}");
    for words in ["node 2 has the only complete replica of 1 partition (single-", "): about 2 records, "] {
        assert!(told.err.contains(words), "{told:?}");
    }

    // After a restart, the controller has not heard of the second node any more.
    let address = first.bootstrap.clone();
    first.stop();
    let port = address.rsplit(':').next().expect("a port");
    let first = Node::start_by(milena().args(["start", "--port", port, "--data-dir"]).arg(path("one")));
    let why = ["single-0", "single-1"].map(|partition| first.ask(&["why", "partition", partition]).out);
    assert!(why.concat().contains("freed by: the start of node 2"), "{why:?}");
    let found = first.ask(&["doctor"]).out;
    assert!(
        found.contains("node 2 has the records of single-") && found.contains("is unregistered"),
        "{found}"
    );
    let _third = first.joined_by_another();
    let nodes = first.answer(&["node", "list"]);
    let ids: Vec<_> = nodes.as_array().into_iter().flatten().map(|node| node["name"].clone()).collect();
    assert_eq!(ids, [1, 3]);
}

#[test]
fn a_broker_serves_its_first_producer_while_the_only_controller_is_away() {
    let first = Node::start();
    let second = first.joined_by_another();
    second.done(&["topic", "create", "flights", "-p", "1", "--replication-factor", "2"]);
    let troubled = || second.answer(&["partition", "list", "--troubled"]);
    while troubled().as_array().is_none_or(|partitions| !partitions.is_empty()) {
        pause();
    }
    first.stop();
    let sent = second.ask_with_input(&["produce", "flights"], b"LH1\n");
    assert_eq!(sent.code, Some(0), "{}", sent.err);
}

#[test]
fn cancellations_and_elections_that_give_up_records_say_so_first() {
    let first = Node::start();
    let (second, third) = (first.joined_by_broker(), first.joined_by_broker());
    let await_partition = |field: &str, value: serde_json::Value| {
        while first.answer(&["partition", "list", "t"])[0][field] != value {
            pause();
        }
    };
    first.done(&["topic", "create", "t", "-p", "1", "-r", "1", "-c", "min.insync.replicas=1"]);
    first.done(&["partition", "reassign", "t-0=2"]);
    await_partition("replicas", json!([2]));
    second.ask_with_input(&["produce", "t"], b"a\nb\n");
    third.kill();
    first.done(&["partition", "reassign", "t-0=1,3"]);
    while first.answer(&["partition", "list", "t"])[0]["in_sync_replicas"][1].is_null() {
        pause();
    }
    second.kill();
    await_partition("in_sync_replicas", json!([1]));

    // Only a replica that the move has added is in sync.
    let previews = [&["balance", "--stop", "--dry-run"][..], &["partition", "reassign", "t-0=", "--dry-run"]];
    for preview in previews {
        first.refused(preview, 4, "unclean.leader.election.enable is false");
    }
    first.refused(&["balance", "--stop"], 4, "INVALID_REPLICA_ASSIGNMENT");
    let allow_unclean = |value: &str| {
        let key = "unclean.leader.election.enable";
        first.done(&["config", "set", "topic", "t", &format!("{key}={value}")]);
        let is_set = |line: &str| line.contains(key) && line.contains(value);
        while !first.done(&["config", "describe", "topic", "t"]).lines().any(is_set) {
            pause();
        }
    };
    allow_unclean("true");
    let told = first.ask(&["partition", "reassign", "t-0="]);
    assert!(
        told.code == Some(0) && told.err.contains("Records missing from these replicas are lost"),
        "{told:?}"
    );

    allow_unclean("false");
    first.done(&["partition", "reassign", "t-0=2,1"]);
    await_partition("replicas", json!([2, 1]));
    let told = first.ask(&["partition", "elect", "--unclean", "t-0"]);
    assert_eq!((told.code, told.out.as_str()), (Some(0), "leader of t-0 elected\n"), "{told:?}");
    assert!(told.err.contains("not in sync: t-0 by node 1 instead of node 2"), "{told:?}");
}
