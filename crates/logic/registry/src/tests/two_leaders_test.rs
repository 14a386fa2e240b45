//! Nothing fences a former leader, so it can append what it has decided on a stale state.

use super::*;

/// Appends the records of a stale decision, of which one must be noticed.
fn intrude<R>(topic: &mut Topic, stale: Result<Decision<R>, RegistryError>) -> Anomaly {
    stale.unwrap().records.into_iter().filter_map(|record| topic.append(record)).collect::<Vec<_>>().remove(0)
}

fn undo(topic: &mut Topic, anomaly: Anomaly) {
    let Anomaly::Contradiction { undo, .. } = anomaly else { panic!("{anomaly}") };
    topic.append(undo);
    topic.repair();
    topic.assert_compaction_changes_nothing();
}

#[test]
fn the_second_schema_for_an_id_is_skipped_and_overwritten() {
    for subject in ["a", "b"] {
        let mut topic = Topic::with_leader();
        let stale = topic.decide(subject, &plain(LONG));
        topic.register("a", &plain(INT)).unwrap();
        assert_eq!(intrude(&mut topic, stale), Anomaly::IdTaken { place: name(subject).at(1), id: 1 });
        // This moves the valid record behind the skipped record, so the repair has to come first.
        topic.delete_version("a", 1, Deletion::Soft).unwrap();
        topic.assert_compaction_changes_nothing();
        assert_eq!(&*topic.by_id(1, subject).unwrap().content.text, INT);
        assert_eq!(topic.register(subject, &plain(LONG)).unwrap().1, 2);
    }
}

#[test]
fn a_replaced_version_is_noticed_and_brought_back() {
    let mut topic = Topic::with_leader();
    topic.register("b", &plain(LONG)).unwrap();
    let stale = topic.decide("a", &plain(LONG));
    topic.register("a", &plain(INT)).unwrap();
    let anomaly = intrude(&mut topic, stale);
    undo(&mut topic, anomaly);
    assert_eq!(topic.look_up("a", &plain(INT)), Ok((1, 2)));
}

#[test]
fn other_metadata_for_an_id_is_noticed_and_taken_back() {
    for subject in ["a", "b"] {
        let mut topic = Topic::with_leader();
        let stale = topic.decide(subject, &request(INT, r#""metadata":{}"#));
        topic.register("a", &plain(INT)).unwrap();
        let anomaly = intrude(&mut topic, stale);
        undo(&mut topic, anomaly);
        assert_eq!(topic.by_id(1, subject).unwrap().content, plain(INT).content);
    }
}

#[test]
fn a_late_tombstone_is_noticed_and_taken_back() {
    let mut topic = Topic::with_leader();
    topic.register("a", &plain(INT)).unwrap();
    topic.delete("a", Deletion::Soft).unwrap();
    let stale = topic.registry.decide_delete_subject(&name("a"), Deletion::Permanent);
    topic.delete("a", Deletion::Permanent).unwrap();
    topic.register("a", &plain(LONG)).unwrap();
    let anomaly = intrude(&mut topic, stale);
    undo(&mut topic, anomaly);
    assert_eq!(topic.look_up("a", &plain(LONG)), Ok((1, 2)));
}
