//! `milena why`.

use crate::commands::node::Node;

#[test]
fn why_answers_and_refuses_as_every_verb_does() {
    let node = Node::start();
    node.done(&["topic", "create", "orders"]);
    let told = node.answer(&["why", "partition", "orders-0"]);
    assert_eq!(told["subject"], "partition orders-0");
    assert_eq!(told["facts"]["high_watermark"], 0);
    assert_eq!(told["waits"], serde_json::json!([]));
    assert!(node.done(&["why", "partition", "orders-0"]).ends_with("\nnothing waits\n"));
    assert_eq!(node.done(&["why", "partition", "orders-0", "-o", "name"]), "orders-0\n");
    node.refused(
        &["why", "partition", "ordres-0"],
        3,
        "the topic ordres does not exist; did you mean orders?",
    );
    node.refused(&["why", "partition", "orders-7"], 3, "orders has partitions 0 to 0, not 7");
    // This waits for the coordinator. While it loads, `why` names that as the cause, and succeeds.
    node.refused(&["group", "describe", "nobody"], 3, "nobody");
    node.refused(&["why", "group", "nobody"], 3, "the group nobody does not exist");
    node.refused(&["why", "group", "nobody", "-o", "jsn"], 2, "did you mean json?");
}

#[test]
fn a_lag_without_members_is_a_wait() {
    let node = Node::start_with(&["--ephemeral"]);
    node.done(&["topic", "create", "t", "-p", "1"]);
    node.ask_with_input(&["produce", "t"], b"a\nb\nc\n");
    let why_after = |count| {
        node.done(&["consume", "t", "-g", "g", "--from-beginning", "--count", count]);
        node.answer(&["why", "group", "g"])
    };
    let told = why_after("1");
    assert_eq!((&told["facts"]["lag"], &told["waits"][0]["code"]), (&2.into(), &"group.no-members".into()));
    assert_eq!(why_after("2")["waits"], serde_json::json!([]));
}
