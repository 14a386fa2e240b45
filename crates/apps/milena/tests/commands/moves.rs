//! `milena balance`, `milena node drain` and `milena node disks`.

use std::path::PathBuf;
use std::process::Child;

use serde_json::{Value, json};

use crate::commands::node::{Node, milena, run};
use crate::polling::pause;

/// Creates a topic with 1 MB in each partition, and returns its records.
fn fill(node: &Node, topic: &str, partitions: usize, factor: &str) -> Vec<String> {
    node.done(&["topic", "create", topic, "-p", &partitions.to_string(), "--replication-factor", factor]);
    for partition in (0..partitions).map(|it| it.to_string()) {
        let lines: String = (0..1_000).map(|at| format!("{partition}:{at:01000}\n")).collect();
        let words = ["produce", topic, "--partition", &partition, "-X", "compression.type=none"];
        let sent = node.ask_with_input(&words, lines.as_bytes());
        assert_eq!(sent.code, Some(0), "{}", sent.err);
    }
    records(node, topic)
}

fn records(node: &Node, topic: &str) -> Vec<String> {
    let read = node.done(&["consume", topic, "--from-beginning", "--exit-at-end"]);
    let mut lines: Vec<String> = read.lines().map(str::to_owned).collect();
    lines.sort();
    lines
}

/// The replicas in each directory of the cluster, with its state.
fn disks(node: &Node) -> Vec<(u64, String)> {
    let Value::Array(disks) = node.answer(&["node", "disks"]) else { panic!("a list") };
    let of = |it: &Value| {
        (it["replicas"].as_u64().expect("a number"), it["state"].as_str().expect("text").to_owned())
    };
    disks.iter().map(of).collect()
}

/// Brokers remove a replica a moment after the controller has decided it.
fn await_disks(node: &Node, expected: &[(u64, &str)]) {
    let began = tokio::time::Instant::now();
    loop {
        let now = disks(node);
        if now.iter().map(|(replicas, state)| (*replicas, state.as_str())).eq(expected.iter().copied()) {
            return;
        }
        assert!(began.elapsed().as_secs() < 120, "{now:?}, and not {expected:?}");
        pause();
    }
}

/// Starts a verb with a throttle at which a partition of [`fill`] takes minutes, and returns when it copies.
fn begin(node: &Node, words: &[&str]) -> Child {
    let mut verb = node.command(words).args(["--throttle", "1KiB"]).spawn().expect("it runs");
    while node.answer(&["balance", "--status"])["copy_count"] == 0 {
        if verb.try_wait().expect("it is ours").is_some() {
            panic!("{words:?} has ended: {:?}", verb.wait_with_output());
        }
    }
    verb
}

/// A single node with two directories.
struct TwoDisks {
    _folder: tempfile::TempDir,
    paths: [PathBuf; 2],
}

impl TwoDisks {
    fn new() -> Self {
        let folder = tempfile::tempdir().expect("a temporary directory");
        Self { paths: ["one", "two"].map(|name| folder.path().join(name)), _folder: folder }
    }

    fn path(&self, at: usize) -> &str {
        self.paths[at].to_str().expect("text")
    }

    fn start(&self, count: usize) -> Node {
        let paths: Vec<&str> = (0..count).map(|at| self.path(at)).collect();
        Node::start_with(&["--override", &format!("log.dirs={}", paths.join(","))])
    }
}

#[test]
fn a_new_broker_gets_its_share_and_gives_it_back() {
    let first = Node::start();
    let written = fill(&first, "t", 4, "1");
    let _second = first.joined_by_another();
    await_disks(&first, &[(4, "online"), (0, "online")]);
    let plan = first.answer(&["balance", "--dry-run"]);
    assert_eq!(plan["moves"].as_array().map(Vec::len), Some(2), "{plan}");
    await_disks(&first, &[(4, "online"), (0, "online")]);

    first.done(&["balance"]);
    await_disks(&first, &[(2, "online"), (2, "online")]);
    for resource in [["topic", "t"], ["broker", "2"]] {
        let describe = [&["config", "describe"][..], &resource].concat();
        while first.done(&describe).contains("throttled") {
            pause();
        }
    }
    first.done(&["balance", "--undo"]);
    await_disks(&first, &[(4, "online"), (0, "online")]);
    assert_eq!(records(&first, "t"), written);
}

#[test]
fn a_drained_broker_stays_empty_and_can_leave() {
    let first = Node::start();
    let second = first.joined_by_another();
    let written = fill(&first, "t", 2, "1");
    first.done(&["topic", "create", "everywhere", "-p", "1", "--replication-factor", "2"]);
    await_disks(&first, &[(2, "online"), (2, "online")]);
    first.refused(&["node", "drain", "2"], 4, "everywhere: 2 replicas need 2 other brokers");
    await_disks(&first, &[(2, "online"), (2, "online")]);

    first.done(&["topic", "delete", "everywhere", "--yes"]);
    await_disks(&first, &[(1, "online"), (1, "online")]);
    first.done(&["config", "set", "topic", "t", "leader.replication.throttled.replicas=0:2,1:2"]);
    let settings = || first.done(&["config", "describe", "topic", "t"]);
    while !settings().contains("0:2,1:2") {
        pause();
    }
    let own = settings();
    let told = first.ask(&["node", "drain", "2"]);
    assert!(told.code == Some(0) && told.err.contains("node 2 is empty"), "{told:?}");
    first.done(&["topic", "create", "later", "-p", "4"]);
    await_disks(&first, &[(6, "online"), (0, "cordoned")]);
    assert_eq!(settings(), own);
    second.stop();
    while first.answer(&["node", "list"])[1]["state"] != "fenced" {
        pause();
    }
    first.refused(&["balance", "--undo"], 4, " needs node 2");
    let found = first.ask(&["doctor"]).out;
    assert!(found.contains("remove it: milena node unregister 2"), "{found}");
    while first.ask(&["node", "unregister", "2"]).code != Some(0) {
        pause();
    }
    assert_eq!(records(&first, "t"), written);
}

#[test]
fn topics_without_a_chosen_factor_shrink_with_the_cluster_and_stay_writable() {
    let first = Node::start();
    first.done(&["topic", "create", "t", "-p", "2"]);
    first.done(&["topic", "create", "strict", "--config", "min.insync.replicas=2"]);
    let write = || {
        for topic in ["t", "strict"] {
            let sent = first.ask_with_input(&["produce", topic], b"record\n");
            assert_eq!(sent.code, Some(0), "{}", sent.err);
        }
    };
    write();
    first.done(&["consume", "t", "--group", "g", "--from-beginning", "--exit-at-end"]);
    let await_replicas = |node: &Node, count: usize| {
        let has_all = |it: &Value| {
            ["replicas", "in_sync_replicas"]
                .iter()
                .all(|field| it[field].as_array().expect("a list").len() == count)
        };
        while !node.answer(&["partition", "list"]).as_array().expect("a list").iter().all(has_all) {
            pause();
        }
    };
    let (second, third) = (first.joined_by_another(), first.joined_by_another());
    first.done(&["balance", "--wait"]);
    [&first, &second, &third].into_iter().for_each(|node| await_replicas(node, 3));

    let preview = first.done(&["node", "drain", "3", "--dry-run"]);
    assert!(preview.contains("would lose a replica: __consumer_offsets, strict, t"), "{preview}");
    first.done(&["node", "drain", "3"]);
    await_replicas(&first, 2);
    write();
    first.done(&["node", "drain", "3", "--stop"]);
    await_replicas(&first, 3);
    first.done(&["balance", "--wait"]);
    for (id, node, left) in [("3", third, 2), ("2", second, 1)] {
        first.done(&["node", "drain", id]);
        await_replicas(&first, left);
        node.stop();
        write();
        while first.ask(&["node", "unregister", id]).code != Some(0) {
            pause();
        }
    }
    assert_eq!(["t", "strict"].map(|topic| records(&first, topic).len()), [4, 4]);
    first.done(&["consume", "t", "--group", "g", "--exit-at-end"]);
}

#[test]
fn balancing_elects_the_leaders_of_its_plan_and_is_not_undone_without_leaders() {
    let first = Node::start();
    first.done(&["topic", "create", "t", "-p", "2", "--replication-factor", "1"]);
    let second = first.joined_by_another();
    first.done(&["partition", "reassign", "t-0=1,2", "t-1=2,1"]);
    let await_second =
        |field: &str, value: Value| while first.answer(&["node", "list"])[1][field] != value {};
    await_second("in_sync_replicas", 2.into());
    // A plan reads the topics from either broker.
    while second.answer(&["node", "list"])[1]["in_sync_replicas"] != 2 {
        pause();
    }
    let plan = first.answer(&["balance"]);
    assert_eq!((&plan["moves"], &plan["elections"]), (&json!([]), &json!(["t-1"])), "{plan}");
    await_second("leaders", 1.into());

    first.done(&["partition", "reassign", "t-0=1", "t-1=1"]);
    await_second("replicas", 0.into());
    while second.answer(&["node", "list"])[1]["replicas"] != 0 {
        pause();
    }
    first.done(&["balance"]);
    second.kill();
    await_second("state", "fenced".into());
    first.refused(&["balance", "--undo"], 4, " has no leader");
}

#[test]
fn a_drain_that_is_stopped_says_what_has_not_arrived() {
    let first = Node::start();
    let _second = first.joined_by_another();
    first.done(&["topic", "create", "t", "-p", "2", "--replication-factor", "1"]);
    // Several fetches, of which the throttle allows the first.
    let lines = format!("{:01000}\n", 0).repeat(12_000);
    for partition in ["0", "1"] {
        first.ask_with_input(
            &["produce", "t", "--partition", partition, "-X", "compression.type=none"],
            lines.as_bytes(),
        );
    }
    let draining = begin(&first, &["node", "drain", "2"]);
    first.done(&["node", "drain", "2", "--stop"]);
    let told = String::from_utf8(draining.wait_with_output().expect("it ends").stderr).expect("text");
    assert!(told.contains("error[move-ended]: 1 partition did not arrive"), "{told}");
    await_disks(&first, &[(1, "online"), (1, "online")]);
    assert_eq!(records(&first, "t").len(), 24_000);
}

#[test]
fn a_disk_is_emptied_across_a_kill_and_taken_out() {
    let machine = TwoDisks::new();
    let node = machine.start(2);
    let written = fill(&node, "t", 4, "1");
    await_disks(&node, &[(2, "online"), (2, "online")]);
    let empty = ["node", "disks", "1", "--empty", machine.path(1)];
    let mut emptying = begin(&node, &empty);
    node.kill();
    emptying.kill().and_then(|()| emptying.wait()).expect("it is ours");

    let node = machine.start(2);
    assert_eq!(records(&node, "t"), written);
    node.done(&["balance", "--wait", "--throttle", "off"]);
    node.done(&empty);
    node.done(&["topic", "create", "later", "-p", "2"]);
    await_disks(&node, &[(6, "online"), (0, "cordoned")]);
    node.stop();
    std::fs::remove_dir_all(machine.path(1)).expect("removed");
    let node = machine.start(1);
    assert_eq!(records(&node, "t"), written);
    await_disks(&node, &[(6, "online")]);
}

#[test]
fn a_topic_that_is_deleted_while_it_moves_ends_its_moves() {
    let machine = TwoDisks::new();
    let node = machine.start(2);
    fill(&node, "t", 2, "1");
    let emptying = begin(&node, &["node", "disks", "1", "--empty", machine.path(1)]);
    node.done(&["topic", "delete", "t", "--yes"]);
    assert!(emptying.wait_with_output().expect("it ends").status.success());
    let written = fill(&node, "t", 2, "1");
    await_disks(&node, &[(2, "online"), (0, "cordoned")]);
    assert_eq!(written.len(), 2_000);
}

#[test]
fn the_controller_gives_a_new_broker_its_share_if_it_is_asked_to() {
    let first = Node::start();
    let written = fill(&first, "t", 4, "1");
    first.done(&[
        "config",
        "set",
        "broker",
        "all",
        "milena.balance.enable=true",
        "milena.balance.interval.ms=1000",
    ]);
    let _second = first.joined_with(&["--override", "broker.rack=b"]);
    await_disks(&first, &[(2, "online"), (2, "online")]);
    assert_eq!(records(&first, "t"), written);
}

#[test]
fn options_that_exclude_each_other_are_refused() {
    for words in
        [&["balance", "--stop", "--undo"][..], &["node", "disks", "--empty", "x"], &["node", "drain"]]
    {
        assert_eq!(run(milena().args(words)).code, Some(2), "{words:?}");
    }
}
