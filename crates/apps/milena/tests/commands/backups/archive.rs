//! The archive has local topics, and undoes mistakes.

use std::fs;

use io::Clock;
use serde_json::json;

use super::{
    ARCHIVE_ALL, BACKUP, LOCAL, Site, TIERED, all_done, extents, lines, put, read, wait_until, words,
};
use crate::commands::tiers::metric;

#[test]
fn selected_local_and_compacted_topics_come_back_as_they_were() {
    let site = Site::new();
    let old = site.start("old", &["milena.backup.topics=*,!scratch*"]);
    all_done(
        &old,
        &[LOCAL, "topic create table -p 2 -c cleanup.policy=compact", "topic create scratch -p 1"],
    );
    put(&old, "t", 0..5);
    put(&old, "table --partition 1 --key k", 0..1);
    all_done(&old, &["group reset g --execute -t t --to-offset 3", BACKUP]);
    put(&old, "scratch", 0..2);
    old.refused(&words(BACKUP), 1, "not saved: scratch; have them archived");
    old.kill();

    let new = site.standby();
    let expected = json!([["scratch", 0, 0, 2], ["t", 0, 5, 0], ["table", 0, 0, 0], ["table", 0, 1, 0]]);
    assert_eq!(extents(&new, &site.restore("")), expected);
    put(&new, "t", 5..6);
    assert_eq!([read(&new, "t"), read(&new, "t --group g")], [lines(0..6), lines(3..6)]);
    assert_eq!(read(&new, "table --print-key"), "k\t0\n");
    let described = new.done(&words("topic describe table -o json"));
    assert!(described.contains("compact") && !described.contains("remote.storage.enable"), "{described}");
}

#[test]
fn records_are_archived_without_a_command() {
    let site = Site::new();
    let node = site.start("old", &[ARCHIVE_ALL, "milena.backup.archive.interval.ms=1000"]);
    all_done(&node, &[LOCAL, BACKUP]);
    put(&node, "t", 0..5);
    site.await_saved(&node, 5);
}

#[test]
fn the_metrics_and_doctor_show_the_age_of_unsaved_records() {
    let site = Site::new();
    let node = site.start("old", &[ARCHIVE_ALL, "milena.backup.archive.interval.ms=3600000"]);
    all_done(&node, &[LOCAL, BACKUP]);
    let age = || metric(&node, "milena_backup_unsaved_age_seconds");
    // A round that the backup has begun may still take the first record.
    wait_until("a record waits", &|| {
        put(&node, "t", 0..1);
        node.ask(&["doctor", "--all"]).out.contains("the oldest unsaved record") && age() > Some(0.0)
    });
    node.done(&words(BACKUP));
    wait_until("no record waits", &|| age() == Some(0.0));
    assert!(metric(&node, "milena_backup_catalog_age_seconds").is_some());
    assert_eq!(metric(&node, "milena_backup_faults"), Some(0.0));
}

#[test]
fn a_topic_comes_back_as_it_was_before_its_records_were_deleted() {
    let site = Site::new();
    let node = site.start("old", &[ARCHIVE_ALL]);
    node.done(&words(LOCAL));
    put(&node, "t", 0..5);
    all_done(&node, &["group reset g --execute -t t --to-offset 2", BACKUP]);
    let until_ms = Clock::System.now_ms() + 1;
    wait_until("that time is over", &|| Clock::System.now_ms() > until_ms);
    put(&node, "t", 5..9);
    all_done(
        &node,
        &["partition delete-records t-0=4", "group reset g --execute -t t --to-offset 8", BACKUP],
    );

    node.done(&words(&site.restore(&format!("--topic t --as before --until {until_ms}"))));
    assert_eq!([read(&node, "before"), read(&node, "t")], [lines(0..5), lines(4..9)]);
    assert_eq!(read(&node, "before --group g"), lines(2..5));
    let new = site.standby();
    assert_eq!(extents(&new, &site.restore(&format!("--until {until_ms}"))), json!([["t", 0, 5, 0]]));
}

#[test]
fn the_newest_records_are_saved_before_their_topic_is_deleted() {
    let site = Site::new();
    let node = site.start("old", &[ARCHIVE_ALL, "milena.backup.archive.interval.ms=3600000"]);
    all_done(&node, &[LOCAL, BACKUP]);
    put(&node, "t", 0..3);
    node.done(&words(BACKUP));
    put(&node, "t", 3..5);
    all_done(&node, &["topic delete t --yes", &site.restore("--topic t")]);
    assert_eq!(read(&node, "t"), lines(0..5));
}

#[test]
fn a_live_cluster_keeps_its_acls_and_settings_when_it_restores_an_earlier_time() {
    let site = Site::new();
    let authorizer = "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer";
    let node = site.start("old", &[ARCHIVE_ALL, authorizer, "super.users=User:ANONYMOUS"]);
    all_done(
        &node,
        &[LOCAL, "config set broker all log.retention.ms=3600000", "acl allow former read --topic t"],
    );
    put(&node, "t", 0..5);
    node.done(&words(BACKUP));
    let until_ms = Clock::System.now_ms() + 1;
    wait_until("that time is over", &|| Clock::System.now_ms() > until_ms);
    all_done(&node, &["acl delete former", "config set broker all log.retention.ms=-1", "topic delete t"]);

    let report = node.answer(&words(&site.restore(&format!("--until {until_ms}"))));
    assert_eq!([&report["acls"], &report["settings"]], [0, 0]);
    assert_eq!((read(&node, "t"), node.answer(&words("acl list"))), (lines(0..5), json!([])));
}

#[test]
fn a_deleted_topic_comes_back_until_it_is_erased() {
    let site = Site::new();
    let node = site.start("old", &["milena.backup.topics=t"]);
    node.done(&words(LOCAL));
    put(&node, "t", 0..5);
    node.done(&words(BACKUP));
    node.refused(&words("backup --erase t --yes"), 1, "error[backup]");
    all_done(&node, &["topic delete t", BACKUP]);
    let told = node.ask(&words("config set broker all milena.backup.retention.ms=7 --dry-run"));
    assert!(told.err.contains("leave it permanently"), "{told:?}");
    node.refused(&words("backup --erase t"), 2, "add --yes to erase t");
    assert_eq!(node.answer(&words("backup --erase t --yes --dry-run"))["outcome"], "would be erased");
    node.done(&words(&site.restore("--topic t --as u")));
    assert_eq!(read(&node, "u"), lines(0..5));

    let erased = node.answer(&words("backup --erase t --yes"));
    assert!(erased["objects"].as_i64() > Some(0) && site.packs().is_empty(), "{erased}");
    node.refused(&words(&site.restore("--topic t --as v")), 1, "error[restore]");
}

#[test]
fn a_missing_pack_is_noticed_and_written_again_without_a_command() {
    let site = Site::new();
    let node = site.start(
        "old",
        &[ARCHIVE_ALL, "milena.backup.interval.ms=1000", "milena.tiering.sweep.interval.ms=1000"],
    );
    node.done(&words(LOCAL));
    for numbers in [0..3, 3..6] {
        put(&node, "t", numbers);
        node.done(&words(BACKUP));
    }
    let packs = site.packs();
    fs::remove_file(&packs[0]).expect("removed");
    let dry_run = site.restore("--topic t --as u --dry-run");
    wait_until("the records are saved again", &|| {
        site.packs().len() >= packs.len() && node.ask(&words(&dry_run)).code == Some(0)
    });
    node.done(&words(&site.restore("--topic t --as u")));
    assert_eq!(read(&node, "u"), lines(0..6));
}

#[test]
fn an_orderly_stop_saves_the_active_segment_of_a_tiered_topic() {
    let site = Site::new();
    let node = site.start("old", &["milena.backup.interval.ms=60000"]);
    node.done(&words(TIERED));
    put(&node, "t", 0..3);
    node.done(&words(BACKUP));
    put(&node, "t", 3..6);
    assert_eq!(node.stop(), Some(0));
    let new = site.standby();
    new.done(&words(&site.restore("")));
    assert_eq!(read(&new, "t"), lines(0..6));
}

#[test]
fn a_stop_that_cannot_save_the_last_records_fails() {
    let site = Site::new();
    let node = site.start("old", &[ARCHIVE_ALL]);
    all_done(&node, &[LOCAL, BACKUP]);
    fs::write(site.path("bucket/milena/archive"), "not a directory").expect("written");
    put(&node, "t", 0..3);
    assert_eq!(node.stop(), Some(1));
}

#[test]
fn an_empty_namesake_does_not_pass_for_the_deleted_topic() {
    let site = Site::new();
    let node = site.start("old", &[ARCHIVE_ALL]);
    node.done(&words(LOCAL));
    put(&node, "t", 0..5);
    let id = node.answer(&words("topic describe t"))[0]["id"].take();
    let by_id = format!("--topic={}", id.as_str().expect("a string"));
    all_done(&node, &[BACKUP, "topic delete t", LOCAL, BACKUP]);
    node.refused(&words(&site.restore("--topic t")), 1, &by_id);
    all_done(&node, &["topic delete t", BACKUP]);
    node.refused(&words(&site.restore("--topic t")), 1, &by_id);
    all_done(&node, &[&site.restore(&by_id), BACKUP]);
    assert_eq!(read(&node, "t"), lines(0..5));
}
