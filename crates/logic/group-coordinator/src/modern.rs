//! Groups of protocols that are not served yet: share (KIP-932), streams (KIP-1071).
//!
//! Their records are kept, so that none is mistaken for a classic group and none is lost. An empty group may be
//! deleted, or be replaced by a classic group of the same name, as with Kafka.

use std::collections::BTreeSet;

use bytes::Bytes;
use coordinator::CoordinatorRecord;

use crate::GroupError;
use crate::records::{ModernPart, RecordType};

/// The protocol of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ModernKind {
    /// Consumers that share partitions.
    Share,
    /// Kafka Streams.
    Streams,
}

impl ModernKind {
    /// As ListGroups writes it, for the type of the group and for its protocol.
    pub fn name(self) -> &'static str {
        match self {
            Self::Share => "share",
            Self::Streams => "streams",
        }
    }
}

/// A group, as far as its records show without being decoded.
#[derive(Clone, Debug)]
pub struct ModernGroup {
    kind: ModernKind,
    /// Keys of the existing records.
    keys: BTreeSet<Bytes>,
    members: usize,
}

impl ModernGroup {
    pub(crate) fn new(kind: ModernKind) -> Self {
        Self { kind, keys: BTreeSet::new(), members: 0 }
    }

    /// Its protocol.
    pub fn kind(&self) -> ModernKind {
        self.kind
    }

    /// How many members it has.
    pub fn member_count(&self) -> usize {
        self.members
    }

    /// Whether it has no members.
    pub fn is_empty(&self) -> bool {
        self.members == 0
    }

    /// As ListGroups writes it. With members, the state depends on rules that are not served.
    pub fn state_name(&self) -> &'static str {
        if self.is_empty() { "Empty" } else { "Unknown" }
    }

    /// Whether a classic group may replace it.
    pub(crate) fn may_be_replaced_by_classic(&self) -> bool {
        self.is_empty() && self.kind != ModernKind::Share
    }

    /// Whether it is deleted when it is empty; share groups stay until they are deleted.
    pub(crate) fn expires(&self) -> bool {
        self.kind != ModernKind::Share
    }

    /// Whether a client may commit. Members cannot be served, so that only clients without an epoch can, if the group
    /// is empty; share groups have no such offsets.
    pub(crate) fn validate_commit(&self, member_epoch: i32) -> Result<(), GroupError> {
        match self.kind {
            ModernKind::Share => Err(GroupError::GroupIdNotFound),
            _ if member_epoch < 0 && self.is_empty() => Ok(()),
            _ => Err(GroupError::UnknownMemberId),
        }
    }

    /// As [`Self::validate_commit`], within a transaction: a client without a member id may commit even if there are
    /// members.
    pub(crate) fn validate_commit_in_transaction(
        &self,
        member_epoch: i32,
        is_anonymous: bool,
    ) -> Result<(), GroupError> {
        match self.validate_commit(member_epoch) {
            Err(GroupError::UnknownMemberId) if is_anonymous => Ok(()),
            valid => valid,
        }
    }

    /// Whether a client may read the offsets. Members cannot be served.
    pub(crate) fn validate_offset_fetch(&self, member: Option<(&str, i32)>) -> Result<(), GroupError> {
        let is_member = member.is_some_and(|(_, epoch)| epoch >= 0);
        match self.kind {
            ModernKind::Share => Err(GroupError::GroupIdNotFound),
            _ if is_member => Err(GroupError::UnknownMemberId),
            _ => Ok(()),
        }
    }

    /// Whether offsets may be deleted: if the group is empty.
    pub(crate) fn validate_offset_delete(&self) -> Result<(), GroupError> {
        match self.kind {
            ModernKind::Share => Err(GroupError::GroupIdNotFound),
            _ if self.is_empty() => Ok(()),
            _ => Err(GroupError::NonEmptyGroup),
        }
    }

    /// Records that the record with `key` exists, or no longer exists.
    pub(crate) fn note(&mut self, key: &Bytes, is_there: bool) {
        let is_changed =
            if is_there { self.keys.insert(Bytes::copy_from_slice(key)) } else { self.keys.remove(key) };
        if is_changed && is_member(key) {
            self.members = if is_there { self.members + 1 } else { self.members - 1 };
        }
    }

    /// Deletes all records of the group. The group's own is last, because Kafka refuses to delete it before the others.
    pub(crate) fn tombstones(&self) -> impl Iterator<Item = CoordinatorRecord> + '_ {
        self.keys.iter().rev().map(|key| CoordinatorRecord { key: key.clone(), value: None })
    }
}

fn is_member(key: &[u8]) -> bool {
    matches!(RecordType::of(key), Ok(RecordType::Modern { part: ModernPart::Member, .. }))
}

#[cfg(test)]
mod tests {
    use coordinator::Shard;
    use types::{Offset, ProducerEpoch, ProducerId};

    use super::*;
    use crate::classic::fixture::{Fixture, heartbeat, id, join, joined, leave, sync};
    use crate::classic::{Heartbeat, JoinGroup};
    use crate::offsets::CommitOffsetsInTransaction;
    use crate::{GroupFilter, GroupReply, GroupRequest};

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
            fixture.answer(GroupRequest::Describe { group_id: group_id.clone() }),
            GroupReply::Describe(Err(GroupError::GroupIdNotFound))
        );
        assert_eq!(
            fixture.answer(GroupRequest::Delete { group_id }),
            GroupReply::Delete(Err(GroupError::NonEmptyGroup))
        );
    }

    #[test]
    fn it_is_listed_as_what_it_is() {
        let mut fixture = with_a_member();
        let of_type = |name: &str| GroupRequest::List(GroupFilter::new(&[], &[name.to_owned()]));
        let GroupReply::List(groups) = fixture.answer(of_type("Streams")) else { panic!() };
        assert_eq!((groups[0].group_type, groups[0].state), ("streams", "Unknown"));
        let listed = fixture.answer(of_type("classic"));
        assert_eq!(listed, GroupReply::List(vec![]));
    }

    #[test]
    fn an_empty_one_makes_room_and_its_records_end_with_the_group_last() {
        let mut fixture = with_a_member();
        for gone in [record(22, "m", false), record(19, "m", false), record(20, "", true)] {
            let written = coordinator::Written { offset: Offset(0), transaction: None };
            fixture.shard.replay(written, &gone).expect("readable");
        }
        let step = fixture.join("a");
        assert_eq!(step.records[..2], [record(20, "", false), record(17, "", false)]);
        assert_eq!(step.records.len(), 3, "and the classic group begins");
        let GroupReply::Describe(Ok(group)) =
            fixture.answer(GroupRequest::Describe { group_id: "g".to_owned() })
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
        let deleted = fixture.ask(GroupRequest::Delete { group_id: "g".to_owned() });
        assert_eq!(deleted.records, [record(11, "", false)]);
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
                assert!(
                    fixture.shard.replay(written, &record(other, "", true)).is_err(),
                    "{number}, {other}"
                );
            }
            if number == 3 {
                fixture.shard.replay(written, &record(6, "", false)).expect("first what it has");
            }
            fixture.shard.replay(written, &record(number, "", false)).expect("its end");
            assert!(fixture.shard.groups().get("g").is_none());
        }
    }
}
