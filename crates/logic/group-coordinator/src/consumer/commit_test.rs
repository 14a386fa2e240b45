//! What members of a consumer group may commit in a transaction.

use types::{Offset, ProducerEpoch, ProducerId, TopicPartition};

use super::fixture::Fixture;
use crate::offsets::{CommitOffset, CommitOffsetsInTransaction};
use crate::{GroupError, GroupReply, GroupRequest};

/// Commits an offset of `t-0` in a transaction, as this member in this epoch.
fn commit(fixture: &mut Fixture, member_id: &str, epoch: i32) -> Result<(), GroupError> {
    commit_at(fixture, "g", member_id, epoch, false)
}

fn commit_at(
    fixture: &mut Fixture,
    group_id: &str,
    member_id: &str,
    epoch: i32,
    knows_member_epochs: bool,
) -> Result<(), GroupError> {
    let offset = CommitOffset {
        partition: TopicPartition::new("t", 0),
        topic_id: None,
        offset: Offset(1),
        leader_epoch: None,
        metadata: String::new(),
    };
    let request = CommitOffsetsInTransaction {
        producer: (ProducerId(7), ProducerEpoch(0)),
        group_id: group_id.to_owned(),
        member_id: member_id.to_owned(),
        group_instance_id: None,
        generation_or_member_epoch: epoch,
        knows_member_epochs,
        offsets: vec![offset],
    };
    let mut step = fixture.ask(GroupRequest::CommitOffsetsInTransaction(request));
    match step.replies.pop() {
        Some((_, GroupReply::CommitOffsetsInTransaction(told))) => told.map(drop),
        other => panic!("no answer to a commit: {other:?}"),
    }
}

#[test]
fn newer_producers_get_the_errors_of_consumer_groups() {
    let mut fixture = Fixture::with_topic("t", 1);
    fixture.join("a");
    let epoch = fixture.request("a").member_epoch;
    assert_eq!(commit_at(&mut fixture, "g", "a", epoch, true), Ok(()));
    assert_eq!(commit_at(&mut fixture, "g", "a", epoch + 1, true), Err(GroupError::StaleMemberEpoch));
    assert_eq!(commit_at(&mut fixture, "other", "a", epoch, true), Err(GroupError::GroupIdNotFound));
}

/// Older producers only know this error: STALE_MEMBER_EPOCH would be fatal for them.
#[test]
fn another_epoch_is_an_illegal_generation_in_a_transaction() {
    let mut fixture = Fixture::with_topic("t", 1);
    fixture.join("a");
    let epoch = fixture.request("a").member_epoch;
    assert_eq!(commit(&mut fixture, "a", epoch), Ok(()));
    for other in [epoch - 1, epoch + 1] {
        assert_eq!(commit(&mut fixture, "a", other), Err(GroupError::IllegalGeneration), "{other}");
    }
}

#[test]
fn a_client_without_member_id_may_commit_in_a_transaction_without_an_epoch() {
    let mut fixture = Fixture::with_topic("t", 1);
    fixture.join("a");
    assert_eq!(commit(&mut fixture, "", -1), Ok(()));
    assert_eq!(commit(&mut fixture, "", -2), Err(GroupError::UnknownMemberId));
}
