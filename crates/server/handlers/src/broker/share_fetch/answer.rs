//! The answer to a ShareFetch request, which lists the partitions that have records, errors or acknowledgements.

use std::collections::BTreeMap;

use broker::AppliedMetadata;
use broker::diskless::ClientZone;
use broker::share_groups::ShareRead;
use io::FileRegion;
use net::{RequestHeader, Response};
use protocol::Records;
use protocol::messages::share_fetch_response::{
    AcquiredRecords, LeaderIdAndEpoch, NodeEndpoint, PartitionData, ShareFetchResponse,
    ShareFetchableTopicResponse,
};
use types::{ErrorCode, TopicIdPartition, Uuid};

use crate::broker::common::node_endpoints::ShareLeaders;
use crate::broker::common::share_members::{Acknowledged, Refusal};
use crate::exchange;

/// Collects the results of the partitions for the answer.
pub(super) struct Outcomes {
    lock_duration_ms: i32,
    partitions: BTreeMap<TopicIdPartition, PartitionData>,
    regions: Vec<FileRegion>,
}

impl Outcomes {
    pub(super) fn new(lock_duration_ms: i32) -> Self {
        Self { lock_duration_ms, partitions: BTreeMap::new(), regions: Vec::new() }
    }

    pub(super) fn refused(&mut self, id: TopicIdPartition, (error, message): Refusal) {
        let data = self.of(id);
        data.error_code = error.code();
        data.error_message = message;
    }

    pub(super) fn acknowledged(&mut self, results: Acknowledged) {
        for (id, result) in results {
            let (error, message) = result.err().unwrap_or((ErrorCode::None, None));
            let data = self.of(id);
            data.acknowledge_error_code = error.code();
            data.acknowledge_error_message = message;
        }
    }

    pub(super) fn read(&mut self, id: TopicIdPartition, read: ShareRead) {
        let length = u32::try_from(read.records.length).expect("a read is bounded by an int of bytes");
        let records = Records::External { length, id: self.regions.len() as u32 };
        self.regions.push(read.records);
        let acquired = read.acquired.into_iter().map(|it| AcquiredRecords {
            first_offset: it.offsets.start,
            last_offset: it.offsets.end - 1,
            delivery_count: it.delivery_count,
            ..Default::default()
        });
        let data = self.of(id);
        data.records = records;
        data.acquired_records = acquired.collect();
    }

    pub(super) fn into_response(
        self,
        header: &RequestHeader,
        metadata: &AppliedMetadata,
        listener: &str,
        zone: Option<&ClientZone>,
    ) -> Response {
        let mut topics = BTreeMap::<Uuid, Vec<_>>::new();
        let mut leaders = ShareLeaders::default();
        for (id, data) in self.partitions {
            let error = ErrorCode::from_code(data.error_code).unwrap_or(ErrorCode::None);
            let (leader_id, leader_epoch) = leaders.after(error, id, metadata, listener, zone);
            let current_leader = LeaderIdAndEpoch { leader_id, leader_epoch, ..Default::default() };
            topics.entry(id.topic_id).or_default().push(PartitionData { current_leader, ..data });
        }
        let topic = |(topic_id, partitions)| ShareFetchableTopicResponse {
            topic_id,
            partitions,
            ..Default::default()
        };
        let endpoints = leaders.0.into_iter().map(|(node_id, it)| NodeEndpoint {
            node_id,
            host: it.host,
            port: it.port,
            rack: it.rack,
            ..Default::default()
        });
        let response = ShareFetchResponse {
            acquisition_lock_timeout_ms: self.lock_duration_ms,
            responses: topics.into_iter().map(topic).collect(),
            node_endpoints: endpoints.collect(),
            ..Default::default()
        };
        exchange::respond(header, &response, self.regions).unwrap_or_else(|error| {
            tracing::error!(code = "program-error", %error, "a ShareFetch response could not be encoded");
            Response::default()
        })
    }

    fn of(&mut self, id: TopicIdPartition) -> &mut PartitionData {
        self.partitions
            .entry(id)
            .or_insert_with(|| PartitionData { partition_index: id.partition.0, ..Default::default() })
    }
}
