//! Previews and changes.

use std::path::Path;
use std::process::Command;

use serde_json::json;

use super::node_with;
use super::visitor::form;

#[test]
fn a_preview_changes_nothing_and_its_command_does_the_same_in_a_shell() {
    let (node, visitor) = node_with(&[]);
    node.ask_with_input(&["produce", "t"], b"one\n");
    let group = "--all-groups '; $(echo) <b>";
    let preview = visitor.change("reset-offsets", &[("group", group), ("topics", "t"), ("to", "latest")]);
    assert_eq!(preview["preview"][0]["new"], 1, "{preview}");
    assert_eq!(node.done(&["group", "list"]), "");
    let own = Path::new(env!("CARGO_BIN_EXE_milena")).parent().unwrap();
    let command = preview["commands"][0].as_str().unwrap();
    let ran = Command::new("/bin/sh").args(["-c", command]).env_clear().env("PATH", own).output().unwrap();
    assert!(ran.status.success(), "{command}: {ran:?}");
    assert_eq!(node.answer(&["group", "list"])[0]["name"], group);
    let page = visitor.get(&format!("/group?{}", form(&[("name", group)]))).body;
    assert!(page.contains("$(echo) &lt;b&gt;</h1>") && !page.contains("<b>"), "{page}");
    let deleted = visitor.change("delete-offsets", &[("group", group), ("topic", "t"), ("confirm", "on")]);
    assert_eq!(deleted["done"][0]["name"], "t-0", "{deleted}");
    node.refused(&["group", "delete-offsets", "other", "t"], 3, "has no offsets for topic t");
}

#[test]
fn a_topic_is_not_deleted_if_it_could_not_be_created_again() {
    let (node, visitor) = node_with(&[]);
    node.ask_with_input(&["produce", "t"], b"one\n");
    let again = |field| visitor.change("recreate-topic", &[("topic", "t"), field, ("confirm", "on")]);
    for wrong in [("replicas", "9"), ("settings", "cleanup.policy=never"), ("partitions", "0")] {
        assert_eq!(again(wrong)["errors"].as_array().map(Vec::len), Some(1), "{wrong:?}");
        assert_eq!(node.done(&["consume", "t", "-e"]), "one\n", "{wrong:?}");
    }
    assert_eq!(again(("partitions", "2"))["errors"], json!([]));
    let described = &node.answer(&["topic", "describe", "t"])[0];
    assert_eq!((&described["records"], described["partitions"].as_array().unwrap().len()), (&json!(0), 2));
    assert_ne!(visitor.change("delete-topic", &[("topic", "*"), ("confirm", "on")])["errors"], json!([]));
    assert_eq!(node.done(&["topic", "list", "-o", "name"]), "t\n");
}

#[test]
fn a_preview_counts_the_loss_and_refuses_in_the_words_of_its_form() {
    let (node, visitor) = node_with(&[]);
    node.done(&["topic", "create", "t", "--config=retention.ms=-1", "--config=max.message.bytes=100"]);
    node.ask_with_input(&["produce", "t", "--timestamp=2020-01-01"], b"\xf8\n");
    assert!(visitor.get("/topics/t/records.csv").body.ends_with(",+A==\n"), "Base64 has no apostrophe");
    let set = |value| [("resource", "topic"), ("name", "t"), ("key", "retention.ms"), ("value", value)];
    let page = visitor.post(&format!("{}/change/set", visitor.cluster), &set("3 days")).body;
    assert!(page.contains("from <strong>no limit</strong> to <strong>3d (259200000)"), "{page}");
    assert!(page.contains("delete 1 record (about 69 B) of topic t"), "{page}");
    let (old, new, long) = (("topic", "t"), ("topic", "new"), "x".repeat(100));
    for (change, fields, expected) in [
        ("set", &set("soon")[..], "Value: expected a duration"),
        ("create-topic", &[new, ("retention.ms", "soon")], "Keep records for: expected a duration"),
        ("create-topic", &[new, ("settings", "a=1\nb")], "Settings, in the line \"b\": expected"),
        ("create-topic", &[new, ("partitions", "1.5")], "Partitions: expected a whole number"),
        ("change-replicas", &[old, ("replicas", "0")], "Replicas of each partition cannot be 0"),
        ("change-replicas", &[old, ("replicas", "3")], "“Replicas of each partition” 3 needs 3 brokers"),
        ("reset-offsets", &[("group", "g"), ("to", "time")], "Time is missing"),
        ("allow-reading", &[old, ("user", "a")], "authorizer.class.name"),
        ("unset-quota", &[("user", "a"), ("ip", "*"), ("quota", "producer_byte_rate")], "with “IP address”"),
        ("delete-topics", &[("topics", " ")], "topics is missing"),
        ("delete-topics", &[("topics", "*")], "* is a pattern"),
        ("send", &[old, ("value", &long)], "max.message.bytes is 100"),
    ] {
        let preview = visitor.change(change, fields);
        let message = preview["errors"][0]["message"].as_str().unwrap_or_default();
        assert!(message.contains(expected) && !message.contains("--"), "{fields:?}: {preview}");
    }
}

#[test]
fn a_record_is_sent_only_to_a_topic_that_exists() {
    let (node, visitor) = node_with(&[]);
    let fields = [("topic", "t"), ("key", "k"), ("value", "a\r\nb"), ("headers", "h=1=2"), ("confirm", "on")];
    assert_ne!(visitor.change("send", &fields)["errors"], json!([]));
    assert_eq!(node.done(&["topic", "create", "t"]), "topic t created\n");
    assert_eq!(visitor.change("send", &fields)["sent"], json!({"partition": 0, "offset": 0}));
    visitor.change("send", &[("topic", "t"), ("key", "k"), ("value-form", "null"), ("confirm", "on")]);
    let clicked_twice = [("topic", "t"), ("value", "once"), ("preview", "7"), ("confirm", "on")];
    assert_eq!(
        [(); 2].map(|()| visitor.post(&format!("{}/change/send", visitor.cluster), &clicked_twice).status),
        [303; 2]
    );
    assert_eq!(node.done(&["consume", "t", "-e", "-f", "%k %S %s %h;"]), "k 3 a\nb h=1=2;k -1  ; 4 once ;");
}

#[test]
fn old_records_are_deleted_by_time_and_offsets_are_copied() {
    let (node, visitor) = node_with(&[]);
    node.done(&["topic", "create", "t", "--config=retention.ms=-1"]);
    for year in ["2020", "2022", "2024"] {
        node.ask_with_input(&["produce", "t", &format!("--timestamp={year}-01-01")], year.as_bytes());
    }
    let shortened =
        visitor.change("shorten-topic", &[("topic", "t"), ("time", "2021-06-01"), ("confirm", "on")]);
    assert_eq!(shortened["done"][0]["records"], 1, "{shortened}");
    assert_eq!(node.done(&["consume", "t", "-e"]), "2022\n2024\n");
    node.done(&["group", "reset", "old", "--topic=t", "--to-offset=2", "--execute"]);
    let copy = |other| {
        visitor.change(
            "reset-offsets",
            &[("group", "new"), ("to", "group"), ("other", other), ("confirm", "on")],
        )
    };
    assert_eq!(copy("none")["errors"][0]["code"], "no-offsets");
    assert_eq!(copy("old")["done"][0]["new"], 2);
    assert_eq!(node.answer(&["group", "describe", "new"])[0]["lag"], 1);
}
