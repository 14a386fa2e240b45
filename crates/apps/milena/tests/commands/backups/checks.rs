//! A backup, a dry run and a restore look at the store before they call it complete.

use std::fs;

use serde_json::Value;

use super::{
    ARCHIVE_ALL, BACKUP, DISKLESS, FEATURES, LOCAL, Site, TIERED, all_done, lines, put, read, report,
    wait_until, words,
};
use crate::commands::node::Node;

/// A node that has saved the offsets 0 to 4 of the topic `t`, which this command creates.
fn saved(site: &Site, creation: &str, settings: &[&str]) -> Node {
    let node = site.start("old", settings);
    node.done(&words(creation));
    put(&node, "t", 0..5);
    node.done(&words(BACKUP));
    node
}

#[test]
fn a_backup_fails_if_the_store_has_lost_a_segment() {
    let site = Site::new();
    let node = saved(&site, TIERED, &[]);
    node.done(&words("topic alter t -c remote.log.copy.disable=true"));
    site.objects("t-").iter().for_each(|object| fs::remove_file(object).expect("removed"));
    let told = node.ask(&words("backup -o json"));
    assert!(
        told.code == Some(1) && told.err.contains("records of t-0 are missing in object storage"),
        "{told:?}"
    );
    let report: Value = serde_json::from_str(&told.out).expect("JSON");
    assert!(report["complete"] == false && report["partitions"][0]["unsaved"] == 5, "{report}");
    node.refused(&words("backup --verify"), 1, "the backup is corrupt");
}

#[test]
fn a_backup_archives_the_records_of_a_lost_pack_again() {
    let site = Site::new();
    let old = saved(&site, LOCAL, &[ARCHIVE_ALL]);
    site.packs().iter().for_each(|pack| fs::remove_file(pack).expect("removed"));
    put(&old, "t", 5..9);
    all_done(&old, &[BACKUP, &site.restore("--topic t --as u")]);
    assert_eq!(read(&old, "u"), lines(0..9));
}

#[test]
fn a_verification_finds_one_changed_bit_in_a_segment_or_a_pack() {
    const VALUE: &[u8] = b"123456789";
    for (creation, settings) in [(TIERED, &[][..]), (LOCAL, &[ARCHIVE_ALL])] {
        let site = Site::new();
        let node = saved(&site, creation, settings);
        put(&node, "t", 123_456_789..123_456_790);
        node.done(&words(BACKUP));
        let report = node.answer(&words("backup --verify"));
        assert!(report["intact"] == true && report["bytes"].as_i64() > Some(0), "{report}");
        for object in [site.segments(), site.packs()].concat() {
            let mut bytes = fs::read(&object).expect("read");
            if let Some(at) = bytes.windows(VALUE.len()).position(|it| it == VALUE) {
                bytes[at] ^= 1;
                fs::write(object, bytes).expect("written");
            }
        }
        node.refused(&words("backup --verify"), 1, "the backup is corrupt");
    }
}

#[test]
fn options_that_only_look_write_no_catalog() {
    let site = Site::new();
    let node = site.start("old", &[]);
    node.refused(&words("backup --verify"), 1, "no catalog");
    for options in ["--dry-run", "--dry-run --require-all", "--verify --take-over", "--erase t --take-over"] {
        node.refused(&words(&format!("backup {options}")), 2, "error[usage]");
    }
    assert!(site.objects("milena/catalogs/").is_empty());
}

#[test]
fn a_dry_run_notices_a_segment_that_is_cut_short() {
    let site = Site::new();
    saved(&site, TIERED, &[]).kill();
    let (new, dry_run) = (site.standby(), site.restore("--dry-run"));
    new.done(&words(&dry_run));
    let segment = site.segments().remove(0);
    let bytes = fs::read(&segment).expect("read");
    for length in [bytes.len() - 1, 0] {
        fs::write(&segment, &bytes[..length]).expect("written");
        new.refused(&words(&dry_run), 1, "nothing was changed");
        assert!(report(&new, &site.restore("--dry-run"))["losses"][0].is_string());
    }
}

#[test]
fn a_gap_before_the_tail_is_refused_until_the_segment_is_back() {
    let site = Site::new();
    let old = site.start("old", &[]);
    all_done(&old, &[FEATURES, DISKLESS]);
    for numbers in [0..3, 3..6] {
        put(&old, "t", numbers);
        old.done(&words(BACKUP));
    }
    wait_until("no tail can bridge the gap", &|| site.objects("milena/tails/").is_empty());
    put(&old, "t", 6..9);
    site.await_saved(&old, 9);
    old.kill();

    let (new, segment) = (site.standby(), site.segments().pop().expect("a segment"));
    fs::rename(&segment, site.path("late")).expect("moved");
    new.refused(&words(&site.restore("")), 1, "--at-gap");
    fs::rename(site.path("late"), &segment).expect("moved");
    new.done(&words(&site.restore("")));
    assert_eq!(read(&new, "t"), lines(0..9));
}

#[test]
fn a_rehearsal_does_not_pass_for_the_restore_of_newer_records() {
    let site = Site::new();
    let (old, new, restore) = (saved(&site, TIERED, &[]), site.standby(), site.restore(""));
    new.done(&words(&restore));
    put(&old, "t", 5..9);
    old.done(&words(BACKUP));
    old.kill();
    let objects = site.objects("");
    new.refused(&words(&restore), 1, "error[restore]");
    all_done(&new, &["topic delete t", &restore]);
    assert_eq!((read(&new, "t"), site.objects("")), (lines(0..9), objects));
}

#[test]
fn the_packs_of_another_cluster_are_erased_only_when_it_is_gone() {
    let site = Site::new();
    let old = saved(&site, LOCAL, &[ARCHIVE_ALL]);
    let packs = site.packs();
    let source = packs[0].iter().nth_back(3).expect("the folder of the source").to_string_lossy();
    let option = format!("--source={source}");
    let erase = format!("backup --erase t --yes {option}");
    old.refused(&words(&erase), 1, "leave out --source");

    let new = site.start("new", &[]);
    new.done(&words(&site.restore("--topic t")));
    new.refused(&words("backup --erase t --yes"), 1, &option);
    new.refused(&words(&erase), 1, "still runs");
    old.kill();
    new.done(&words(&format!("{erase} --dry-run")));
    assert_eq!(site.packs(), packs);
    new.done(&words(&erase));
    assert!(site.packs().is_empty());
    new.refused(&words(&erase), 1, &format!("delete milena/archive/{source}/t/"));
    assert_eq!(read(&new, "t"), lines(0..5));
}

#[test]
fn a_stop_fails_if_the_store_does_not_take_the_last_records() {
    let site = Site::new();
    let node = saved(&site, LOCAL, &[ARCHIVE_ALL]);
    // A file takes the place of the folder of packs.
    let packs = site.path("bucket/milena/archive");
    fs::rename(&packs, site.path("packs")).expect("moved");
    wait_until("no pack can be written", &|| {
        _ = fs::remove_dir_all(&packs);
        fs::write(&packs, "").is_ok()
    });
    put(&node, "t", 5..6);
    assert_eq!(node.stop(), Some(1));

    fs::remove_file(&packs).and_then(|()| fs::rename(site.path("packs"), &packs)).expect("put back");
    let node = site.start("old", &[ARCHIVE_ALL]);
    node.done(&words(BACKUP));
    site.await_saved(&node, 6);
    assert_eq!(node.stop(), Some(0));
}
