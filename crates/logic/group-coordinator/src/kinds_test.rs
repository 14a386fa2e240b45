//! Groups of different kinds that compete for one name.

use coordinator::Shard;
use types::{Offset, ProducerEpoch, ProducerId};

use crate::GroupError;
use crate::classic::fixture::{Fixture, heartbeat, id, join, joined, leave, sync};
use crate::classic::{Heartbeat, JoinGroup};
use crate::offsets::CommitOffsetsInTransaction;
use crate::{DeleteGroup, DescribeGroup, GroupFilter, GroupReply, GroupRequest};
use bytes::Bytes;
use coordinator::CoordinatorRecord;

/// A record of the group `g`, of the type with this number, and of this member if it is about one.
fn record(number: u8, member: &str, is_there: bool) -> CoordinatorRecord {
    let length = (!member.is_empty()).then_some([0, member.len() as u8]);
    let member = [length.as_ref().map_or(&[][..], |length| length), member.as_bytes()].concat();
    let key = [&[0, number, 0, 1, b'g'], &member[..]].concat();
    // Version 0, and ones: strings and arrays that are empty, and tags that are unknown.
    let value = || [&[0, 0][..], &[1; 40]].concat().into();
    CoordinatorRecord { key: key.into(), value: is_there.then(value) }
}

fn fixture(records: &[CoordinatorRecord]) -> Fixture {
    let mut fixture = Fixture::new();
    for record in records {
        let written = coordinator::Written { offset: Offset(0), transaction: None };
        fixture.shard.replay(written, record).expect("readable");
    }
    fixture
}

fn with_a_member() -> Fixture {
    fixture(&[record(17, "", true), record(19, "m", true), record(22, "m", true)])
}

#[test]
fn a_streams_group_with_members_is_not_taken_for_a_classic_one() {
    let mut fixture = with_a_member();
    let refusal = joined(fixture.answer(GroupRequest::Join(join("a"))));
    assert_eq!(refusal.error, Some(GroupError::InconsistentGroupProtocol));
    let unknown = GroupError::UnknownMemberId;
    let heartbeat = Heartbeat { member_id: "m".to_owned(), ..heartbeat("a", 1) };
    assert_eq!(fixture.answer(GroupRequest::Heartbeat(heartbeat)), GroupReply::Heartbeat(Err(unknown)));
    assert_eq!(fixture.answer(GroupRequest::Sync(sync("a", 1, &[]))), GroupReply::Sync(Err(unknown)));
    let GroupReply::Leave(Ok(left)) = fixture.answer(GroupRequest::Leave(leave("a"))) else { panic!() };
    assert_eq!(left[0].error, Some(unknown));
    let group_id = "g".to_owned();
    assert_eq!(
        fixture.answer(GroupRequest::Describe(DescribeGroup(group_id.clone()))),
        GroupReply::Describe(Err(GroupError::GroupIdNotFound))
    );
    assert_eq!(
        fixture.answer(GroupRequest::Delete(DeleteGroup(group_id))),
        GroupReply::Delete(Err(GroupError::NonEmptyGroup))
    );
}

#[test]
fn it_is_listed_as_what_it_is() {
    let mut fixture = with_a_member();
    let of_type = |name: &str| GroupRequest::List(GroupFilter::new(&[], &[name.to_owned()]));
    let GroupReply::List(groups) = fixture.answer(of_type("Streams")) else { panic!() };
    assert_eq!((groups[0].group_type, groups[0].state), ("streams", "NotReady"));
    let listed = fixture.answer(of_type("classic"));
    assert_eq!(listed, GroupReply::List(vec![]));
}

#[test]
fn an_empty_one_makes_room_for_a_classic_group() {
    let mut fixture = with_a_member();
    for gone in [record(22, "m", false), record(19, "m", false), record(20, "", true)] {
        let written = coordinator::Written { offset: Offset(0), transaction: None };
        fixture.shard.replay(written, &gone).expect("readable");
    }
    let step = fixture.join("a");
    assert_eq!(step.records[..3], [20, 17, 23].map(|number| record(number, "", false)));
    assert_eq!(step.records.len(), 4, "and the classic group begins");
    let GroupReply::Describe(Ok(group)) =
        fixture.answer(GroupRequest::Describe(DescribeGroup("g".to_owned())))
    else {
        panic!()
    };
    assert_eq!(group.state, "PreparingRebalance");
}

#[test]
fn a_member_id_from_before_does_not_make_a_classic_group_of_an_empty_one() {
    let mut fixture = fixture(&[record(17, "", true)]);
    let request = JoinGroup { member_id: id("a"), ..join("a") };
    let step = fixture.ask(GroupRequest::Join(request));
    assert_eq!(step.records, []);
    let (_, reply) = step.replies.into_iter().next().expect("an answer");
    assert_eq!(joined(reply).error, Some(GroupError::UnknownMemberId));
}

#[test]
fn a_share_group_keeps_its_name_even_when_it_is_empty() {
    let mut fixture = fixture(&[record(11, "", true)]);
    let refusal = joined(fixture.answer(GroupRequest::Join(join("a"))));
    assert_eq!(refusal.error, Some(GroupError::InconsistentGroupProtocol));
    assert_eq!(fixture.pass(600_000).records, []);
    let deleted = fixture.ask(GroupRequest::Delete(DeleteGroup("g".to_owned())));
    assert_eq!(deleted.records, [12, 15, 11].map(|number| record(number, "", false)));
}

#[test]
fn a_transaction_commits_no_offsets_of_a_share_group() {
    let commit = || {
        GroupRequest::CommitOffsetsInTransaction(CommitOffsetsInTransaction {
            producer: (ProducerId(7), ProducerEpoch(0)),
            group_id: "g".to_owned(),
            member_id: String::new(),
            group_instance_id: None,
            generation_or_member_epoch: -1,
            knows_member_epochs: false,
            offsets: Vec::new(),
        })
    };
    let refused = GroupReply::CommitOffsetsInTransaction(Err(GroupError::GroupIdNotFound));
    assert_eq!(fixture(&[record(11, "", true)]).answer(commit()), refused);
    assert_eq!(with_a_member().answer(commit()), GroupReply::CommitOffsetsInTransaction(Ok(Vec::new())));
}

#[test]
fn a_name_passes_to_another_protocol_only_when_the_group_has_ended() {
    let written = coordinator::Written { offset: Offset(0), transaction: None };
    let mut fixture = Fixture::stable(&["a"]);
    for number in [3, 11, 17] {
        for is_there in [true, false] {
            assert!(fixture.shard.replay(written, &record(number, "", is_there)).is_err(), "{number}");
        }
    }
    let key = Bytes::from_static(&[0, 2, 0, 1, b'g']);
    fixture.shard.replay(written, &CoordinatorRecord { key, value: None }).expect("its end");
    for (number, others) in [(3, [11, 17]), (11, [3, 17]), (17, [3, 11])] {
        fixture.shard.replay(written, &record(number, "", true)).expect("nobody has the name");
        for other in others {
            assert!(fixture.shard.replay(written, &record(other, "", true)).is_err(), "{number}, {other}");
        }
        if number == 3 {
            fixture.shard.replay(written, &record(6, "", false)).expect("first what it has");
        }
        fixture.shard.replay(written, &record(number, "", false)).expect("its end");
        assert!(fixture.shard.groups().get("g").is_none());
    }
}
