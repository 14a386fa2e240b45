use std::collections::BTreeSet;

use coordinator::{Ask, Shard};
use types::{Offset, TopicName};

use super::*;
use crate::consumer::fixture::Fixture;
use crate::{DeleteGroup, GroupError, GroupShard};

fn ask<R: Ask<GroupShard>>(fixture: &mut Fixture, request: R) -> R::Answer {
    R::answer(fixture.ask(request.request()).replies.pop().expect("it is answered at once").1)
}

fn request(member: &str, member_epoch: i32) -> ShareHeartbeat {
    ShareHeartbeat {
        group_id: "g".to_owned(),
        member_id: member.to_owned(),
        member_epoch,
        rack_id: None,
        subscribed_topics: (member_epoch == 0).then(|| BTreeSet::from([TopicName::from("t")])),
        client_id: member.to_owned(),
        client_host: "/127.0.0.1".to_owned(),
    }
}

fn initialized(fixture: &mut Fixture, job: StateInitialization) {
    let initialized = job.start_offsets.into_keys().collect();
    ask(fixture, StateChanged { group_id: "g".to_owned(), initialized, ..StateChanged::default() }).unwrap();
}

/// A group whose member `a` has the three partitions of `t`, and the member's epoch.
fn stable() -> (Fixture, i32) {
    let mut fixture = Fixture::with_topic("t", 3);
    let joined = ask(&mut fixture, request("a", 0)).unwrap();
    assert_eq!(joined.assignment, Some(Partitions::new()), "nothing is assigned before its state is there");
    initialized(&mut fixture, joined.initialize.unwrap());
    fixture.pass(1_000);
    let told = ask(&mut fixture, request("a", joined.member_epoch)).unwrap();
    assert_eq!((told.assignment.unwrap().len(), told.initialize), (3, None));
    (fixture, told.member_epoch)
}

fn describe(fixture: &mut Fixture) -> Result<ShareGroupDescription, GroupError> {
    ask(fixture, DescribeShareGroup("g".to_owned()))
}

#[test]
fn a_loaded_group_goes_on_and_its_sessions_end() {
    let (mut fixture, epoch) = stable();
    let before = describe(&mut fixture);
    fixture.reload();
    assert_eq!(describe(&mut fixture), before);
    let told = ask(&mut fixture, request("a", epoch)).unwrap();
    assert_eq!((told.member_epoch, told.assignment, told.initialize), (epoch, None, None));
    fixture.pass(45_000);
    assert_eq!(describe(&mut fixture).unwrap().state, "Empty");
}

#[test]
fn an_initialization_that_is_lost_is_repeated_in_a_later_epoch() {
    let mut fixture = Fixture::with_topic("t", 3);
    let joined = ask(&mut fixture, request("a", 0)).unwrap();
    assert!(matches!(fixture.why().waits[..], [waits::GroupWait::ShareStateIsMissing { partitions: 3 }]));
    assert_eq!(ask(&mut fixture, request("a", joined.member_epoch)).unwrap().initialize, None);
    fixture.pass(30_000);
    let (first, second) =
        (joined.initialize.unwrap(), ask(&mut fixture, request("a", 0)).unwrap().initialize.unwrap());
    assert!(second.state_epoch > first.state_epoch);
    assert_eq!(second.start_offsets.into_values().collect::<Vec<_>>(), [Offset(-1); 3]);
}

#[test]
fn a_join_that_is_not_written_is_undone() {
    let (mut fixture, _) = stable();
    fixture.reload();
    let before = describe(&mut fixture);
    let (step, now) = (fixture.ask(request("b", 0).request()), fixture.now());
    assert_eq!(fixture.shard.undo(&step.records, now).records, []);
    assert_eq!(describe(&mut fixture), before);
    fixture.pass(45_000);
    assert_eq!(describe(&mut fixture).unwrap().members, []);
}

#[test]
fn a_group_is_deleted_after_its_members_and_its_state() {
    let (mut fixture, _) = stable();
    let all = || DeleteShareOffsets { group_id: "g".to_owned(), topics: None };
    assert_eq!(ask(&mut fixture, all()), Err(GroupError::NonEmptyGroup));
    ask(&mut fixture, request("a", -1)).unwrap();
    let deleted = ask(&mut fixture, all()).unwrap().iter().map(|it| it.topic_id).collect();
    fixture.reload();
    assert_eq!(ask(&mut fixture, DeleteGroup("g".to_owned())), Err(GroupError::HasShareState));
    ask(&mut fixture, StateChanged { group_id: "g".to_owned(), deleted, ..StateChanged::default() }).unwrap();
    assert_eq!(ask(&mut fixture, DeleteGroup("g".to_owned())), Ok(()));
    fixture.reload();
    assert_eq!(describe(&mut fixture), Err(GroupError::GroupIdNotFound));
}
