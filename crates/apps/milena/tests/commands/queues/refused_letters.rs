//! Dead letters that can never be written do not stop a queue, and are reported.

use serde_json::json;

use super::worker::{REJECT, Worker};
use super::{done, produce, queue};
use crate::commands::node::Node;

/// Rejects the first `count` records, waits until the group has finished them, and expects a report of refused letters.
fn reject(node: &Node, count: i32) {
    let mut worker = Worker::of(node, "workers");
    worker.fetch(&[], count);
    worker.fetch(&[(0..=i64::from(count) - 1, REJECT)], 0);
    assert_eq!(done(node, "consume jobs --share workers --exit-at-end"), "");
    let why = done(node, "why group workers");
    assert!(why.contains("jobs-0: the last letters were refused"), "{why}");
}

#[test]
fn a_compacted_topic_gets_the_letters_that_have_keys() {
    let node = queue(1);
    produce(&node, "jobs", [json!({"value": "no key"}), json!({"key": "k2", "value": "v2"})]);
    done(&node, "config set topic dlq.jobs cleanup.policy=compact");
    done(&node, "config set group workers errors.deadletterqueue.copy.record.enable=true");
    reject(&node, 3);
    assert_eq!(done(&node, "consume dlq.jobs --exit-at-end"), "v0\nv2\n");
}

#[test]
fn a_topic_that_cannot_be_created_is_not_waited_for() {
    let node = queue(1);
    done(&node, "config set broker all errors.deadletterqueue.auto.create.topics.enable=true");
    done(&node, "config set group workers errors.deadletterqueue.topic.name=dlq.no/name");
    reject(&node, 1);
}

#[test]
fn an_unusable_topic_is_reported_when_it_is_set_and_while_the_group_has_no_members() {
    let node = queue(1);
    let warning = |line: &str| node.ask(&Vec::from_iter(line.split(' '))).err;
    let set = |topic| warning(&format!("config set group workers errors.deadletterqueue.topic.name={topic}"));
    assert!(set("jobs.dlq").contains("does not begin with"));
    assert_eq!(set("dlq.jobs"), "");
    for (setting, reason) in [("max.message.bytes=100", "too small"), ("cleanup.policy=compact", "compacted")]
    {
        done(&node, &format!("config set topic dlq.jobs {setting}"));
        assert!(warning("group dead-letters workers").contains(reason), "{setting}");
        assert!(done(&node, "why group workers").contains(reason), "{setting}");
    }
}
