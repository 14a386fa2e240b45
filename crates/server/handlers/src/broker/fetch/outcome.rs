//! What a partition of a Fetch request is answered.

use broker::fetch::FetchResult;
use broker::fetch_sessions::ResultSummary;
use broker::partition::{PartitionRead, PartitionReadError, Source};
use io::FileRegion;
use protocol::Records;
use protocol::messages::fetch_response::{
    AbortedTransaction, EpochEndOffset, LeaderIdAndEpoch, PartitionData,
};
use types::{ErrorCode, LeaderEpoch, NodeId, Offset, PartitionIndex};

use super::admission::is_refused_unread;
use crate::broker::common::errors;

/// First version with the current leader and its endpoint. Older versions have the field, but only replicas used it.
pub(super) const LEADERS_SINCE: i16 = 16;

/// What a partition is answered.
pub(super) struct PartitionOutcome {
    pub(super) error: ErrorCode,
    pub(super) leader: Option<(NodeId, LeaderEpoch)>,
    read: Option<PartitionRead>,
}

impl PartitionOutcome {
    pub(super) fn error(error: ErrorCode, leader: Option<(NodeId, LeaderEpoch)>) -> Self {
        Self { error, leader, read: None }
    }

    pub(super) fn summary(&self) -> ResultSummary {
        let read = self.read.as_ref();
        ResultSummary {
            records_bytes: read.and_then(|read| read.records.as_ref()).map_or(0, |region| region.length),
            high_watermark: read.map_or(Offset(-1), |read| read.high_watermark),
            log_start_offset: read.map_or(Offset(-1), |read| read.log_start_offset),
            log_end_offset: read.map_or(Offset(-1), |read| read.log_end_offset),
            error: self.error,
            has_redirection: read
                .is_some_and(|read| read.diverging_epoch.is_some() || read.nearest.is_some()),
        }
    }

    pub(super) fn take_data(
        &mut self,
        index: PartitionIndex,
        version: i16,
        regions: &mut Vec<FileRegion>,
    ) -> PartitionData {
        let mut data = PartitionData {
            partition_index: index.0,
            error_code: self.error.code(),
            high_watermark: -1,
            records: Some(Records::default()),
            ..Default::default()
        };
        // Versions before KIP-112 do not have this error. Their clients look for another leader.
        if self.error == ErrorCode::KafkaStorageError && version <= 5 {
            data.error_code = ErrorCode::NotLeaderOrFollower.code();
        }
        if let Some((leader, leader_epoch)) = self.leader
            && version >= LEADERS_SINCE
        {
            data.current_leader =
                LeaderIdAndEpoch { leader_id: leader.0, leader_epoch: leader_epoch.0, ..Default::default() };
        }
        let Some(read) = self.read.take() else {
            // Empty for partitions that were not read, null for failed reads, as in Apache Kafka.
            if !is_refused_unread(self.error) {
                data.aborted_transactions = None;
            }
            return data;
        };
        data.preferred_read_replica = read.nearest.unwrap_or(NodeId::NONE).0;
        data.high_watermark = read.high_watermark.0;
        data.last_stable_offset = read.last_stable_offset.0;
        data.log_start_offset = read.log_start_offset.0;
        data.aborted_transactions = read.aborted_transactions.map(|aborted| {
            let aborted_transaction =
                |transaction: broker::partition::AbortedTransaction| AbortedTransaction {
                    producer_id: transaction.producer_id.0,
                    first_offset: transaction.first_offset.0,
                    ..Default::default()
                };
            aborted.into_iter().map(aborted_transaction).collect()
        });
        if let Some((epoch, end_offset)) = read.diverging_epoch {
            data.diverging_epoch =
                EpochEndOffset { epoch: epoch.0, end_offset: end_offset.0, ..Default::default() };
        }
        if let Some(region) = read.records {
            let id = regions.len() as u32;
            let length = u32::try_from(region.length).expect("a read is bounded by an int of bytes");
            data.records = Some(Records::External { length, id });
            regions.push(region);
        }
        data
    }
}

impl From<FetchResult> for PartitionOutcome {
    fn from(result: FetchResult) -> Self {
        match result {
            // With the offsets: some followers of Apache Kafka take their log start from this answer.
            Ok(read) if read.source == Source::MovedToTier => {
                Self { error: ErrorCode::OffsetMovedToTieredStorage, leader: None, read: Some(read) }
            }
            Ok(read) => Self { error: ErrorCode::None, leader: None, read: Some(read) },
            Err(error) => {
                let leader = match &error {
                    PartitionReadError::Leadership(error) => errors::known_leader(error),
                    PartitionReadError::Read(_) | PartitionReadError::Tier(_) => None,
                };
                Self::error(errors::read_error(&error), leader)
            }
        }
    }
}
