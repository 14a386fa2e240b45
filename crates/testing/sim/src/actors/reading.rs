//! Fetch for all reading clients: creates requests, and parses responses.

use bytes::Bytes;
use protocol::Records;
use protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use protocol::messages::fetch_response::PartitionData;
use protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use record::{AnyBatch, Batches, Limits};
use types::Uuid;

use crate::invariants::{Seen, Violation};
use crate::keyed::{TEXT_HEADER, keyed};
use crate::wire::{Connection, Lost};

/// A request for partitions of one topic from these offsets on; without a session, answered at once.
pub(crate) fn fetch_request(id: Uuid, name: &str, from: &[(i32, i64)], bytes_max: i32) -> FetchRequest {
    let partitions = from.iter().map(|(partition, offset)| FetchPartition {
        partition: *partition,
        current_leader_epoch: -1,
        fetch_offset: *offset,
        last_fetched_epoch: -1,
        log_start_offset: -1,
        partition_max_bytes: bytes_max,
        ..Default::default()
    });
    FetchRequest {
        max_bytes: i32::MAX,
        session_epoch: -1,
        topics: vec![FetchTopic {
            topic: name.to_owned(),
            topic_id: id,
            partitions: partitions.collect(),
            ..Default::default()
        }],
        ..Default::default()
    }
}

/// The start of a partition's log; `None` if it is not available. The topic is specified by name.
pub(super) async fn log_start(
    connection: &mut Connection,
    name: &str,
    partition: i32,
) -> Result<Option<i64>, Lost> {
    const EARLIEST: i64 = -2;
    let request = ListOffsetsRequest {
        replica_id: -1,
        topics: vec![ListOffsetsTopic {
            name: name.to_owned(),
            partitions: vec![ListOffsetsPartition {
                partition_index: partition,
                current_leader_epoch: -1,
                timestamp: EARLIEST,
                ..Default::default()
            }],
            ..Default::default()
        }],
        ..Default::default()
    };
    let version = connection.version::<ListOffsetsRequest>();
    let response = connection.call(&request, version).await?;
    let found = response.topics.first().and_then(|topic| topic.partitions.first());
    Ok(found.filter(|found| found.error_code == 0).map(|found| found.offset))
}

/// The records of a response from an offset on.
pub(crate) struct Read {
    pub(crate) records: Vec<Seen>,
    /// The next offset: after the last batch, whose last records compaction may have removed.
    pub(crate) next: i64,
}

/// The records of an answer from `from` on: a response begins with the batch that contains the offset.
pub(crate) fn records_from(place: &str, data: &PartitionData, from: i64) -> Result<Read, Violation> {
    let mut next = from;
    let Some(Records::Bytes(bytes)) = &data.records else { return Ok(Read { records: Vec::new(), next }) };
    let broken =
        |detail: String| Violation::new("batches_are_whole", format!("{place} from {from}: {detail}"));
    has_no_pointer("clients_get_no_pointer", place, bytes)?;
    let mut seen = Vec::new();
    for batch in Batches::new(bytes.clone()) {
        let batch = batch.map_err(|error| broken(error.to_string()))?;
        batch.verify_crc().map_err(|error| broken(error.to_string()))?;
        let AnyBatch::Batch(batch) = batch else { return Err(broken("an old format".to_owned())) };
        next = next.max(batch.header().last_offset().0 + 1);
        let mut records = batch.records(Limits::default()).map_err(|error| broken(error.to_string()))?;
        while let Some(record) = records.next().map_err(|error| broken(error.to_string()))? {
            if record.offset.0 >= from {
                let header = record.headers.iter().find(|header| header.key == TEXT_HEADER);
                let text = record.value.or(header.and_then(|header| header.value)).unwrap_or_default();
                let value = String::from_utf8_lossy(text).into_owned();
                let keyed = keyed(&value);
                if keyed.map(|it| (it.key.as_bytes(), it.is_tombstone))
                    != record.key.map(|key| (key, record.value.is_none()))
                {
                    return Err(broken(format!("key {:?} with {value}", record.key)));
                }
                seen.push(Seen { offset: record.offset.0, timestamp: record.timestamp, value });
            }
        }
    }
    Ok(Read { records: seen, next })
}

/// Only the logs of replicas may have pointers into shared objects.
pub(crate) fn has_no_pointer(invariant: &'static str, place: &str, batches: &Bytes) -> Result<(), Violation> {
    let is_pointer =
        |batch: &AnyBatch| matches!(batch, AnyBatch::Batch(it) if it.header().attributes.is_pointer());
    let pointer = Batches::new(batches.clone()).map_while(Result::ok).find(is_pointer);
    pointer.map_or(Ok(()), |it| Err(Violation::new(invariant, format!("{place} at {}", it.last_offset()))))
}

/// The batches of an answer.
pub(crate) fn content(data: &PartitionData) -> Bytes {
    if let Some(Records::Bytes(bytes)) = &data.records { bytes.clone() } else { Bytes::new() }
}
