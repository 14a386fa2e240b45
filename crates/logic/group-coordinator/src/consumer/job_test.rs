//! Results of jobs that arrive late: members have left, or the group was loaded again.

use std::collections::BTreeSet;

use coordinator::Token;
use coordinator::runtime::{Effect, Runtime};
use types::{LeaderEpoch, Offset, PartitionIndex};

use super::fixture::Fixture;
use super::{ConsumerHeartbeat, LEAVE_EPOCH};
use crate::assignors::Assignment;
use crate::{GroupError, GroupReply, GroupRequest};

fn epochs(fixture: &Fixture) -> (i32, i32) {
    let described = fixture.shard.describe_consumer("g").expect("it is there");
    (described.group_epoch, described.assignment_epoch)
}

#[test]
fn a_job_of_a_time_before_the_group_was_loaded_is_not_taken_for_one_of_its_number() {
    let mut fixture = Fixture::with_topic("t", 2);
    let early = fixture.pause("a");
    fixture.reload();
    fixture.heartbeat("a");
    assert_eq!(epochs(&fixture), (2, 2));
    fixture.join("b");
    fixture.pass(1_000);
    fixture.reload();
    let current = fixture.pause("b");
    assert_eq!(fixture.send_result(early), Err(GroupError::NotFinished));
    assert_eq!(epochs(&fixture), (3, 2), "the other one is still waited for");
    fixture.finish(current);
    assert_eq!(epochs(&fixture), (3, 3));
}

#[test]
fn who_left_meanwhile_gets_nothing_and_who_came_is_next() {
    let mut fixture = Fixture::with_topic("t", 4);
    fixture.join("a");
    fixture.join("b");
    fixture.pass(1_000);
    let job = fixture.pause("b");
    let leave = ConsumerHeartbeat { member_epoch: LEAVE_EPOCH, ..fixture.request("a") };
    assert!(matches!(fixture.send(leave), Ok(Ok(_))));
    fixture.join("c");
    fixture.finish(job);
    assert_eq!(epochs(&fixture), (5, 3));
    let described = fixture.shard.describe_consumer("g").expect("it is there");
    let targets: Vec<_> = described.members.iter().map(|it| (&*it.member_id, it.target.len())).collect();
    assert_eq!(targets, [("b", 1), ("c", 0)]);
    fixture.pass(1_000);
    for name in ["c", "b", "c", "b"] {
        fixture.heartbeat(name);
    }
    let described = fixture.shard.describe_consumer("g").expect("it is there");
    assert_eq!((described.state, epochs(&fixture)), ("Stable", (5, 5)));
}

#[test]
fn a_member_that_left_while_it_waited_is_told_so() {
    let mut fixture = Fixture::with_topic("t", 1);
    let job = fixture.pause("a");
    let leave = ConsumerHeartbeat { member_epoch: LEAVE_EPOCH, ..fixture.request("a") };
    assert!(matches!(fixture.send(leave), Ok(Ok(_))));
    let answer = fixture.send_result(job);
    assert_eq!(answer, Err(GroupError::UnknownMemberId));
}

#[test]
fn members_receive_the_old_assignment_while_a_job_is_under_way() {
    let mut fixture = Fixture::with_topic("t", 2);
    let job = fixture.pause("a");
    let answer = fixture.send(fixture.request("b"));
    let answer = answer.expect("no second job").expect("it joins");
    assert_eq!((answer.member_epoch, answer.assignment.map(|it| it.len())), (1, Some(0)));
    fixture.finish(job);
    assert_eq!(epochs(&fixture), (3, 2));
}

#[test]
fn a_job_begins_while_the_records_before_it_are_not_committed() {
    let fixture = Fixture::with_topic("t", 2);
    let (join, now) = (fixture.request("a"), fixture.now());
    let mut runtime = Runtime::new(5_000);
    runtime.lead(LeaderEpoch(0));
    let Some(Effect::Load(load)) = runtime.poll_effect() else { panic!("a load") };
    runtime.loaded(load, fixture.shard, Offset(0), now);
    runtime.request(Token(1), GroupRequest::ConsumerHeartbeat(Box::new(join)), now);
    assert!(matches!(runtime.poll_effect(), Some(Effect::Append(_))));
    runtime.appended(Offset(1), now);
    let begun = runtime.poll_effect();
    assert!(matches!(begun, Some(Effect::Reply(Token(1), Ok(GroupReply::Assign(_))))), "{begun:?}");
}

#[test]
fn a_static_member_that_left_while_it_waited_does_not_come_back_to_life() {
    let mut fixture = Fixture::with_topic("t", 2);
    let instance = || Some("i".to_owned());
    let job = fixture.send(ConsumerHeartbeat { group_instance_id: instance(), ..fixture.request("a") });
    let member_epoch = super::LEAVE_STATIC_EPOCH;
    let leave = ConsumerHeartbeat { group_instance_id: instance(), member_epoch, ..fixture.request("a") };
    assert!(matches!(fixture.send(leave), Ok(Ok(_))));
    assert_eq!(fixture.send_result(job.expect_err("a job")), Err(GroupError::NotFinished));
    let next = ConsumerHeartbeat { group_instance_id: instance(), ..fixture.request("b") };
    let answer = fixture.send(next);
    assert!(!matches!(answer, Ok(Err(_))), "{answer:?}");
}

#[test]
fn a_static_member_that_was_not_answered_may_join_again() {
    let mut fixture = Fixture::with_topic("t", 2);
    let join = |fixture: &Fixture| ConsumerHeartbeat {
        group_instance_id: Some("i".to_owned()),
        ..fixture.request("a")
    };
    let lost = join(&fixture);
    fixture.send(lost).expect_err("a job");
    let again = join(&fixture);
    let answer = fixture.send(again);
    assert!(!matches!(answer, Ok(Err(_))), "{answer:?}");
}

#[test]
fn what_a_member_owned_before_its_last_heartbeat_is_not_believed() {
    let mut fixture = Fixture::with_topic("t", 4);
    fixture.join("a");
    fixture.join("b");
    fixture.pass(1_000);
    fixture.heartbeat("a");
    fixture.heartbeat("a");
    fixture.join("c");
    fixture.pass(1_000);
    let lost = fixture.pause("b");
    fixture.heartbeat("b");
    assert_eq!(fixture.send_result(lost), Err(GroupError::NotFinished));
    fixture.heartbeat("c");
    let owned = |name| partitions_of(fixture.request(name).owned);
    assert!(owned("b").is_disjoint(&owned("c")), "{:?} and {:?}", owned("b"), owned("c"));
}

fn partitions_of(owned: Option<Assignment>) -> BTreeSet<PartitionIndex> {
    owned.into_iter().flat_map(|owned| owned.topics).flat_map(|topic| topic.partitions).collect()
}
