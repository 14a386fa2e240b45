//! The meaning of Kafka's error codes, for answers without an error message and for `milena explain`.

use types::ErrorCode;

/// The meaning of a code.
pub fn meaning(code: ErrorCode) -> &'static str {
    match code {
        ErrorCode::None => "no error",
        ErrorCode::UnknownServerError => "the broker failed; its log says why",
        ErrorCode::OffsetOutOfRange => {
            "the partition does not reach that far: its log starts later or ends earlier"
        }
        ErrorCode::CorruptMessage => {
            "the records were corrupted in transit or on disk: their checksum is wrong"
        }
        ErrorCode::UnknownTopicOrPartition => "the topic or partition does not exist",
        ErrorCode::InvalidFetchSize => "the consumer asked for a negative number of bytes",
        ErrorCode::LeaderNotAvailable => "the partition has no leader now",
        ErrorCode::NotLeaderOrFollower => "this broker does not have the partition, or no longer has it",
        ErrorCode::RequestTimedOut => "the broker did not finish in time; the change may still happen",
        ErrorCode::BrokerNotAvailable => "the broker is not in service",
        ErrorCode::ReplicaNotAvailable => {
            "this broker has no replica of the partition, or is still creating it"
        }
        ErrorCode::MessageTooLarge => "the record is larger than the topic's max.message.bytes",
        ErrorCode::StaleControllerEpoch => "the request is from a controller that was replaced",
        ErrorCode::OffsetMetadataTooLarge => {
            "the text that was committed with the offset is longer than offset.metadata.max.bytes"
        }
        ErrorCode::NetworkException => "the broker closed the connection before it responded",
        ErrorCode::CoordinatorLoadInProgress => "the coordinator is reading its log; retry",
        ErrorCode::CoordinatorNotAvailable => "no broker coordinates it now; retry",
        ErrorCode::NotCoordinator => "another broker is the coordinator now",
        ErrorCode::InvalidTopicException => {
            "a name has up to 249 letters, digits, dots, hyphens and underscores, and must not collide with another; internal topics take no records"
        }
        ErrorCode::RecordListTooLarge => "the batch is larger than a segment of the topic",
        ErrorCode::NotEnoughReplicas => "fewer replicas are in sync than min.insync.replicas requires",
        ErrorCode::NotEnoughReplicasAfterAppend => {
            "the records are written, but fewer replicas are in sync than min.insync.replicas requires"
        }
        ErrorCode::InvalidRequiredAcks => "acks is all, 1 or 0",
        ErrorCode::IllegalGeneration => {
            "the member is from an earlier generation of the group: it has to join again"
        }
        ErrorCode::InconsistentGroupProtocol => {
            "the member has no assignor in common with the group, or is of another kind"
        }
        ErrorCode::InvalidGroupId => "this is not a valid name for a group",
        ErrorCode::UnknownMemberId => "the group does not have this member",
        ErrorCode::InvalidSessionTimeout => {
            "the session timeout is outside group.min.session.timeout.ms and group.max.session.timeout.ms of the broker"
        }
        ErrorCode::RebalanceInProgress => "the group is rebalancing; retry",
        ErrorCode::InvalidCommitOffsetSize => "the offsets are too large for one record of the coordinator",
        ErrorCode::TopicAuthorizationFailed => "this principal may not do that with the topic",
        ErrorCode::GroupAuthorizationFailed => "this principal may not do that with the group",
        ErrorCode::ClusterAuthorizationFailed => "this principal may not do that with the cluster",
        ErrorCode::InvalidTimestamp => {
            "the record's timestamp is further from the broker's clock than the topic accepts"
        }
        ErrorCode::UnsupportedSaslMechanism => {
            "the listener does not offer this SASL mechanism; sasl.enabled.mechanisms lists those it has"
        }
        ErrorCode::IllegalSaslState => {
            "a request came before authentication was complete: client and listener have different security protocols"
        }
        ErrorCode::UnsupportedVersion => "the broker does not know this version of the request",
        ErrorCode::TopicAlreadyExists => "there is a topic of this name already",
        ErrorCode::InvalidPartitions => "the number of partitions is not valid, or would become smaller",
        ErrorCode::InvalidReplicationFactor => {
            "there are fewer brokers than replicas, or the number is below 1"
        }
        ErrorCode::InvalidReplicaAssignment => "the replicas name a broker twice, or one that does not exist",
        ErrorCode::InvalidConfig => "a setting has a value that it cannot have",
        ErrorCode::NotController => "another node is the active controller",
        ErrorCode::InvalidRequest => "the request contradicts itself; the broker's log may say how",
        ErrorCode::UnsupportedForMessageFormat => "the topic's old record format cannot hold this",
        ErrorCode::PolicyViolation => {
            "a policy of the cluster forbids this, the topic is the mirror of a link, or it is too much for one request"
        }
        ErrorCode::OutOfOrderSequenceNumber => "records of this producer are missing before these",
        ErrorCode::DuplicateSequenceNumber => "the records are there already",
        ErrorCode::InvalidProducerEpoch => "a newer instance of the producer has taken over",
        ErrorCode::InvalidTxnState => "the transaction is in a state in which this is not possible",
        ErrorCode::InvalidProducerIdMapping => {
            "the producer id does not belong to this transactional id, or the id has expired"
        }
        ErrorCode::InvalidTransactionTimeout => {
            "the transaction timeout is longer than transaction.max.timeout.ms of the broker"
        }
        ErrorCode::ConcurrentTransactions => {
            "the previous transaction of this transactional id is still being completed; retry"
        }
        ErrorCode::TransactionCoordinatorFenced => {
            "the request is from a transaction coordinator that was replaced"
        }
        ErrorCode::TransactionalIdAuthorizationFailed => {
            "this principal may not do that with the transactional id"
        }
        ErrorCode::SecurityDisabled => "the cluster has no authorizer, and therefore no ACLs",
        ErrorCode::OperationNotAttempted => "nothing was tried, since another part of the request failed",
        ErrorCode::KafkaStorageError => "the broker cannot use the disk; its log says why",
        ErrorCode::LogDirNotFound => "the broker does not use this data directory",
        ErrorCode::SaslAuthenticationFailed => "user name, password or token is wrong",
        ErrorCode::UnknownProducerId => {
            "the broker has no state of this producer: its records are older than the retention"
        }
        ErrorCode::ReassignmentInProgress => "the partitions are being moved",
        ErrorCode::DelegationTokenAuthDisabled => {
            "the cluster has no delegation tokens: delegation.token.secret.key is not set"
        }
        ErrorCode::DelegationTokenNotFound => "the delegation token does not exist",
        ErrorCode::DelegationTokenOwnerMismatch => {
            "only its owner and renewers may renew or expire the delegation token"
        }
        ErrorCode::DelegationTokenRequestNotAllowed => {
            "requests about delegation tokens need SASL authentication or a client certificate, and token authentication does not count"
        }
        ErrorCode::DelegationTokenAuthorizationFailed => {
            "this user does not have the right CREATE_TOKENS on the owner of the delegation token"
        }
        ErrorCode::DelegationTokenExpired => "the delegation token has expired",
        ErrorCode::InvalidPrincipalType => "a principal is named such as User:alice",
        ErrorCode::NonEmptyGroup => "the group has members; stop them first",
        ErrorCode::GroupIdNotFound => "the group does not exist",
        ErrorCode::FetchSessionIdNotFound => "the broker has closed the fetch session; clients open another",
        ErrorCode::InvalidFetchSessionEpoch => {
            "the fetch session has seen another request; clients open another"
        }
        ErrorCode::ListenerNotFound => "the partition's leader has no listener with the requested name",
        ErrorCode::TopicDeletionDisabled => {
            "the cluster does not delete topics: delete.topic.enable is false"
        }
        ErrorCode::FencedLeaderEpoch => "the client knows an older leader of the partition",
        ErrorCode::UnknownLeaderEpoch => {
            "the broker does not know the newest leader of the partition yet; retry"
        }
        ErrorCode::UnsupportedCompressionType => "the request's version does not have this codec",
        ErrorCode::StaleBrokerEpoch => "the request is from an earlier start of the broker",
        ErrorCode::OffsetNotAvailable => {
            "the new leader does not know yet how far the partition is committed; retry"
        }
        ErrorCode::MemberIdRequired => "the member has to join again with the id that it was given",
        ErrorCode::PreferredLeaderNotAvailable => "the preferred leader is not in sync, or not in service",
        ErrorCode::GroupMaxSizeReached => "the group has group.max.size members already",
        ErrorCode::FencedInstanceId => "another member with the same group.instance.id has taken over",
        ErrorCode::EligibleLeadersNotAvailable => "no replica that may lead the partition is in service",
        ErrorCode::ElectionNotNeeded => "the partition has the right leader already",
        ErrorCode::NoReassignmentInProgress => "the partition is not being moved",
        ErrorCode::GroupSubscribedToTopic => "the group reads the topic; stop its members first",
        ErrorCode::InvalidRecord => "the topic does not accept this record; a compacted topic requires a key",
        ErrorCode::UnstableOffsetCommit => {
            "an open transaction has offsets of the group; retry when it has ended"
        }
        ErrorCode::ThrottlingQuotaExceeded => "a quota of the cluster is used up for now; retry later",
        ErrorCode::ProducerFenced => "another producer has taken over the transactional id",
        ErrorCode::ResourceNotFound => "the resource does not exist",
        ErrorCode::DuplicateResource => "the request names something twice",
        ErrorCode::UnacceptableCredential => "the credential is too weak, or has an empty name",
        ErrorCode::InconsistentVoterSet => "the nodes of the quorum have different voters",
        ErrorCode::InvalidUpdateVersion => {
            "the partition or the feature was changed in the meantime, or cannot have this level"
        }
        ErrorCode::FeatureUpdateFailed => "the feature levels were not changed",
        ErrorCode::PrincipalDeserializationFailure => {
            "the controller cannot read the principal that a broker forwarded"
        }
        ErrorCode::SnapshotNotFound => "the snapshot was removed; a newer one exists",
        ErrorCode::PositionOutOfRange => "the snapshot does not reach that far",
        ErrorCode::UnknownTopicId => "no topic has this id: it was deleted, or is too new",
        ErrorCode::DuplicateBrokerRegistration => {
            "a broker with this id is in service; each needs its own node.id"
        }
        ErrorCode::BrokerIdNotRegistered => "no broker with this id is registered",
        ErrorCode::InconsistentTopicId => "the partition's log belongs to an earlier topic of the same name",
        ErrorCode::InconsistentClusterId => "the node belongs to another cluster",
        ErrorCode::TransactionalIdNotFound => "the transactional id does not exist",
        ErrorCode::FetchSessionTopicIdError => {
            "a fetch session uses names or ids of topics, not both; clients open another"
        }
        ErrorCode::IneligibleReplica => {
            "the replica cannot be in sync: its broker is fenced, stopping or was restarted"
        }
        ErrorCode::NewLeaderElected => "the change gave the partition another leader",
        ErrorCode::OffsetMovedToTieredStorage => "the records are in tiered storage only",
        ErrorCode::FencedMemberEpoch => "the coordinator has removed the member; it has to join again",
        ErrorCode::UnreleasedInstanceId => "a member with the same group.instance.id is still in the group",
        ErrorCode::UnsupportedAssignor => {
            "the coordinator does not have this assignor, or the members have none in common"
        }
        ErrorCode::StaleMemberEpoch => {
            "the member does not know its newest assignment yet; it retries after its next heartbeat"
        }
        ErrorCode::MismatchedEndpointType => {
            "this is the address of a controller, and the request is for brokers, or the other way round"
        }
        ErrorCode::UnsupportedEndpointType => "the node does not know this kind of endpoint",
        ErrorCode::UnknownControllerId => "the controller does not exist",
        ErrorCode::UnknownSubscriptionId => {
            "the subscription to client metrics has changed; clients ask for the new one"
        }
        ErrorCode::TelemetryTooLarge => "the client's metrics are larger than telemetry.max.bytes",
        ErrorCode::InvalidRegistration => "the controller does not accept the broker's registration",
        ErrorCode::TransactionAbortable => "the transaction cannot be committed; abort it and begin another",
        ErrorCode::InvalidRecordState => "the record was acknowledged already, or its lock has expired",
        ErrorCode::ShareSessionNotFound => "the broker has closed the share session; clients open another",
        ErrorCode::InvalidShareSessionEpoch => {
            "the share session has seen another request; clients open another"
        }
        ErrorCode::FencedStateEpoch => "another share coordinator has taken over",
        ErrorCode::InvalidVoterKey => "the voter's id and directory do not match those of the quorum",
        ErrorCode::DuplicateVoter => "the node is a voter already",
        ErrorCode::VoterNotFound => "the voter does not exist",
        ErrorCode::InvalidRegularExpression => "the pattern is not a valid regular expression of RE2/J",
        ErrorCode::RebootstrapRequired => "the client has to start over with its bootstrap servers",
        ErrorCode::StreamsInvalidTopology => "the application's topology is not valid",
        ErrorCode::StreamsInvalidTopologyEpoch => "the topology's epoch is not valid",
        ErrorCode::StreamsTopologyFenced => "another instance of the application has a newer topology",
        ErrorCode::ShareSessionLimitReached => "the broker has as many share sessions as it keeps; retry",
        ErrorCode::GroupDeletionFailed => "the group could not be deleted completely",
        ErrorCode::StreamsTopologyDescriptionUpdateFailed => {
            "the description of the topology could not be stored"
        }
        ErrorCode::ControllerIdNotRegistered => "no controller is registered with this id",
    }
}
