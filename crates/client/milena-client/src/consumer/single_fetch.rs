//! One Fetch at any offsets, for readers that jump about in a log and keep their positions themselves.

use std::time::Duration;

use protocol::Records;
use protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use protocol::messages::fetch_response::PartitionData;
use types::{NodeId, Offset, ProducerId, TopicPartition, Uuid};

use super::aborted_transactions::AbortedTransactions;
use super::partition_records::{PartitionRecords, SharedCursor, next_position};
use crate::admin::ask::Target;
use crate::admin::{Admin, outcome, whole};
use crate::error::ClientError;

/// The last version of Fetch with the names of topics.
const LAST_VERSION_WITH_NAMES: i16 = 12;
const READ_COMMITTED: i8 = 1;

/// Where a read begins, in the topic with this id. Brokers before Kafka 3.1 do not check the id.
pub type FetchPlace = (TopicPartition, Uuid, Offset);

impl Admin {
    /// Reads committed records from a leader, once, at most `max_bytes` of each partition. It waits for the first record for `max_wait`
    /// at most. Returns the index in `places` of each partition that has records or an error.
    ///
    /// # Errors
    /// If the broker does not answer. For a partition: OFFSET_OUT_OF_RANGE, UNKNOWN_TOPIC_ID, NOT_LEADER_OR_FOLLOWER, and others.
    #[doc(hidden)]
    #[io::boxed]
    pub async fn fetch_once(
        &self,
        leader: NodeId,
        places: &[FetchPlace],
        max_bytes: i32,
        max_wait: Duration,
    ) -> Result<Vec<(usize, Result<PartitionRecords, ClientError>)>, ClientError> {
        let topic = |of_topic: &[FetchPlace]| FetchTopic {
            topic: of_topic[0].0.topic.to_string(),
            topic_id: of_topic[0].1,
            partitions: Vec::from_iter(of_topic.iter().map(|(partition, _, offset)| FetchPartition {
                partition: partition.partition.0,
                fetch_offset: offset.0,
                partition_max_bytes: max_bytes,
                ..FetchPartition::default()
            })),
            ..FetchTopic::default()
        };
        let request = FetchRequest {
            max_wait_ms: i32::try_from(max_wait.as_millis()).unwrap_or(i32::MAX),
            min_bytes: 1,
            max_bytes: max_bytes.saturating_mul(8),
            isolation_level: READ_COMMITTED,
            topics: places.chunk_by(|one, next| one.0.topic == next.0.topic).map(topic).collect(),
            ..FetchRequest::default()
        };
        let has_ids = places.iter().all(|(_, id, _)| !id.is_zero());
        let newest = if has_ids { FetchRequest::MAX_VERSION } else { LAST_VERSION_WITH_NAMES };
        let answer = self.ask_once(Target::Node(leader), &request, newest).await?;
        whole("Fetch", answer.error_code)?;
        let mut found = Vec::new();
        for topic in answer.responses {
            for data in topic.partitions {
                let is_asked = |(partition, id, _): &FetchPlace| {
                    partition.partition.0 == data.partition_index
                        && if topic.topic.is_empty() {
                            *id == topic.topic_id
                        } else {
                            *partition.topic == *topic.topic
                        }
                };
                let Some(at) = places.iter().position(is_asked) else { continue };
                found.extend(records(&places[at], data).transpose().map(|records| (at, records)));
            }
        }
        Ok(found)
    }
}

fn records(
    (partition, _, from): &FetchPlace,
    data: PartitionData,
) -> Result<Option<PartitionRecords>, ClientError> {
    if data.error_code != 0 {
        outcome(&partition.to_string(), data.error_code, None, "READ")?;
    }
    let batches = match data.records {
        Some(Records::Bytes(batches)) if !batches.is_empty() => batches,
        _ => return Ok(None),
    };
    let aborted = data.aborted_transactions.unwrap_or_default();
    let aborted = aborted.iter().map(|one| (ProducerId(one.producer_id), Offset(one.first_offset)));
    Ok(Some(PartitionRecords {
        partition: partition.clone(),
        position: *from,
        next_position: next_position(partition, *from, &batches)?.offset,
        high_watermark: Offset(data.high_watermark),
        batches,
        aborted: Some(AbortedTransactions::new(aborted)),
        check_crcs: true,
        cursor: SharedCursor::default(),
    }))
}
