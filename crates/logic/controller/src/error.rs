//! Why the controller refuses a request, with the error code of the protocol.

use std::time::Duration;

use balance::placement::PlacementError;
use config::{ClientMetricsError, ConfigError, GroupConfigError, TopicConfigError};
use types::{BrokerEpoch, ErrorCode, LeaderEpoch, NodeId, TopicName, Uuid};

/// Why a request was refused. The text is for the client, the data for the mapping to error codes.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "each message says it")]
pub enum ControllerError {
    // Names.
    #[error("{name:?} cannot be a topic's name: {reason}")]
    InvalidTopicName { name: String, reason: &'static str },
    #[error(
        "{name} differs from the topic {existing} in dots and underscores only, which metrics cannot tell apart"
    )]
    CollidingTopicName { name: String, existing: TopicName },
    #[error(
        "{name} differs from the topic {existing} only in case, which the file system of the data directory ignores"
    )]
    TopicNameInOtherCase { name: String, existing: TopicName },
    #[error("a topic named {name} exists")]
    TopicExists { name: String },
    #[error("{name} is the metadata log and no topic to create")]
    ProhibitedTopic { name: &'static str },
    #[error("the request names this topic more than once")]
    DuplicateTopicName,
    #[error("the request has this topic id more than once")]
    DuplicateTopicId,
    #[error("no topic has this name")]
    UnknownTopic,
    #[error("no topic has the id {id}")]
    UnknownTopicId { id: Uuid },
    #[error("the request has neither a name nor an id for the topic")]
    NoTopic,
    #[error("a topic is given by its name or by its id, not by both")]
    TopicNameAndId,
    #[error("the request has this topic by its id as well")]
    TopicNameOfSuppliedId,
    #[error("not allowed on this topic")]
    TopicAuthorization,
    #[error("topics are not deleted here: delete.topic.enable is false")]
    TopicDeletionDisabled,
    #[error("it lists the remote segments of topics with remote.storage.enable=true, such as {tiered}")]
    LedgerInUse { tiered: types::TopicName },
    #[error(
        "its restore is not finished, and its segments in remote storage would be deleted: run `milena restore` again, \
         or first set remote.log.delete.on.disable=true for the topic"
    )]
    BeingRestored,

    #[error(
        "the request would write more than {allowed} records to the metadata log at once; \
         send it in parts"
    )]
    TooManyRecords { allowed: usize },

    // Partitions and replicas.
    #[error("{asked} partitions in one request, at most {allowed} are allowed")]
    TooManyPartitions { asked: u64, allowed: u64 },
    #[error("{added} more partitions do not fit: there are {present}, and there may be {max}; {reason}")]
    NoRoomForPartitions { added: usize, present: usize, max: usize, reason: String },
    #[error("{count} partitions: at least 1, or -1 for the default")]
    InvalidPartitionCount { count: i32 },
    #[error("the topic has {count} partitions already")]
    SamePartitionCount { count: usize },
    #[error("the topic {name} has {count} partitions, {asked} would be fewer")]
    FewerPartitions { name: String, count: usize, asked: i32 },
    #[error(
        "{name} keeps its {count} partitions: with another number, groups, transactional ids or tiered topics would not \
         find their stored data"
    )]
    CoordinatorPartitionCount { name: String, count: usize },
    #[error(
        "the client's quota controller_mutation_rate is used up; more is allowed in {} ms", wait.as_millis()
    )]
    QuotaExceeded { wait: Duration },
    #[error("a replication factor of {factor}: at least 1, or -1 for the default")]
    InvalidReplicationFactor { factor: i16 },
    #[error("no place for {factor} replicas of each partition: {reason}")]
    CannotReplicate { factor: i16, reason: PlacementError },
    #[error("with replicas assigned by hand, {field} must be -1")]
    AssignmentAndCount { field: &'static str },
    #[error("{0}")]
    InvalidAssignment(AssignmentError),
    #[error("the topic has no partition {partition}")]
    UnknownPartition { partition: i32 },
    #[error("broker {broker} has no replica of this partition")]
    NotAReplica { broker: NodeId },
    #[error("{from} replicas would become {to}")]
    ReplicationFactorChanged { from: usize, to: usize },
    #[error(
        "the leader knows a newer {epoch} epoch, {found}, than this controller, {known}: another one is active"
    )]
    EpochAhead { epoch: &'static str, known: i32, found: i32 },
    #[error("leader epoch {found} is over, the current one is {current}")]
    FencedLeaderEpoch { current: LeaderEpoch, found: LeaderEpoch },
    #[error("the partition has changed since partition epoch {found}, the current one is {current}")]
    StalePartitionEpoch { current: i32, found: i32 },
    #[error("broker {broker} cannot be in sync: {reason}")]
    IneligibleReplica { broker: NodeId, reason: &'static str },
    #[error("the reassignment is complete, and another broker leads now")]
    NewLeaderElected,
    #[error("no reassignment of this partition is in progress")]
    NoReassignmentInProgress,
    #[error("the partition has the right leader already")]
    ElectionNotNeeded,
    #[error("the first replica is not in sync or not alive")]
    PreferredLeaderNotAvailable,
    #[error("no replica is alive")]
    EligibleLeadersNotAvailable,

    // Settings.
    #[error("no value is given for {names}")]
    NullTopicConfigs { names: String },
    #[error("{0}")]
    TopicConfig(#[from] TopicConfigError),
    #[error("{0}")]
    GroupConfig(#[from] GroupConfigError),
    #[error("{0}")]
    ClientMetrics(#[from] ClientMetricsError),
    #[error("{0}")]
    Config(#[from] ConfigError),
    #[error("{reason}")]
    InvalidConfig { reason: String },
    #[error("{reason}")]
    InvalidRequest { reason: String },

    // Teams.
    #[error("{0}")]
    Team(#[from] teams::TeamError),
    #[error("the limit {limit} of {team} is {value}: {found}")]
    OverLimit { limit: &'static str, value: String, team: String, found: String },
    #[error(
        "an ACL of {principal} follows from team {team}: remove the member with `milena team set`, or end the sharing with \
         `milena team unshare`"
    )]
    AclOfTeam { team: String, principal: String },

    // Users.
    #[error("the request changes the same credential twice")]
    DuplicateCredential,
    #[error("{reason}")]
    UnacceptableCredential { reason: String },
    #[error("there is no SCRAM mechanism with the number {mechanism}")]
    UnknownScramMechanism { mechanism: i8 },
    #[error("{user:?} has no credential for {mechanism}")]
    UnknownCredential { user: String, mechanism: &'static str },

    // Delegation tokens.
    #[error("the controller has no delegation.token.secret.key")]
    TokensDisabled,
    #[error("no delegation token has this HMAC")]
    UnknownToken,
    #[error("the delegation token has expired")]
    TokenExpired,
    #[error("only its owner and its renewers may change a delegation token")]
    TokenOfOthers,
    #[error("the renewers of a delegation token have to be users")]
    RenewerType,
    #[error("this user has requested too many delegation tokens")]
    TooManyTokens,

    // Brokers.
    #[error("this is cluster {expected}, not {found}")]
    InconsistentClusterId { expected: String, found: String },
    #[error(
        "a broker with the id {id} is alive; if it is an earlier start of this one, its session ends soon"
    )]
    DuplicateBroker { id: NodeId },
    #[error("no broker has registered as {id}")]
    UnknownBroker { id: NodeId },
    #[error("no controller has registered as {id}")]
    UnknownController { id: NodeId },
    #[error("broker epoch {found} is not the registered one, which is {}", .registered.map_or("none".to_owned(), |it| it.to_string()))]
    StaleBrokerEpoch { registered: Option<BrokerEpoch>, found: BrokerEpoch },
    #[error("{reason}")]
    InvalidRegistration { reason: String },
    #[error("level {level} of {feature} is finalized, the node supports {min} to {max}")]
    UnsupportedFeature { feature: String, level: i16, min: i16, max: i16 },

    #[error("{feature} is not set to {level}: {reason}")]
    InvalidFeatureUpdate { feature: String, level: i16, reason: String },

    #[error("all producer ids are used")]
    ProducerIdsExhausted,
    #[error("{reason}")]
    Unsupported { reason: &'static str },
}

/// What is wrong with a manual assignment.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[allow(missing_docs, reason = "each message says it")]
pub enum AssignmentError {
    #[error("a partition is assigned no replicas")]
    NoReplicas,
    #[error("a partition is assigned to broker {id}, which is not registered")]
    UnknownBroker { id: NodeId },
    #[error("a partition is assigned to broker {id}, whose log directories are all cordoned")]
    CordonedBroker { id: NodeId },
    #[error("a partition is assigned to broker {id} more than once")]
    RepeatedBroker { id: NodeId },
    #[error("a partition is assigned {found} replicas, others have {expected}")]
    ReplicaCount { found: usize, expected: usize },
    #[error("partition {partition} is assigned more than once")]
    RepeatedPartition { partition: i32 },
    #[error("partition {partition} is assigned to brokers that are all fenced or about to stop")]
    NoActiveBroker { partition: i32 },
    #[error("assigned partitions must be numbered from 0 without gaps")]
    NotConsecutive,
    #[error(
        "only replicas that are being added hold all records of partition {partition}; only with \
         unclean.leader.election.enable can the reassignment be cancelled"
    )]
    UncleanUndo { partition: i32 },
    #[error("{added} partitions are added, {assigned} are assigned")]
    AssignmentCount { added: usize, assigned: usize },
}

impl ControllerError {
    /// The error code of the protocol.
    pub fn code(&self) -> ErrorCode {
        match self {
            Self::InvalidTopicName { .. } | Self::CollidingTopicName { .. } | Self::TopicNameInOtherCase { .. } => {
                ErrorCode::InvalidTopicException
            }
            Self::TopicExists { .. } => ErrorCode::TopicAlreadyExists,
            Self::ProhibitedTopic { .. }
            | Self::DuplicateTopicName
            | Self::DuplicateTopicId
            | Self::NoTopic
            | Self::TopicNameAndId
            | Self::TopicNameOfSuppliedId
            | Self::AssignmentAndCount { .. }
            // In Kafka, a setting is only invalid if its value does not have the type of the key.
            | Self::ClientMetrics(ClientMetricsError::UnknownKey { .. } | ClientMetricsError::Bounds(_))
            | Self::InvalidRequest { .. } => ErrorCode::InvalidRequest,
            Self::UnknownTopic | Self::UnknownPartition { .. } => ErrorCode::UnknownTopicOrPartition,
            Self::NotAReplica { .. } => ErrorCode::NotLeaderOrFollower,
            Self::EpochAhead { .. } => ErrorCode::NotController,
            Self::FencedLeaderEpoch { .. } => ErrorCode::FencedLeaderEpoch,
            Self::StalePartitionEpoch { .. } => ErrorCode::InvalidUpdateVersion,
            Self::IneligibleReplica { .. } => ErrorCode::IneligibleReplica,
            Self::NewLeaderElected => ErrorCode::NewLeaderElected,
            Self::NoReassignmentInProgress => ErrorCode::NoReassignmentInProgress,
            Self::ElectionNotNeeded => ErrorCode::ElectionNotNeeded,
            Self::PreferredLeaderNotAvailable => ErrorCode::PreferredLeaderNotAvailable,
            Self::EligibleLeadersNotAvailable => ErrorCode::EligibleLeadersNotAvailable,
            Self::UnknownTopicId { .. } => ErrorCode::UnknownTopicId,
            Self::TopicAuthorization => ErrorCode::TopicAuthorizationFailed,
            Self::TopicDeletionDisabled => ErrorCode::TopicDeletionDisabled,
            Self::TooManyPartitions { .. }
            | Self::NoRoomForPartitions { .. }
            | Self::TooManyRecords { .. }
            | Self::TooManyTokens
            | Self::OverLimit { .. }
            | Self::AclOfTeam { .. }
            | Self::LedgerInUse { .. } | Self::BeingRestored
            | Self::CoordinatorPartitionCount { .. } => ErrorCode::PolicyViolation,
            Self::Team(error) => error.code(),
            Self::QuotaExceeded { .. } => ErrorCode::ThrottlingQuotaExceeded,
            Self::InvalidPartitionCount { .. }
            | Self::SamePartitionCount { .. }
            | Self::FewerPartitions { .. } => ErrorCode::InvalidPartitions,
            Self::InvalidReplicationFactor { .. }
            | Self::CannotReplicate { .. }
            | Self::ReplicationFactorChanged { .. } => ErrorCode::InvalidReplicationFactor,
            Self::InvalidFeatureUpdate { .. } => ErrorCode::InvalidUpdateVersion,
            Self::InvalidAssignment(_) => ErrorCode::InvalidReplicaAssignment,
            Self::NullTopicConfigs { .. }
            | Self::TopicConfig(_)
            | Self::GroupConfig(_)
            | Self::ClientMetrics(ClientMetricsError::Value(_))
            | Self::Config(_)
            | Self::InvalidConfig { .. } => ErrorCode::InvalidConfig,
            Self::TokensDisabled => ErrorCode::DelegationTokenAuthDisabled,
            Self::UnknownToken => ErrorCode::DelegationTokenNotFound,
            Self::TokenExpired => ErrorCode::DelegationTokenExpired,
            Self::TokenOfOthers => ErrorCode::DelegationTokenOwnerMismatch,
            Self::RenewerType => ErrorCode::InvalidPrincipalType,
            Self::DuplicateCredential => ErrorCode::DuplicateResource,
            Self::UnacceptableCredential { .. } => ErrorCode::UnacceptableCredential,
            Self::UnknownScramMechanism { .. } => ErrorCode::UnsupportedSaslMechanism,
            Self::UnknownCredential { .. } => ErrorCode::ResourceNotFound,
            Self::InconsistentClusterId { .. } => ErrorCode::InconsistentClusterId,
            Self::DuplicateBroker { .. } => ErrorCode::DuplicateBrokerRegistration,
            Self::UnknownBroker { .. } => ErrorCode::BrokerIdNotRegistered,
            Self::UnknownController { .. } => ErrorCode::ControllerIdNotRegistered,
            Self::StaleBrokerEpoch { .. } => ErrorCode::StaleBrokerEpoch,
            Self::InvalidRegistration { .. } => ErrorCode::InvalidRegistration,
            Self::UnsupportedFeature { .. } | Self::Unsupported { .. } => ErrorCode::UnsupportedVersion,
            Self::ProducerIdsExhausted => ErrorCode::UnknownServerError,
        }
    }
}
