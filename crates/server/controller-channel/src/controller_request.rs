//! The requests that only the active controller answers.

use protocol::Request;
use protocol::messages::allocate_producer_ids_request::AllocateProducerIdsRequest;
use protocol::messages::alter_partition_reassignments_request::AlterPartitionReassignmentsRequest;
use protocol::messages::alter_partition_request::AlterPartitionRequest;
use protocol::messages::assign_replicas_to_dirs_request::AssignReplicasToDirsRequest;
use protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;
use protocol::messages::broker_registration_request::BrokerRegistrationRequest;
use protocol::messages::controller_registration_request::ControllerRegistrationRequest;
use protocol::messages::create_topics_request::CreateTopicsRequest;
use protocol::messages::describe_quorum_request::DescribeQuorumRequest;
use protocol::messages::elect_leaders_request::ElectLeadersRequest;
use protocol::messages::envelope_request::EnvelopeRequest;
use protocol::private_messages::finish_switch_request::FinishSwitchRequest;
use protocol::private_messages::lease_limits_request::LeaseLimitsRequest;
use protocol::private_messages::link_metadata_request::LinkMetadataRequest;
use protocol::private_messages::restore_metadata_request::RestoreMetadataRequest;
use types::ErrorCode;

/// A request to the active controller, whose response shows whether another controller is active.
pub trait ControllerRequest: Request {
    /// The error of the whole response.
    fn error(response: &Self::Response) -> ErrorCode;

    /// What is sent in its place to a controller whose newest version is `version`; `None`: the request as it is.
    fn converted(&self, _version: i16) -> Option<Self> {
        None
    }
}

macro_rules! controller_requests {
    ($($request:ident $(by $convert:ident)?),+ $(,)?) => {
        $(impl ControllerRequest for $request {
            fn error(response: &Self::Response) -> ErrorCode {
                ErrorCode::from_code(response.error_code).unwrap_or(ErrorCode::UnknownServerError)
            }

            $(fn converted(&self, version: i16) -> Option<Self> {
                (version < Self::MAX_VERSION).then(|| self.clone().$convert(version))
            })?
        })+
    };
}

controller_requests! {
    AllocateProducerIdsRequest,
    AlterPartitionReassignmentsRequest,
    AlterPartitionRequest by in_version,
    AssignReplicasToDirsRequest,
    BrokerHeartbeatRequest,
    BrokerRegistrationRequest by in_version,
    ControllerRegistrationRequest,
    ElectLeadersRequest,
    EnvelopeRequest,
    FinishSwitchRequest,
    LeaseLimitsRequest,
    LinkMetadataRequest,
    RestoreMetadataRequest,
}

/// Each topic has its own error.
impl ControllerRequest for CreateTopicsRequest {
    fn error(response: &Self::Response) -> ErrorCode {
        let not_controller = ErrorCode::NotController;
        let is_wrong_one = response.topics.iter().any(|topic| topic.error_code == not_controller.code());
        if is_wrong_one { not_controller } else { ErrorCode::None }
    }
}

/// Only the leader of the quorum describes it.
impl ControllerRequest for DescribeQuorumRequest {
    fn error(response: &Self::Response) -> ErrorCode {
        let not_leader = ErrorCode::NotLeaderOrFollower.code();
        let mut partitions = response.topics.iter().flat_map(|topic| &topic.partitions);
        match partitions.any(|partition| partition.error_code == not_leader) {
            true => ErrorCode::NotController,
            false => ErrorCode::from_code(response.error_code).unwrap_or(ErrorCode::UnknownServerError),
        }
    }
}
