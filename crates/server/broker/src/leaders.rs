//! The leader of a partition, on this broker or on another: where its log ends, its batches, and new ones.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use metadata::MetadataImage;
use protocol::messages::fetch_request::{FetchPartition, FetchRequest, FetchTopic};
use protocol::messages::fetch_response::PartitionData;
use protocol::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsRequest, ListOffsetsTopic};
use protocol::messages::produce_request::{PartitionProduceData, ProduceRequest, TopicProduceData};
use protocol::{Records, Request};
use storage::{OffsetQuery, ReadRequest, ReadUpTo};
use types::{ErrorCode, LeaderEpoch, NodeId, Offset, TopicIdPartition, TopicName, TopicPartition};
use waits::WaitingClient;

use crate::Peers;
use crate::partition::{
    AppendError, Isolation, OffsetsRequest, Partition, PartitionAppendError, ReadFrom, SchemaError,
};
use crate::partitions::Partitions;
use crate::produce::{Appends, ProduceEntry, ProduceOutcome, ProduceService};

const READ_BYTES: i32 = 1 << 20;
const WRITE_TIMEOUT: Duration = Duration::from_secs(20);

/// The ways to leaders. Errors are texts: whatever has failed is tried again later.
#[derive(Debug)]
pub struct Leaders {
    pub(crate) partitions: Arc<Partitions>,
    pub(crate) produce: Arc<ProduceService>,
    /// A write waits for replicas, and must not delay the calls of transactions.
    pub(crate) peers: Peers,
    /// The name of its writes in `milena why`.
    pub(crate) client_id: &'static str,
}

enum Leader {
    Here(Arc<Partition>),
    Other(NodeId),
}

/// Why a write has failed.
#[derive(Debug)]
pub(crate) enum WriteFailure {
    /// Nothing is written, and the same write fails again until somebody changes a setting or an ACL.
    Refused(String),
    /// Another attempt may succeed.
    Temporary(String),
}

impl WriteFailure {
    /// The failure that a broker or a controller has reported with `code`.
    pub(crate) fn of_code(code: ErrorCode, reason: String) -> Self {
        let is_final = matches!(
            code,
            ErrorCode::InvalidRecord
                | ErrorCode::InvalidTimestamp
                | ErrorCode::MessageTooLarge
                | ErrorCode::RecordListTooLarge
                | ErrorCode::InvalidTopicException
                | ErrorCode::InvalidConfig
                | ErrorCode::InvalidPartitions
                | ErrorCode::PolicyViolation
                | ErrorCode::TopicAuthorizationFailed
                | ErrorCode::ClusterAuthorizationFailed
        );
        if is_final { Self::Refused(reason) } else { Self::Temporary(reason) }
    }
}

impl<E: ToString> From<E> for WriteFailure {
    fn from(error: E) -> Self {
        Self::Temporary(error.to_string())
    }
}

/// `Ok` for the code of no error.
pub fn checked(code: i16) -> Result<(), String> {
    match ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError) {
        ErrorCode::None => Ok(()),
        error => Err(error.to_string()),
    }
}

/// The only partition of a response.
pub fn only<T>(partitions: impl IntoIterator<Item = T>) -> Result<T, String> {
    partitions.into_iter().next().ok_or_else(|| "an answer without the partition".to_owned())
}

/// Sends a batch to the leader that `image` names, and waits until it is committed.
pub(crate) async fn produce(
    peers: &Peers,
    image: &MetadataImage,
    id: TopicIdPartition,
    records: Bytes,
) -> Result<(), WriteFailure> {
    let known = image.topics.by_id(id.topic_id).ok_or("its topic is deleted")?;
    let node = known.partition(id.partition).and_then(|it| it.leader).ok_or("it has no leader")?;
    let (index, records) = (id.partition.0, Some(records));
    let topic = TopicProduceData {
        name: known.name.to_string(),
        topic_id: id.topic_id,
        partition_data: vec![PartitionProduceData { index, records, ..Default::default() }],
        ..Default::default()
    };
    let timeout_ms = WRITE_TIMEOUT.as_millis() as i32;
    let request = ProduceRequest { acks: -1, timeout_ms, topic_data: vec![topic], ..Default::default() };
    let responses = peers.call_since(3, image, node, &request).await?.responses;
    let code = only(responses.into_iter().flat_map(|topic| topic.partition_responses))?.error_code;
    match ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError) {
        ErrorCode::None => Ok(()),
        code => Err(WriteFailure::of_code(code, code.to_string())),
    }
}

impl Leaders {
    /// Who leads a partition; `None` if nobody does.
    pub fn node_of(&self, id: TopicIdPartition) -> Option<NodeId> {
        self.partitions.metadata().image().topics.by_id(id.topic_id)?.partition(id.partition)?.leader
    }

    fn topic_of(&self, id: TopicIdPartition) -> Result<TopicName, String> {
        Ok(self
            .partitions
            .metadata()
            .image()
            .topics
            .by_id(id.topic_id)
            .ok_or("its topic is deleted")?
            .name
            .clone())
    }

    fn of(&self, id: TopicIdPartition) -> Result<Leader, String> {
        match self.node_of(id).ok_or("it has no leader")? {
            node if node != self.partitions.metadata().node_id() => Ok(Leader::Other(node)),
            _ => Ok(Leader::Here(self.partitions.get(&id).ok_or("its log is not open")?)),
        }
    }

    /// Asks another broker, with at least the version `oldest`.
    pub(crate) async fn call<R: Request>(
        &self,
        node: NodeId,
        oldest: i16,
        request: &R,
    ) -> Result<R::Response, String> {
        let image = self.partitions.metadata().image();
        self.peers.call_since(oldest, &image, node, request).await.map_err(|error| error.to_string())
    }

    /// The offset that another broker names for a partition and a timestamp; `follower` is this broker and the epoch that it follows in.
    pub(crate) async fn list_offset(
        &self,
        node: NodeId,
        name: &TopicPartition,
        (timestamp, oldest): (i64, i16),
        follower: Option<(NodeId, LeaderEpoch)>,
    ) -> Result<Offset, String> {
        let (replica, epoch) = follower.unwrap_or((NodeId::NONE, LeaderEpoch::NONE));
        let (partition_index, current_leader_epoch) = (name.partition.0, epoch.0);
        let partitions = vec![ListOffsetsPartition {
            partition_index,
            current_leader_epoch,
            timestamp,
            ..Default::default()
        }];
        let topics =
            vec![ListOffsetsTopic { name: name.topic.to_string(), partitions, ..Default::default() }];
        let request = ListOffsetsRequest { replica_id: replica.0, topics, ..Default::default() };
        let listed =
            only(self.call(node, oldest, &request).await?.topics.into_iter().flat_map(|it| it.partitions))?;
        checked(listed.error_code).map(|()| Offset(listed.offset))
    }

    /// The high watermark, which is never below an earlier one (KIP-207), the log start, or the first offset from a time on, which is −1 if
    /// there is none.
    pub async fn offset(&self, id: TopicIdPartition, query: OffsetQuery) -> Result<Offset, String> {
        match self.of(id)? {
            Leader::Here(partition) => {
                let (isolation, from) = (Isolation::ReadUncommitted, ReadFrom::Leader);
                let found =
                    partition.find_offset(&OffsetsRequest { query, isolation, from, known_epoch: None });
                Ok(found.map_err(|error| error.to_string())?.map_or(Offset(-1), |found| found.offset))
            }
            Leader::Other(node) => {
                let name = TopicPartition { topic: self.topic_of(id)?, partition: id.partition };
                let timestamp = match query {
                    OffsetQuery::Latest => -1,
                    OffsetQuery::AtOrAfter(ms) => ms,
                    _ => -2,
                };
                self.list_offset(node, &name, (timestamp, 5), None).await
            }
        }
    }

    /// Committed batches from an offset on; the last one may be incomplete.
    pub async fn read(&self, id: TopicIdPartition, from: Offset) -> Result<Bytes, String> {
        let node = match self.of(id)? {
            Leader::Other(node) => node,
            // Only a Fetch waits for records in remote storage.
            Leader::Here(partition) if partition.log().is_tiered() => self.partitions.metadata().node_id(),
            Leader::Here(partition) => {
                let (bytes_max, up_to) = (READ_BYTES as usize, ReadUpTo::HighWatermark);
                let read = move || {
                    let slice =
                        partition.log().read(ReadRequest { from, bytes_max, up_to, whole_first_batch: true });
                    let region = slice.map_err(|error| error.to_string())?.region;
                    region.map_or(Ok(Bytes::new()), |region| region.read().map_err(|error| error.to_string()))
                };
                return self.partitions.blocking().run(read).await;
            }
        };
        let data = self.fetch(node, id, from).await?;
        Ok(if let Some(Records::Bytes(batches)) = data.records { batches } else { Bytes::new() })
    }

    /// What a replica, which need not lead, answers a consumer.
    pub async fn fetch(
        &self,
        node: NodeId,
        id: TopicIdPartition,
        from: Offset,
    ) -> Result<PartitionData, String> {
        let (partition, fetch_offset) = (id.partition.0, from.0);
        let partitions = vec![FetchPartition {
            partition,
            fetch_offset,
            partition_max_bytes: READ_BYTES,
            ..Default::default()
        }];
        let topics = vec![FetchTopic { topic_id: id.topic_id, partitions, ..Default::default() }];
        let response =
            self.call(node, 13, &FetchRequest { topics, min_bytes: 1, ..Default::default() }).await?;
        checked(response.error_code)?;
        let data = only(response.responses.into_iter().flat_map(|topic| topic.partitions))?;
        checked(data.error_code)?;
        Ok(data)
    }

    /// Appends a batch, and waits until it is committed. After an error, it may be so anyway.
    pub(crate) async fn append(&self, id: TopicIdPartition, records: Bytes) -> Result<(), String> {
        let appended = self.try_append(id, records).await;
        appended.map_err(|(WriteFailure::Refused(reason) | WriteFailure::Temporary(reason))| reason)
    }

    /// Like [`Self::append`], but the error says whether another attempt may succeed.
    pub(crate) async fn try_append(&self, id: TopicIdPartition, records: Bytes) -> Result<(), WriteFailure> {
        let partition = match self.of(id)? {
            Leader::Here(partition) => partition,
            Leader::Other(_) => {
                let image = self.partitions.metadata().image();
                return produce(&self.peers, &image, id, records).await;
            }
        };
        let appends =
            self.produce.append(vec![ProduceEntry::new(partition, records, None)], -1).finished().await;
        self.committed(appends).await
    }

    /// Like [`Self::append`] on this broker, but only if the log ends at `offset`. Returns whether it did.
    pub(crate) async fn append_at(
        &self,
        partition: &Arc<Partition>,
        offset: Offset,
        records: Bytes,
    ) -> Result<bool, String> {
        let (produce, partition, now_ms) =
            (self.produce.clone(), partition.clone(), self.partitions.clock().now_ms());
        let appends = self
            .partitions
            .blocking()
            .run(move || {
                let (mut appends, bytes) = (Appends::default(), records.len());
                let mut checked = partition
                    .check(records, -1, now_ms, None, None)
                    .transpose()
                    .expect("there is no limit on time");
                checked.iter_mut().for_each(|checked| checked.batch.only_at = Some(offset));
                produce.append_to(&mut appends, (partition, None), (checked, bytes));
                appends
            })
            .await;
        if let [
            ProduceOutcome::Refused {
                error: PartitionAppendError::Append(AppendError::UnexpectedOffset { .. }),
                ..
            },
        ] = appends.outcomes[..]
        {
            return Ok(false);
        }
        let committed = self.committed(appends).await;
        committed
            .map(|()| true)
            .map_err(|(WriteFailure::Refused(reason) | WriteFailure::Temporary(reason))| reason)
    }

    async fn committed(&self, appends: Appends) -> Result<(), WriteFailure> {
        if let ProduceOutcome::Refused { error, .. } = only(appends.outcomes)? {
            return Err(match error {
                PartitionAppendError::Append(
                    AppendError::Invalid(_) | AppendError::SegmentTooSmall { .. },
                )
                | PartitionAppendError::ReadOnly
                | PartitionAppendError::Schema(SchemaError::Refused(_)) => {
                    WriteFailure::Refused(error.to_string())
                }
                _ => error.into(),
            });
        }
        let client =
            WaitingClient { client_id: Some(self.client_id.to_owned()), client_host: "/".to_owned() };
        let outcomes = self.produce.acknowledge(appends.unacknowledged, WRITE_TIMEOUT, client).await;
        outcomes.into_iter().try_for_each(|(_, outcome)| {
            outcome.map_err(|error| format!("not acknowledged: {error:?}").into())
        })
    }
}
