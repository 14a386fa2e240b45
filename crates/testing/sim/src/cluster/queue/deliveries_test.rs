//! Each invariant fails for a history that breaks it, and not for the nearest one that does not.

use std::time::Duration;

use types::Uuid;

use super::DELIVERIES_MAX;
use super::deliveries::{Deliveries, Delivery, RecordId, Verdict};
use crate::invariants::Violation;

const RECORD: RecordId = ((Uuid::ZERO, 0), 7);

fn delivery(member: &str, count: i16, epoch: i32, at: u64) -> Delivery {
    let (asked_at, got_at) = (Duration::from_secs(at), Duration::from_secs(at + 1));
    let (value, member) = (Some("job".to_owned()), member.to_owned());
    Delivery { record: RECORD, value, member, count, epoch: Some(epoch), asked_at, got_at }
}

#[track_caller]
fn check(result: Result<(), Violation>, expected: Option<&str>) {
    assert_eq!(result.err().map(|it| it.invariant), expected);
}

#[test]
fn a_second_holder_under_one_leader_is_seen() {
    let (mut all, first) = (Deliveries::default(), delivery("a", 1, 0, 0));
    for each in [&first, &delivery("b", 1, 1, 2), &delivery("c", 2, 0, 6)] {
        check(all.got(each), None);
    }
    check(all.held(&first, Duration::from_secs(5)), None);
    check(all.held(&first, Duration::from_secs(9)), Some("a_record_has_one_holder"));
}

#[test]
fn deliveries_that_must_not_be_are_seen() {
    let mut all = Deliveries::default();
    check(all.got(&delivery("a", DELIVERIES_MAX + 1, 1, 0)), Some("deliveries_keep_their_limit"));
    all.confirmed(RECORD, Duration::from_secs(5), 1);
    check(all.got(&delivery("a", 1, 1, 4)), None);
    check(all.got(&delivery("a", 1, 0, 6)), None);
    check(all.got(&delivery("a", 1, 2, 6)), Some("accepted_records_stay_away"));
    for (start, expected) in [(7, None), (8, Some("resets_take_effect"))] {
        check(Deliveries::after_reset([(RECORD.0, start)].into()).got(&delivery("a", 1, 2, 6)), expected);
    }
}

#[test]
fn a_record_without_an_end_and_a_letter_without_a_reason_are_seen() {
    let mut all = Deliveries::default();
    check(all.letter(RECORD, DELIVERIES_MAX, None), None);
    check(all.letter(RECORD, 1, None), Some("dead_letters_have_a_reason"));
    all.says(&delivery("a", 1, 0, 0), Verdict::Reject);
    check(all.has_ended("job"), Some("every_record_comes_to_an_end"));
    check(all.letter(RECORD, 1, Some("job".to_owned())), None);
    check(all.has_ended("job"), None);
}
