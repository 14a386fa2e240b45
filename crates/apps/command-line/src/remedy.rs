//! What to do about Kafka's error codes, for `milena explain`.

use types::ErrorCode;

/// What helps if the code comes again and again. Clients handle many codes themselves.
pub(super) fn remedy(code: ErrorCode) -> &'static str {
    use ErrorCode as E;
    match code {
        E::None | E::ElectionNotNeeded | E::DuplicateSequenceNumber => "nothing to do",
        E::UnknownServerError => "look into the log of the broker at this time, and report the error",
        E::OffsetOutOfRange => {
            "milena group reset GROUP moves the group to an existing offset; auto.offset.reset=earliest or latest does it in the \
             consumer"
        }
        E::CorruptMessage => {
            "if it comes from a read, milena log dump shows the corrupt batch, and milena doctor checks the broker; if it comes \
             from a write, check the producer and the network"
        }
        E::UnknownTopicOrPartition => "milena topic list shows the topics; milena topic create creates it",
        E::InvalidFetchSize => {
            "correct the sizes in the settings of the consumer, such as max.partition.fetch.bytes"
        }
        E::LeaderNotAvailable => {
            "milena why partition TOPIC-PARTITION shows what it waits for; usually, a broker has to be started"
        }
        E::NotLeaderOrFollower
        | E::NotController
        | E::NotCoordinator
        | E::FencedLeaderEpoch
        | E::UnknownLeaderEpoch
        | E::NewLeaderElected => {
            "clients find the right node themselves. If the code stays, milena doctor shows nodes that do not get the newest \
             metadata, and advertised.listeners may lead to another node"
        }
        E::RequestTimedOut => {
            "milena why partition TOPIC-PARTITION shows what a request waits for; milena doctor finds slow or missing brokers"
        }
        E::BrokerNotAvailable | E::BrokerIdNotRegistered => {
            "milena node list shows the brokers; start the missing one"
        }
        E::ReplicaNotAvailable => "milena topic describe TOPIC shows the replicas; ask a broker that has one",
        E::MessageTooLarge | E::RecordListTooLarge => {
            "milena config set topic TOPIC max.message.bytes=BYTES allows larger records, and segment.bytes larger batches; the \
             producer also needs a larger max.request.size. Or send less per request, or compress it"
        }
        E::StaleControllerEpoch
        | E::StaleBrokerEpoch
        | E::TransactionCoordinatorFenced
        | E::FencedStateEpoch
        | E::InvalidUpdateVersion => {
            "the cluster corrects this itself. If it stays, look into the logs of the nodes"
        }
        E::OffsetMetadataTooLarge => {
            "commit a shorter text, or raise offset.metadata.max.bytes of the brokers"
        }
        E::NetworkException => {
            "check that client and listener have the same security.protocol, and that the broker runs; its log may say why it closed \
             the connection"
        }
        E::CoordinatorLoadInProgress => "wait until the coordinator has read its log",
        E::CoordinatorNotAvailable => {
            "milena topic describe __consumer_offsets, or __transaction_state, shows whether a partition has no leader; start the \
             missing brokers"
        }
        E::InvalidTopicException => "choose another name",
        E::NotEnoughReplicas | E::NotEnoughReplicasAfterAppend => {
            "start the missing brokers; milena topic describe TOPIC shows them. Until then, milena config set topic TOPIC \
             min.insync.replicas=1 lets producers continue, with less safety"
        }
        E::InvalidRequiredAcks => "correct acks in the settings of the producer",
        E::IllegalGeneration
        | E::UnknownMemberId
        | E::RebalanceInProgress
        | E::MemberIdRequired
        | E::FencedMemberEpoch
        | E::StaleMemberEpoch => {
            "consumers join again themselves. If it happens often, they take too long between two polls: lower max.poll.records, or \
             raise max.poll.interval.ms"
        }
        E::InconsistentGroupProtocol => {
            "give all members the same partition.assignment.strategy and group.protocol, or another group.id"
        }
        E::InvalidGroupId => "set group.id to a name that is not empty",
        E::InvalidSessionTimeout => "change session.timeout.ms of the consumer, or the limits of the broker",
        E::InvalidCommitOffsetSize => "commit a shorter text with the offsets",
        E::TopicAuthorizationFailed => {
            "milena acl why shows the rule that decided; milena acl allow USER read --topic TOPIC, or write, adds a permission"
        }
        E::GroupAuthorizationFailed => {
            "milena acl why shows the rule that decided; milena acl allow USER read --group GROUP adds the permission"
        }
        E::ClusterAuthorizationFailed => {
            "milena acl why shows the rule that decided; use a user with permissions on the cluster, or one of super.users"
        }
        E::TransactionalIdAuthorizationFailed => {
            "milena acl why shows the rule that decided; the user needs permission to write with this transactional id"
        }
        E::InvalidTimestamp => {
            "correct the clock or the timestamps of the producer, or change message.timestamp.before.max.ms and \
             message.timestamp.after.max.ms of the topic"
        }
        E::UnsupportedSaslMechanism => "set sasl.mechanism of the client to one of the listener",
        E::IllegalSaslState => "set security.protocol of the client to match the listener",
        E::UnsupportedVersion => {
            "use a newer broker, or an older client; milena feature list shows the levels of the cluster"
        }
        E::TopicAlreadyExists => "use this topic, or choose another name; milena topic alter changes it",
        E::InvalidPartitions => "give a number above the current one: partitions can only be added",
        E::InvalidReplicationFactor => {
            "give at most as many replicas as brokers; milena node list shows them"
        }
        E::InvalidReplicaAssignment => "name different brokers that exist; milena node list shows them",
        E::InvalidConfig => "milena config explain KEY shows which values are possible",
        E::InvalidRequest => "look into the log of the broker, and update the client",
        E::UnsupportedForMessageFormat => {
            "the feature needs a newer record format: write the records to a new topic"
        }
        E::PolicyViolation => {
            "the message names the rule; request less at a time, or contact the cluster's administrators"
        }
        E::OutOfOrderSequenceNumber => {
            "records may be lost: close the producer, and restart from the first one that is missing"
        }
        E::InvalidProducerEpoch | E::ProducerFenced => {
            "end this producer; if both should work, each needs its own transactional.id"
        }
        E::InvalidTxnState => {
            "correct the order of the calls: begin, send, then commit or abort. milena txn describe shows the state"
        }
        E::InvalidProducerIdMapping | E::UnknownProducerId => "create a new producer",
        E::InvalidTransactionTimeout => {
            "lower transaction.timeout.ms of the producer, or raise the limit of the brokers"
        }
        E::ConcurrentTransactions => {
            "producers retry; milena why txn ID shows what the transaction waits for"
        }
        E::SecurityDisabled => "set authorizer.class.name on all nodes; docs/security.md shows how",
        E::OperationNotAttempted => "correct the part of the request that failed, and repeat it",
        E::KafkaStorageError => {
            "look into the log of the broker, and check its disks; milena doctor names failed directories"
        }
        E::LogDirNotFound => "milena node describe ID shows the directories of the broker",
        E::SaslAuthenticationFailed => {
            "check user name and password of the client; milena user list shows the users, and milena user set changes a password"
        }
        E::ReassignmentInProgress => {
            "milena partition list-moves shows the moves; wait for their end, or cancel them"
        }
        E::NoReassignmentInProgress => {
            "nothing to do: milena partition list-moves shows the moves that are left"
        }
        E::DelegationTokenAuthDisabled => {
            "set the same delegation.token.secret.key on all nodes, and restart them"
        }
        E::DelegationTokenNotFound => {
            "milena token list shows the tokens; if it is there, compare delegation.token.secret.key of brokers and controllers"
        }
        E::DelegationTokenExpired => {
            "get a new one with milena token create, and run milena token renew ID before it expires"
        }
        E::DelegationTokenOwnerMismatch => {
            "authenticate as the owner or a renewer of the token; milena token list shows them"
        }
        E::DelegationTokenAuthorizationFailed => "milena acl allow USER create-tokens --user OWNER",
        E::DelegationTokenRequestNotAllowed => {
            "authenticate with a password or a certificate, and not with a token"
        }
        E::InvalidPrincipalType => "write the principal as User:NAME",
        E::NonEmptyGroup | E::GroupSubscribedToTopic => {
            "stop the consumers; milena group describe GROUP shows them"
        }
        E::GroupIdNotFound => "milena group list shows the groups",
        E::FetchSessionIdNotFound
        | E::InvalidFetchSessionEpoch
        | E::FetchSessionTopicIdError
        | E::ShareSessionNotFound
        | E::InvalidShareSessionEpoch
        | E::UnknownSubscriptionId
        | E::SnapshotNotFound
        | E::PositionOutOfRange => "nothing to do: clients and nodes start over automatically",
        E::ListenerNotFound => {
            "give all brokers a listener of this name; milena node list shows their addresses"
        }
        E::TopicDeletionDisabled => "set delete.topic.enable=true on the nodes",
        E::UnsupportedCompressionType => "set another compression.type, or update the client",
        E::OffsetNotAvailable => "wait a moment; milena topic describe TOPIC shows the replicas in sync",
        E::PreferredLeaderNotAvailable | E::EligibleLeadersNotAvailable => {
            "start the missing brokers; milena topic describe TOPIC shows them"
        }
        E::GroupMaxSizeReached => "use fewer members, or raise group.max.size of the brokers",
        E::FencedInstanceId | E::UnreleasedInstanceId => {
            "give each member its own group.instance.id; after a crash, wait until the session of the old one has \
             ended"
        }
        E::InvalidRecord => "give records of compacted topics a key, and check the producer",
        E::UnstableOffsetCommit => "milena txn list shows the open transactions",
        E::ThrottlingQuotaExceeded => "milena quota describe shows the quotas; reduce the load",
        E::ResourceNotFound => "check the name",
        E::DuplicateResource => "name each item once",
        E::UnacceptableCredential => "give a user name, and a number of iterations between 4096 and 16384",
        E::InconsistentVoterSet => {
            "give all nodes the same controller.quorum.voters; milena cluster quorum shows the voters"
        }
        E::FeatureUpdateFailed => {
            "milena feature list shows the possible levels; update nodes that are too old"
        }
        E::PrincipalDeserializationFailure => {
            "give brokers and controllers the same principal.builder.class, and the same version"
        }
        E::UnknownTopicId | E::InconsistentTopicId => {
            "clients ask for the new id. If it stays after a topic was recreated, restart the client"
        }
        E::DuplicateBrokerRegistration => {
            "give each broker its own node.id; after a crash, wait until the old session has ended"
        }
        E::InconsistentClusterId => {
            "check the addresses of the controllers, and cluster.id in meta.properties: the directory may belong to another cluster"
        }
        E::TransactionalIdNotFound => "milena txn list shows the transactional ids",
        E::IneligibleReplica => "nothing to do: the replica joins when its broker is in service",
        E::OffsetMovedToTieredStorage => {
            "give this broker the settings of tiered storage that the leader has"
        }
        E::UnsupportedAssignor => {
            "set group.remote.assignor to one of group.consumer.assignors of the brokers, or use the same strategy in all members"
        }
        E::MismatchedEndpointType => {
            "use --bootstrap-server with the address of a broker, and --bootstrap-controller of Kafka's tools with the address of a controller"
        }
        E::UnsupportedEndpointType => "ask a newer node",
        E::UnknownControllerId | E::VoterNotFound => "milena cluster quorum shows the controllers",
        E::TelemetryTooLarge => "raise telemetry.max.bytes of the brokers, or ask for fewer metrics",
        E::InvalidRegistration => "look into the log of the controller, which names the reason",
        E::TransactionAbortable => "abort the transaction, and repeat it",
        E::InvalidRecordState => "the record is delivered again; acknowledge it within the time of its lock",
        E::InvalidVoterKey => "milena cluster quorum shows the ids and directories of the voters",
        E::DuplicateVoter => "nothing to do: milena cluster quorum shows the voters",
        E::InvalidRegularExpression => "correct the pattern: RE2/J has no back references and no look-around",
        E::RebootstrapRequired => "clients do that themselves; check bootstrap.servers if it happens often",
        E::StreamsInvalidTopology | E::StreamsInvalidTopologyEpoch | E::StreamsTopologyFenced => {
            "run the same version of the application everywhere"
        }
        E::ShareSessionLimitReached => "use fewer share consumers for each broker",
        E::GroupDeletionFailed | E::StreamsTopologyDescriptionUpdateFailed => {
            "look into the log of the group's coordinator, which names the reason, and repeat the request"
        }
        E::ControllerIdNotRegistered => {
            "nothing to do if it was removed before; milena node list shows the controllers"
        }
    }
}
