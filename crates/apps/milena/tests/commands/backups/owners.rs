//! Only the cluster that owns the objects in a store changes them.

use std::fs;
use std::process::Command;

use super::{
    ARCHIVE_ALL, BACKUP, DISKLESS, FEATURES, LOCAL, Site, all_done, await_fault, lines, put, read,
    wait_until, words,
};
use crate::commands::node::Node;
use crate::commands::tiers::metric;

/// Checks that a node reports a fault, and takes no record of `t`.
fn assert_is_no_owner(node: &Node) {
    await_fault(node);
    assert!(metric(node, "milena_backup_faults") >= Some(1.0));
    node.refused(&["backup"], 1, "error[backup]");
    assert!(node.ask(&words("why partition t-0")).out.contains("producers are rejected"));
    let told = node.ask_with_input(&words("produce t --timeout 1s"), b"late\n");
    assert_ne!(told.code, Some(0), "{told:?}");
}

#[test]
fn an_older_copy_of_the_disk_changes_no_object() {
    let site = Site::new();
    let real = site.start("real", &[]);
    all_done(&real, &[FEATURES, DISKLESS]);
    put(&real, "t", 0..5);
    real.done(&words(BACKUP));
    real.stop();
    let copied = Command::new("cp").arg("-a").args([site.path("real"), site.path("copy")]).status();
    assert!(copied.expect("cp runs").success());
    let real = site.start("real", &[]);
    put(&real, "t", 5..9);
    real.stop();

    let objects = site.objects("");
    // Its metadata log grows fast, so the shared objects of the real node soon look old to it.
    let copy = site.start("copy", &["metadata.max.idle.interval.ms=2"]);
    assert_is_no_owner(&copy);
    copy.stop();
    assert_eq!(site.objects(""), objects);
    let real = site.start("real", &[]);
    put(&real, "t", 9..10);
    assert_eq!(read(&real, "t"), lines(0..10));
}

#[test]
fn a_quiet_cluster_without_a_catalog_is_not_adopted() {
    let site = Site::new();
    let real = site.start("real", &["milena.backup.interval.ms=0"]);
    all_done(&real, &[FEATURES, &format!("{DISKLESS} -c segment.ms=1000")]);
    put(&real, "t", 0..5);
    wait_until("the segment is copied", &|| {
        !site.segments().is_empty() && site.objects("milena/tails/").is_empty()
    });
    let trial = site.start("trial", &[]);
    trial.refused(&words(&site.restore("")), 1, "still runs");
    put(&real, "t", 5..9);
    assert_eq!(read(&real, "t"), lines(0..9));
}

#[test]
fn a_replaced_cluster_takes_no_records() {
    let site = Site::new();
    let old = site.start("old", &[]);
    all_done(&old, &[FEATURES, DISKLESS]);
    put(&old, "t", 0..5);
    old.done(&words(BACKUP));
    old.stop();
    let new = site.start("new", &[]);
    new.done(&words(&site.restore("")));
    assert_is_no_owner(&site.start("old", &[]));
    assert_eq!(read(&new, "t"), lines(0..5));
}

#[test]
fn an_emptied_bucket_gets_the_archive_again() {
    let site = Site::new();
    let node = site.start("old", &[ARCHIVE_ALL, "milena.backup.archive.interval.ms=1000"]);
    node.done(&words(LOCAL));
    put(&node, "t", 0..5);
    node.done(&words(BACKUP));
    // A stamp that is under way can bring the marker back before anybody has missed it.
    fs::rename(site.path("bucket/milena/archive"), site.path("away")).expect("moved");
    wait_until("the archive is written anew", &|| {
        site.objects("milena/markers/").iter().for_each(|it| _ = fs::remove_file(it));
        !site.packs().is_empty()
    });
    site.await_saved(&node, 5);
}

#[test]
fn an_older_disk_that_takes_records_while_the_store_is_away_mixes_no_histories() {
    let site = Site::new();
    let real = site.start("real", &[ARCHIVE_ALL]);
    real.done(&words(LOCAL));
    put(&real, "t", 0..3);
    real.done(&words(BACKUP));
    real.stop();
    let copied = Command::new("cp").arg("-a").args([site.path("real"), site.path("older")]).status();
    assert!(copied.expect("cp runs").success());
    let real = site.start("real", &[ARCHIVE_ALL]);
    put(&real, "t", 100..103);
    real.done(&words(BACKUP));
    real.stop();

    let mut command = super::node_command(site.0.path(), "older", "bucket", &[ARCHIVE_ALL]);
    fs::rename(site.path("bucket"), site.path("away")).expect("moved");
    let older = Node::start_by(&mut command);
    put(&older, "t", 3..8);
    fs::rename(site.path("away"), site.path("bucket")).expect("moved");
    await_fault(&older);
    all_done(&older, &["backup --take-over --yes", BACKUP, &site.restore("--topic t --as u")]);
    assert_eq!(read(&older, "u"), lines(0..8));
}

#[test]
fn a_broker_with_another_store_writes_nothing_there() {
    let site = Site::new();
    let node = site.start("old", &[]);
    all_done(&node, &[super::TIERED, BACKUP]);
    let _second = Node::start_by(
        super::node_command(site.0.path(), "second", "typo", &[]).args(["--join", &node.bootstrap]),
    );
    await_fault(&node);
    node.refused(&["backup"], 1, "store is not that of broker");
    assert!(super::files(&site.path("typo")).is_empty());
    put(&node, "t", 0..1);
}
