//! Which keys and values a broker accepts.

use std::cell::Cell;

use config::SubjectStrategy;
use schemas::payload::SchemaId;

use super::*;
use crate::validation::{IdCheck, SchemaIds, Subjects};

fn ids_of(topic: &Topic) -> SchemaIds {
    let mut ids = SchemaIds::default();
    topic.log.iter().for_each(|(record, _)| ids.replay(&record.key, record.value.as_deref()));
    ids
}

/// The ids below 10 that the values of the topic `t` may have.
fn accepted(topic: &Topic, strategy: SubjectStrategy) -> Vec<u8> {
    let (ids, mut values) = (ids_of(topic), IdCheck::of_values("t", strategy));
    let passes = |id: &u8| values.check(None, Some(&[0, 0, 0, 0, *id]), &|id, of| ids.has(id, of)).is_ok();
    (0..10).filter(passes).collect()
}

#[test]
fn each_strategy_has_its_subjects_in_every_context() {
    let mut topic = Topic::default();
    let subjects = ["t-value", "t-shop.Order", "shop.Order", "tt-value", ":.a:t-value", ":.b:t-X", ":.b:X"];
    subjects.into_iter().zip(1..).for_each(|(subject, id)| topic.store(subject, 1, id, &plain(INT)));
    topic.store("earlier", 1, 1, &plain(INT));
    assert_eq!(accepted(&topic, SubjectStrategy::Topic), [1, 5]);
    assert_eq!(accepted(&topic, SubjectStrategy::TopicRecord), [1, 2, 5, 6]);
    assert_eq!(accepted(&topic, SubjectStrategy::Record), [1, 2, 3, 4, 5, 6, 7]);
    topic.configure("t-value", r#"{"alias":"shop.Order"}"#).unwrap();
    assert_eq!(accepted(&topic, SubjectStrategy::Topic), [3]);
}

#[test]
fn an_id_counts_until_it_is_deleted_permanently() {
    let mut topic = Topic::with_leader();
    topic.register("t-value", &plain(INT)).unwrap();
    topic.register("t-value", &plain(LONG)).unwrap();
    topic.delete_version("t-value", 1, Deletion::Soft).unwrap();
    assert_eq!(accepted(&topic, SubjectStrategy::Topic), [1, 2]);
    topic.delete_version("t-value", 1, Deletion::Permanent).unwrap();
    assert_eq!(accepted(&topic, SubjectStrategy::Topic), [2]);
    assert_eq!(accepted(&topic.fully_compacted(), SubjectStrategy::Topic), [2]);
}

#[test]
fn a_conflict_of_ids_is_seen_although_no_text_is_kept() {
    let mut topic = Topic::default();
    topic.store("other", 1, 1, &plain(r#""the first text""#));
    topic.store("t-value", 1, 2, &plain(INT));
    let second = Version::new(name("t-value").at(2), 1, plain(LONG).content);
    assert!(matches!(topic.append(Record::version(&second)), Some(Anomaly::IdTaken { .. })));
    assert_eq!(accepted(&topic, SubjectStrategy::Topic), [2]);
    assert!(!format!("{:?}", ids_of(&topic)).contains("the first text"));
}

#[test]
fn a_header_takes_precedence_and_a_refusal_says_why() {
    let mut topic = Topic::default();
    let schema = request(INT, r#""metadata":{"properties":{"a":"b"}}"#);
    topic.store("t-key", 1, 1, &schema);
    topic.store("t-value", 1, 2, &plain(LONG));
    let (ids, mut keys) = (ids_of(&topic), IdCheck::of_keys("t", SubjectStrategy::Topic));
    let mut check = |header: Option<&[u8]>, bytes: Option<&[u8]>| {
        let verdict = keys.check(header, bytes, &|id, of| ids.has(id, of));
        verdict.map_or_else(|violation| violation.to_string(), |()| "passes".to_owned())
    };
    let guid = |schema: &SchemaRequest| [&[1][..], &schema.content.guid().0].concat();
    assert_eq!(check(Some(b"noise"), None), "passes");
    assert_eq!(check(Some(&guid(&schema)), Some(b"")), "passes");
    assert_eq!(check(None, Some(&guid(&schema))), "passes");
    assert!(
        check(Some(&guid(&plain(LONG))), Some(&[0, 0, 0, 0, 1])).starts_with("the key has the schema GUID ")
    );
    assert!(check(Some(b"x"), Some(&[0, 0, 0, 0, 1])).starts_with("the header __key_schema_id has no "));
    assert_eq!(check(None, Some(b"")), "the key has no schema id: there are too few bytes");
    assert_eq!(
        check(None, Some(&[0, 0, 0, 0, 2])),
        "the key has the schema id 2, which is not registered under the subject t-key"
    );
}

#[test]
fn an_accepted_id_is_looked_up_once_for_a_batch() {
    let (mut values, look_ups) = (IdCheck::of_values("t", SubjectStrategy::Topic), Cell::new(0));
    let is_registered = |_: SchemaId, _: &Subjects| {
        look_ups.set(look_ups.get() + 1);
        true
    };
    for id in [1, 2, 3, 1, 2, 3] {
        values.check(None, Some(&[0, 0, 0, 0, id]), &is_registered).unwrap();
    }
    assert_eq!(look_ups.get(), 3);
}
