//! The answer that refuses all of a request which the controller decides: from a broker that finds no controller.

use net::Request;
use protocol::api;

use crate::common::controlled::Refusal;
use crate::exchange::Handled;
use crate::routes;

/// Adds the refusal to each requested item, if the response has an error code for each.
pub(crate) fn all(request: &Request, refusal: Refusal) -> Handled {
    match request.header.api_key {
        api::CREATE_TOPICS => crate::controller::create_topics::refuse(request, refusal),
        api::DELETE_TOPICS => crate::controller::delete_topics::refuse(request, refusal),
        api::CREATE_ACLS => crate::controller::create_acls::refuse(request, refusal),
        api::DELETE_ACLS => crate::controller::delete_acls::refuse(request, refusal),
        api::CREATE_PARTITIONS => crate::controller::create_partitions::refuse(request, refusal),
        api::CREATE_DELEGATION_TOKEN => {
            crate::controller::create_delegation_token::refuse(request, refusal.0)
        }
        api::RENEW_DELEGATION_TOKEN => crate::controller::renew_delegation_token::refuse(request, refusal.0),
        api::EXPIRE_DELEGATION_TOKEN => {
            crate::controller::expire_delegation_token::refuse(request, refusal.0)
        }
        api::ELECT_LEADERS => crate::controller::elect_leaders::refuse(request, refusal),
        api::ALTER_PARTITION_REASSIGNMENTS => {
            crate::controller::alter_partition_reassignments::refuse(request, refusal)
        }
        api::LIST_PARTITION_REASSIGNMENTS => {
            crate::controller::list_partition_reassignments::refuse(request, refusal)
        }
        api::ALTER_CLIENT_QUOTAS => crate::controller::alter_client_quotas::refuse(request, refusal),
        api::ALTER_USER_SCRAM_CREDENTIALS => {
            crate::controller::alter_user_scram_credentials::refuse(request, refusal)
        }
        api::DESCRIBE_QUORUM => crate::controller::describe_quorum::refuse(request, refusal),
        api::UPDATE_FEATURES => crate::controller::update_features::refuse(request, refusal),
        api::ADD_RAFT_VOTER => crate::controller::add_raft_voter::refuse(request, refusal),
        api::REMOVE_RAFT_VOTER => crate::controller::remove_raft_voter::refuse(request, refusal),
        api::UNREGISTER_BROKER => crate::controller::unregister_broker::refuse(request, refusal),
        api::UNREGISTER_CONTROLLER => crate::controller::unregister_controller::refuse(request, refusal),
        api::private::ALTER_TEAMS => crate::controller::alter_teams::refuse(request, refusal),
        key => Err(routes::unserved(key)),
    }
}
