//! From the services' errors to the wire's codes: one function for each error type.

use broker::coordinators::Unavailable;
use broker::partition::{
    DeleteRecordsError, LeadershipError, ListOffsetsError, PartitionAppendError, PartitionReadError,
    ProducerStateError,
};
use broker::produce::AcknowledgementError;
use broker::share_groups::{AcknowledgeFailure, ShareFetchError, ShareOffsetsError};
use broker::transaction_verification::{TransactionalCommitError, VerificationError};
use broker::txn_markers::MarkerError;
use broker::{LookupError, TopicKey};
use group_coordinator::GroupError;
use share_coordinator::partition::AcknowledgeError;
use share_coordinator::sessions::SessionError;
use transaction_coordinator::TransactionError;
use types::{ErrorCode, LeaderEpoch, NodeId};

pub(crate) fn unknown_topic(topic: &TopicKey) -> ErrorCode {
    match topic {
        TopicKey::Id(_) => ErrorCode::UnknownTopicId,
        TopicKey::Name(_) => ErrorCode::UnknownTopicOrPartition,
    }
}

pub(crate) fn lookup_error(error: &LookupError) -> ErrorCode {
    match error {
        LookupError::UnknownTopicId => ErrorCode::UnknownTopicId,
        LookupError::UnknownTopic | LookupError::UnknownPartition => ErrorCode::UnknownTopicOrPartition,
        LookupError::NotHosted { .. } => ErrorCode::NotLeaderOrFollower,
        LookupError::Offline => ErrorCode::KafkaStorageError,
    }
}

/// The leader, for a client that sent its request to another node.
pub(crate) fn looked_up_leader(error: &LookupError) -> Option<(NodeId, LeaderEpoch)> {
    match error {
        LookupError::NotHosted { leader, leader_epoch } => Some((*leader, *leader_epoch)),
        _ => None,
    }
}

pub(crate) fn leadership_error(error: &LeadershipError) -> ErrorCode {
    match error {
        LeadershipError::FencedLeaderEpoch { .. } => ErrorCode::FencedLeaderEpoch,
        LeadershipError::UnknownLeaderEpoch { .. } => ErrorCode::UnknownLeaderEpoch,
        LeadershipError::NotLeader { .. } => ErrorCode::NotLeaderOrFollower,
    }
}

/// The leader, for a client that knows a former one.
pub(crate) fn known_leader(error: &LeadershipError) -> Option<(NodeId, LeaderEpoch)> {
    match error {
        LeadershipError::NotLeader { leader, leader_epoch } => Some((*leader, *leader_epoch)),
        LeadershipError::FencedLeaderEpoch { leader, current, .. } => Some((*leader, *current)),
        LeadershipError::UnknownLeaderEpoch { .. } => None,
    }
}

pub(crate) fn read_error(error: &PartitionReadError) -> ErrorCode {
    match error {
        PartitionReadError::Leadership(error) => leadership_error(error),
        PartitionReadError::Read(error) => log_read_error(error),
        PartitionReadError::Tier(error) => tier_error(error),
    }
}

pub(crate) fn tier_error(error: &broker::partition::TierError) -> ErrorCode {
    use broker::partition::TierError::{Disk, Leader, Ledger, NoSegment, Store, TimedOut};
    match error {
        NoSegment(_) => ErrorCode::OffsetOutOfRange,
        Ledger(_) => ErrorCode::ReplicaNotAvailable,
        Disk(_) => ErrorCode::KafkaStorageError,
        TimedOut => ErrorCode::RequestTimedOut,
        Store(_) | Leader(_) => ErrorCode::UnknownServerError,
    }
}

fn log_read_error(error: &broker::partition::ReadError) -> ErrorCode {
    match error {
        broker::partition::ReadError::OffsetOutOfRange { .. } => ErrorCode::OffsetOutOfRange,
        broker::partition::ReadError::InTier => ErrorCode::OffsetMovedToTieredStorage,
        broker::partition::ReadError::Log(broker::partition::LogError::NotFilled(_)) => {
            ErrorCode::LeaderNotAvailable
        }
        broker::partition::ReadError::Log(error) => {
            tracing::error!(code = "disk-error", %error, "a log could not be read");
            ErrorCode::KafkaStorageError
        }
    }
}

pub(crate) fn list_offsets_error(error: &ListOffsetsError, version: i16) -> ErrorCode {
    match error {
        ListOffsetsError::Leadership(error) => leadership_error(error),
        ListOffsetsError::OffsetNotAvailable if version >= 5 => ErrorCode::OffsetNotAvailable,
        ListOffsetsError::OffsetNotAvailable => ErrorCode::LeaderNotAvailable,
        ListOffsetsError::Read(error) => log_read_error(error),
    }
}

pub(crate) fn delete_records_error(error: &DeleteRecordsError) -> ErrorCode {
    match error {
        DeleteRecordsError::Leadership(error) => leadership_error(error),
        DeleteRecordsError::PolicyViolation | DeleteRecordsError::ReadOnly => ErrorCode::PolicyViolation,
        DeleteRecordsError::Read(error) => log_read_error(error),
    }
}

pub(crate) fn acknowledgement_error(error: &AcknowledgementError) -> ErrorCode {
    match error {
        AcknowledgementError::TimedOut => ErrorCode::RequestTimedOut,
        AcknowledgementError::Leadership(error) => leadership_error(error),
        AcknowledgementError::NotEnoughReplicas => ErrorCode::NotEnoughReplicasAfterAppend,
        AcknowledgementError::Storage => ErrorCode::KafkaStorageError,
    }
}

pub(crate) fn group_error(error: &GroupError) -> ErrorCode {
    match error {
        GroupError::InvalidGroupId => ErrorCode::InvalidGroupId,
        GroupError::GroupIdNotFound => ErrorCode::GroupIdNotFound,
        GroupError::UnknownMemberId => ErrorCode::UnknownMemberId,
        GroupError::MemberIdRequired => ErrorCode::MemberIdRequired,
        GroupError::FencedInstanceId => ErrorCode::FencedInstanceId,
        GroupError::IllegalGeneration => ErrorCode::IllegalGeneration,
        GroupError::RebalanceInProgress => ErrorCode::RebalanceInProgress,
        GroupError::InconsistentGroupProtocol => ErrorCode::InconsistentGroupProtocol,
        GroupError::InvalidSessionTimeout => ErrorCode::InvalidSessionTimeout,
        GroupError::GroupMaxSizeReached => ErrorCode::GroupMaxSizeReached,
        GroupError::NonEmptyGroup | GroupError::HasShareState => ErrorCode::NonEmptyGroup,
        GroupError::GroupSubscribedToTopic => ErrorCode::GroupSubscribedToTopic,
        GroupError::OffsetMetadataTooLarge => ErrorCode::OffsetMetadataTooLarge,
        GroupError::TooLarge => ErrorCode::UnknownServerError,
        GroupError::NotFinished => ErrorCode::CoordinatorLoadInProgress,
        GroupError::UnstableOffsetCommit => ErrorCode::UnstableOffsetCommit,
        GroupError::InvalidTopology => ErrorCode::StreamsInvalidTopology,
        GroupError::DescriptionNotStored => ErrorCode::StreamsTopologyDescriptionUpdateFailed,
        GroupError::StaleMemberEpoch => ErrorCode::StaleMemberEpoch,
        GroupError::FencedMemberEpoch => ErrorCode::FencedMemberEpoch,
        GroupError::UnreleasedInstanceId => ErrorCode::UnreleasedInstanceId,
        GroupError::InvalidRegularExpression => ErrorCode::InvalidRegularExpression,
        GroupError::UnsupportedAssignor => ErrorCode::UnsupportedAssignor,
        GroupError::InvalidRequest => ErrorCode::InvalidRequest,
        GroupError::UnsupportedVersion => ErrorCode::UnsupportedVersion,
        GroupError::NotAssigned => ErrorCode::UnknownServerError,
    }
}

pub(crate) fn transaction_error(error: &TransactionError) -> ErrorCode {
    match error {
        // The caller repeats the request with a producer id. That none is available now is temporary.
        TransactionError::NeedsProducerId => ErrorCode::CoordinatorLoadInProgress,
        TransactionError::EmptyTransactionalId => ErrorCode::InvalidRequest,
        TransactionError::TwoPhaseCommitDisabled => ErrorCode::TransactionalIdAuthorizationFailed,
        TransactionError::UnsupportedVersion => ErrorCode::UnsupportedVersion,
        TransactionError::InvalidTransactionTimeout => ErrorCode::InvalidTransactionTimeout,
        TransactionError::ConcurrentTransactions => ErrorCode::ConcurrentTransactions,
        TransactionError::ProducerFenced => ErrorCode::ProducerFenced,
        TransactionError::InvalidProducerIdMapping => ErrorCode::InvalidProducerIdMapping,
        TransactionError::InvalidTransactionState => ErrorCode::InvalidTxnState,
        TransactionError::TransactionalIdNotFound => ErrorCode::TransactionalIdNotFound,
        TransactionError::TooLarge => ErrorCode::UnknownServerError,
    }
}

/// Why a partition is not known to be in a transaction. Clients that do not know TRANSACTION_ABORTABLE receive
/// INVALID_TXN_STATE. A fenced producer receives INVALID_PRODUCER_EPOCH, as from the partition's log.
pub(crate) fn verification_error(error: &VerificationError, knows_abortable: bool) -> ErrorCode {
    match error {
        VerificationError::Leadership(error) => leadership_error(error),
        VerificationError::NotInTransaction if knows_abortable => ErrorCode::TransactionAbortable,
        VerificationError::NotInTransaction => ErrorCode::InvalidTxnState,
        VerificationError::Refused(TransactionError::ProducerFenced) => ErrorCode::InvalidProducerEpoch,
        VerificationError::Refused(error) => transaction_error(error),
        VerificationError::Unavailable(error) => unavailable(error),
    }
}

/// Like [`verification_error`], with the errors of the group's log.
pub(crate) fn transactional_commit_error(
    error: &TransactionalCommitError,
    knows_abortable: bool,
) -> ErrorCode {
    match error {
        TransactionalCommitError::Verification(VerificationError::Leadership(_)) => ErrorCode::NotCoordinator,
        TransactionalCommitError::Verification(error) => verification_error(error, knows_abortable),
        TransactionalCommitError::Producer(error) => producer_state_error(error),
        TransactionalCommitError::Unavailable(error) => unavailable(error),
    }
}

pub(crate) fn share_offsets_error(error: &ShareOffsetsError) -> ErrorCode {
    match error {
        ShareOffsetsError::Group(error) => group_error(error),
        ShareOffsetsError::Unavailable(error) => unavailable(error),
        ShareOffsetsError::State(error) => *error,
    }
}

pub(crate) fn session_error(error: &SessionError) -> ErrorCode {
    match error {
        SessionError::NotFound => ErrorCode::ShareSessionNotFound,
        SessionError::InvalidEpoch => ErrorCode::InvalidShareSessionEpoch,
        SessionError::LimitReached => ErrorCode::ShareSessionLimitReached,
    }
}

pub(crate) fn acknowledge_failure(error: &AcknowledgeFailure) -> ErrorCode {
    match error {
        AcknowledgeFailure::OfLeader(error) => *error,
        AcknowledgeFailure::NotLoaded => ErrorCode::UnknownTopicOrPartition,
        AcknowledgeFailure::Refused(AcknowledgeError::NotDelivered) => ErrorCode::InvalidRequest,
        AcknowledgeFailure::Refused(AcknowledgeError::NotAcquired | AcknowledgeError::RenewalIsOff) => {
            ErrorCode::InvalidRecordState
        }
        AcknowledgeFailure::NotWritten(ErrorCode::CoordinatorNotAvailable) => {
            ErrorCode::CoordinatorNotAvailable
        }
        AcknowledgeFailure::NotWritten(error) => share_state_error(*error),
    }
}

/// Share consumers end at other codes than these.
pub(crate) fn share_fetch_error(error: &ShareFetchError) -> ErrorCode {
    match error {
        ShareFetchError::Read(error) => match read_error(error) {
            ErrorCode::OffsetOutOfRange | ErrorCode::RequestTimedOut => ErrorCode::UnknownServerError,
            error => error,
        },
        ShareFetchError::OfLeader(error) => *error,
        ShareFetchError::State(error) => share_state_error(*error),
    }
}

/// What a member learns about a refusal of the share coordinator.
fn share_state_error(error: ErrorCode) -> ErrorCode {
    match error {
        ErrorCode::NotLeaderOrFollower | ErrorCode::UnknownTopicOrPartition => error,
        _ => ErrorCode::UnknownServerError,
    }
}

pub(crate) fn producer_state_error(error: &ProducerStateError) -> ErrorCode {
    match error {
        ProducerStateError::InvalidProducerEpoch { .. } => ErrorCode::InvalidProducerEpoch,
        ProducerStateError::OutOfOrderSequence { .. } => ErrorCode::OutOfOrderSequenceNumber,
        // Every client repeats a batch after this error. librdkafka ends at OUT_OF_ORDER_SEQUENCE_NUMBER.
        ProducerStateError::EarlierBatchExpected { .. } => ErrorCode::NotEnoughReplicas,
        ProducerStateError::InvalidTransactionState { .. } => ErrorCode::InvalidTxnState,
        ProducerStateError::TransactionCoordinatorFenced { .. } => ErrorCode::TransactionCoordinatorFenced,
    }
}

pub(crate) fn marker_error(error: &MarkerError) -> ErrorCode {
    match error {
        MarkerError::NotHosted => ErrorCode::UnknownTopicOrPartition,
        MarkerError::NotLeader => ErrorCode::NotLeaderOrFollower,
        MarkerError::InvalidProducerEpoch => ErrorCode::InvalidProducerEpoch,
        MarkerError::CoordinatorFenced => ErrorCode::TransactionCoordinatorFenced,
        MarkerError::NotEnoughReplicas => ErrorCode::NotEnoughReplicas,
        MarkerError::TimedOut => ErrorCode::RequestTimedOut,
        MarkerError::Storage => ErrorCode::KafkaStorageError,
    }
}

pub(crate) fn unavailable(error: &Unavailable) -> ErrorCode {
    match error {
        Unavailable::Loading => ErrorCode::CoordinatorLoadInProgress,
        Unavailable::NotCoordinator => ErrorCode::NotCoordinator,
        Unavailable::NotAvailable => ErrorCode::CoordinatorNotAvailable,
        Unavailable::TooLarge => ErrorCode::UnknownServerError,
    }
}

/// The response for a refused append.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct AppendRefusal {
    pub(crate) error: ErrorCode,
    pub(crate) message: Option<String>,
    /// The single records that were refused, by place in the batch (KIP-467).
    pub(crate) record_errors: Vec<(i32, Option<String>)>,
    /// Whether the answer names the log's start, as the oracle does where the log was reached.
    pub(crate) reached_log: bool,
}

pub(crate) fn append_error(error: &PartitionAppendError) -> AppendRefusal {
    use broker::partition::{AppendError, SchemaError, ValidateError};
    let mut refusal = AppendRefusal {
        error: ErrorCode::UnknownServerError,
        message: None,
        record_errors: Vec::new(),
        reached_log: true,
    };
    let is_quiet = |code| (code, false);
    let (code, reached_log) = match error {
        PartitionAppendError::Leadership(error) => is_quiet(leadership_error(error)),
        PartitionAppendError::NotEnoughReplicas { .. } => (ErrorCode::NotEnoughReplicas, true),
        PartitionAppendError::NoRoomForFallback
        | PartitionAppendError::Replaced(_)
        | PartitionAppendError::OwnerUnknown => {
            refusal.message = Some(error.to_string());
            (ErrorCode::NotEnoughReplicas, true)
        }
        PartitionAppendError::ReadOnly => {
            refusal.message = Some(error.to_string());
            is_quiet(ErrorCode::PolicyViolation)
        }
        PartitionAppendError::Flush(_) => is_quiet(ErrorCode::KafkaStorageError),
        PartitionAppendError::Schema(error) => {
            refusal.message = Some(error.to_string());
            match error {
                SchemaError::Refused(records) => {
                    refusal.record_errors =
                        records.iter().map(|(index, why)| (*index, Some(why.to_string()))).collect();
                    (ErrorCode::InvalidRecord, true)
                }
                // Every client repeats the batch after this error, and knows that it was not written.
                SchemaError::Unavailable { .. } => (ErrorCode::NotEnoughReplicas, true),
            }
        }
        PartitionAppendError::Append(error) => match error {
            AppendError::Invalid(ValidateError::Rejected(rejected)) => {
                // The one refusal that the oracle explains.
                refusal.message = Some(error.to_string());
                let reasons = rejected.records.iter();
                refusal.record_errors =
                    reasons.map(|record| (record.batch_index, Some(record.reason.to_string()))).collect();
                let code = match rejected.kind() {
                    broker::partition::RejectionKind::Timestamp => ErrorCode::InvalidTimestamp,
                    broker::partition::RejectionKind::Record => ErrorCode::InvalidRecord,
                };
                (code, true)
            }
            AppendError::Invalid(ValidateError::Batch(_) | ValidateError::Records(_)) => {
                (ErrorCode::InvalidRecord, true)
            }
            AppendError::Invalid(ValidateError::Corrupt(_)) => is_quiet(ErrorCode::CorruptMessage),
            AppendError::Invalid(ValidateError::TooLarge { .. }) => is_quiet(ErrorCode::MessageTooLarge),
            AppendError::Invalid(ValidateError::ZstdTooEarly { .. }) => {
                (ErrorCode::UnsupportedCompressionType, true)
            }
            AppendError::Invalid(ValidateError::Rebuild(_))
            | AppendError::UnexpectedOffset { .. }
            | AppendError::PointerRefused => (ErrorCode::UnknownServerError, true),
            AppendError::SegmentTooSmall { .. } => is_quiet(ErrorCode::RecordListTooLarge),
            AppendError::Producer(error) => (producer_state_error(error), true),
            AppendError::Log(error) => {
                tracing::error!(code = "disk-error", %error, "a log could not be appended to");
                is_quiet(ErrorCode::KafkaStorageError)
            }
        },
    };
    refusal.error = code;
    refusal.reached_log = reached_log;
    refusal
}
