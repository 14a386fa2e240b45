//! A node that has lost a log or the ledger goes on from the store, and deletes nothing there.

use std::fs;
use std::path::PathBuf;

use super::{
    ARCHIVE_ALL, BACKUP, DISKLESS, FEATURES, LOCAL, Site, all_done, await_fault, lines, put, read,
    wait_until, words,
};
use crate::commands::node::Node;

/// A node with the offsets 0 to 4 of `t` in a segment, and 5 to 8 in a tail.
fn with_segment_and_tail(site: &Site) -> Node {
    let node = site.start("old", &[]);
    all_done(&node, &[FEATURES, DISKLESS]);
    put(&node, "t", 0..5);
    node.done(&words(BACKUP));
    put(&node, "t", 5..9);
    site.await_saved(&node, 9);
    node
}

/// Checks that `t` takes a record after the offset 8, and that the topic and its backup have all records.
fn assert_goes_on(site: &Site, node: &Node) {
    put(node, "t", 9..10);
    all_done(node, &[BACKUP, &site.restore("--topic t --as u")]);
    assert_eq!([read(node, "t"), read(node, "u")], [lines(0..10), lines(0..10)]);
}

#[test]
fn a_lost_diskless_log_goes_on_from_its_segments_and_its_tail() {
    let site = Site::new();
    with_segment_and_tail(&site).kill();
    fs::remove_dir_all(site.path("old/t-0")).expect("removed");
    assert_goes_on(&site, &site.start("old", &[]));
}

#[test]
fn a_lost_local_log_goes_on_from_the_archive() {
    let site = Site::new();
    let node = site.start("old", &[ARCHIVE_ALL]);
    node.done(&words(LOCAL));
    put(&node, "t", 0..9);
    node.done(&words(BACKUP));
    node.stop();
    fs::remove_dir_all(site.path("old/t-0")).expect("removed");
    assert_goes_on(&site, &site.start("old", &[ARCHIVE_ALL]));
}

#[test]
fn after_a_lost_ledger_the_backup_is_whole_and_can_be_taken_over() {
    let site = Site::new();
    with_segment_and_tail(&site).stop();
    fs::remove_dir_all(site.path("old/__remote_log_metadata-0")).expect("removed");
    let (old, new) = (site.start("old", &[]), site.standby());
    await_fault(&old);
    new.done(&words(&site.restore("")));
    assert_eq!(read(&new, "t"), lines(0..9));

    old.refused(&words("backup --take-over"), 2, "add --yes");
    assert_eq!(old.done(&words("backup --take-over --dry-run")), "backup would be taken over\n");
    old.refused(&["backup"], 1, "--take-over");
    assert_eq!(old.done(&words("backup --take-over --yes")), "backup taken over\n");
    assert_goes_on(&site, &old);
}

/// A node that has lost the offsets 0 to 8 of `t`. The result also has the place of the pack with offset 3, which was moved to `away`.
fn waiting_at_a_gap(site: &Site) -> (Node, PathBuf) {
    let node = site.start("old", &[ARCHIVE_ALL]);
    node.done(&words(LOCAL));
    let [_, after_first, _] = [0..3, 3..4, 4..9].map(|numbers| {
        let earlier = site.packs().len();
        put(&node, "t", numbers);
        node.done(&words(BACKUP));
        earlier
    });
    node.stop();
    let pack = site.packs().remove(after_first);
    fs::rename(&pack, site.path("away")).expect("moved");
    fs::remove_dir_all(site.path("old/t-0")).expect("removed");
    let node = site.start("old", &[ARCHIVE_ALL]);
    await_fault(&node);
    (node, pack)
}

#[test]
fn a_lost_log_waits_at_a_gap_until_the_records_are_given_up() {
    let site = Site::new();
    let (node, _) = waiting_at_a_gap(&site);
    let told = node.ask_with_input(&words("produce t --timeout 1s"), b"early\n");
    assert_ne!(told.code, Some(0), "{told:?}");
    // The log is no longer empty, so only the store shows the loss.
    node.stop();
    let node = site.start("old", &[ARCHIVE_ALL]);
    await_fault(&node);
    let told = node.ask(&["doctor"]);
    assert!(told.out.contains("lacks offset 3; unclean.leader.election.enable=true"), "{told:?}");

    node.done(&words("config set topic t unclean.leader.election.enable=true"));
    put(&node, "t", 100..102);
    wait_until("the fault is over", &|| {
        !node.ask(&["doctor"]).out.contains("waits for those in object storage")
    });
    all_done(&node, &[BACKUP, &site.restore("--topic t --as u")]);
    for topic in ["t", "u"] {
        assert_eq!(read(&node, topic), lines(0..3) + &lines(100..102), "{topic}");
    }
}

#[test]
fn a_lost_log_goes_on_when_the_missing_pack_is_back() {
    let site = Site::new();
    let (node, pack) = waiting_at_a_gap(&site);
    fs::rename(site.path("away"), pack).expect("moved");
    put(&node, "t", 9..10);
    assert_eq!(read(&node, "t"), lines(0..10));
}

#[test]
fn records_that_a_reversal_has_removed_do_not_come_back_from_the_archive() {
    let site = Site::new();
    let settings = [ARCHIVE_ALL, "milena.backup.interval.ms=3600000"];
    let (main, standby) = (site.start("old", &settings), Node::start());
    main.done(&words(LOCAL));
    put(&main, "t", 0..5);
    all_done(&standby, &[&format!("link create old --from {}", main.bootstrap), "link promote old"]);
    put(&main, "t", 100..103);
    let reverse = format!("link reverse back --from {} --yes", standby.bootstrap);
    all_done(&main, &[BACKUP, &reverse, "link promote back"]);
    main.kill();

    let main = site.start("old", &settings);
    put(&main, "t", 5..9);
    assert_goes_on(&site, &main);
}

#[test]
fn records_that_a_reversal_has_removed_come_back_only_with_a_restore_of_an_earlier_time() {
    let site = Site::new();
    let (main, standby) = (site.start("old", &[ARCHIVE_ALL]), Node::start());
    // Nothing is left of `t` after the cut, so it gets no newer pack.
    all_done(&main, &[LOCAL, "topic create kept -p 1"]);
    put(&main, "kept", 0..5);
    all_done(&standby, &[&format!("link create old --from {}", main.bootstrap), "link promote old"]);
    ["t", "kept"].into_iter().for_each(|topic| put(&main, topic, 100..103));
    main.done(&words(BACKUP));
    let before_ms = super::report(&main, &site.restore("--dry-run"))["catalog_ms"].take();
    let reverse = format!("link reverse back --from {} --yes", standby.bootstrap);
    all_done(&main, &[&reverse, &site.restore("--topic kept --as early"), "link promote back", BACKUP]);
    assert_eq!(read(&main, "early"), lines(0..5));
    main.kill();

    let new = site.standby();
    all_done(
        &new,
        &[&site.restore(""), &site.restore(&format!("--topic t --as before --until {before_ms}"))],
    );
    assert_eq!(
        ["t", "kept", "before"].map(|it| read(&new, it)),
        [String::new(), lines(0..5), lines(100..103)]
    );
}
