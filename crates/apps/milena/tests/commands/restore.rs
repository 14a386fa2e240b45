//! `milena backup` and `milena restore` with one node and a directory. The suite `restore` has clusters, transactions and faults.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use super::node::{Node, milena};
use super::tiers::{wait_until, words};

fn start(place: &Path, name: &str, store: &str) -> Node {
    Node::start_by(&mut node_command(place, name, store, &[]))
}

/// Starts a node with its data in `place/name`, and its store in `place/store`. It may read `place/bucket`.
pub(super) fn node_command(place: &Path, name: &str, store: &str, more: &[&str]) -> Command {
    fs::create_dir_all(place.join(store)).expect("made");
    let settings = [
        "remote.log.storage.system.enable=true",
        "remote.log.storage.manager.class.name=io.aiven.kafka.tieredstorage.RemoteStorageManager",
        "rsm.config.storage.backend.class=io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage",
        &format!("rsm.config.storage.root={}", place.join(store).display()),
        &format!("milena.restore.sources=file://{}/bucket", place.display()),
        "rlmm.config.remote.log.metadata.topic.num.partitions=1",
        "offsets.topic.num.partitions=1",
        "group.initial.rebalance.delay.ms=0",
        "milena.backup.tail.interval.ms=50",
    ];
    let mut command = milena();
    command.args(["start", "--port", "0", "--data-dir"]).arg(place.join(name));
    command.args(settings.iter().chain(more).flat_map(|it| ["--override", it]));
    command
}

fn produce(node: &Node, topic: &str, lines: &str) {
    let told = node.ask_with_input(&["produce", topic], lines.as_bytes());
    assert_eq!(told.code, Some(0), "{told:?}");
}

fn first(node: &Node, topic: &str, count: usize) -> String {
    node.done(&words(&format!("consume {topic} --from-beginning --count {count}")))
}

/// The report of a restore, whose exit code has to say whether it is complete.
pub(super) fn report(node: &Node, line: &str) -> Value {
    let told = node.ask(&words(&format!("{line} -o json")));
    let report: Value = serde_json::from_str(&told.out).unwrap_or_else(|_| panic!("{told:?}"));
    assert_eq!(told.code, Some(i32::from(report["complete"] != true)), "{told:?}");
    report
}

/// Topic, start, end and missing offsets of each partition.
pub(super) fn extents(node: &Node, line: &str) -> Value {
    let report = report(node, line);
    let partitions = report["partitions"].as_array().expect("a list").iter();
    partitions.map(|it| json!([it["topic"], it["start_offset"], it["end_offset"], it["missing"]])).collect()
}

#[test]
fn a_lost_node_comes_back_with_its_tail_and_its_groups_and_says_what_is_missing() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let restore = format!("restore --from file://{}/bucket", place.path().display());
    let old = start(place.path(), "old", "bucket");
    for line in [
        "feature set milena.tiering=1 milena.diskless=1",
        "topic create d -p 1 -c remote.storage.enable=true -c milena.diskless.enable=true",
        "topic create l -p 1",
    ] {
        old.done(&words(line));
    }
    ["d", "l"].iter().for_each(|topic| produce(&old, topic, "a\nb\n"));
    old.done(&words("group reset g --execute -t d --to-offset 1"));
    old.done(&words("group reset ahead --execute -t l --to-offset 2"));
    old.refused(&["backup", "--require-all"], 1, "the records of local topics are not saved: l;");
    let saved = old.answer(&words("backup"));
    assert_eq!(saved["complete"], false);
    assert_eq!(saved["partitions"][1]["help"], "milena topic storage l tiered");
    produce(&old, "d", "c\n");
    let expected = json!([["d", 0, 3, 0], ["l", 0, 0, 2]]);
    wait_until("the tail is saved", &|| extents(&old, &format!("{restore} --dry-run")) == expected);
    old.kill();

    let new = start(place.path(), "new", "bucket");
    new.done(&["backup"]);
    new.refused(&words(&format!("{restore} --dry-run")), 1, "records are missing in l-0;");
    assert_eq!(extents(&new, &restore), expected);
    produce(&new, "d", "d\n");
    new.refused(&words(&restore), 1, "the earlier restore was incomplete: l-0 lacks records");
    assert_eq!(first(&new, "d", 4), "a\nb\nc\nd\n");
    assert_eq!(new.done(&words("consume d --group g --count 1")), "b\n");
    // With its old offset, the group would skip two new records.
    produce(&new, "l", "x\ny\nz\n");
    assert_eq!(new.done(&words("consume l --group ahead --count 1")), "x\n");
}

#[test]
fn only_named_stores_are_read_and_a_gap_needs_consent() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let restore = format!("restore --from file://{}/bucket", place.path().display());
    let old = start(place.path(), "old", "bucket");
    old.done(&words("topic create t -p 1 -c remote.storage.enable=true -c remote.copy.lag.ms=3600000"));
    for line in ["a\n", "b\n", "c\n"] {
        produce(&old, "t", line);
        assert_eq!(old.answer(&["backup"])["complete"], true);
    }
    old.done(&words("group reset g --execute -t t --to-offset 1"));
    old.done(&["backup", "--require-all"]);
    let id = old.answer(&words("topic describe t"))[0]["id"].take();
    let directory = place.path().join(format!("bucket/t-{}/0", id.as_str().expect("a text")));
    let mut objects: Vec<_> =
        fs::read_dir(directory).expect("listed").map(|it| it.expect("listed").path()).collect();
    objects.sort();
    fs::remove_file(&objects[4]).expect("the batches of the second segment are removed");

    let new = start(place.path(), "new", "other");
    new.refused(&words(&format!("{restore}/../old")), 1, "milena.restore.sources");
    new.refused(&words(&format!("{restore} --topic u")), 1, "no segment with the topic u");
    new.refused(&words(&restore), 1, "t-0: object storage is missing the offsets 1 to 1");
    assert_eq!(new.answer(&words("topic list")), json!([]));
    let told = new.ask(&words(&format!("{restore} --at-gap keep-newer --dry-run")));
    assert!(told.err.contains("the group g are raised to the start of t, by 1 in total"), "{told:?}");
    assert_eq!(extents(&new, &format!("{restore} --at-gap keep-newer")), json!([["t", 2, 3, 2]]));
    new.refused(&words(&restore), 1, "the earlier restore was incomplete: t-0 lacks records");
    assert_eq!(
        extents(&new, &format!("{restore} --at-gap keep-older --topic t --as u")),
        json!([["u", 0, 1, 2]])
    );
    assert_eq!([first(&new, "t", 1), first(&new, "u", 1)], ["c\n", "a\n"]);
    assert_eq!(new.done(&words("consume t --group g --count 1")), "c\n");

    let namesake = place.path().join("bucket/t-Yw9vTqCbQ7mPpcb8rGdPXQ/0");
    fs::create_dir_all(&namesake).expect("made");
    for object in &objects[..3] {
        fs::copy(object, namesake.join(object.file_name().expect("a file"))).expect("copied");
    }
    let told = new.ask(&words(&format!("{restore} --topic t --as v --dry-run")));
    assert!(told.err.contains("Yw9vTqCbQ7mPpcb8rGdPXQ, is left out"), "{told:?}");
}

#[test]
fn a_cluster_with_topics_is_told_what_they_lack_and_what_changes_for_them() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let restore = format!("restore --from file://{}/bucket", place.path().display());
    let (old, new) = (start(place.path(), "old", "bucket"), start(place.path(), "new", "other"));
    for node in [&old, &new] {
        node.done(&words("topic create l -p 1"));
    }
    produce(&old, "l", "a\nb\n");
    old.done(&words("config set broker all log.retention.ms=3600000"));
    old.done(&words("backup"));
    new.refused(&words(&restore), 1, "log.retention.ms=3600000 could delete records of existing topics");
    new.done(&words("topic alter l --config retention.ms=-1"));

    let report = report(&new, &restore);
    assert_eq!(report["complete"], false);
    assert_eq!(report["missing"], 2);
    assert_eq!(report["partitions"][0]["help"], "milena topic storage l tiered");
}

#[test]
fn the_advice_copies_a_topic_that_was_created_again_after_the_catalog() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let restore = format!("restore --from file://{}/bucket", place.path().display());
    let old = start(place.path(), "old", "bucket");
    for line in [
        "config set broker all milena.backup.interval.ms=0",
        "feature set milena.tiering=1 milena.diskless=1",
        "topic create t -p 1 -c remote.storage.enable=true",
        "backup",
        "topic delete t --yes",
        "topic create t -p 1 -c remote.storage.enable=true -c milena.diskless.enable=true",
    ] {
        old.done(&words(line));
    }
    produce(&old, "t", "a\n");
    let dry_run = format!("{restore} --dry-run");
    wait_until("the tail is saved", &|| report(&old, &dry_run)["left_out"] == json!(["t"]));
    let id = old.answer(&words("topic describe t"))[0]["id"].take();
    let advice = format!("--topic {} --as t-new", id.as_str().expect("a text"));

    let new = start(place.path(), "new", "other");
    new.refused(&words(&restore), 1, &advice);
    assert_eq!(extents(&new, &format!("{restore} {advice}")), json!([["t-new", 0, 1, null]]));
    assert_eq!(first(&new, "t-new", 1), "a\n");
}

#[test]
fn regular_backups_have_the_newest_schemas() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let dry_run = format!("restore --from file://{}/bucket --dry-run", place.path().display());
    let node = start(place.path(), "old", "bucket");
    node.done(&words("topic create _schemas -p 1 -c remote.storage.enable=true"));
    node.done(&["backup"]);
    produce(&node, "_schemas", "a\n");
    node.done(&words("config set broker all milena.backup.interval.ms=1000"));
    wait_until("the schema is saved", &|| extents(&node, &dry_run) == json!([["_schemas", 0, 1, 0]]));
}

#[test]
fn a_restore_that_goes_on_reports_the_losses_of_the_topics_that_are_open() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let restore = format!("restore --from file://{}/bucket", place.path().display());
    let (old, new) = (start(place.path(), "old", "bucket"), start(place.path(), "new", "other"));
    old.done(&words("topic create l -p 1"));
    old.done(&words("topic create m -p 1"));
    produce(&old, "l", "a\nb\n");
    old.done(&["backup"]);
    new.refused(&words(&restore), 1, "everything else is restored");
    new.done(&words("topic delete m --yes"));
    let dry_run = format!("{restore} --dry-run");
    new.refused(&words(&dry_run), 1, "records are missing in l-0;");
    produce(&new, "l", "x\ny\nz\n");
    new.refused(&words(&dry_run), 1, "records are missing in l-0;");
    assert_eq!(extents(&new, &restore), json!([["l", 0, 0, 2], ["m", 0, 0, 0]]));
    assert_eq!(extents(&new, &restore), json!([["l", 0, 0, 2]]), "a repetition is no more complete");
}

#[test]
fn a_dry_run_notices_that_shared_objects_are_missing() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let restore = format!("restore --from file://{}/bucket", place.path().display());
    let dry_run = format!("{restore} --dry-run");
    let old = start(place.path(), "old", "bucket");
    old.done(&words("feature set milena.tiering=1 milena.diskless=1"));
    old.done(&words("topic create d -p 1 -c remote.storage.enable=true -c milena.diskless.enable=true"));
    old.done(&["backup"]);
    produce(&old, "d", "a\n");
    wait_until("the tail is saved", &|| extents(&old, &dry_run) == json!([["d", 0, 1, 0]]));
    let cluster = report(&old, &dry_run)["cluster_id"].take();
    old.kill();
    let shared = format!("bucket/milena/{}/shared", cluster.as_str().expect("a text"));
    fs::remove_dir_all(place.path().join(shared)).expect("removed");

    let new = start(place.path(), "new", "other");
    new.refused(&words(&dry_run), 1, "from offset 0 on cannot be read");
    for line in [dry_run, format!("{restore} --at-gap keep-older")] {
        assert_eq!(extents(&new, &line), json!([["d", 0, 0, 1]]));
    }
}

#[test]
fn a_restore_of_nothing_succeeds_only_as_the_repetition_of_a_complete_one() {
    let place = tempfile::tempdir().expect("a temporary directory");
    let restore = format!("restore --from file://{}/bucket", place.path().display());
    let old = start(place.path(), "old", "bucket");
    old.done(&words("topic create t -p 1 -c remote.storage.enable=true -c retention.ms=5000000"));
    produce(&old, "t", "a\n");
    old.done(&["backup"]);
    old.refused(&words(&format!("{restore} --topic t")), 1, "nothing is restored, because the topics exist");
    old.refused(&words(&restore), 1, "nothing is restored, because the catalog is this cluster's own");
    old.kill();

    let new = start(place.path(), "new", "bucket");
    assert_eq!(new.answer(&words(&restore))["objects"], "adopted");
    let advice = "topic alter t -c retention.ms=5000000";
    let repeated = new.answer(&words(&restore));
    assert!(
        repeated["objects"] == "unchanged" && repeated["notes"].to_string().contains(advice),
        "{repeated}"
    );
    new.done(&words(advice));
    assert!(!new.answer(&words(&restore))["notes"].to_string().contains(advice));
}
