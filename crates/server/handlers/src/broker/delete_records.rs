//! DeleteRecords (key 21), versions 0–2: moves the start of a partition's log (KIP-107).
//!
//! v2 flexible. Broker listeners. Needs DELETE on the topic. An offset of −1 means the high watermark. Errors per
//! partition: UNKNOWN_TOPIC_OR_PARTITION, NOT_LEADER_OR_FOLLOWER, OFFSET_OUT_OF_RANGE (beyond the high watermark),
//! POLICY_VIOLATION (compacted, not deleted), INVALID_TOPIC_EXCEPTION (internal topics), TOPIC_AUTHORIZATION_FAILED,
//! KAFKA_STORAGE_ERROR, REQUEST_TIMED_OUT (a live replica has not deleted the records yet, and will).
//! The answer waits until the low watermark, the lowest start of all live replicas' logs, has reached the offset.

use std::sync::Arc;
use std::time::Duration;

use broker::partition::Partition;
use broker::{Partitions, TimedOut, TopicKey};
use net::{Answer, Request};
use protocol::messages::delete_records_request::{
    DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsTopic,
};
use protocol::messages::delete_records_response::{
    DeleteRecordsPartitionResult, DeleteRecordsResponse, DeleteRecordsTopicResult,
};
use tokio::time::Instant;
use types::{ErrorCode, Offset, PartitionIndex};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::doubled;
use crate::broker::common::errors;
use crate::exchange::{self, Handled};

/// The `offset` that means the high watermark.
const HIGH_WATERMARK: i64 = -1;

/// Deletes, and answers when the followers have deleted, too.
pub(crate) async fn handle(hosted: &Partitions, authorizer: &Authorizer, request: &Request) -> Handled {
    let body: DeleteRecordsRequest = exchange::decode(request)?;
    let deadline = Instant::now() + Duration::from_millis(u64::try_from(body.timeout_ms).unwrap_or(0));
    let mut response = DeleteRecordsResponse::default();
    let mut deletions = Vec::new();
    for topic in each_once(body.topics).iter().filter(|topic| !topic.partitions.is_empty()) {
        let mut partitions = Vec::with_capacity(topic.partitions.len());
        for asked in &topic.partitions {
            let error = match delete(hosted, authorizer, request, &topic.name, asked).await {
                Ok((partition, below)) => {
                    let place = (response.topics.len(), partitions.len());
                    deletions.push(Deletion { place, partition, below });
                    ErrorCode::None
                }
                Err(error) => error,
            };
            partitions.push(DeleteRecordsPartitionResult {
                partition_index: asked.partition_index,
                low_watermark: -1,
                error_code: error.code(),
                ..Default::default()
            });
        }
        response.topics.push(DeleteRecordsTopicResult {
            name: topic.name.clone(),
            partitions,
            ..Default::default()
        });
    }
    let names = deletions.iter().map(|deletion| deletion.partition.name().clone()).collect();
    if let Err(error) = hosted.record_log_starts(names).await {
        tracing::error!(code = "disk-error", %error, "deleted records may come back with a crash");
        for Deletion { place: (topic, partition), .. } in deletions.drain(..) {
            response.topics[topic].partitions[partition].error_code = ErrorCode::KafkaStorageError.code();
        }
    }
    deletions.retain(|deletion| !deletion.is_done(&mut response));
    if deletions.is_empty() {
        return exchange::answer(&request.header, &response);
    }
    let waits = deletions.into_iter().map(|deletion| {
        let done = hosted.deleted_everywhere(deletion.partition.clone(), deletion.below, deadline);
        (deletion, done)
    });
    let (waits, header): (Vec<_>, _) = (waits.collect(), request.header.clone());
    Ok(Answer::Later(Box::pin(async move {
        for (deletion, done) in waits {
            if done.await == Err(TimedOut) {
                let (topic, partition) = deletion.place;
                response.topics[topic].partitions[partition].error_code = ErrorCode::RequestTimedOut.code();
            } else {
                deletion.is_done(&mut response);
            }
        }
        exchange::respond(&header, &response, Vec::new()).unwrap_or_else(|error| {
            tracing::error!(code = "program-error", %error, "a DeleteRecords response could not be encoded");
            net::Response::default()
        })
    })))
}

/// Records that are deleted here, and perhaps not by every follower yet.
struct Deletion {
    /// The topic's and the partition's place in the response.
    place: (usize, usize),
    partition: Arc<Partition>,
    below: Offset,
}

impl Deletion {
    /// Adds the low watermark of the replicas to the response. Returns whether the response for this partition is complete.
    fn is_done(&self, response: &mut DeleteRecordsResponse) -> bool {
        let result = &mut response.topics[self.place.0].partitions[self.place.1];
        match self.partition.low_watermark() {
            Ok(low_watermark) => {
                result.low_watermark = low_watermark.0;
                low_watermark >= self.below
            }
            Err(error) => {
                result.low_watermark = -1;
                result.error_code = errors::leadership_error(&error).code();
                true
            }
        }
    }
}

/// Of offsets that are named for one partition, the last is taken, as the oracle does.
fn each_once(topics: Vec<DeleteRecordsTopic>) -> Vec<DeleteRecordsTopic> {
    let mut topics = doubled::merge(
        topics,
        |topic| topic.name.clone(),
        |topic, later| topic.partitions.extend(later.partitions),
    );
    for topic in &mut topics {
        let partitions = std::mem::take(&mut topic.partitions);
        topic.partitions = doubled::last_of_each(partitions, |partition| partition.partition_index);
    }
    topics
}

async fn delete(
    partitions: &Partitions,
    authorizer: &Authorizer,
    request: &Request,
    topic: &str,
    asked: &DeleteRecordsPartition,
) -> Result<(Arc<Partition>, Offset), ErrorCode> {
    if !authorizer.allows(request, Operation::Delete, Resource::Topic(topic)) {
        return Err(ErrorCode::TopicAuthorizationFailed);
    }
    let key = TopicKey::Name(topic.into());
    let partition = partitions
        .find(&key, PartitionIndex(asked.partition_index))
        .map_err(|error| errors::lookup_error(&error))?;
    if config::INTERNAL_TOPICS.contains(&topic) {
        return Err(ErrorCode::InvalidTopicException);
    }
    let offset = (asked.offset != HIGH_WATERMARK).then_some(Offset(asked.offset));
    let deleted = partitions.delete_records(&partition, offset).await;
    let below = deleted.map_err(|error| errors::delete_records_error(&error))?;
    Ok((partition, below))
}
