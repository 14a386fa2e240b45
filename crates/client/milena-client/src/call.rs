//! The requests that this client sends, and their differences between API versions.

use protocol::messages::add_offsets_to_txn_request::AddOffsetsToTxnRequest;
use protocol::messages::add_partitions_to_txn_request::AddPartitionsToTxnRequest;
use protocol::messages::add_raft_voter_request::AddRaftVoterRequest;
use protocol::messages::alter_client_quotas_request::AlterClientQuotasRequest;
use protocol::messages::alter_partition_reassignments_request::AlterPartitionReassignmentsRequest;
use protocol::messages::alter_replica_log_dirs_request::AlterReplicaLogDirsRequest;
use protocol::messages::alter_share_group_offsets_request::AlterShareGroupOffsetsRequest;
use protocol::messages::alter_user_scram_credentials_request::AlterUserScramCredentialsRequest;
use protocol::messages::api_versions_request::ApiVersionsRequest;
use protocol::messages::consumer_group_describe_request::ConsumerGroupDescribeRequest;
use protocol::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use protocol::messages::create_acls_request::CreateAclsRequest;
use protocol::messages::create_delegation_token_request::CreateDelegationTokenRequest;
use protocol::messages::create_partitions_request::CreatePartitionsRequest;
use protocol::messages::create_topics_request::CreateTopicsRequest;
use protocol::messages::delete_acls_request::DeleteAclsRequest;
use protocol::messages::delete_groups_request::DeleteGroupsRequest;
use protocol::messages::delete_records_request::DeleteRecordsRequest;
use protocol::messages::delete_share_group_offsets_request::DeleteShareGroupOffsetsRequest;
use protocol::messages::delete_topics_request::DeleteTopicsRequest;
use protocol::messages::describe_acls_request::DescribeAclsRequest;
use protocol::messages::describe_client_quotas_request::DescribeClientQuotasRequest;
use protocol::messages::describe_cluster_request::DescribeClusterRequest;
use protocol::messages::describe_configs_request::DescribeConfigsRequest;
use protocol::messages::describe_delegation_token_request::DescribeDelegationTokenRequest;
use protocol::messages::describe_groups_request::DescribeGroupsRequest;
use protocol::messages::describe_log_dirs_request::DescribeLogDirsRequest;
use protocol::messages::describe_producers_request::DescribeProducersRequest;
use protocol::messages::describe_quorum_request::DescribeQuorumRequest;
use protocol::messages::describe_share_group_offsets_request::DescribeShareGroupOffsetsRequest;
use protocol::messages::describe_topic_partitions_request::DescribeTopicPartitionsRequest;
use protocol::messages::describe_transactions_request::DescribeTransactionsRequest;
use protocol::messages::describe_user_scram_credentials_request::DescribeUserScramCredentialsRequest;
use protocol::messages::elect_leaders_request::ElectLeadersRequest;
use protocol::messages::end_txn_request::EndTxnRequest;
use protocol::messages::expire_delegation_token_request::ExpireDelegationTokenRequest;
use protocol::messages::fetch_request::FetchRequest;
use protocol::messages::find_coordinator_request::FindCoordinatorRequest;
use protocol::messages::heartbeat_request::HeartbeatRequest;
use protocol::messages::incremental_alter_configs_request::IncrementalAlterConfigsRequest;
use protocol::messages::init_producer_id_request::InitProducerIdRequest;
use protocol::messages::join_group_request::JoinGroupRequest;
use protocol::messages::leave_group_request::LeaveGroupRequest;
use protocol::messages::list_config_resources_request::ListConfigResourcesRequest;
use protocol::messages::list_groups_request::ListGroupsRequest;
use protocol::messages::list_offsets_request::ListOffsetsRequest;
use protocol::messages::list_partition_reassignments_request::ListPartitionReassignmentsRequest;
use protocol::messages::list_transactions_request::ListTransactionsRequest;
use protocol::messages::metadata_request::MetadataRequest;
use protocol::messages::offset_commit_request::OffsetCommitRequest;
use protocol::messages::offset_delete_request::OffsetDeleteRequest;
use protocol::messages::offset_fetch_request::OffsetFetchRequest;
use protocol::messages::offset_for_leader_epoch_request::OffsetForLeaderEpochRequest;
use protocol::messages::produce_request::ProduceRequest;
use protocol::messages::remove_raft_voter_request::RemoveRaftVoterRequest;
use protocol::messages::renew_delegation_token_request::RenewDelegationTokenRequest;
use protocol::messages::share_acknowledge_request::ShareAcknowledgeRequest;
use protocol::messages::share_fetch_request::ShareFetchRequest;
use protocol::messages::share_group_describe_request::ShareGroupDescribeRequest;
use protocol::messages::share_group_heartbeat_request::ShareGroupHeartbeatRequest;
use protocol::messages::streams_group_describe_request::StreamsGroupDescribeRequest;
use protocol::messages::streams_group_heartbeat_request::StreamsGroupHeartbeatRequest;
use protocol::messages::streams_group_topology_description_update_request::StreamsGroupTopologyDescriptionUpdateRequest;
use protocol::messages::sync_group_request::SyncGroupRequest;
use protocol::messages::txn_offset_commit_request::TxnOffsetCommitRequest;
use protocol::messages::unregister_broker_request::UnregisterBrokerRequest;
use protocol::messages::unregister_controller_request::UnregisterControllerRequest;
use protocol::messages::update_features_request::UpdateFeaturesRequest;
use protocol::messages::write_txn_markers_request::WriteTxnMarkersRequest;
use protocol::private_messages::alter_teams_request::AlterTeamsRequest;
use protocol::private_messages::backup_request::BackupRequest;
use protocol::private_messages::describe_usage_request::DescribeUsageRequest;
use protocol::private_messages::end_connections_request::EndConnectionsRequest;
use protocol::private_messages::link_request::LinkRequest;
use protocol::private_messages::restore_request::RestoreRequest;
use protocol::private_messages::why_request::WhyRequest;
use protocol::{AnyRequest, AnyResponse, Request};

/// A request that this client sends.
pub(crate) trait Call: Request + AnyCall {}

/// A [`Call`] of any type. The code for connections and retries takes this trait, so that it is compiled once.
pub(crate) trait AnyCall: AnyRequest {
    /// Returns the request without the fields that this version does not support; `None` if no change is
    /// needed.
    fn fitted(&self, _version: i16) -> Option<Box<dyn AnyRequest>> {
        None
    }

    /// The function that reads the throttle time from a response.
    fn throttle_time_ms(&self) -> ThrottleTimeMs {
        |_, _| 0
    }
}

/// Takes a response and its version. Returns how long the broker will not read further requests on this connection, in milliseconds
/// (KIP-219). The time is 0 for older versions, with which the broker delays the response instead.
pub(crate) type ThrottleTimeMs = fn(&AnyResponse, i16) -> i32;

macro_rules! calls {
    ($($request:ident $(by $fit:ident)? $(throttled since $since:literal)?),+ $(,)?) => {
        $(impl Call for $request {}

        impl AnyCall for $request {
            $(fn fitted(&self, version: i16) -> Option<Box<dyn AnyRequest>> {
                Some(Box::new($fit(self.clone(), version)))
            })?
            $(fn throttle_time_ms(&self) -> ThrottleTimeMs {
                |answer, version| {
                    if version >= $since { answer.as_response_to::<Self>().throttle_time_ms } else { 0 }
                }
            })?
        })+
    };
}

calls! {
    ProduceRequest throttled since 6,
    FetchRequest throttled since 8,
    ListOffsetsRequest throttled since 3,
    MetadataRequest throttled since 6,
    OffsetCommitRequest throttled since 4,
    OffsetFetchRequest by one_or_many_groups throttled since 4,
    FindCoordinatorRequest by one_or_many_keys throttled since 2,
    JoinGroupRequest throttled since 3,
    HeartbeatRequest throttled since 2,
    LeaveGroupRequest by one_or_many_members throttled since 2,
    SyncGroupRequest throttled since 2,
    DescribeGroupsRequest throttled since 2,
    ListGroupsRequest throttled since 2,
    ApiVersionsRequest throttled since 2,
    CreateTopicsRequest throttled since 3,
    DeleteTopicsRequest throttled since 2,
    DeleteRecordsRequest throttled since 1,
    InitProducerIdRequest throttled since 1,
    TxnOffsetCommitRequest throttled since 1,
    EndTxnRequest throttled since 1,
    AddPartitionsToTxnRequest throttled since 1,
    AddOffsetsToTxnRequest throttled since 1,
    OffsetForLeaderEpochRequest,
    DescribeConfigsRequest throttled since 2,
    AlterReplicaLogDirsRequest throttled since 1,
    DescribeLogDirsRequest throttled since 1,
    CreatePartitionsRequest throttled since 1,
    DeleteGroupsRequest throttled since 1,
    ElectLeadersRequest throttled since 0,
    IncrementalAlterConfigsRequest throttled since 0,
    AlterPartitionReassignmentsRequest throttled since 0,
    ListPartitionReassignmentsRequest throttled since 0,
    OffsetDeleteRequest throttled since 0,
    DescribeClientQuotasRequest,
    AlterClientQuotasRequest,
    DescribeUserScramCredentialsRequest throttled since 0,
    AlterUserScramCredentialsRequest throttled since 0,
    DescribeAclsRequest throttled since 1,
    CreateAclsRequest throttled since 1,
    DeleteAclsRequest throttled since 1,
    CreateDelegationTokenRequest throttled since 1,
    DescribeDelegationTokenRequest throttled since 1,
    ExpireDelegationTokenRequest throttled since 1,
    RenewDelegationTokenRequest throttled since 1,
    DescribeQuorumRequest,
    UpdateFeaturesRequest,
    DescribeClusterRequest,
    DescribeProducersRequest,
    AddRaftVoterRequest,
    RemoveRaftVoterRequest,
    UnregisterBrokerRequest throttled since 0,
    UnregisterControllerRequest throttled since 0,
    ConsumerGroupHeartbeatRequest,
    ConsumerGroupDescribeRequest,
    DescribeTransactionsRequest,
    ListTransactionsRequest,
    WriteTxnMarkersRequest,
    ListConfigResourcesRequest,
    DescribeTopicPartitionsRequest throttled since 0,
    AlterShareGroupOffsetsRequest throttled since 0,
    DeleteShareGroupOffsetsRequest throttled since 0,
    DescribeShareGroupOffsetsRequest throttled since 0,
    ShareAcknowledgeRequest throttled since 0,
    ShareFetchRequest throttled since 0,
    ShareGroupDescribeRequest throttled since 0,
    ShareGroupHeartbeatRequest throttled since 0,
    StreamsGroupDescribeRequest throttled since 0,
    StreamsGroupHeartbeatRequest by without_early_task_offsets throttled since 0,
    StreamsGroupTopologyDescriptionUpdateRequest throttled since 0,
    BackupRequest,
    RestoreRequest,
    WhyRequest,
    EndConnectionsRequest,
    LinkRequest,
    AlterTeamsRequest,
    DescribeUsageRequest,
}

/// Version 0 has the fields for task offsets, but brokers that know no later version make no use of them, and
/// may refuse them.
fn without_early_task_offsets(
    mut request: StreamsGroupHeartbeatRequest,
    version: i16,
) -> StreamsGroupHeartbeatRequest {
    if version == 0 {
        (request.task_offsets, request.task_end_offsets) = (None, None);
    }
    request
}

/// From version 4 on, the request has a list of keys (KIP-699).
fn one_or_many_keys(mut request: FindCoordinatorRequest, version: i16) -> FindCoordinatorRequest {
    match version {
        ..4 => request.coordinator_keys.clear(),
        _ => request.key.clear(),
    }
    request
}

/// From version 8 on, the request has a list of groups (KIP-709). Versions before 7 do not support
/// `require_stable`.
fn one_or_many_groups(mut request: OffsetFetchRequest, version: i16) -> OffsetFetchRequest {
    request.require_stable &= version >= 7;
    match version {
        ..8 => request.groups.clear(),
        _ => {
            request.group_id.clear();
            request.topics = OffsetFetchRequest::default().topics;
        }
    }
    request
}

/// From version 3 on, the request has a list of members (KIP-345).
fn one_or_many_members(mut request: LeaveGroupRequest, version: i16) -> LeaveGroupRequest {
    match version {
        ..3 => request.members.clear(),
        _ => request.member_id.clear(),
    }
    request
}
