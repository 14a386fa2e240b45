//! `milena group`: a reset of several groups at once, its files of offsets, and share groups.

use std::io::{BufRead, BufReader};
use std::process::Stdio;
use std::sync::mpsc;
use std::time::Duration;

use rustix::process::Signal;

use crate::commands::node::{Node, milena, signal};

/// A node with two records in the topic `t`.
fn node() -> Node {
    let node = Node::start();
    node.done(&["topic", "create", "t", "-p", "1"]);
    let told = node.ask_with_input(&["produce", "t"], b"one\ntwo\n");
    assert_eq!(told.code, Some(0), "{}", told.err);
    node
}

fn committed(node: &Node, group: &str) -> serde_json::Value {
    node.answer(&["group", "describe", group])[0]["offsets"][0]["committed"].clone()
}

#[test]
fn a_group_with_members_keeps_no_other_from_being_reset() {
    let node = node();
    let mut member = node
        .command(&["consume", "t", "--group", "active", "--from-beginning"])
        .stderr(Stdio::inherit())
        .spawn()
        .expect("the binary runs");
    let mut lines = BufReader::new(member.stdout.take().expect("it is piped")).lines();
    assert_eq!(lines.next().expect("a line").expect("readable"), "one");
    let told = node.ask(&["group", "reset", "active", "idle", "-t", "t", "--to-latest", "--execute"]);
    assert_eq!(told.code, Some(4), "{}", told.err);
    assert!(told.err.contains("error[NON_EMPTY_GROUP]: group active: "), "{}", told.err);
    assert_eq!(committed(&node, "idle"), 2);
    // A closing terminal or GNU timeout may signal a process twice. This is one request, and the member leaves its group.
    for at_once in [Signal::STOP, Signal::HUP, Signal::TERM, Signal::CONT] {
        signal(&member, at_once);
    }
    assert_eq!(member.wait().expect("it ends").code(), Some(0));
    node.done(&["group", "reset", "active", "-t", "t", "--to-latest", "--execute"]);
}

#[test]
fn a_member_whose_output_is_not_read_leaves_its_group_when_it_is_asked_to() {
    let node = node();
    // More than the buffer of a pipe.
    let lines = format!("{}\n", "x".repeat(999)).repeat(500);
    let told = node.ask_with_input(&["produce", "t"], lines.as_bytes());
    assert_eq!(told.code, Some(0), "{}", told.err);
    let mut member = node
        .command(&["consume", "t", "--group", "stuck", "--from-beginning"])
        .spawn()
        .expect("the binary runs");
    let mut output = BufReader::new(member.stdout.take().expect("it is piped"));
    output.read_line(&mut String::new()).expect("it prints");
    signal(&member, Signal::TERM);
    let (told, end) = mpsc::channel();
    std::thread::spawn(move || told.send(member.wait().expect("it is ours").code()));
    assert_eq!(end.recv_timeout(Duration::from_secs(60)).expect("it ends"), Some(0));
    node.done(&["group", "reset", "stuck", "-t", "t", "--to-latest", "--execute"]);
    drop(output);
}

#[test]
fn a_plan_that_moves_nothing_asks_for_nothing() {
    let told = node().ask(&["group", "reset", "g", "-t", "t", "--shift-by", "1"]);
    assert!(told.out.contains("not changed"), "{}", told.out);
    assert_eq!((told.code, told.err.as_str()), (Some(0), ""));
}

#[test]
fn each_partition_is_set_to_its_own_offset() {
    let node = node();
    node.done(&["topic", "create", "u", "-p", "2"]);
    let planned =
        node.done(&["group", "reset", "g", "--set", "t-0=1", "--set", "u-1=9", "--export", "--execute"]);
    assert_eq!(planned, "t,0,1\nu,1,0\n", "an offset stays within its log");
    assert_eq!(node.done(&["group", "reset", "g", "--to-current", "--export"]), planned);
    assert_ne!(
        node.ask(&["group", "reset", "g", "--set", "t-0=2", "--set", "t-7=0", "--execute"]).code,
        Some(0)
    );
    assert_eq!(node.done(&["group", "reset", "g", "--to-current", "--export"]), planned, "all or nothing");
}

#[test]
fn offsets_of_all_groups_are_kept_in_a_file_and_restored() {
    let node = node();
    let all = |words: &[&str]| node.done(&[&["group", "reset", "--all-groups"], words].concat());
    assert_eq!(all(&["--to-current", "--export"]), "", "there is no group yet");
    node.done(&["group", "reset", "a", "b, c", "-t", "t", "--to-offset", "1", "--execute"]);
    let exported = all(&["--to-current", "--export"]);
    assert_eq!(exported, "a,t,0,1\n\"b, c\",t,0,1\n");
    let file = node.directory().join("offsets.csv");
    std::fs::write(&file, format!("\u{feff}{exported}")).expect("written");
    let from_file = ["--from-file", file.to_str().expect("text")];
    all(&["--to-latest", "--execute"]);
    assert_eq!((committed(&node, "a"), committed(&node, "b, c")), (2.into(), 2.into()));
    all(&[&from_file[..], &["--execute"]].concat());
    assert_eq!((committed(&node, "a"), committed(&node, "b, c")), (1.into(), 1.into()));
    let of_one = [&["group", "reset", "a", "--export"], &from_file[..]].concat();
    assert_eq!(node.done(&of_one), "t,0,1\n", "one group needs no name");
    let of_another = [&["group", "reset", "a", "d"], &from_file[..]].concat();
    node.refused(&of_another, 2, "error[reset-file]: the file has no offsets for the group d");
}

#[test]
fn a_share_group_is_described_reset_and_deleted_like_others() {
    let node = node();
    node.done(&["config", "set", "group", "workers", "share.auto.offset.reset=earliest"]);
    let mut worker = milena();
    worker.args([
        "kafka",
        "console-share-consumer",
        "--bootstrap-server",
        &node.bootstrap,
        "--topic",
        "t",
        "--group",
        "workers",
        "--max-messages",
        "1",
    ]);
    assert_eq!(worker.output().expect("the binary runs").stdout, b"one\n");
    let described = &node.answer(&["group", "describe", "workers"])[0];
    assert!(described["type"] == "share" && described["lag"] == 1, "{described}");
    node.done(&["group", "reset", "workers", "--shift-by", "1", "--execute"]);
    assert_eq!(committed(&node, "workers"), 2);
    node.done(&["group", "delete-offsets", "workers", "t"]);
    assert!(committed(&node, "workers").is_null());
    node.done(&["group", "delete", "workers"]);
    assert_eq!(node.ask(&["group", "describe", "workers"]).code, Some(3));
}
