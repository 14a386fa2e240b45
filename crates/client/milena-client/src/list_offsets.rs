//! ListOffsets: the kinds of offsets, the request, and the response by partition.

use std::collections::BTreeMap;

use protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use protocol::messages::list_offsets_response::{ListOffsetsPartitionResponse, ListOffsetsResponse};
use types::{LeaderEpoch, TopicName, TopicPartition};

use crate::consumer::IsolationLevel;

/// The offset to find in a partition.
///
/// Example: [`admin`](crate::admin).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OffsetSpec {
    /// The offset of the first record.
    Earliest,
    /// The end offset: the high watermark, or with `read_committed` the last stable offset.
    Latest,
    /// The offset of the record with the largest timestamp (KIP-734).
    MaxTimestamp,
    /// The offset of the first record in the broker's local log (KIP-405).
    EarliestLocal,
    /// The offset of the last record in tiered storage (KIP-1005).
    LatestTiered,
    /// The offset of the first record that is not in tiered storage yet (KIP-1023).
    EarliestPendingUpload,
    /// The offset of the first record with this timestamp or a later one, in milliseconds since 1970.
    Timestamp(i64),
}

impl OffsetSpec {
    /// The value in the timestamp field of the request.
    const fn number(self) -> i64 {
        match self {
            Self::Latest => -1,
            Self::Earliest => -2,
            Self::MaxTimestamp => -3,
            Self::EarliestLocal => -4,
            Self::LatestTiered => -5,
            Self::EarliestPendingUpload => -6,
            Self::Timestamp(ms) => ms,
        }
    }
}

/// Creates the request for one leader. Each partition has the leader epoch that the client knows, or −1
/// (KIP-320).
pub(crate) fn request(
    isolation_level: IsolationLevel,
    questions: impl IntoIterator<Item = (TopicPartition, LeaderEpoch, OffsetSpec)>,
) -> ListOffsetsRequest {
    let mut topics: BTreeMap<TopicName, ListOffsetsTopic> = BTreeMap::new();
    for (partition, current_leader_epoch, wanted) in questions {
        let topic = topics.entry(partition.topic).or_insert_with_key(|name| ListOffsetsTopic {
            name: name.to_string(),
            ..ListOffsetsTopic::default()
        });
        topic.partitions.push(ListOffsetsPartition {
            partition_index: partition.partition.0,
            current_leader_epoch: current_leader_epoch.0,
            timestamp: wanted.number(),
            ..ListOffsetsPartition::default()
        });
    }
    ListOffsetsRequest {
        replica_id: -1,
        isolation_level: isolation_level.number(),
        topics: topics.into_values().collect(),
        ..ListOffsetsRequest::default()
    }
}

/// The response for each partition.
pub(crate) fn answers(
    answer: ListOffsetsResponse,
) -> impl Iterator<Item = (TopicPartition, ListOffsetsPartitionResponse)> {
    answer.topics.into_iter().flat_map(|topic| {
        let name = TopicName::from(topic.name);
        let named = move |each: ListOffsetsPartitionResponse| {
            (TopicPartition::new(name.clone(), each.partition_index), each)
        };
        topic.partitions.into_iter().map(named)
    })
}
