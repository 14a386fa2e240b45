//! `milena group send-back` after an interruption. The tests take the last receipts of a run away, as if the run had not written them.

use serde_json::{Value, json};

use super::dead_letters::{letter, records, send_back};
use super::{done, produce, queue};
use crate::commands::node::Node;

const RECEIPTS: &str = "dlq.jobs.sent-back";

/// A queue with two jobs, and letters for these offsets.
fn with_letters(offsets: &[i64]) -> Node {
    let node = queue(2);
    produce(&node, "dlq.jobs", offsets.iter().map(|offset| letter("workers", "jobs", offset, None)));
    node
}

/// Removes the receipts after the last announcement, and changes fields of its batch.
fn interrupt(node: &Node, changes: &[(&str, Value)]) {
    let lines = done(node, &format!("consume {RECEIPTS} --exit-at-end"));
    let mut receipts =
        Vec::from_iter(lines.lines().map(|line| serde_json::from_str::<Value>(line).expect("JSON")));
    let last = receipts.iter().rposition(|it| it.get("announced").is_some()).expect("an announcement");
    changes.iter().for_each(|(field, value)| receipts[last]["announced"][0][field] = value.clone());
    done(node, &format!("topic delete {RECEIPTS}"));
    produce(node, RECEIPTS, receipts[..=last].iter().map(|it| json!({"value": it.to_string()})));
}

#[test]
fn a_batch_without_a_receipt_is_found_in_the_log_at_any_age() {
    let node = with_letters(&[0, 1, 1]);
    send_back(&node, "0:0-1", 0, &["0:0-1 sent back"]);
    interrupt(&node, &[("timestamp_ms", json!(0))]);
    send_back(&node, "--all", 0, &["0:2 skipped: another letter"]);
    send_back(&node, "0:0 --again", 0, &["0:0 sent back"]);
    interrupt(&node, &[]);
    send_back(&node, "0:0 --again", 0, &["0:0 skipped"]);
    assert_eq!(records(&node, "jobs", 2), json!([["k0", "v0", 1], ["k1", "v1", 1], ["k0", "v0", 1]]));
}

#[test]
fn a_batch_that_has_never_arrived_is_sent_but_only_where_the_command_says() {
    let node = with_letters(&[0]);
    done(&node, "topic create retries -p 1");
    send_back(&node, "--all --to retries", 0, &["0:0 sent back"]);
    interrupt(&node, &[("producer_id", json!(900))]);
    send_back(&node, "--all", 1, &["0:0 cannot be sent back: an interrupted run"]);
    send_back(&node, "--all --to retries", 0, &["0:0 sent back"]);
    assert_eq!(records(&node, "retries", 1), json!([["k0", "v0", 1]]));
}

#[test]
fn the_leader_drops_a_repeated_batch_for_a_user_who_may_only_write() {
    let node = with_letters(&[0, 1]);
    done(&node, "topic create retries -p 1");
    done(&node, "acl allow ANONYMOUS write --topic retries");
    send_back(&node, "--all --to retries", 0, &["0:0-1 sent back"]);
    interrupt(&node, &[]);
    send_back(&node, "--all --to retries", 0, &["0:0-1 sent back"]);
    interrupt(&node, &[("timestamp_ms", json!(0))]);
    send_back(&node, "--all --to retries", 1, &["0:0-1 cannot be sent back: an interrupted run"]);
    send_back(&node, "0:1 --to retries --again", 0, &["0:1 sent back"]);
    done(&node, "acl allow ANONYMOUS read --topic retries");
    assert_eq!(done(&node, "consume retries --exit-at-end"), "v0\nv1\nv1\n");
}

#[test]
fn a_batch_that_is_too_large_is_sent_in_parts() {
    let node = with_letters(&[0, 1]);
    done(&node, "config set topic jobs max.message.bytes=80");
    send_back(&node, "--all", 0, &["0:0-1 sent back"]);
    assert_eq!(records(&node, "jobs", 2), json!([["k0", "v0", 1], ["k1", "v1", 1]]));
}
