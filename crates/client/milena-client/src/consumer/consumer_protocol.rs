//! The consumer embedded protocol: the encoding of subscriptions and assignments in JoinGroup and SyncGroup.
//! Both begin with their version.
//!
//! Versions of subscriptions: 1 added the partitions that a member owns (KIP-429), 2 the generation in which
//! it got them (KIP-792), 3 the rack (KIP-881). For newer versions, a member reads only the fields that it
//! knows.

use std::collections::BTreeMap;

use bytes::Bytes;
use protocol::records::consumer_protocol_assignment::{
    ConsumerProtocolAssignment, TopicPartition as AssignedTopic,
};
use protocol::records::consumer_protocol_subscription::{
    ConsumerProtocolSubscription, TopicPartition as OwnedTopic,
};
use protocol::{DecodeError, Reader, Writer};
use types::{TopicName, TopicPartition};

use crate::consumer::assignor::MemberSubscription;

/// The protocol type of consumer groups.
pub(crate) const PROTOCOL_TYPE: &str = "consumer";

/// The newest supported version of subscriptions and assignments.
const NEWEST: i16 = 3;

/// Encodes the subscription of a member, for JoinGroup.
pub(crate) fn encode_subscription(member: &MemberSubscription) -> Bytes {
    let owned = by_topic(&member.owned);
    let message = ConsumerProtocolSubscription {
        topics: member.topics.iter().map(|topic| topic.to_string()).collect(),
        user_data: member.user_data.clone().map(Bytes::from),
        owned_partitions: owned
            .into_iter()
            .map(|(topic, partitions)| OwnedTopic { topic, partitions })
            .collect(),
        generation_id: member.generation.unwrap_or(-1),
        rack_id: member.rack.clone(),
    };
    let mut writer = Writer::new();
    writer.i16(NEWEST);
    message.encode(&mut writer, NEWEST).expect("names of topics are short, and version 3 has all fields");
    writer.into_bytes()
}

/// Decodes the subscription of a member.
pub(crate) fn decode_subscription(bytes: Bytes) -> Result<MemberSubscription, DecodeError> {
    let mut reader = Reader::new(bytes);
    let version = reader.i16()?.clamp(0, NEWEST);
    let message = ConsumerProtocolSubscription::decode(&mut reader, version)?;
    let owned = message.owned_partitions.into_iter().flat_map(|topic| {
        let name: TopicName = topic.topic.into();
        topic.partitions.into_iter().map(move |index| TopicPartition::new(name.clone(), index))
    });
    Ok(MemberSubscription {
        instance_id: None,
        topics: message.topics.into_iter().map(TopicName::from).collect(),
        owned: owned.collect(),
        generation: (version >= 2 && message.generation_id >= 0).then_some(message.generation_id),
        user_data: message.user_data.map(|bytes| bytes.to_vec()),
        rack: message.rack_id,
    })
}

/// Encodes the assignment of a member, for SyncGroup.
pub(super) fn encode_assignment(partitions: &[TopicPartition]) -> Bytes {
    encode_assignment_with(partitions, None)
}

/// Same as [`encode_assignment`], with data of the assignor.
pub(crate) fn encode_assignment_with(partitions: &[TopicPartition], user_data: Option<Bytes>) -> Bytes {
    let assigned = by_topic(partitions);
    let message = ConsumerProtocolAssignment {
        assigned_partitions: assigned
            .into_iter()
            .map(|(topic, partitions)| AssignedTopic { topic, partitions })
            .collect(),
        user_data,
    };
    let mut writer = Writer::new();
    writer.i16(NEWEST);
    message.encode(&mut writer, NEWEST).expect("names of topics are short, and version 3 has all fields");
    writer.into_bytes()
}

/// Decodes the assignment of a member. Empty bytes mean no partitions.
pub(super) fn decode_assignment(bytes: Bytes) -> Result<Vec<TopicPartition>, DecodeError> {
    if bytes.is_empty() {
        return Ok(Vec::new());
    }
    let assigned = assignment_message(bytes)?.assigned_partitions.into_iter().flat_map(|topic| {
        let name: TopicName = topic.topic.into();
        topic.partitions.into_iter().map(move |index| TopicPartition::new(name.clone(), index))
    });
    Ok(assigned.collect())
}

pub(crate) fn assignment_message(bytes: Bytes) -> Result<ConsumerProtocolAssignment, DecodeError> {
    let mut reader = Reader::new(bytes);
    let version = reader.i16()?.clamp(0, NEWEST);
    ConsumerProtocolAssignment::decode(&mut reader, version)
}

fn by_topic(partitions: &[TopicPartition]) -> BTreeMap<String, Vec<i32>> {
    let mut topics: BTreeMap<String, Vec<i32>> = BTreeMap::new();
    for partition in partitions {
        topics.entry(partition.topic.to_string()).or_default().push(partition.partition.0);
    }
    topics
}
