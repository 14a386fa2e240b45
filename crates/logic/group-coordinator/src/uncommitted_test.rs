//! What read-only requests see of uncommitted changes, and what is left of changes whose append failed.

use coordinator::{Shard, Step, Token};
use types::{LeaderEpoch, Offset, ProducerEpoch, ProducerId, TopicPartition};

use crate::classic::fixture::{Fixture, SETTINGS, at, heartbeat, id, sync};
use crate::consumer::ConsumerGroupDescription;
use crate::consumer::fixture::Fixture as ConsumerCast;
use crate::offsets::{CommitOffset, CommitOffsets, CommitOffsetsInTransaction, FetchOffsets};
use crate::{DeleteGroup, DescribeConsumerGroup, GroupError, GroupReply, GroupRequest, GroupShard};

const PRODUCER: (ProducerId, ProducerEpoch) = (ProducerId(7), ProducerEpoch(0));

fn loaded() -> GroupShard {
    let mut shard = GroupShard::new(SETTINGS);
    assert_eq!(shard.loaded(LeaderEpoch(0), at(0)), Step::default());
    shard
}

fn offset(offset: i64) -> CommitOffset {
    CommitOffset {
        partition: TopicPartition::new("t", 0),
        topic_id: None,
        offset: Offset(offset),
        leader_epoch: None,
        metadata: String::new(),
    }
}

fn commit(group_id: &str, committed: i64) -> GroupRequest {
    GroupRequest::CommitOffsets(CommitOffsets {
        group_id: group_id.to_owned(),
        member_id: String::new(),
        group_instance_id: None,
        generation_or_member_epoch: -1,
        knows_member_epochs: true,
        retention_ms: None,
        offsets: vec![offset(committed)],
    })
}

fn fetch(require_stable: bool) -> GroupRequest {
    let (group_id, partitions) = ("g".to_owned(), None);
    GroupRequest::FetchOffsets(FetchOffsets { group_id, member: None, partitions, require_stable })
}

/// The offsets in a reply, and −1 for one that a transaction may change.
fn told(reply: Option<GroupReply>) -> Vec<i64> {
    let Some(GroupReply::FetchOffsets(Ok(fetched))) = reply else { panic!("not fetched: {reply:?}") };
    let offset = |committed: Result<Option<crate::offsets::CommittedOffset>, GroupError>| match committed {
        Ok(committed) => committed.expect("all that are told are committed").offset.0,
        Err(_unstable) => -1,
    };
    fetched.into_iter().map(|fetched| offset(fetched.committed)).collect()
}

fn committed(shard: &GroupShard) -> Vec<i64> {
    told(shard.read_committed(&fetch(false), at(0)))
}

fn as_it_stands(shard: &mut GroupShard, require_stable: bool) -> Vec<i64> {
    told(shard.handle(Token(9), fetch(require_stable), at(0)).replies.pop().map(|(_, reply)| reply))
}

fn ask(shard: &mut GroupShard, request: GroupRequest) -> Step<GroupReply> {
    shard.handle(Token(1), request, at(0))
}

#[test]
fn a_reader_sees_an_offset_when_it_is_committed() {
    let mut shard = loaded();
    for end in 1..=3 {
        assert_eq!(ask(&mut shard, commit("g", 10 * end)).records.len(), 1);
        shard.appended(Offset(end));
    }
    assert_eq!(committed(&shard), [0; 0], "the group does not exist yet");
    for end in 1..=3 {
        shard.committed(Offset(end));
        assert_eq!(committed(&shard), [10 * end]);
    }
    assert_eq!(shard.read_committed(&fetch(true), at(0)), None, "who wants it stable waits");
    let deleted = ask(&mut shard, GroupRequest::Delete(DeleteGroup("g".to_owned())));
    shard.appended(Offset(3 + deleted.records.len() as i64));
    assert_eq!(committed(&shard), [30]);
    shard.committed(Offset(9));
    assert_eq!(committed(&shard), [0; 0]);
}

#[test]
fn a_commit_or_a_deletion_that_the_log_does_not_take_never_was() {
    let mut shard = loaded();
    let _ = ask(&mut shard, commit("g", 5));
    shard.appended(Offset(1));
    let delete = GroupRequest::Delete(DeleteGroup("g".to_owned()));
    for request in [commit("g", 6), commit("new", 1), delete] {
        let records = ask(&mut shard, request).records;
        assert_eq!(shard.undo(&records, at(0)), Step::default());
        assert_eq!(as_it_stands(&mut shard, true), [5]);
        assert_eq!(shard.groups().ids(), ["g".into()]);
    }
}

#[test]
fn a_transaction_whose_marker_the_log_does_not_take_is_still_to_be_decided() {
    for is_committed in [true, false] {
        let mut shard = loaded();
        let _ = ask(&mut shard, commit("g", 5));
        shard.appended(Offset(1));
        let request = CommitOffsetsInTransaction {
            producer: PRODUCER,
            group_id: "g".to_owned(),
            member_id: String::new(),
            group_instance_id: None,
            generation_or_member_epoch: -1,
            knows_member_epochs: false,
            offsets: vec![offset(6)],
        };
        let _ = ask(&mut shard, GroupRequest::CommitOffsetsInTransaction(request));
        shard.appended(Offset(2));
        shard.replay_end_of_transaction(PRODUCER, is_committed);
        assert_eq!(shard.undo(&[], at(0)), Step::default());
        assert_eq!((as_it_stands(&mut shard, false), as_it_stands(&mut shard, true)), (vec![5], vec![-1]));
        shard.replay_end_of_transaction(PRODUCER, true);
        assert_eq!(as_it_stands(&mut shard, true), [6]);
    }
}

#[test]
fn members_of_a_classic_group_join_anew_where_the_log_does_not_take_their_assignment() {
    let mut fixture = Fixture::generation_of(&["a", "b"]);
    assert_eq!(fixture.ask(GroupRequest::Sync(sync("b", 1, &[]))).replies, []);
    let step = fixture.ask(GroupRequest::Sync(sync("a", 1, &[("a", "0"), ("b", "1")])));
    assert_eq!((step.records.len(), step.replies.len()), (1, 2));
    assert_eq!(fixture.shard.undo(&step.records, at(fixture.now_ms)).records, []);
    for name in ["a", "b"] {
        let told = fixture.answer(GroupRequest::Heartbeat(heartbeat(name, 1)));
        assert_eq!(told, GroupReply::Heartbeat(Err(GroupError::RebalanceInProgress)), "{}", id(name));
    }
}

#[test]
fn a_consumer_group_is_described_as_committed_and_is_as_before_where_the_log_does_not_take_a_member() {
    let mut fixture = ConsumerCast::with_topic("t", 4);
    fixture.reload();
    let describe = GroupRequest::ConsumerDescribe(DescribeConsumerGroup("g".to_owned()));
    let committed = |fixture: &ConsumerCast| match fixture.shard.read_committed(&describe, at(0)) {
        Some(GroupReply::ConsumerDescribe(described)) => described,
        other => panic!("not described: {other:?}"),
    };
    fixture.join("a");
    fixture.shard.appended(Offset(1));
    assert_eq!(committed(&fixture), Err(GroupError::GroupIdNotFound));
    fixture.shard.committed(Offset(1));
    let one: ConsumerGroupDescription = committed(&fixture).expect("it is there");
    assert_eq!(one.members.len(), 1);

    let joining = GroupRequest::ConsumerHeartbeat(Box::new(fixture.request("b")));
    let step = fixture.ask(joining);
    assert!(!step.records.is_empty());
    assert_eq!(fixture.shard.describe_consumer("g").map(|group| group.members.len()), Some(2));
    assert_eq!(committed(&fixture).as_ref(), Ok(&one));
    let undone = fixture.shard.undo(&step.records, at(0));
    assert_eq!((undone, fixture.shard.describe_consumer("g")), (Step::default(), Some(one)));
}
