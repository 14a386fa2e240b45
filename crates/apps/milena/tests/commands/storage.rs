//! `milena storage`. The tests of `controller-node` and the conformance suite `storage` compare the files with those of Kafka.

use std::io::{Read, Write};
use std::path::Path;

use crate::commands::node::{Node, Told, milena, run};

const CLUSTER: &str = "MkU3OEVBNTcwNTJENDM2Qk";

fn storage(words: &[&str], data: &Path) -> Told {
    run(milena().arg("storage").args(words).arg("--data-dir").arg(data))
}

fn answer(words: &[&str], data: &Path) -> serde_json::Value {
    let told = storage(&[words, &["-o", "json"]].concat(), data);
    serde_json::from_str(&told.out).unwrap_or_else(|error| panic!("{words:?}: {error}: {told:?}"))
}

fn refused(words: &[&str], data: &Path, code: i32, reason: &str) {
    let told = storage(words, data);
    assert!(told.code == Some(code) && told.err.contains(reason), "{words:?}: no {reason:?} in {told:?}");
}

#[test]
fn a_directory_is_formatted_once_and_told_about() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = &directory.path().join("data");
    refused(&["info"], data, 1, "does not exist");
    let format = ["format", "-t", CLUSTER];
    assert_eq!(answer(&[&format[..], &["--dry-run"]].concat(), data)[0]["outcome"], "would be formatted");
    assert!(!data.exists(), "nothing is done");
    let formatted = &answer(&format, data)[0];
    assert_eq!(
        (&formatted["outcome"], &formatted["metadata_version"]),
        (&"formatted".into(), &"4.4-IV2".into())
    );
    refused(&format, data, 1, "is formatted already; --ignore-formatted");
    assert_eq!(answer(&["format", "--ignore-formatted"], data)[0]["outcome"], "is formatted already");
    refused(&["format", "-g", "-t", "other"], data, 1, "belongs to node 1 of cluster MkU3OEVBNTcwNTJENDM2Qk");
    let info = answer(&["info"], data);
    assert_eq!((&info["cluster_id"], &info["node_id"]), (&CLUSTER.into(), &1.into()));
    let found = &info["directories"][0];
    assert_eq!((&found["state"], &found["logs"]), (&"formatted".into(), &1.into()), "the metadata log");
    assert_eq!((&found["used_by"], &info["problems"]), (&serde_json::Value::Null, &serde_json::json!([])));
}

#[test]
fn a_directory_with_logs_gets_no_new_identity() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = directory.path();
    std::fs::create_dir(data.join("orders-0")).expect("made");
    refused(&["format"], data, 1, "contains data but no meta.properties");
    assert!(!data.join("meta.properties").exists(), "nothing is done");
}

#[test]
fn the_logs_of_a_disk_that_is_gone_are_given_up_once() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let path = |name: &str| directory.path().join(name).to_str().expect("is text").to_owned();
    let both = format!("log.dirs={},{}", path("one"), path("two"));
    let node = Node::start_with(&["--override", &both]);
    node.done(&["topic", "create", "t", "--partitions", "2"]);
    node.stop();
    let storage = |words: &[&str]| run(milena().arg("storage").args(words).args(["--override", &both]));
    let told = storage(&["forget", &path("two")]);
    assert!(told.code == Some(1) && told.err.contains("can be used"), "{told:?}");
    std::fs::remove_dir_all(path("two")).expect("removed");
    std::fs::write(path("two"), "").expect("written");
    let told = storage(&["forget", &path("two"), "--dry-run"]);
    assert!(told.code == Some(0) && told.out.contains("would be abandoned"), "{told:?}");
    let told = storage(&["forget", &path("two")]);
    assert!(told.code == Some(0) && told.out.contains("is abandoned"), "{told:?}");
    let told = storage(&["forget", &path("two")]);
    assert!(told.code == Some(1) && told.err.contains("is missing"), "{told:?}");
}

#[test]
fn what_a_new_cluster_cannot_have_is_refused() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = &directory.path().join("data");
    for (words, reason) in [
        (&["-r", "9.9"][..], "there is no metadata.version 9.9: it goes from 3.3-IV3 to 4.4-IV2"),
        (&["-f", "grup.version=1"], "there is no feature grup.version"),
        (&["-f", "group.version=7"], "group.version has levels 0 to 1, not 7"),
        (&["-f", "group.version=new"], "a level is a number"),
        (&["-r", "3.9", "-f", "eligible.leader.replicas.version=1"], "needs metadata.version at 23 at least"),
        (&["-f", "kraft.version=0"], "kraft.version is 0 where controller.quorum.voters is set"),
        (&["-s", "-N"], "cannot be used with"),
        (&["-s", "-I", "1@localhost:9093:JEXY6aqzQY-32P5TStzaFg"], "cannot be used with"),
        (&["-I", "1@localhost:9093"], "is not of the form ID@HOST:PORT:DIRECTORY-ID"),
        (&["-S", "SCRAM-SHA-256=[name=alice]"], "a user needs a password"),
        (&["-r", "3.4", "-S", "SCRAM-SHA-256=[name=alice,password=x]"], "does not support users"),
        (
            &[
                "-s",
                "--override",
                "controller.quorum.voters=1@localhost:9093",
                "--override",
                "listeners=PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
            ],
            "controller.quorum.voters names the voters",
        ),
    ] {
        refused(&[&["format"], words].concat(), data, 2, reason);
    }
    assert!(!data.exists(), "nothing is done");
}

#[test]
fn a_cluster_begins_with_the_voters_and_users_it_was_given() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = &directory.path().join("data");
    let voter = "1@localhost:9093:JEXY6aqzQY-32P5TStzaFg";
    answer(&["format", "-I", voter, "--add-scram", "SCRAM-SHA-512=[name=alice,password=secret]"], data);
    assert_eq!(answer(&["info"], data)["directories"][0]["directory_id"], "JEXY6aqzQY-32P5TStzaFg");
    let node = Node::start_on(data);
    let told = node.done(&["scram", "list", "-o", "template={name} {mechanism} {iterations}"]);
    assert_eq!(told, "alice SCRAM-SHA-512 4096\n");
    node.stop();
    // The keys of the user are in the snapshot that `format` wrote; the node may have copied them into its log.
    let snapshot = data.join("__cluster_metadata-0/00000000000000000000-0000000000.checkpoint");
    let dump = |words: &[&str]| run(milena().args(["log", "dump", "-r"]).arg(&snapshot).args(words)).out;
    let keys = "\"salt\":\"[hidden]\",\"storedKey\":\"[hidden]\",\"serverKey\":\"[hidden]\"";
    assert!(dump(&[]).contains(keys), "{}", dump(&[]));
    let json = dump(&["-o", "json"]);
    assert!(json.contains(keys) && json.contains("\"value\":\"[hidden]\""), "{json}");
}

#[test]
fn a_dump_waits_for_the_batch_that_a_running_node_is_writing() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = &directory.path().join("data");
    answer(&["format"], data);
    let snapshot = data.join("__cluster_metadata-0/00000000000000000000-0000000000.checkpoint");
    let batches = std::fs::read(snapshot).expect("read").repeat(5_000);
    let (written, rest) = batches.split_at(batches.len() - 10);
    let (_node, segment) = (Node::start_on(data), data.join("copy/0.log"));
    std::fs::create_dir(data.join("copy")).expect("created");
    let mut file = std::fs::File::create(&segment).expect("created");
    file.write_all(written).expect("written");
    let mut dump = milena().args(["log", "dump"]).arg(segment).spawn().expect("it runs");
    // It has seen the length of the file before it prints.
    dump.stdout.as_mut().expect("piped").read_exact(&mut [0]).expect("it prints");
    file.write_all(rest).expect("written");
    let output = dump.wait_with_output().expect("it ends");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
fn a_node_starts_on_what_was_formatted_and_has_it_to_itself() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = &directory.path().join("data");
    answer(&["format", "-t", CLUSTER, "-f", "group.version=0"], data);
    let node = Node::start_on(data);
    assert_eq!(node.answer(&["cluster", "describe"])["name"], CLUSTER);
    refused(&["format", "-g"], data, 1, "is in use by ");
    let found = answer(&["info"], data)["directories"][0].clone();
    assert!(
        found["used_by"].as_str().is_some_and(|process| process.starts_with("milena (process ")),
        "{found}"
    );
    node.stop();
    let found = answer(&["info"], data)["directories"][0].clone();
    assert_eq!((&found["used_by"], &found["was_closed_cleanly"]), (&serde_json::Value::Null, &true.into()));
}

#[test]
fn ids_are_random() {
    let id = || run(milena().args(["storage", "random-uuid"])).out;
    let (one, other) = (id(), id());
    assert_ne!(one, other);
    assert_eq!(one.trim_end().len(), 22, "{one:?}");
}

#[test]
fn topics_of_a_metadata_log_that_is_damaged_or_gone_are_recovered_with_their_records() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let data = &directory.path().join("data");
    let node = Node::start_on(data);
    for topic in ["a", "b", "c"] {
        node.done(&["topic", "create", topic, "--partitions", "2"]);
        assert_eq!(node.ask_with_input(&["produce", topic], b"one\ntwo\n").code, Some(0));
    }
    node.stop();
    let metadata = data.join("__cluster_metadata-0");
    let log = metadata.join("00000000000000000000.log");
    let mut content = std::fs::read(&log).expect("there");
    let middle = content.len() / 2;
    content[middle..middle + 8].copy_from_slice(b"damaged!");
    std::fs::write(&log, content).expect("written");
    recover_and_read(data);
    std::fs::remove_dir_all(&metadata).expect("removed");
    recover_and_read(data);
}

#[test]
fn no_record_is_dropped_after_the_recovery_of_an_older_metadata_log() {
    for restarts in [0, 2] {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let data = &directory.path().join("data");
        let metadata = data.join("__cluster_metadata-0");
        let copy = directory.path().join("copy");
        let produce =
            |node: &Node| assert_eq!(node.ask_with_input(&["produce", "t"], b"one\n").code, Some(0));
        let mut node = Node::start_on(data);
        node.done(&["topic", "create", "t", "--partitions", "1"]);
        std::fs::create_dir(&copy).expect("made");
        for name in ["00000000000000000000.log", "quorum-state"] {
            std::fs::copy(metadata.join(name), copy.join(name)).expect("copied");
        }
        produce(&node);
        for _ in 0..restarts {
            node.stop();
            node = Node::start_on(data);
            produce(&node);
        }
        node.stop();
        std::fs::remove_dir_all(&metadata).expect("removed");
        std::fs::rename(&copy, &metadata).expect("renamed");
        let told = storage(&["recover"], data);
        assert!(restarts == 0 || told.out.contains("is older than the partition"), "{told:?}");
        assert!(storage(&["recover"], data).out.contains("nothing has to be repaired"));
        let node = Node::start_on(data);
        produce(&node);
        assert_eq!(node.done(&["consume", "t", "--exit-at-end"]).lines().count(), restarts + 2);
        node.stop();
    }
}

fn recover_and_read(data: &Path) {
    let outcome = |words: &[&str]| {
        let told = answer(words, data);
        told.as_array().and_then(|items| items.last()).expect("an answer")["outcome"].clone()
    };
    assert_eq!(
        outcome(&["recover", "--dry-run"]),
        "nothing was changed; without --dry-run, the command makes these changes"
    );
    let done = outcome(&["recover"]);
    assert!(done.as_str().is_some_and(|done| done.starts_with("the node can start now")), "{done}");
    assert_eq!(outcome(&["recover"]), "nothing has to be repaired, and nothing was changed");
    let node = Node::start_on(data);
    for topic in ["a", "b", "c"] {
        assert_eq!(node.done(&["consume", topic, "--exit-at-end"]).lines().count(), 2, "{topic}");
    }
    node.stop();
}
