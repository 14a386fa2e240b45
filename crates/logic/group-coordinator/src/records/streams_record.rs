//! The records of a streams group (KIP-1071), all at version 0.
//!
//! | type | key | value |
//! |---|---|---|
//! | 17 | group | group epoch, and what it was raised for |
//! | 19 | group, member | the member's metadata |
//! | 20 | group | epoch and time of the target assignment |
//! | 21 | group, member | the member's target |
//! | 22 | group, member | the member's epoch and tasks |
//! | 23 | group | the topology |

mod tasks;
mod topology;

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use coordinator::{CoordinatorRecord, MalformedRecord};
use protocol::records::streams_group_member_metadata_value::{
    self as member_value, KeyValue, StreamsGroupMemberMetadataValue,
};
use protocol::records::streams_group_metadata_value::{LastAssignmentConfig, StreamsGroupMetadataValue};
use protocol::records::streams_group_target_assignment_metadata_value::StreamsGroupTargetAssignmentMetadataValue;

use super::{decode, encode, encode_key, versioned};
use crate::consumer::TargetEpoch;
use crate::streams::{Endpoint, StreamsEpoch, StreamsMember, TaskAssignment, Tasks, Topology};
use crate::timers::MemberId;

const GROUP: i16 = 17;
const MEMBER: i16 = 19;
const TARGET_EPOCH: i16 = 20;
const TARGET: i16 = 21;
const CURRENT: i16 = 22;
const TOPOLOGY: i16 = 23;

/// One record about a streams group; `None` for a tombstone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum StreamsRecord {
    Group(Option<StreamsEpoch>),
    Member(MemberId, Option<Arc<StreamsMember>>),
    TargetEpoch(Option<TargetEpoch>),
    Target(MemberId, Option<Arc<Tasks>>),
    Current(MemberId, Option<Arc<TaskAssignment>>),
    Topology(Option<Arc<Topology>>),
}

impl StreamsRecord {
    /// Encodes the record for the log.
    pub(crate) fn encode(&self, group_id: &str) -> CoordinatorRecord {
        let (number, member_id, value) = match self {
            Self::Group(it) => (GROUP, None, it.as_ref().map(encode_group)),
            Self::Member(id, it) => (MEMBER, Some(id), it.as_deref().map(encode_member)),
            Self::TargetEpoch(it) => (TARGET_EPOCH, None, it.map(encode_target_epoch)),
            Self::Target(id, it) => (TARGET, Some(id), it.as_deref().map(tasks::encode_target)),
            Self::Current(id, it) => (CURRENT, Some(id), it.as_deref().map(tasks::encode_current)),
            Self::Topology(it) => (TOPOLOGY, None, it.as_deref().map(topology::encode)),
        };
        CoordinatorRecord { key: encode_key(number, group_id, member_id.map(|id| &**id)), value }
    }

    /// Reads a record; returns it with the group id.
    ///
    /// # Errors
    /// If Kafka could not read it: key or value are truncated or have another version, or a map has a key twice.
    pub(crate) fn read(record: &CoordinatorRecord) -> Result<(String, Self), MalformedRecord> {
        let (number, group_id, id) = versioned("record key", &record.key, |reader, number| {
            let group_id = reader.string(false)?;
            let id = if matches!(number, MEMBER | TARGET | CURRENT) {
                reader.string(false)?
            } else {
                String::new()
            };
            Ok((number, group_id, MemberId::from(id)))
        })?;
        let value = record.value.as_ref();
        let read = match number {
            GROUP => Self::Group(value.map(read_group).transpose()?),
            MEMBER => Self::Member(id, value.map(read_member).transpose()?.map(Arc::new)),
            TARGET_EPOCH => Self::TargetEpoch(value.map(read_target_epoch).transpose()?),
            TARGET => Self::Target(id, value.map(tasks::read_target).transpose()?.map(Arc::new)),
            CURRENT => Self::Current(id, value.map(tasks::read_current).transpose()?.map(Arc::new)),
            _ => Self::Topology(value.map(topology::read).transpose()?.map(Arc::new)),
        };
        Ok((group_id, read))
    }
}

fn encode_group(group: &StreamsEpoch) -> Bytes {
    let config = |(key, value)| LastAssignmentConfig { key, value, ..Default::default() };
    encode(&StreamsGroupMetadataValue {
        epoch: group.epoch,
        metadata_hash: group.metadata_hash,
        validated_topology_epoch: group.validated_topology_epoch,
        last_assignment_configs: Some(group.assignment_configs.clone().into_iter().map(config).collect()),
        stored_description_topology_epoch: group.description_epochs.0,
        failed_description_topology_epoch: group.description_epochs.1,
        ..Default::default()
    })
}

fn read_group(value: &Bytes) -> Result<StreamsEpoch, MalformedRecord> {
    let value: StreamsGroupMetadataValue = decode(value)?;
    Ok(StreamsEpoch {
        epoch: value.epoch,
        metadata_hash: value.metadata_hash,
        validated_topology_epoch: value.validated_topology_epoch,
        assignment_configs: each_once(
            value.last_assignment_configs.unwrap_or_default().into_iter().map(|it| (it.key, it.value)),
        )?,
        description_epochs: (
            value.stored_description_topology_epoch,
            value.failed_description_topology_epoch,
        ),
    })
}

fn encode_member(member: &StreamsMember) -> Bytes {
    let member = member.clone();
    let endpoint =
        |Endpoint { host, port }| Box::new(member_value::Endpoint { host, port, ..Default::default() });
    encode(&StreamsGroupMemberMetadataValue {
        instance_id: member.instance_id,
        rack_id: member.rack_id,
        client_id: member.client_id,
        client_host: member.client_host,
        rebalance_timeout_ms: member.rebalance_timeout_ms,
        topology_epoch: member.topology_epoch,
        process_id: member.process_id,
        user_endpoint: member.endpoint.map(endpoint),
        client_tags: member
            .client_tags
            .into_iter()
            .map(|(key, value)| KeyValue { key, value, ..Default::default() })
            .collect(),
        ..Default::default()
    })
}

fn read_member(value: &Bytes) -> Result<StreamsMember, MalformedRecord> {
    let value: StreamsGroupMemberMetadataValue = decode(value)?;
    Ok(StreamsMember {
        instance_id: value.instance_id,
        rack_id: value.rack_id,
        client_id: value.client_id,
        client_host: value.client_host,
        rebalance_timeout_ms: value.rebalance_timeout_ms,
        topology_epoch: value.topology_epoch,
        process_id: value.process_id,
        endpoint: value.user_endpoint.map(|it| Endpoint { host: it.host, port: it.port }),
        client_tags: each_once(value.client_tags.into_iter().map(|it| (it.key, it.value)))?,
    })
}

fn encode_target_epoch(target: TargetEpoch) -> Bytes {
    let TargetEpoch { epoch: assignment_epoch, made_at_ms: assignment_timestamp } = target;
    encode(&StreamsGroupTargetAssignmentMetadataValue {
        assignment_epoch,
        assignment_timestamp,
        ..Default::default()
    })
}

fn read_target_epoch(value: &Bytes) -> Result<TargetEpoch, MalformedRecord> {
    let value: StreamsGroupTargetAssignmentMetadataValue = decode(value)?;
    TargetEpoch::checked(value.assignment_epoch, value.assignment_timestamp)
}

fn each_once<K: Ord, V>(
    entries: impl ExactSizeIterator<Item = (K, V)>,
) -> Result<BTreeMap<K, V>, MalformedRecord> {
    let count = entries.len();
    let map = Some(entries.collect::<BTreeMap<_, _>>()).filter(|map| map.len() == count);
    map.ok_or_else(|| MalformedRecord {
        kind: "streams group",
        reason: "it names something twice".to_owned(),
    })
}
