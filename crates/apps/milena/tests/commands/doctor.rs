//! `milena doctor`.

use serde_json::Value;

use crate::commands::node::{Node, milena, run};
use crate::commands::ports;
use crate::polling::pause;

fn found<'a>(findings: &'a Value, check: &str) -> Vec<&'a Value> {
    let findings = findings.as_array().expect("a list");
    findings.iter().filter(|finding| finding["name"] == check).collect()
}

#[test]
fn a_node_at_rest_has_nothing_wrong() {
    let node = Node::start();
    node.done(&["topic", "create", "t"]);
    let data = node.directory().join("data");
    let data = data.to_str().expect("text");
    let findings = node.answer(&["doctor", "--all", "--data-dir", data]);
    for check in [
        "directories",
        "ownership",
        "clock",
        "cluster-time",
        "brokers",
        "address",
        "logs",
        "partitions",
        "groups",
    ] {
        let states: Vec<&Value> = found(&findings, check).iter().map(|finding| &finding["state"]).collect();
        assert_eq!(states, ["fine"], "{check}: {findings}");
    }
}

#[test]
fn what_is_wrong_is_told_with_what_shows_it_and_what_helps() {
    let node = Node::start();
    let data = node.directory().join("other");
    std::fs::create_dir_all(data.join("t-0")).expect("made");
    let data = data.to_str().expect("text");
    let told = node.ask(&["doctor", "--data-dir", data, "-o", "json"]);
    assert_eq!(told.code, Some(1), "{}", told.err);
    assert!(told.err.contains("error[directories]: "), "{}", told.err);
    let findings: Value = serde_json::from_str(&told.out).expect("JSON");
    let [finding] = found(&findings, "directories")[..] else { panic!("{findings}") };
    assert_eq!(finding["finding"], format!("{data} is not formatted"));
    assert_eq!(finding["help"], format!("milena storage info -o wide {data}"));
}

#[test]
fn a_partition_that_its_leader_does_not_serve_is_a_problem() {
    let data = tempfile::tempdir().expect("a temporary directory");
    let node = Node::start_on(data.path());
    node.done(&["topic", "create", "t"]);
    node.stop();
    std::fs::write(data.path().join("t-0/leader-epoch-checkpoint"), "nonsense").expect("written");
    let node = Node::start_on(data.path());
    let told = node.ask(&["doctor", "--data-dir", data.path().to_str().expect("text"), "-o", "json"]);
    assert_eq!(told.code, Some(1), "{}", told.err);
    let findings: Value = serde_json::from_str(&told.out).expect("JSON");
    let [finding] = found(&findings, "logs")[..] else { panic!("{findings}") };
    assert_eq!(
        (&finding["state"], &finding["help"]),
        (&"problem".into(), &"milena why partition t-0".into())
    );
}

#[test]
fn a_group_that_waits_is_told_by_why() {
    let node = Node::start();
    node.done(&["topic", "create", "t"]);
    // Joins, and is stopped: the group then waits for it when another one comes.
    let mut first = node.command(&["consume", "t", "--group", "g"]).spawn().expect("the binary runs");
    while node.ask(&["group", "describe", "g", "-o", "template={state}"]).out != "Stable\n" {
        pause();
    }
    crate::commands::node::signal(&first, rustix::process::Signal::STOP);
    let mut second = node.command(&["consume", "t", "--group", "g"]).spawn().expect("the binary runs");
    let waits = loop {
        let findings = node.answer(&[
            "doctor",
            "--data-dir",
            node.directory().join("data").to_str().expect("text"),
            "--all",
        ]);
        let [finding] = found(&findings, "groups")[..] else { panic!("{findings}") };
        if finding["state"] == "warning" {
            break finding.clone();
        }
    };
    assert!(waits["finding"].as_str().is_some_and(|told| told.starts_with("group g is ")), "{waits}");
    assert_eq!(waits["help"], "milena why group g");
    for child in [&mut first, &mut second] {
        child.kill().expect("it runs");
        child.wait().expect("it ends");
    }
}

#[test]
fn another_cluster_at_the_address_of_a_node_is_named() {
    let (node, other) = (Node::start(), Node::start());
    let advertised = format!("advertised.listeners=PLAINTEXT://{}", other.bootstrap);
    let mut second = milena();
    second.args(["start", "--join", &node.bootstrap, "--port", "0", "--override", &advertised]);
    let _second = Node::start_by(second.arg("--data-dir").arg(node.directory().join("second")));
    let told = node.ask(&["doctor"]);
    let text =
        format!("error[address]: another cluster responds at {}, the address of node 2", other.bootstrap);
    assert!(told.code == Some(1) && told.err.contains(&text), "{}", told.err);
    assert_eq!(node.answer(&["node", "list"])[1]["state"], "other cluster");
}

#[test]
fn a_cluster_that_is_not_there_is_a_class_of_its_own() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let words = ["doctor", "-b", &ports::reserve().to_string(), "--timeout", "300ms"];
    let told = run(milena().args(words).current_dir(directory.path()));
    assert_eq!(told.code, Some(6), "{}", told.err);
    let offline = run(milena().args(["doctor", "--offline"]).current_dir(directory.path()));
    assert_eq!(offline.code, Some(0), "{}", offline.err);
}

#[test]
fn the_controllers_that_a_starting_broker_waits_for_are_named() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let [clients, one, two, three] = [(); 4].map(|()| ports::reserve().to_string());
    let settings = format!(
        "process.roles=broker\nnode.id=4\nlisteners=PLAINTEXT://{clients}\ncontroller.listener.names=CONTROLLER\n\
         controller.quorum.voters=1@{one},2@{two},3@{three}\nlog.dirs=data\n"
    );
    std::fs::write(directory.path().join("node.properties"), settings).expect("written");
    let mut start = milena();
    start.args(["start", "-c", "node.properties"]).env("CLUSTER_ID", "X3KUOygVRFmkzlIMWP4DGw");
    let mut broker = start.current_dir(directory.path()).spawn().expect("the binary runs");
    let told = loop {
        // Exit code 6: the broker does not listen yet.
        let told = run(milena().args(["doctor", "-b", &clients, "--timeout", "200ms"]));
        if told.code != Some(6) || broker.try_wait().expect("it is ours").is_some() {
            break told;
        }
    };
    broker.kill().and_then(|()| broker.wait()).expect("it is ours");
    assert_eq!(told.code, Some(7), "{told:?}");
    for words in [&format!("controller 3 at {three}: "), "until 2 of 3 controllers run"] {
        assert!(told.out.contains(words), "{told:?}");
    }
}
