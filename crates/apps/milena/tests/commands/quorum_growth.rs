//! The controllers of a cluster that grows with `milena start --join`, and shrinks with `milena node drain`.

use std::path::Path;

use serde_json::{Value, json};

use crate::commands::node::{Node, milena, run};
use crate::commands::ports;
use crate::polling::pause;

/// The IDs of the voters.
fn voters(node: &Node) -> Vec<i64> {
    let quorum = node.answer(&["cluster", "quorum"]);
    let voters = quorum["replicas"].as_array().into_iter().flatten().filter(|it| it["role"] != "observer");
    let mut ids: Vec<i64> = voters.filter_map(|it| it["node"].as_i64()).collect();
    ids.sort_unstable();
    ids
}

fn await_healthy(node: &Node) {
    let status = || serde_json::from_str::<Value>(&node.ask(&["cluster", "status", "-o", "json"]).out);
    while !status().is_ok_and(|status| status["state"] == "healthy") {
        pause();
    }
}

fn await_state(node: &Node, id: usize, state: &str) {
    while node.answer(&["node", "list"])[id - 1]["state"] != state {
        pause();
    }
}

fn produce(node: &Node, record: &str) {
    let sent = node.ask_with_input(&["produce", "t", "--timeout", "2m"], record.as_bytes());
    assert_eq!(sent.code, Some(0), "{}", sent.err);
}

fn records(node: &Node, count: usize, options: &[&str]) -> Vec<String> {
    let words = ["consume", "t", "--from-beginning", "--count", &count.to_string(), "--timeout", "2m"];
    let mut records: Vec<String> =
        node.done(&[&words, options].concat()).lines().map(str::to_owned).collect();
    records.sort();
    records
}

fn roles(data: &Path) -> String {
    let settings = std::fs::read_to_string(data.join("server.properties")).expect("a join has written it");
    settings.lines().find_map(|line| line.strip_prefix("process.roles=")).expect("it is set").to_owned()
}

/// The three commands of the README. The first node keeps its data in the default directory.
#[test]
fn three_nodes_survive_the_loss_of_each_one_and_a_fourth_is_only_a_broker() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let ports = [(); 3].map(|()| ports::reserve().port().to_string());
    let start = |index: usize, options: &[&str]| {
        let data: &[&str] = [&[][..], &["--data-dir", "two"], &["--data-dir", "three"]][index];
        let mut command = milena();
        command.current_dir(directory.path()).args(["start", "--port", &ports[index]]);
        Node::start_by(command.args(data).args(options))
    };
    let mut nodes = vec![start(0, &[])];
    let address = nodes[0].bootstrap.clone();
    nodes[0].done(&["topic", "create", "t", "-p", "3"]);
    produce(&nodes[0], "0");
    nodes.push(start(1, &["--join", &address]));
    assert_eq!(voters(&nodes[0]), [1], "two voters would need each other");
    nodes.push(start(2, &["--join", &address]));
    assert_eq!(voters(&nodes[0]), [1, 2, 3]);

    let mut written = vec!["0".to_owned()];
    for index in 0..3 {
        await_healthy(&nodes[index]);
        nodes.remove(index).kill();
        let (other, name) = (&nodes[0], (index + 1).to_string());
        produce(other, &name);
        other.done(&["topic", "create", &name, "--timeout", "2m"]);
        written.push(name.clone());
        assert_eq!(records(other, written.len(), &["--group", &name]), written);
        nodes.insert(index, start(index, &[]));
    }

    let fourth = nodes[1].joined_by_another();
    assert_eq!((voters(&fourth), roles(&fourth.directory().join("data"))), (vec![1, 2, 3], "broker".into()));
    let versions = fourth.done(&["node", "list", "-o", "template={version}"]);
    assert_eq!(versions.lines().collect::<Vec<_>>(), [env!("CARGO_PKG_VERSION"); 4]);
}

#[test]
fn a_lost_controller_is_replaced_like_a_broker_and_two_controllers_are_a_finding() {
    let first = Node::start_with(&["--ephemeral", "--override", "num.partitions=5"]);
    let (second, third) = (first.joined_by_another(), first.joined_by_another());
    first.done(&["topic", "create", "t"]);
    produce(&first, "a");
    first.refused(&["node", "unregister", "2", "--controller"], 4, "would get its vote back");
    await_healthy(&second);
    first.kill();
    await_state(&second, 1, "fenced");
    second.done(&["topic", "create", "later", "--timeout", "2m"]);
    while second.ask(&["partition", "list", "later", "-o", "name"]).out.lines().count() != 5 {
        pause();
    }

    let mut refused = milena();
    refused.args(["start", "--join", &second.bootstrap, "--replace", "1", "--broker-only", "--data-dir"]);
    let told = run(refused.arg(second.directory().join("refused")));
    assert!(told.code == Some(2) && told.err.contains("node 1 was a controller"), "{told:?}");
    let new = second.joined_with(&["--replace", "1"]);
    await_healthy(&new);
    // The new node has to vote from here on.
    second.kill();
    produce(&new, "b");
    assert_eq!(records(&third, 2, &[]), ["a", "b"]);

    await_state(&new, 2, "fenced");
    new.done(&["node", "unregister", "2", "--timeout", "2m"]);
    let found = new.ask(&["doctor"]).out;
    assert!(found.contains("has two controllers and needs both"), "{found}");
    let _another = third.joined_by_another();
    assert_eq!(voters(&new).len(), 3);
}

#[test]
fn a_node_without_the_authorizer_of_the_controller_joins_only_as_a_broker() {
    let authorizer =
        "--override=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    let first = Node::start_with(&["--ephemeral", authorizer, "--override=super.users=User:ANONYMOUS"]);
    let second = first.joined_by_another();
    assert_eq!(roles(&second.directory().join("data")), "broker");
    assert!(second.start_log.contains("the controllers have authorizer.class.name"), "{}", second.start_log);
}

#[test]
fn a_drain_offers_fewer_replicas_and_leaves_a_node_that_can_be_stopped() {
    let first = Node::start();
    let (second, third) = (first.joined_by_another(), first.joined_by_another());
    first.done(&["topic", "create", "t", "-p", "2", "--replication-factor", "3"]);
    produce(&first, "a");
    first.done(&["team", "defaults", "--min-replication", "3"]);
    first.refused(
        &["node", "drain", "3", "--reduce-replicas"],
        4,
        "nothing is moved, because too few brokers",
    );
    first.done(&["team", "defaults", "--min-replication", "1"]);
    while !first.done(&["topic", "list", "--internal"]).contains("__milena_usage") {
        pause();
    }
    first.refused(&["node", "drain", "3"], 4, "milena node drain 3 --reduce-replicas");
    assert!(!first.ask(&["node", "drain", "3"]).err.contains("__milena_usage"));
    for (id, node, left) in [("3", third, vec![1, 2]), ("2", second, vec![1])] {
        let told = first.ask(&["node", "drain", id, "--reduce-replicas"]);
        assert!(told.code == Some(0) && told.err.contains("is empty and can be stopped"), "{told:?}");
        while !first.done(&["node", "list"]).contains("drained, can be stopped") {
            pause();
        }
        let listed = first.answer(&["node", "list"]);
        let flags = |index: usize| json!([listed[index]["drained"], listed[index]["can_stop"]]);
        assert_eq!([flags(0), flags(left.len())], [json!([false, null]), json!([true, true])]);
        node.stop();
        produce(&first, id);
        await_state(&first, left.len() + 1, "fenced");
        first.done(&["node", "unregister", id]);
        assert_eq!(voters(&first), left);
    }
    assert_eq!(records(&first, 3, &[]), ["2", "3", "a"]);
}
