//! `milena link` between two nodes. The suites `links_*` have Apache Kafka as the source, and the faults.

use super::node::Node;
use super::tiers::words;

pub(super) const AUTHORIZER: [&str; 3] = [
    "--ephemeral",
    "--override=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "--override=super.users=User:ANONYMOUS",
];

/// Runs commands that succeed.
pub(super) fn all_done(node: &Node, lines: &[&str]) {
    for line in lines {
        node.done(&words(line));
    }
}

/// Creates topics with one partition and ten records.
pub(super) fn fill(node: &Node, topics: &[&str]) {
    for topic in topics {
        node.done(&["topic", "create", topic, "-p", "1"]);
        assert_eq!(node.ask_with_input(&["produce", topic], "x\n".repeat(10).as_bytes()).code, Some(0));
    }
}

/// The command for a link from `source` that syncs often. `verb` has the link's name.
pub(super) fn linking(verb: &str, source: &Node) -> String {
    format!("link {verb} --from {} -c sync.interval.ms=200", source.bootstrap)
}

/// What `describe` prints for the link `old`.
pub(super) fn described(node: &Node) -> String {
    node.done(&words("link describe old"))
}

fn records(node: &Node) -> String {
    node.done(&["consume", "orders", "--from-beginning", "--exit-at-end"])
}

fn produce(node: &Node, line: &str) -> Option<i32> {
    node.ask_with_input(&["produce", "orders"], line.as_bytes()).code
}

#[test]
fn a_topic_moves_to_another_cluster_and_back() {
    let (old, new) = (Node::start(), Node::start());
    old.done(&["topic", "create", "orders", "-p", "1", "-c", "retention.ms=365d"]);
    assert_eq!(produce(&old, "first\n"), Some(0));
    assert_eq!(new.done(&["link", "list", "-o", "name"]), "");
    assert!(new.done(&["link", "create", "old", "--from", &old.bootstrap]).contains("1 topic"));
    assert_ne!(produce(&new, "refused\n"), Some(0));

    new.done(&["link", "promote", "old"]);
    assert_eq!((produce(&new, "second\n"), produce(&old, "late\n")), (Some(0), Some(0)));
    assert_eq!(records(&new), "first\nsecond\n");
    assert_eq!(new.answer(&["link", "describe", "old"])["partitions"][0]["stop_point"], 1);

    let reverse = ["link", "reverse", "new", "--from", &new.bootstrap];
    old.refused(&reverse, 2, "loses 1 offset");
    old.done(&[&reverse[..], &["--yes"]].concat());
    old.done(&["link", "promote", "new"]);
    assert_eq!(produce(&old, "third\n"), Some(0));
    assert_eq!(records(&old), "first\nsecond\nthird\n");
}

#[test]
fn a_cluster_without_an_authorizer_mirrors_protected_topics_only_on_request() {
    let old = Node::start_with(&AUTHORIZER);
    old.done(&["topic", "create", "orders", "-p", "1"]);
    old.done(&["acl", "allow", "ann", "read", "--topic", "orders"]);
    let (new, create) = (Node::start(), ["link", "create", "old", "--from", &old.bootstrap]);
    let told = new.ask(&create);
    assert!(told.code == Some(1) && format!("{told:?}").contains("acls.include="), "{told:?}");
    assert_eq!(new.done(&["topic", "list", "-o", "name"]), "");
    assert!(new.done(&[&create[..], &["-c", "acls.include="]].concat()).contains("1 topic"));
}

#[test]
fn a_share_group_keeps_its_settings_and_its_waiting_jobs() {
    let (old, new) = (Node::start(), Node::start());
    old.done(&["topic", "create", "orders", "-p", "1"]);
    old.done(&[
        "config",
        "set",
        "group",
        "idle",
        "share.auto.offset.reset=earliest",
        "share.delivery.count.limit=9",
    ]);
    new.done(&["config", "set", "group", "idle", "share.delivery.count.limit=3"]);
    assert_eq!(produce(&old, "job\n"), Some(0));
    let created = new.ask(&["link", "create", "old", "--from", &old.bootstrap]);
    assert!(
        format!("{created:?}").contains("share.delivery.count.limit=9 of idle (it is 3 here)"),
        "{created:?}"
    );
    new.done(&["link", "promote", "old"]);
    assert_eq!(new.done(&["consume", "orders", "--share", "idle", "--exit-at-end"]), "job\n");
}
