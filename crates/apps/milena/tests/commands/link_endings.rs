//! What survives a promotion, a failover and the way back, and the ways out of their problems.

use super::links::{AUTHORIZER, all_done, described, fill, linking};
use super::node::Node;
use super::tiers::{wait_until, words};

/// A link `old` between two nodes, with these topics.
fn linked(topics: &[&str]) -> (Node, Node) {
    let (old, new) = (Node::start(), Node::start());
    fill(&old, topics);
    new.done(&words(&linking("create old", &old)));
    (old, new)
}

fn count(node: &Node, topic: &str) -> usize {
    node.done(&["consume", topic, "--from-beginning", "--exit-at-end"]).lines().count()
}

#[test]
fn a_permission_that_is_revoked_during_or_after_a_drill_is_gone_in_both_clusters() {
    let (main, standby) = (Node::start_with(&AUTHORIZER), Node::start_with(&AUTHORIZER));
    fill(&main, &["orders"]);
    all_done(&main, &["acl allow during read --topic orders", "acl allow later read --topic orders"]);
    all_done(&standby, &[&linking("create old", &main), "link promote old", "acl delete during"]);
    let has = |node: &Node, user: &str| node.done(&words("acl list -o json")).contains(user);
    let reverse = linking("reverse back", &standby);
    main.refused(&words(&reverse), 2, "so it is removed here: ALLOW User:during");
    assert!(has(&main, "during"));
    all_done(&main, &[&format!("{reverse} --yes"), "link promote back"]);
    assert!(!has(&main, "during") && has(&main, "later"));

    all_done(&standby, &["link delete old", &linking("reverse old --yes", &main)]);
    main.done(&words("acl delete later"));
    wait_until("the revocation reaches the standby", &|| !has(&standby, "later"));
}

#[test]
fn a_recreated_topic_holds_up_no_other_and_the_whole_link_only_until_it_is_excluded() {
    let (old, new) = linked(&["orders", "scratch"]);
    old.done(&words("topic delete scratch"));
    fill(&old, &["scratch"]);
    wait_until("the mirror fails", &|| described(&new).contains("FAILED"));
    all_done(&new, &["link failover old scratch --yes", "link promote old orders"]);
    let advice = "link alter old -c topics.exclude=scratch";
    for line in ["link promote old", "link promote old scratch"] {
        let refused = new.ask(&words(line));
        assert!(refused.code == Some(1) && refused.out.contains(advice), "{refused:?}");
    }
    all_done(&new, &[advice, "link promote old"]);
}

#[test]
fn the_way_back_outlives_the_link() {
    let (old, new) = linked(&["orders"]);
    all_done(&new, &["link promote old", "link delete old"]);
    assert_eq!(new.ask_with_input(&["produce", "orders"], b"new\n").code, Some(0));
    all_done(&old, &[&linking("reverse back --yes", &new), "link promote back"]);
    assert_eq!(count(&old, "orders"), 11);
}

#[test]
fn a_reversal_with_swapped_addresses_does_not_cut_the_cluster_that_has_taken_over_again() {
    let (main, standby) = linked(&["orders"]);
    all_done(&standby, &["link promote old", "link delete old"]);
    all_done(&main, &[&linking("reverse back --yes", &standby), "link promote back"]);
    assert_eq!(main.ask_with_input(&["produce", "orders"], b"new\n").code, Some(0));
    let refused = main.ask(&words(&linking("reverse again --yes", &standby)));
    assert!(refused.code == Some(1) && refused.out.contains("has its newest records"), "{refused:?}");
    all_done(&standby, &[&linking("reverse again --yes", &main), "link promote again"]);
    assert_eq!((count(&main, "orders"), count(&standby, "orders")), (11, 11));
}

#[test]
fn the_advice_to_exclude_a_topic_keeps_the_earlier_exclusions() {
    let (_old, new) = linked(&["orders", "payments"]);
    all_done(
        &new,
        &["link alter old -c topics.exclude=pii.*", "link promote old payments", "topic delete payments"],
    );
    let refused = new.ask(&words("link promote old"));
    assert!(refused.out.contains("link alter old -c 'topics.exclude=pii.*,payments'"), "{refused:?}");
}

#[test]
fn a_setting_that_the_source_removes_leaves_the_mirror() {
    let (old, new) = (Node::start(), Node::start());
    let key = "unclean.leader.election.enable";
    old.done(&words(&format!("topic create orders -c {key}=true")));
    new.done(&words(&linking("create old", &old)));
    let is_set = || new.done(&words("topic describe orders -o json")).contains(key);
    assert!(is_set());
    old.done(&words(&format!("topic alter orders --unset {key}")));
    new.done(&words("link promote old"));
    assert!(!is_set());
}

#[test]
fn a_rehearsed_topic_holds_up_the_promotion_until_it_is_copied_again() {
    let (_old, new) = linked(&["orders", "payments"]);
    new.done(&words("link promote old payments"));
    let advice = "link resume old payments";
    new.refused(&words(advice), 4, "delete it first");
    new.done(&words("topic delete payments"));
    let refused = new.ask(&words("link promote old"));
    assert!(refused.code == Some(1) && refused.out.contains(advice), "{refused:?}");
    all_done(&new, &[advice, "link promote old"]);
    assert_eq!(count(&new, "payments"), 10);
}

#[test]
fn a_reversal_does_not_cut_the_topic_of_a_running_registry() {
    let old = Node::start_with(&["--ephemeral", "--override=milena.registry.listener=127.0.0.1:0"]);
    wait_until("the registry runs", &|| old.done(&words("group list")).contains("schema-registry"));
    let new = Node::start();
    all_done(&new, &[&linking("create old", &old), "link promote old"]);
    let refused = old.ask(&words(&linking("reverse back --yes", &new)));
    assert!(refused.code == Some(1) && refused.out.contains("stop the schema registry"), "{refused:?}");
}
