//! A failed record becomes a dead letter or stays open, unless the group is told to discard it.

use serde_json::json;

use super::worker::{REJECT, RELEASE, Worker};
use super::{done, produce, queue};
use crate::commands::node::Node;
use crate::commands::tiers::wait_until;

const FINISH: &str = "consume jobs --share workers --exit-at-end";

/// Rejects the first `count` records, and waits for the report of rejected letters.
fn reject(node: &Node, count: i32) {
    let mut worker = Worker::of(node, "workers");
    worker.fetch(&[], count);
    worker.fetch(&[(0..=i64::from(count) - 1, REJECT)], 0);
    wait_until("a letter is rejected", &|| {
        done(node, "why group workers").contains("jobs-0: the last letters were refused")
    });
}

#[test]
fn by_default_a_record_at_its_delivery_limit_becomes_a_dead_letter_with_a_copy_unless_that_has_more_readers()
{
    for (before, has_copy) in [
        ("topic list", true),
        ("topic create dlq.share.workers -p 1", true),
        ("acl allow ann read --topic other", true),
        ("acl allow * all --topic jobs --host 127.0.0.1", false),
        ("config set group workers errors.deadletterqueue.copy.record.enable=false", false),
    ] {
        let node = queue(1);
        done(&node, "config unset group workers errors.deadletterqueue.topic.name");
        done(&node, "config set group workers share.delivery.count.limit=2");
        done(&node, before);
        let mut worker = Worker::of(&node, "workers");
        worker.fetch(&[], 1);
        worker.fetch(&[(0..=0, RELEASE)], 1);
        worker.fetch(&[(0..=0, RELEASE)], 0);
        assert_eq!(done(&node, FINISH), "");
        let letters = done(&node, "group dead-letters workers -o template={from}:{offset}:{has_copy}");
        assert_eq!(letters, format!("dlq.share.workers:0:{has_copy}\n"), "{before}");
        done(&node, "topic empty jobs --yes");
        let told = node.ask(&["group", "send-back", "workers", "--all"]);
        assert_eq!(told.code == Some(0), has_copy, "{told:?}");
        let jobs = done(&node, "consume jobs --exit-at-end --format %k,%s,%h");
        assert_eq!(jobs.trim(), if has_copy { "k0,v0,h=x" } else { "" }, "{before}");
    }
}

#[test]
fn a_record_stays_open_until_its_topic_accepts_the_letter() {
    let node = queue(1);
    produce(&node, "jobs", [json!({"value": "no key"}), json!({"key": "k2", "value": "v2"})]);
    done(&node, "config set topic dlq.jobs cleanup.policy=compact");
    done(&node, "config set group workers errors.deadletterqueue.copy.record.enable=true");
    reject(&node, 3);
    assert_eq!(done(&node, "consume dlq.jobs --exit-at-end"), "v0\n");
    done(&node, "config set topic dlq.jobs cleanup.policy=delete");
    assert_eq!(done(&node, FINISH), "");
    assert_eq!(done(&node, "consume dlq.jobs --exit-at-end"), "v0\nno key\nv2\n");
}

#[test]
fn an_empty_topic_name_discards_the_records_that_wait_for_their_letters() {
    let node = queue(1);
    done(&node, "config set broker all errors.deadletterqueue.auto.create.topics.enable=true");
    done(&node, "config set group workers errors.deadletterqueue.topic.name=dlq.no/name");
    reject(&node, 1);
    done(&node, "config set group workers errors.deadletterqueue.topic.name=");
    assert_eq!(done(&node, FINISH), "");
    assert!(!done(&node, "topic list -o name").contains("dlq.share"));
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
