//! What the others do without a node: one that was removed from the list of brokers, or the only controller.

use crate::commands::node::{Node, milena};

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
    second.stop();
    while first.ask(&["node", "unregister", "2"]).code != Some(0) {}

    // After a restart, the controller has not heard of the second node any more.
    let address = first.bootstrap.clone();
    first.stop();
    let port = address.rsplit(':').next().expect("a port");
    let first = Node::start_by(milena().args(["start", "--port", port, "--data-dir"]).arg(path("one")));
    let why = ["single-0", "single-1"].map(|partition| first.ask(&["why", "partition", partition]).out);
    assert!(why.concat().contains("freed by: the start of node 2"), "{why:?}");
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
    while troubled().as_array().is_none_or(|partitions| !partitions.is_empty()) {}
    first.stop();
    let sent = second.ask_with_input(&["produce", "flights"], b"LH1\n");
    assert_eq!(sent.code, Some(0), "{}", sent.err);
}
