//! Verbs in a cluster that has lost nodes: every node gives the same answer, without waiting for the missing ones.

use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::commands::node::Node;
use crate::polling::pause;

/// One field of each item.
fn each<'a>(items: &'a Value, field: &str) -> Vec<&'a Value> {
    items.as_array().expect("a list").iter().map(|item| &item[field]).collect()
}

fn codes(told: &Value) -> Vec<&Value> {
    each(&told["waits"], "code")
}

#[test]
fn a_cluster_that_has_lost_nodes_says_which_and_what_helps() {
    let first = Node::start();
    let (second, third) = (first.joined_by_broker(), first.joined_by_broker());
    first.done(&["topic", "create", "t", "-p", "3"]);
    first.done(&["topic", "create", "single", "-p", "3", "--replication-factor", "1"]);
    let alone = first.answer(&["partition", "list", "single"]);
    assert_eq!(each(&alone, "state"), ["in sync"; 3], "producers are not refused");
    let led_by = |node: i32| {
        let mut partitions = alone.as_array().expect("a list").iter();
        let led = partitions.find(|partition| partition["leader"] == node).expect("each has one");
        led["name"].as_str().expect("a name").to_owned()
    };
    let (of_first, of_third) = (led_by(1), led_by(3));
    third.kill();

    for node in [&first, &second] {
        while each(&node.answer(&["node", "list"]), "state")[2] != "fenced" {
            pause();
        }
        let troubled = node.answer(&["partition", "list", "--troubled"]);
        let mut states = each(&troubled, "state");
        states.retain(|state| *state != "under-replicated");
        assert_eq!(states, ["offline"], "{troubled}");
        let leaderless = node.answer(&["why", "partition", &of_third]);
        assert_eq!(codes(&leaderless), ["partition.no-leader"]);
        let freed_by = leaderless["waits"][0]["freed_by"].as_str().expect("text");
        assert!(freed_by.starts_with("the start of node 3"), "{leaderless}");
        let behind = node.answer(&["why", "partition", "t-0"]);
        assert_eq!(codes(&behind), ["partition.replicas-not-in-sync"]);
        assert_eq!(behind["waits"][0]["evidence"][0], "node 3 is not in service");
    }
    // A move to a missing node.
    first.done(&["partition", "reassign", "t-0=1,2,3", "t-1=1,2"]);
    let told = first.ask(&["doctor"]);
    for word in ["error[brokers]", "error[partitions]"] {
        assert!(told.err.contains(word), "{word}: {}", told.err);
    }

    // The controller is stopped, too.
    first.kill();
    let told = second.ask(&["doctor"]);
    assert!(told.err.contains("error[controller]: the controller does not respond"), "{}", told.err);
    let states = ["not reached", "in service", "fenced"];
    assert_eq!(each(&second.answer(&["node", "list"]), "state"), states);
    let silent = second.answer(&["why", "partition", &of_first]);
    assert_eq!(codes(&silent), ["partition.leader-not-reached"], "{silent}");
    let top = second.answer(&["top", "--once", "--interval", "100ms"]);
    assert_eq!(each(&top["nodes"], "state"), states);
    let status = second.answer(&["cluster", "status"]);
    assert_eq!(status["state"], "partly unavailable", "{status}");
}

/// A broker that joins, and starts again after its process has ended. The file has the id of its first process.
fn joined_by_one_that_returns(first: &Node, directory: &Path, process_id: &Path) -> Node {
    let milena = env!("CARGO_BIN_EXE_milena");
    let (bootstrap, data) = (&first.bootstrap, directory.join("data"));
    let (data, process_id) = (data.display(), process_id.display());
    let script = format!(
        "{milena} start --join {bootstrap} --port 0 --data-dir {data} & first=$!; echo $first > {process_id}
         trap 'kill $first; wait $first; exit' TERM; wait $first; trap - TERM
         exec {milena} start --data-dir {data}"
    );
    let mut shell = Command::new("sh");
    Node::start_by(shell.args(["-c", &script]).stdin(Stdio::null()).stderr(Stdio::piped()))
}

#[test]
fn a_node_is_restarted_when_its_clients_do_not_notice_it() {
    let first = Node::start();
    let second = first.joined_by_another();
    first.refused(&["cluster", "can-restart", "1"], 1, "it is the only controller");
    let (directory, process_id) = (first.directory(), first.directory().join("process-id"));
    let _third = joined_by_one_that_returns(&first, &directory.join("third"), &process_id);
    first.done(&["topic", "create", "t", "-p", "3", "--replication-factor", "3"]);
    first.refused(&["cluster", "can-restart", "4"], 3, "there is no broker 4");

    let command = format!("kill $(cat {})", process_id.display());
    let restart = ["cluster", "restart", "3", "--command", &command, "--patience", "1m"];
    let planned = second.done(&[&restart[..], &["--dry-run"]].concat());
    assert_eq!(planned, format!("node 3 would be restarted: {command}\n"));
    assert_eq!(second.done(&restart), format!("node 3 restarted: {command}\n"));
    let status = second.answer(&["cluster", "status"]);
    assert_eq!(status["state"], "healthy", "{status}");
    assert_eq!(status["nodes"][2]["can_restart"], true, "{status}");
    first.done(&["cluster", "can-restart", "3"]);

    first.done(&["topic", "create", "single", "-p", "3", "--replication-factor", "1"]);
    first.refused(&["cluster", "can-restart", "3"], 1, "1 partition would be unavailable");
    first.refused(&restart, 1, "--accept-outage");
    first.done(&["cluster", "can-restart", "3", "--accept-outage"]);
}
