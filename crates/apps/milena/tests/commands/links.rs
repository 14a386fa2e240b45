//! `milena link` between two nodes. The suites `links_*` have Apache Kafka as the source, and the faults.

use super::node::Node;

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
    // Both producers are the first of their clusters, and have the same id.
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
