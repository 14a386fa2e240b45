//! `milena group dead-letters` and `milena group send-back`.

use serde_json::{Value, json};

use super::worker::{ACCEPT, REJECT, Worker};
use super::{create_jobs, done, expect_metrics, produce, queue};
use crate::commands::node::Node;

/// A letter with only the headers that Kafka always writes.
pub(super) fn letter(group: &str, topic: &str, offset: impl ToString, copy: Option<&str>) -> Value {
    let headers = [("group", group), ("topic", topic), ("partition", "0"), ("offset", &offset.to_string())];
    json!({"value": copy, "headers": headers.map(|(key, value)| json!({"key": format!("__dlq.errors.{key}"), "value": value}))})
}

/// Checks the exit code, and how each row begins.
pub(super) fn send_back(node: &Node, options: &str, code: i32, rows: &[&str]) {
    let verb = ["group", "send-back", "workers", "-o", "template={name} {outcome}: {reason}"];
    let told = node.ask(&Vec::from_iter(verb.into_iter().chain(options.split(' '))));
    assert_eq!((told.code, told.out.lines().count()), (Some(code), rows.len()), "{told:?}");
    assert!(told.out.lines().zip(rows).all(|(line, row)| line.starts_with(row)), "{told:?}");
}

/// The key, the value and the number of headers of each record, after the first ones.
pub(super) fn records(node: &Node, topic: &str, skipped: usize) -> Value {
    let lines = done(node, &format!("consume {topic} --from-beginning --exit-at-end --json"));
    let records = lines.lines().skip(skipped).map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
    records.map(|it| json!([it["key"], it["value"], it["headers"].as_array().map_or(0, Vec::len)])).collect()
}

#[test]
fn rejected_records_come_back_once_however_often_that_is_asked_for() {
    let node = queue(4);
    let mut worker = Worker::of(&node, "workers");
    worker.fetch(&[], 4);
    worker.fetch(&[(0..=0, ACCEPT), (1..=3, REJECT)], 0);
    // Waits for the letters.
    done(&node, "consume dlq.jobs --from-beginning --count 3");
    expect_metrics(&node, &[r#"milena_dead_letters_total{topic="dlq.jobs",partition="0"} 3"#]);
    send_back(&node, "--all --dry-run", 0, &["0:0-2 would be sent back"]);
    assert_eq!(done(&node, "topic list -o name"), "dlq.jobs\njobs\n");
    send_back(&node, "0:1", 0, &["0:1 sent back"]);
    send_back(&node, "0:1", 0, &["0:1 skipped"]);
    assert_eq!(done(&node, "group dead-letters workers -o name"), "0:0\n0:2\n");
    let listed = done(
        &node,
        "group dead-letters workers --all --limit 2 -o template={offset},{delivery_count},{state}",
    );
    assert_eq!(listed, "1,1,waiting\n2,1,sent back\n");
    send_back(&node, "--all", 0, &["0:0 0:2 sent back"]);
    send_back(&node, "--all", 0, &[]);
    send_back(&node, "0:2- --again", 0, &["0:2 sent back"]);
    assert_eq!(
        records(&node, "jobs", 4),
        json!([["k2", "v2", 1], ["k1", "v1", 1], ["k3", "v3", 1], ["k3", "v3", 1]])
    );
    worker.fetch(&[], 4);
}

#[test]
fn a_dry_run_names_the_one_record_of_a_batch_that_is_too_large() {
    let node = queue(1);
    produce(&node, "jobs", [json!({"value": "x".repeat(5000)}), json!({"value": "small"})]);
    produce(&node, "dlq.jobs", (0..3).map(|offset| letter("workers", "jobs", offset, None)));
    done(&node, "topic create small --config max.message.bytes=2000");
    send_back(&node, "--all --to small --dry-run", 4, &["0:0 0:2 would be sent back", "0:1 failed"]);
    send_back(&node, "--all --to small", 4, &["0:0 0:2 sent back", "0:1 failed"]);
}

#[test]
fn foreign_doubled_and_malformed_letters_send_nothing_and_stop_nothing() {
    let node = queue(2);
    produce(&node, "salaries", [json!({"value": "1"})]);
    let of_job = |offset: &str| letter("workers", "jobs", offset, None);
    let foreign = [
        letter("others", "jobs", 0, None),
        json!({"value": "no letter"}),
        letter("workers", "salaries", 0, Some("9")),
    ];
    produce(&node, "dlq.jobs", foreign.into_iter().chain(["x", "1", "1"].map(of_job)));
    let left = ["0:3 cannot be sent back: its headers", "0:2 cannot be sent back: the group has no offset"];
    send_back(&node, "--all", 1, &["0:4 sent back", "0:5 skipped", left[0], left[1]]);
    node.refused(&["group", "send-back", "workers", "--all"], 1, "error[not-sent-back]: 2 letters");
    node.refused(
        &["group", "send-back", "workers", "0:0"],
        3,
        "error[dead-letters]: dlq.jobs has no letter 0:0",
    );
    done(&node, "acl allow ANONYMOUS read --topic dlq.jobs.sent-back");
    node.refused(&["group", "send-back", "workers", "0:4", "--again"], 5, "no receipts can be written");
    assert_eq!(records(&node, "jobs", 2), json!([["k1", "v1", 1]]));
    assert_eq!(done(&node, "group dead-letters others --from dlq.jobs -o name"), "0:0\n");
}

#[test]
fn originals_that_are_gone_are_reported_or_replaced_by_their_copies() {
    let node = queue(3);
    let letters = [(0, None), (1, Some("copy")), (2, None)];
    produce(&node, "dlq.jobs", letters.map(|(offset, copy)| letter("workers", "jobs", offset, copy)));
    done(&node, "partition delete-records jobs-0=2");
    send_back(
        &node,
        "0:0-1",
        1,
        &["0:1 sent back: the original is gone", "0:0 cannot be sent back: retention"],
    );
    assert_eq!(records(&node, "jobs", 1), json!([[null, "copy", 0]]));
    done(&node, "config set topic jobs cleanup.policy=compact");
    send_back(&node, "0:2", 1, &["0:2 cannot be sent back: the topic is compacted"]);
    done(&node, "topic delete jobs");
    send_back(&node, "--all", 1, &["0:0 0:2 cannot be sent back: the topic or the partition no longer"]);
    create_jobs(&node, 1);
    send_back(
        &node,
        "--all",
        1,
        &["0:2 cannot be sent back: the log ends", "0:0 cannot be sent back: the partition has other"],
    );
}

#[test]
fn only_acknowledged_records_get_receipts_and_these_end_with_the_topic_of_the_letters() {
    let node = queue(1_100);
    produce(&node, "dlq.jobs", (0..1_100).rev().map(|offset| letter("workers", "jobs", offset, None)));
    send_back(&node, "--all --to retries", 3, &[]);
    done(&node, "topic create retries -p 1 --config max.message.bytes=1");
    send_back(&node, "0:7 --to retries", 4, &["0:7 failed"]);
    done(&node, "config unset topic retries max.message.bytes");
    send_back(&node, "--all --to retries", 0, &["0:0-1099 sent back"]);
    assert_eq!(records(&node, "retries", 1_099), json!([["k99", "v99", 1]]));
    send_back(&node, "--all", 0, &[]);
    done(&node, "topic delete dlq.jobs");
    produce(&node, "dlq.jobs", [letter("workers", "jobs", 0, None)]);
    send_back(&node, "--all", 0, &["0:0 sent back"]);
}
