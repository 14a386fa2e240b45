//! The requests for which there can be rules.

use protocol::api;

/// A Kafka request for which a script may have a rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[allow(missing_docs, reason = "named as Kafka names them")]
pub enum Api {
    Produce,
    Fetch,
    ListOffsets,
    Metadata,
    OffsetCommit,
    OffsetFetch,
    FindCoordinator,
    JoinGroup,
    SyncGroup,
    Heartbeat,
    LeaveGroup,
    InitProducerId,
    CreateTopics,
    DeleteTopics,
    AddPartitionsToTxn,
    AddOffsetsToTxn,
    TxnOffsetCommit,
    EndTxn,
}

impl Api {
    /// Every API for which there can be rules.
    pub const ALL: [Self; 18] = [
        Self::Produce,
        Self::Fetch,
        Self::ListOffsets,
        Self::Metadata,
        Self::OffsetCommit,
        Self::OffsetFetch,
        Self::FindCoordinator,
        Self::JoinGroup,
        Self::SyncGroup,
        Self::Heartbeat,
        Self::LeaveGroup,
        Self::InitProducerId,
        Self::CreateTopics,
        Self::DeleteTopics,
        Self::AddPartitionsToTxn,
        Self::AddOffsetsToTxn,
        Self::TxnOffsetCommit,
        Self::EndTxn,
    ];

    /// Its API key in a request's header.
    pub fn key(self) -> i16 {
        match self {
            Self::Produce => api::PRODUCE,
            Self::Fetch => api::FETCH,
            Self::ListOffsets => api::LIST_OFFSETS,
            Self::Metadata => api::METADATA,
            Self::OffsetCommit => api::OFFSET_COMMIT,
            Self::OffsetFetch => api::OFFSET_FETCH,
            Self::FindCoordinator => api::FIND_COORDINATOR,
            Self::JoinGroup => api::JOIN_GROUP,
            Self::SyncGroup => api::SYNC_GROUP,
            Self::Heartbeat => api::HEARTBEAT,
            Self::LeaveGroup => api::LEAVE_GROUP,
            Self::InitProducerId => api::INIT_PRODUCER_ID,
            Self::CreateTopics => api::CREATE_TOPICS,
            Self::DeleteTopics => api::DELETE_TOPICS,
            Self::AddPartitionsToTxn => api::ADD_PARTITIONS_TO_TXN,
            Self::AddOffsetsToTxn => api::ADD_OFFSETS_TO_TXN,
            Self::TxnOffsetCommit => api::TXN_OFFSET_COMMIT,
            Self::EndTxn => api::END_TXN,
        }
    }
}
