//! Requests that several kinds of clients send.

use bytes::Bytes;
use protocol::Request;
use protocol::messages::create_topics_request::CreatableTopicConfig;
use protocol::messages::delete_records_request::{
    DeleteRecordsPartition, DeleteRecordsRequest, DeleteRecordsTopic,
};
use protocol::messages::fetch_response::PartitionData;
use protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use protocol::messages::init_producer_id_request::InitProducerIdRequest;
use protocol::messages::produce_request::{PartitionProduceData, ProduceRequest, TopicProduceData};
use protocol::messages::produce_response::ProduceResponse;
use record::Compression;
use types::{ErrorCode, Uuid};

use super::client::{Client, Lost, error_code};
use super::ledger::PartitionId;
use super::network::Place;
use crate::actors::batch::build;
use crate::actors::reading::{content, fetch_request};

const TIMEOUT_MS: i32 = 1_000;

/// The types of keys in FindCoordinator.
#[derive(Clone, Copy)]
pub(super) enum KeyType {
    Group = 0,
    Transaction = 1,
}

/// The isolation levels of Fetch.
#[derive(Clone, Copy)]
pub(super) enum Isolation {
    Uncommitted = 0,
    Committed = 1,
}

impl Isolation {
    /// The offset up to which a consumer may read.
    pub(super) fn end(self, data: &PartitionData) -> i64 {
        match self {
            Self::Uncommitted => data.high_watermark,
            Self::Committed => data.last_stable_offset,
        }
    }
}

impl Client {
    /// The known coordinator, or the one that a random node names.
    pub(super) async fn find_coordinator(&mut self, key_type: KeyType, key: String) -> Result<Place, Lost> {
        if let Some(known) = self.coordinator {
            return Ok(known);
        }
        let request = FindCoordinatorRequest {
            coordinator_keys: vec![key],
            key_type: key_type as i8,
            ..Default::default()
        };
        let response = self.call(self.draw_node(), &request).await?;
        let found = response.coordinators.first().filter(|found| found.error_code == 0).ok_or(Lost)?;
        Ok(*self.coordinator.insert(found.node_id))
    }

    /// Asks the coordinator of a group. A retriable error counts as no answer, and the coordinator is searched again.
    pub(super) async fn ask_group<R: Request>(
        &mut self,
        group: &str,
        request: &R,
        code_of: fn(&R::Response) -> i16,
    ) -> Result<R::Response, Lost> {
        let node = self.find_coordinator(KeyType::Group, group.to_owned()).await?;
        self.coordinator = None;
        let response = self.call(node, request).await?;
        let error = error_code(code_of(&response));
        if error.code() != 0 {
            self.tell(&format!("{} to node {node}: {}", R::API, error.name()));
        }
        self.coordinator = (!error.is_retriable()).then_some(node);
        self.coordinator.and(Some(response)).ok_or(Lost)
    }

    /// The id for a new idempotent producer.
    pub(super) async fn ask_producer_id(&mut self) -> Result<i64, Lost> {
        let request = InitProducerIdRequest {
            transactional_id: None,
            transaction_timeout_ms: 60_000,
            producer_id: -1,
            producer_epoch: -1,
            ..Default::default()
        };
        let response = self.call(self.draw_node(), &request).await?;
        match error_code(response.error_code) {
            ErrorCode::None => Ok(response.producer_id),
            _ => Err(Lost),
        }
    }

    /// Writes one batch to a topic with one partition, with acks=all. Returns its first offset.
    pub(super) async fn append(
        &mut self,
        leader: Place,
        topic_id: Uuid,
        values: &[String],
    ) -> Result<i64, Lost> {
        let records = build(values, self.cluster.clock().now_ms(), None, Compression::None);
        base_offset(&self.call(leader, &produce_request((topic_id, 0), records)).await?).or(Err(Lost))
    }

    /// Deletes the records below an offset, in a topic with one partition.
    pub(super) async fn delete_records(
        &mut self,
        leader: Place,
        topic: &str,
        offset: i64,
    ) -> Result<(), Lost> {
        let partitions = vec![DeleteRecordsPartition { offset, ..Default::default() }];
        let topics = vec![DeleteRecordsTopic { name: topic.to_owned(), partitions, ..Default::default() }];
        let request = DeleteRecordsRequest { topics, timeout_ms: TIMEOUT_MS, ..Default::default() };
        let mut told = self.call(leader, &request).await?.topics.into_iter().flat_map(|it| it.partitions);
        told.find(|it| it.error_code == 0).ok_or(Lost)?;
        self.tell(&format!("has deleted the records below {offset}"));
        Ok(())
    }

    /// One fetch with `read_committed`.
    pub(super) async fn fetch_committed(
        &mut self,
        id: PartitionId,
        from: i64,
    ) -> Result<PartitionData, Lost> {
        self.fetch(id, from, Isolation::Committed).await
    }

    /// One fetch.
    pub(super) async fn fetch(
        &mut self,
        id: PartitionId,
        from: i64,
        isolation: Isolation,
    ) -> Result<PartitionData, Lost> {
        let leader = self.leader(id).await?;
        let mut request =
            fetch_request(id.0, self.cluster.ledger.borrow().name(id.0), &[(id.1, from)], 1 << 20);
        request.isolation_level = isolation as i8;
        // Pointers have to be filled first, so an answer may be empty before the end.
        let may_wait = self.cluster.plan.is_diskless;
        if may_wait {
            (request.max_wait_ms, request.min_bytes) = (200, 1);
        }
        let is_early =
            |data: &PartitionData| may_wait && from < isolation.end(data) && content(data).is_empty();
        let mut told =
            self.call(leader.node, &request).await?.responses.into_iter().flat_map(|it| it.partitions);
        told.find(|data| data.error_code == 0 && !is_early(data))
            .ok_or(Lost)
            .inspect_err(|_| self.doubt_leader(id))
    }
}

/// One batch with acks=all.
pub(super) fn produce_request((topic_id, index): PartitionId, batch: Bytes) -> ProduceRequest {
    let partition_data = vec![PartitionProduceData { index, records: Some(batch), ..Default::default() }];
    let topic_data = vec![TopicProduceData { topic_id, partition_data, ..Default::default() }];
    ProduceRequest { acks: -1, timeout_ms: TIMEOUT_MS, topic_data, ..Default::default() }
}

/// The outcome of such a request.
pub(super) fn base_offset(response: &ProduceResponse) -> Result<i64, ErrorCode> {
    let told = response
        .responses
        .iter()
        .flat_map(|it| &it.partition_responses)
        .next()
        .ok_or(ErrorCode::UnknownServerError)?;
    if told.error_code == 0 { Ok(told.base_offset) } else { Err(error_code(told.error_code)) }
}

/// Settings as CreateTopics has them.
pub(super) fn topic_configs(settings: &[(&str, &str)]) -> Vec<CreatableTopicConfig> {
    let config = |&(name, value): &(&str, &str)| CreatableTopicConfig {
        name: name.to_owned(),
        value: Some(value.to_owned()),
        ..Default::default()
    };
    settings.iter().map(config).collect()
}
