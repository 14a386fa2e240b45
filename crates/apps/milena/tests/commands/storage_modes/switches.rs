//! Between the modes, back to Apache Kafka, and after a loss of the metadata.

use std::io::{BufRead, BufReader};

use serde_json::json;

use super::{Node, Place, RAISE, produce, shows, wait_until, words};

#[test]
fn a_topic_keeps_its_records_through_every_switch_once_the_features_are_on() {
    let place = Place::new();
    let node = place.start("a", None, &[]);
    node.done(&words("topic create t -p 1"));
    node.refused(&words("topic storage t diskless"), 4, &format!("milena {RAISE} -b {}\n", node.bootstrap));
    assert_eq!(node.done(&words("topic storage t")), "topic t is local\n");
    assert_eq!(
        node.done(&words("topic storage t tiered --dry-run")),
        "topic t is local, and would become tiered\n"
    );
    let features = |rest: &str| {
        let told = place.run(&format!("kafka features --bootstrap-server {} {rest}", node.bootstrap));
        assert_eq!(told.code, Some(0), "{told:?}");
    };
    features("upgrade --feature milena.tiering=1 --feature milena.diskless=1");
    let mut written = String::new();
    for mode in ["diskless", "diskless", "local", "tiered", "diskless", "tiered", "local"] {
        let expected = json!({"name": "t", "mode": mode, "target": mode, "finished": true, "waits": []});
        assert_eq!(node.answer(&["topic", "storage", "t", mode]), expected);
        produce(&node, "t", mode);
        written.extend([mode, "\n"]);
        assert_eq!(node.done(&words("consume t --from-beginning --exit-at-end")), written);
    }
    features("disable --feature milena.tiering --feature milena.diskless");
    shows(&node, "doctor --all", "Apache Kafka can take over");
}

#[test]
fn a_cluster_without_a_store_is_not_told_to_enable_features() {
    let node = Node::start();
    node.done(&words("topic create t"));
    node.refused(&words("topic storage t diskless"), 4, "this cluster has no remote storage");
}

#[test]
fn the_way_back_waits_for_a_node_that_is_away() {
    let place = Place::new();
    let node = place.first(&[]);
    place.second(&node, &[]).stop();
    shows(&node, "doctor --all", "t is diskless: milena topic storage t tiered");
    let mut waiting = node.command(&words("topic storage t local")).spawn().expect("it runs");
    let mut progress = BufReader::new(waiting.stderr.take().expect("piped")).lines().map_while(Result::ok);
    assert!(progress.any(|line| line.contains("t-0: not in sync: 2")));
    let told = node.answer(&words("topic storage t tiered --no-wait"));
    assert_eq!((&told["mode"], &told["finished"]), (&json!("draining"), &json!(false)));
    assert!(progress.any(|line| line.contains("error[switch-ended]")));
    assert_eq!(waiting.wait().expect("it ends").code(), Some(1));

    let lower = words("feature set --downgrade milena.diskless=0 milena.tiering=0");
    node.refused(&lower, 4, "the topic t uses it");
    node.done(&words("topic delete t"));
    node.done(&lower);
    let is_ready = |zone| {
        place.run(&format!("doctor --offline --all --data-dir {zone}")).out.contains("Kafka can take over")
    };
    wait_until("the controller purges its log", &|| is_ready("a"));
    assert!(!is_ready("b"));
    shows(&node, "doctor --all", "node 2 has not responded");
    let second = place.start("b", Some(&node), &[]);
    shows(&node, "doctor --all", "Apache Kafka can take over");
    assert!(is_ready("b"));

    // Now the broker follows the log, and purges its copy itself.
    second.done(&words(RAISE));
    wait_until("it has the levels", &|| !is_ready("b"));
    second.done(&lower);
    wait_until("both purge their logs", &|| is_ready("a") && is_ready("b"));
}

#[test]
fn a_recovery_of_lost_metadata_keeps_the_records_in_the_store() {
    let place = Place::new();
    let node = place.first(&["milena.diskless.fallback.enable=false"]);
    node.done(&words("topic create u -p 1 -c segment.ms=1"));
    node.done(&words("topic storage u diskless"));
    ["t", "u"].into_iter().for_each(|topic| produce(&node, topic, "x"));
    wait_until("u is only in the tier", &|| !place.path("a/u-0/00000000000000000000.log").exists());
    node.stop();
    std::fs::remove_dir_all(place.path("a/__cluster_metadata-0")).expect("removed");
    let told = place.run("storage recover --data-dir a");
    assert!(told.out.contains("t: set to diskless") && told.out.contains("u: set to tiered"), "{told:?}");
    assert!(told.out.contains("it is set to -1"), "{told:?}");
    let node = place.start("a", None, &[]);
    for topic in ["t", "u"] {
        assert_eq!(node.done(&["consume", topic, "--from-beginning", "--exit-at-end"]), "x\n");
    }
}
