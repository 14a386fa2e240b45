//! The records of a share group (KIP-932), all at version 0.
//!
//! | type | key | value |
//! |---|---|---|
//! | 10 | group, member | the member's metadata |
//! | 11 | group | group epoch, hash of the subscribed topics |
//! | 12 | group | epoch and time of the target assignment |
//! | 13 | group, member | the member's target |
//! | 14 | group, member | the member's epoch and partitions |
//! | 15 | group | the partitions with state in the share coordinator |

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use coordinator::{CoordinatorRecord, MalformedRecord};
use protocol::records::share_group_current_member_assignment_value::{
    ShareGroupCurrentMemberAssignmentValue, TopicPartitions,
};
use protocol::records::share_group_member_metadata_value::ShareGroupMemberMetadataValue;
use protocol::records::share_group_metadata_value::ShareGroupMetadataValue;
use protocol::records::share_group_state_partition_metadata_value::{
    ShareGroupStatePartitionMetadataValue, TopicInfo, TopicPartitionsInfo,
};
use protocol::records::share_group_target_assignment_member_value::{
    ShareGroupTargetAssignmentMemberValue, TopicPartition,
};
use protocol::records::share_group_target_assignment_metadata_value::ShareGroupTargetAssignmentMetadataValue;
use types::{PartitionIndex, TopicIdPartition, TopicName, Uuid};

use super::{GroupEpoch, decode, encode, encode_key, versioned};
use crate::consumer::TargetEpoch;
use crate::share::{Partitions, ShareAssignment, ShareMetadata, StatePartitions, by_topic};
use crate::timers::MemberId;

/// The types at the start of keys.
mod key_type {
    pub(super) const MEMBER: i16 = 10;
    pub(super) const GROUP: i16 = 11;
    pub(super) const TARGET_EPOCH: i16 = 12;
    pub(super) const TARGET: i16 = 13;
    pub(super) const CURRENT: i16 = 14;
    pub(super) const STATE_PARTITIONS: i16 = 15;
}

/// One record about a share group; `None` for a tombstone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ShareRecord {
    Member(MemberId, Option<Arc<ShareMetadata>>),
    Group(Option<GroupEpoch>),
    TargetEpoch(Option<TargetEpoch>),
    Target(MemberId, Option<Arc<Partitions>>),
    Current(MemberId, Option<ShareAssignment>),
    StatePartitions(Option<Arc<StatePartitions>>),
}

impl ShareRecord {
    /// Whether it is a tombstone.
    pub(crate) fn is_end(&self) -> bool {
        use ShareRecord::{Current, Group, Member, StatePartitions, Target, TargetEpoch};
        matches!(
            self,
            Member(_, None)
                | Group(None)
                | TargetEpoch(None)
                | Target(_, None)
                | Current(_, None)
                | StatePartitions(None)
        )
    }

    /// Encodes the record for the log.
    pub(crate) fn encode(&self, group_id: &str) -> CoordinatorRecord {
        let (number, member_id, value) = match self {
            Self::Member(id, metadata) => {
                (key_type::MEMBER, Some(id), metadata.as_deref().map(encode_metadata))
            }
            Self::Group(group) => (key_type::GROUP, None, group.map(encode_group)),
            Self::TargetEpoch(target) => (key_type::TARGET_EPOCH, None, target.map(encode_target_epoch)),
            Self::Target(id, target) => (key_type::TARGET, Some(id), target.as_deref().map(encode_target)),
            Self::Current(id, current) => (key_type::CURRENT, Some(id), current.as_ref().map(encode_current)),
            Self::StatePartitions(state) => {
                (key_type::STATE_PARTITIONS, None, state.as_deref().map(encode_state))
            }
        };
        CoordinatorRecord { key: encode_key(number, group_id, member_id.map(|id| &**id)), value }
    }

    /// Reads a record; returns it with the group id.
    ///
    /// # Errors
    /// If Kafka could not read it: key or value are truncated or have another version, or a list contains a topic twice.
    pub(crate) fn read(record: &CoordinatorRecord) -> Result<(String, Self), MalformedRecord> {
        let (number, group_id, id) = versioned("record key", &record.key, |reader, number| {
            let group_id = reader.string(false)?;
            let has_member = matches!(number, key_type::MEMBER | key_type::TARGET | key_type::CURRENT);
            Ok((
                number,
                group_id,
                MemberId::from(if has_member { reader.string(false)? } else { String::new() }),
            ))
        })?;
        let value = record.value.as_ref();
        let read = match number {
            key_type::MEMBER => Self::Member(id, value.map(read_metadata).transpose()?.map(Arc::new)),
            key_type::GROUP => Self::Group(value.map(read_group).transpose()?),
            key_type::TARGET_EPOCH => Self::TargetEpoch(value.map(read_target_epoch).transpose()?),
            key_type::TARGET => Self::Target(id, value.map(read_target).transpose()?.map(Arc::new)),
            key_type::CURRENT => Self::Current(id, value.map(read_current).transpose()?),
            _ => Self::StatePartitions(value.map(read_state).transpose()?.map(Arc::new)),
        };
        Ok((group_id, read))
    }
}

fn encode_metadata(metadata: &ShareMetadata) -> Bytes {
    encode(&ShareGroupMemberMetadataValue {
        rack_id: metadata.rack_id.clone(),
        client_id: metadata.client_id.clone(),
        client_host: metadata.client_host.clone(),
        subscribed_topic_names: metadata.topics.iter().map(ToString::to_string).collect(),
        ..Default::default()
    })
}

fn read_metadata(value: &Bytes) -> Result<ShareMetadata, MalformedRecord> {
    let ShareGroupMemberMetadataValue { rack_id, client_id, client_host, subscribed_topic_names, .. } =
        decode(value)?;
    Ok(ShareMetadata {
        rack_id,
        client_id,
        client_host,
        topics: subscribed_topic_names.into_iter().map(TopicName::from).collect(),
    })
}

fn encode_group(GroupEpoch { epoch, metadata_hash }: GroupEpoch) -> Bytes {
    encode(&ShareGroupMetadataValue { epoch, metadata_hash, ..Default::default() })
}

fn read_group(value: &Bytes) -> Result<GroupEpoch, MalformedRecord> {
    let ShareGroupMetadataValue { epoch, metadata_hash, .. } = decode(value)?;
    Ok(GroupEpoch { epoch, metadata_hash })
}

fn encode_target_epoch(target: TargetEpoch) -> Bytes {
    let TargetEpoch { epoch: assignment_epoch, made_at_ms: assignment_timestamp } = target;
    encode(&ShareGroupTargetAssignmentMetadataValue {
        assignment_epoch,
        assignment_timestamp,
        ..Default::default()
    })
}

fn read_target_epoch(value: &Bytes) -> Result<TargetEpoch, MalformedRecord> {
    let value: ShareGroupTargetAssignmentMetadataValue = decode(value)?;
    TargetEpoch::checked(value.assignment_epoch, value.assignment_timestamp)
}

fn encode_target(target: &Partitions) -> Bytes {
    let topic_partitions =
        listed(target, |topic_id, partitions| TopicPartition { topic_id, partitions, ..Default::default() });
    encode(&ShareGroupTargetAssignmentMemberValue { topic_partitions, ..Default::default() })
}

fn read_target(value: &Bytes) -> Result<Partitions, MalformedRecord> {
    let value: ShareGroupTargetAssignmentMemberValue = decode(value)?;
    collected(value.topic_partitions.iter().map(|it| (it.topic_id, &it.partitions)))
}

fn encode_current(current: &ShareAssignment) -> Bytes {
    encode(&ShareGroupCurrentMemberAssignmentValue {
        member_epoch: current.epoch,
        previous_member_epoch: current.previous_epoch,
        assigned_partitions: listed(&current.partitions, |topic_id, partitions| TopicPartitions {
            topic_id,
            partitions,
            ..Default::default()
        }),
        ..Default::default()
    })
}

fn read_current(value: &Bytes) -> Result<ShareAssignment, MalformedRecord> {
    let value: ShareGroupCurrentMemberAssignmentValue = decode(value)?;
    let partitions = collected(value.assigned_partitions.iter().map(|it| (it.topic_id, &it.partitions)))?;
    Ok(ShareAssignment {
        epoch: value.member_epoch,
        previous_epoch: value.previous_member_epoch,
        partitions: Arc::new(partitions),
    })
}

fn encode_state(state: &StatePartitions) -> Bytes {
    let name = |topic_id| state.names.get(&topic_id).map(ToString::to_string).unwrap_or_default();
    let info = |topic_id, partitions| TopicPartitionsInfo {
        topic_id,
        topic_name: name(topic_id),
        partitions,
        ..Default::default()
    };
    let deleting = |&topic_id| TopicInfo { topic_id, topic_name: name(topic_id), ..Default::default() };
    encode(&ShareGroupStatePartitionMetadataValue {
        initializing_topics: listed(&state.initializing, info),
        initialized_topics: listed(&state.initialized, info),
        deleting_topics: state.deleting.iter().map(deleting).collect(),
        ..Default::default()
    })
}

fn read_state(value: &Bytes) -> Result<StatePartitions, MalformedRecord> {
    let value: ShareGroupStatePartitionMetadataValue = decode(value)?;
    let partitions =
        |topics: &[TopicPartitionsInfo]| collected(topics.iter().map(|it| (it.topic_id, &it.partitions)));
    let named = value
        .initializing_topics
        .iter()
        .chain(&value.initialized_topics)
        .map(|it| (it.topic_id, &it.topic_name));
    let named = named.chain(value.deleting_topics.iter().map(|it| (it.topic_id, &it.topic_name)));
    Ok(StatePartitions {
        initializing: partitions(&value.initializing_topics)?,
        initialized: partitions(&value.initialized_topics)?,
        deleting: value.deleting_topics.iter().map(|it| it.topic_id).collect(),
        names: named.map(|(id, name)| (id, TopicName::from(&**name))).collect(),
    })
}

fn listed<T>(partitions: &Partitions, of_topic: impl Fn(Uuid, Vec<i32>) -> T) -> Vec<T> {
    by_topic(partitions)
        .into_iter()
        .map(|(id, indexes)| of_topic(id, indexes.iter().map(|it| it.0).collect()))
        .collect()
}

fn collected<'a>(topics: impl Iterator<Item = (Uuid, &'a Vec<i32>)>) -> Result<Partitions, MalformedRecord> {
    let (mut seen, mut partitions) = (BTreeSet::new(), Partitions::new());
    for (topic_id, indexes) in topics {
        if !seen.insert(topic_id) {
            return Err(MalformedRecord {
                kind: "share group",
                reason: format!("it names the topic {topic_id} twice"),
            });
        }
        partitions.extend(
            indexes.iter().map(|index| TopicIdPartition { topic_id, partition: PartitionIndex(*index) }),
        );
    }
    Ok(partitions)
}
