//! Soft and permanent deletions.

use super::Deletion::{Permanent, Soft};
use super::*;

fn two_versions(subject: &str) -> Topic {
    let mut topic = Topic::default();
    topic.register(subject, &plain(INT)).unwrap();
    topic.register(subject, &plain(LONG)).unwrap();
    topic
}

#[test]
fn a_version_is_first_hidden_and_then_removed() {
    let mut topic = two_versions("a");
    assert_eq!(topic.delete_version("b", 1, Soft), Err(40401));
    assert_eq!(topic.delete_version("a", 3, Soft), Err(40402));
    assert_eq!(topic.delete_version("a", 2, Permanent), Err(40407));
    assert_eq!(topic.delete_version("a", -1, Soft), Ok(2));
    assert_eq!(topic.delete_version("a", 2, Soft), Err(40406));
    assert_eq!((topic.get("a", 2), topic.look_up("a", &plain(LONG))), (Err(40402), Err(40403)));
    assert!(topic.registry.look_up(&name("a"), &plain(LONG), Normalize::Always, Deleted::Included).is_ok());
    assert!(topic.by_id(2, "").unwrap().deleted);
    assert_eq!(topic.registry.versions(&name("a"), Deleted::Only), Ok(vec![2]));
    assert_eq!(topic.registry.signed_versions(&name("a"), Deleted::Hidden), Ok(vec![1, -2]));
    assert_eq!(topic.delete_version("a", 2, Permanent), Ok(2));
    assert_eq!(topic.by_id(2, ""), Err(40403));
}

#[test]
fn a_removed_subject_loses_its_settings_and_starts_at_version_one_with_a_new_id() {
    let mut topic = two_versions("a");
    topic.configure("a", "{}").unwrap();
    topic.set_mode("a", Mode::ReadWrite).unwrap();
    assert_eq!(topic.delete("a", Permanent), Err(40405));
    assert_eq!(topic.delete("a", Soft), Ok(vec![1, 2]));
    assert_eq!(topic.delete("a", Soft), Err(40404));
    assert_eq!(topic.get("a", 1), Err(40401));
    assert_eq!(topic.delete("a", Permanent), Ok(vec![1, 2]));
    assert_eq!(topic.delete("a", Permanent), Err(40401));
    assert_eq!(code(topic.registry.config(&name("a"), Fallback::None)), Err(40408));
    assert_eq!(code(topic.registry.mode(&name("a"), Fallback::None)), Err(40409));
    assert_eq!(topic.fully_compacted().register("a", &plain(STRING)), Ok((1, 3)));
}

#[test]
fn a_soft_deleted_schema_returns_with_its_id_as_the_next_version() {
    let mut topic = two_versions("a");
    topic.delete("a", Soft).unwrap();
    assert_eq!(topic.register("a", &plain(INT)), Ok((3, 1)));
    assert_eq!(topic.registry.signed_versions(&name("a"), Deleted::Hidden), Ok(vec![-2, 3]));
}

#[test]
fn a_second_deletion_of_a_subject_covers_the_first() {
    let mut topic = Topic::default();
    for version in [5, 2] {
        topic.store("a", version, 1, &plain(INT));
        assert_eq!(topic.delete("a", Soft), Ok(vec![version]));
    }
    topic.assert_compaction_changes_nothing();
}

#[test]
fn only_an_empty_context_is_deleted_and_its_ids_stay_used() {
    let mut topic = two_versions(":.lab:a");
    let lab = Subject::of_context("lab").unwrap();
    topic.delete(":.lab:a", Soft).unwrap();
    assert_eq!(code(topic.registry.decide_delete_context(&lab)), Err(42211));
    topic.delete(":.lab:a", Permanent).unwrap();
    assert_eq!(topic.registry.contexts(".l"), [".lab"]);
    topic.commit(topic.registry.decide_delete_context(&lab)).unwrap();
    assert_eq!(topic.registry.contexts(""), ["."]);
    assert_eq!(topic.fully_compacted().register(":.lab:b", &plain(INT)), Ok((1, 3)));
}

#[test]
fn the_highest_id_is_written_again_after_an_empty_end_marker() {
    let mut topic = two_versions("a");
    topic.delete("a", Soft).unwrap();
    topic.delete("a", Permanent).unwrap();
    topic.load(r#"{"keytype":"NOOP","magic":0} -"#);
    topic.repair();
    topic.assert_compaction_changes_nothing();
}
