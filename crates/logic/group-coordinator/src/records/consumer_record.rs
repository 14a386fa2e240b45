//! The records of a consumer group (KIP-848).
//!
//! | type | key | value |
//! |---|---|---|
//! | 3 | group | group epoch, hash of the subscribed topics (KIP-1101) |
//! | 4 | group | from Kafka before 4.1: the topics themselves; deleted with the next change of the group |
//! | 5 | group, member | the member's metadata |
//! | 6 | group | epoch and time of the target assignment |
//! | 7 | group, member | the member's target |
//! | 8 | group, member | the member's partitions |
//! | 16 | group, pattern | the topics that match a pattern |
//!
//! All are written, and read, at version 0.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use coordinator::{CoordinatorRecord, MalformedRecord};
use protocol::records::consumer_group_current_member_assignment_value::{
    ConsumerGroupCurrentMemberAssignmentValue, TopicPartitions,
};
use protocol::records::consumer_group_member_metadata_value::{
    ClassicMemberMetadata, ClassicProtocol, ConsumerGroupMemberMetadataValue,
};
use protocol::records::consumer_group_metadata_value::ConsumerGroupMetadataValue;
use protocol::records::consumer_group_partition_metadata_value::ConsumerGroupPartitionMetadataValue;
use protocol::records::consumer_group_regular_expression_value::ConsumerGroupRegularExpressionValue;
use protocol::records::consumer_group_target_assignment_member_value::{
    ConsumerGroupTargetAssignmentMemberValue, TopicPartition,
};
use protocol::records::consumer_group_target_assignment_metadata_value::ConsumerGroupTargetAssignmentMetadataValue;
use types::{PartitionIndex, TopicName, Uuid};

use super::{decode, encode, encode_key, versioned};
use crate::assignors::{Assignment, Subscription, TopicAssignment};
use crate::classic::Protocol;
use crate::consumer::{
    ClassicProtocolMetadata, CurrentAssignment, MemberMetadata, MemberState, Owned, ResolvedRegex,
    TargetEpoch,
};
use crate::timers::MemberId;

/// The types at the start of keys.
mod key_type {
    pub(super) const GROUP: i16 = 3;
    pub(super) const TOPICS: i16 = 4;
    pub(super) const MEMBER: i16 = 5;
    pub(super) const TARGET_EPOCH: i16 = 6;
    pub(super) const TARGET: i16 = 7;
    pub(super) const CURRENT: i16 = 8;
    pub(super) const REGEX: i16 = 16;
}

/// One record about a consumer group; `None` for a tombstone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ConsumerRecord {
    /// The existence and epoch of the group.
    Group(Option<GroupEpoch>),
    /// The topics, as written by Kafka before 4.1.
    Topics {
        are_there: bool,
    },
    Member(MemberId, Option<Arc<MemberMetadata>>),
    TargetEpoch(Option<TargetEpoch>),
    Target(MemberId, Option<Arc<Assignment>>),
    CurrentAssignment(MemberId, Option<Arc<CurrentAssignment>>),
    Regex(Arc<str>, Option<ResolvedRegex>),
}

/// The content of the group's own record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct GroupEpoch {
    pub(crate) epoch: i32,
    pub(crate) metadata_hash: i64,
}

impl ConsumerRecord {
    /// Whether it is a tombstone.
    pub(crate) fn is_end(&self) -> bool {
        match self {
            Self::Group(group) => group.is_none(),
            Self::Topics { are_there } => !are_there,
            Self::Member(_, metadata) => metadata.is_none(),
            Self::TargetEpoch(target) => target.is_none(),
            Self::Target(_, target) => target.is_none(),
            Self::CurrentAssignment(_, current) => current.is_none(),
            Self::Regex(_, resolved) => resolved.is_none(),
        }
    }

    /// Encodes the record for the log.
    pub(crate) fn encode(&self, group_id: &str) -> CoordinatorRecord {
        let (number, part, value) = match self {
            Self::Group(group) => (key_type::GROUP, None, group.map(encode_group)),
            // The topics are no longer written.
            Self::Topics { .. } => (key_type::TOPICS, None, None),
            Self::Member(id, metadata) => {
                (key_type::MEMBER, Some(id), metadata.as_deref().map(encode_member_metadata))
            }
            Self::TargetEpoch(target) => (key_type::TARGET_EPOCH, None, target.map(encode_target_epoch)),
            Self::Target(id, target) => (key_type::TARGET, Some(id), target.as_deref().map(encode_target)),
            Self::CurrentAssignment(id, current) => {
                (key_type::CURRENT, Some(id), current.as_deref().map(encode_current))
            }
            Self::Regex(regex, resolved) => {
                (key_type::REGEX, Some(regex), resolved.as_ref().map(encode_resolved))
            }
        };
        CoordinatorRecord { key: encode_key(number, group_id, part.map(|part| &**part)), value }
    }

    /// Reads a record; returns it with the group id.
    ///
    /// # Errors
    /// If Kafka could not load it: key or value are truncated or have another version, an epoch or a time is invalid,
    /// or a target assignment contains a topic twice.
    pub(crate) fn read(record: &CoordinatorRecord) -> Result<(String, Self), MalformedRecord> {
        let (number, group_id, part) = read_key(&record.key)?;
        let value = record.value.as_ref();
        let read = match number {
            key_type::GROUP => Self::Group(value.map(read_group).transpose()?),
            key_type::TOPICS => {
                value.map(decode::<ConsumerGroupPartitionMetadataValue>).transpose()?;
                Self::Topics { are_there: value.is_some() }
            }
            key_type::MEMBER => {
                Self::Member(part, value.map(read_member_metadata).transpose()?.map(Arc::new))
            }
            key_type::TARGET_EPOCH => Self::TargetEpoch(value.map(read_target_epoch).transpose()?),
            key_type::TARGET => Self::Target(part, value.map(read_target).transpose()?.map(Arc::new)),
            key_type::CURRENT => {
                Self::CurrentAssignment(part, value.map(read_current).transpose()?.map(Arc::new))
            }
            _ => Self::Regex(part, value.map(read_resolved).transpose()?),
        };
        Ok((group_id, read))
    }
}

fn read_key(key: &Bytes) -> Result<(i16, String, Arc<str>), MalformedRecord> {
    versioned("record key", key, |reader, number| {
        let group_id = reader.string(false)?;
        let has_part =
            matches!(number, key_type::MEMBER | key_type::TARGET | key_type::CURRENT | key_type::REGEX);
        let part = if has_part { reader.string(false)? } else { String::new() };
        Ok((number, group_id, Arc::from(part)))
    })
}

fn encode_group(group: GroupEpoch) -> Bytes {
    let GroupEpoch { epoch, metadata_hash } = group;
    encode(&ConsumerGroupMetadataValue { epoch, metadata_hash, unknown_tagged_fields: Default::default() })
}

fn read_group(value: &Bytes) -> Result<GroupEpoch, MalformedRecord> {
    let ConsumerGroupMetadataValue { epoch, metadata_hash, .. } = decode(value)?;
    Ok(GroupEpoch { epoch, metadata_hash })
}

fn encode_member_metadata(metadata: &MemberMetadata) -> Bytes {
    let protocol = |protocol: &Protocol| ClassicProtocol {
        name: protocol.name.clone(),
        metadata: protocol.metadata.clone(),
        unknown_tagged_fields: Default::default(),
    };
    let classic = |classic: &ClassicProtocolMetadata| ClassicMemberMetadata {
        session_timeout_ms: classic.session_timeout_ms,
        supported_protocols: classic.protocols.iter().map(protocol).collect(),
        unknown_tagged_fields: Default::default(),
    };
    encode(&ConsumerGroupMemberMetadataValue {
        instance_id: metadata.group_instance_id.as_deref().map(str::to_owned),
        rack_id: metadata.rack_id.clone(),
        client_id: metadata.client_id.clone(),
        client_host: metadata.client_host.clone(),
        subscribed_topic_names: metadata.subscription.names.iter().map(|name| name.to_string()).collect(),
        subscribed_topic_regex: metadata.subscription.pattern.as_deref().map(str::to_owned),
        rebalance_timeout_ms: metadata.rebalance_timeout_ms,
        server_assignor: metadata.server_assignor.clone(),
        classic_member_metadata: metadata.classic.as_ref().map(classic).map(Box::new),
        unknown_tagged_fields: Default::default(),
    })
}

fn read_member_metadata(value: &Bytes) -> Result<MemberMetadata, MalformedRecord> {
    let value: ConsumerGroupMemberMetadataValue = decode(value)?;
    let names: BTreeSet<TopicName> = value.subscribed_topic_names.into_iter().map(TopicName::from).collect();
    let protocol = |protocol: ClassicProtocol| Protocol {
        name: protocol.name,
        // A copy: a slice would keep the whole batch in memory.
        metadata: Bytes::copy_from_slice(&protocol.metadata),
    };
    let classic = |classic: Box<ClassicMemberMetadata>| ClassicProtocolMetadata {
        session_timeout_ms: classic.session_timeout_ms,
        protocols: classic.supported_protocols.into_iter().map(protocol).collect(),
    };
    Ok(MemberMetadata {
        group_instance_id: value.instance_id.map(Arc::from),
        rack_id: value.rack_id,
        client_id: value.client_id,
        client_host: value.client_host,
        subscription: Arc::new(Subscription {
            names: names.into_iter().collect(),
            pattern: value.subscribed_topic_regex.map(Arc::from),
        }),
        rebalance_timeout_ms: value.rebalance_timeout_ms,
        server_assignor: value.server_assignor,
        classic: value.classic_member_metadata.map(classic),
    })
}

fn encode_target_epoch(target: TargetEpoch) -> Bytes {
    let TargetEpoch { epoch: assignment_epoch, made_at_ms: assignment_timestamp } = target;
    encode(&ConsumerGroupTargetAssignmentMetadataValue {
        assignment_epoch,
        assignment_timestamp,
        unknown_tagged_fields: Default::default(),
    })
}

fn read_target_epoch(value: &Bytes) -> Result<TargetEpoch, MalformedRecord> {
    let value: ConsumerGroupTargetAssignmentMetadataValue = decode(value)?;
    TargetEpoch::checked(value.assignment_epoch, value.assignment_timestamp)
}

fn encode_target(target: &Assignment) -> Bytes {
    let of_topic = |topic: &TopicAssignment| TopicPartition {
        topic_id: topic.topic_id,
        partitions: numbers(topic.partitions.iter()),
        unknown_tagged_fields: Default::default(),
    };
    encode(&ConsumerGroupTargetAssignmentMemberValue {
        topic_partitions: target.topics.iter().map(of_topic).collect(),
        unknown_tagged_fields: Default::default(),
    })
}

fn read_target(value: &Bytes) -> Result<Assignment, MalformedRecord> {
    let value: ConsumerGroupTargetAssignmentMemberValue = decode(value)?;
    let mut seen = BTreeSet::new();
    let mut topics = Vec::with_capacity(value.topic_partitions.len());
    for TopicPartition { topic_id, partitions, .. } in value.topic_partitions {
        if !seen.insert(topic_id) {
            let reason = format!("it names the topic {topic_id} twice");
            return Err(MalformedRecord { kind: "ConsumerGroupTargetAssignmentMember", reason });
        }
        let mut seen = BTreeSet::new();
        let partitions = partitions.into_iter().filter(|partition| seen.insert(*partition));
        topics.push(TopicAssignment { topic_id, partitions: partitions.map(PartitionIndex).collect() });
    }
    Ok(Assignment { topics })
}

fn encode_current(current: &CurrentAssignment) -> Bytes {
    encode(&ConsumerGroupCurrentMemberAssignmentValue {
        member_epoch: current.epoch,
        previous_member_epoch: current.previous_epoch,
        state: current.state.number(),
        assigned_partitions: encode_owned(&current.assigned),
        partitions_pending_revocation: encode_owned(&current.revoking),
        unknown_tagged_fields: Default::default(),
    })
}

fn encode_owned(owned: &Owned) -> Vec<TopicPartitions> {
    let of_topic = |(topic_id, partitions): (&Uuid, &BTreeMap<PartitionIndex, i32>)| TopicPartitions {
        topic_id: *topic_id,
        partitions: numbers(partitions.keys()),
        assignment_epochs: Some(partitions.values().copied().collect()),
        unknown_tagged_fields: Default::default(),
    };
    owned.iter().map(of_topic).collect()
}

fn read_current(value: &Bytes) -> Result<CurrentAssignment, MalformedRecord> {
    let value: ConsumerGroupCurrentMemberAssignmentValue = decode(value)?;
    let epoch = value.member_epoch;
    Ok(CurrentAssignment {
        epoch,
        previous_epoch: value.previous_member_epoch,
        state: MemberState::of(value.state),
        assigned: read_owned(value.assigned_partitions, epoch),
        revoking: read_owned(value.partitions_pending_revocation, epoch),
    })
}

/// Kafka before 4.2 does not write in which epoch a partition was assigned: at the latest in the member's own.
fn read_owned(topics: Vec<TopicPartitions>, member_epoch: i32) -> Owned {
    let of_topic = |TopicPartitions { topic_id, partitions, assignment_epochs, .. }: TopicPartitions| {
        let epochs = assignment_epochs.filter(|epochs| epochs.len() == partitions.len());
        let epochs = epochs.unwrap_or_else(|| vec![member_epoch.max(0); partitions.len()]);
        (topic_id, partitions.into_iter().map(PartitionIndex).zip(epochs).collect())
    };
    topics.into_iter().map(of_topic).collect()
}

fn encode_resolved(resolved: &ResolvedRegex) -> Bytes {
    encode(&ConsumerGroupRegularExpressionValue {
        topics: resolved.topics.iter().map(|topic| topic.to_string()).collect(),
        version: resolved.version,
        timestamp: resolved.at_ms,
        unknown_tagged_fields: Default::default(),
    })
}

fn read_resolved(value: &Bytes) -> Result<ResolvedRegex, MalformedRecord> {
    let value: ConsumerGroupRegularExpressionValue = decode(value)?;
    let topics = value.topics.into_iter().map(TopicName::from).collect();
    Ok(ResolvedRegex { topics, version: value.version, at_ms: value.timestamp })
}

fn numbers<'a>(partitions: impl Iterator<Item = &'a PartitionIndex>) -> Vec<i32> {
    partitions.map(|PartitionIndex(index)| *index).collect()
}
