//! A migrated topic can have two schemas for one id, and records that only the other registry can read.

use super::*;

const MIGRATED: &str = r#"
{"keytype":"SCHEMA","subject":"a","version":1,"magic":1} {"id":1,"schema":"\"int\""}
{"keytype":"SCHEMA","subject":"b","version":1,"magic":1} {"id":1,"schema":"\"long\""}
{"keytype":"SCHEMA","subject":"b","version":2,"magic":1} {"id":2,"schema":{}}"#;

const FOREIGN_MARKER: &str = r#"{"keytype":"NOOP","magic":0} -"#;

fn migrated(mut topic: Topic) -> Topic {
    assert_eq!(topic.load(MIGRATED).len(), 2);
    topic.elect();
    topic
}

fn assert_survives(topic: &Topic, lines: &str) {
    let log = topic.fully_compacted().log;
    assert!(records(lines).iter().all(|record| log.iter().any(|(kept, _)| kept == record)));
}

#[test]
fn skipped_records_of_another_registry_outlive_elections_and_registrations() {
    let mut moved_back = Topic::with_leader();
    moved_back.load(FOREIGN_MARKER);
    for before in [Topic::default(), moved_back] {
        let mut topic = migrated(before);
        assert_eq!(
            topic.register("b", &plain(INT)),
            Ok((3, 3)),
            "neither their places nor their ids are used"
        );
        topic = topic.fully_compacted();
        topic.elect();
        assert_eq!(topic.registry.conflicts(), [&name("b").at(1), &name("b").at(2)]);
        assert_survives(&topic, MIGRATED);
    }
}

#[test]
fn the_holder_of_a_contested_id_stays_until_the_conflict_is_discarded() {
    let mut topic = migrated(Topic::default());
    assert_eq!(topic.delete_version("a", 1, Deletion::Soft), Err(42205));
    topic.delete("a", Deletion::Soft).unwrap();
    assert_eq!(topic.delete("a", Deletion::Permanent), Err(42205));
    topic.set_mode("b", Mode::Import).unwrap();
    assert_eq!(topic.register("b", &imported(LONG, 1, 7)), Err(42205));
    assert_eq!(topic.register("b", &imported(INT, 7, 1)), Err(42205));

    topic.commit(topic.registry.decide_discard_conflict(&name("b").at(1))).unwrap();
    assert_eq!(topic.registry.conflicts(), [&name("b").at(2)]);
    assert_eq!(topic.register("b", &imported(LONG, 1, 7)), Ok((1, 7)));
    assert_eq!(topic.delete("a", Deletion::Permanent), Ok(vec![1]));
    topic.assert_compaction_changes_nothing();
}

#[test]
fn a_repair_spares_a_skipped_record_at_the_place_of_a_cleared_version() {
    let mut topic = Topic::default();
    topic.load(
        r#"{"keytype":"SCHEMA","subject":"b","version":1,"magic":1} {"id":9,"schema":"x","deleted":true}"#,
    );
    topic.load(MIGRATED);
    topic.load(r#"{"keytype":"CLEAR_SUBJECT","subject":"b","magic":0} {}"#);
    topic.elect();
    assert_survives(&topic, MIGRATED);
}

#[test]
fn the_leader_goes_on_repairing_after_the_marker_of_another_registry() {
    let mut topic = Topic::with_leader();
    let stale = topic.decide("a", &plain(LONG)).unwrap().records.remove(0);
    topic.load(FOREIGN_MARKER);
    topic.register("a", &plain(INT)).unwrap();
    topic.append(stale).unwrap();
    topic.elect();
    assert_eq!(topic.fully_compacted().look_up("a", &plain(INT)), Ok((1, 1)));
}
