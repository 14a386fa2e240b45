//! DeleteAcls (key 31), versions 1–3: access rules that filters match are removed (KIP-140).
//!
//! v1 (KIP-290) types of patterns; v2 flexible; v3 (KIP-373) the resource type User. Broker and controller listeners; the controller
//! decides. Needs ALTER on the cluster. Each filter succeeds or fails by itself, and names what it has removed. Errors: INVALID_REQUEST,
//! CLUSTER_AUTHORIZATION_FAILED; SECURITY_DISABLED without an authorizer.

use controller_node::ControllerHandle;
use net::Request;
use protocol::messages::delete_acls_request::{DeleteAclsFilter, DeleteAclsRequest};
use protocol::messages::delete_acls_response::{
    DeleteAclsFilterResult, DeleteAclsMatchingAcl, DeleteAclsResponse,
};
use security::acl::{Acl, AclFilter, AclOperation, PatternType, PermissionType, ResourceType};

use crate::authorizer::{Authorizer, Operation};
use crate::common::controlled::{self, Refusal};
use crate::exchange::{self, Handled};

/// Answers when the rules are gone.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    if let Err(refusal) = controlled::check_acls(authorizer, request, Operation::Alter) {
        return refuse(request, refusal);
    }
    let body: DeleteAclsRequest = exchange::decode(request)?;
    match controller.delete_acls(body.filters.into_iter().map(filter).collect()).await {
        Err(error) => refuse(request, controlled::refusal(error)),
        Ok(outcomes) => {
            let filter_results = outcomes.into_iter().map(|outcome| match outcome {
                Ok(acls) => DeleteAclsFilterResult {
                    matching_acls: acls.into_iter().map(removed).collect(),
                    ..Default::default()
                },
                Err(error) => refused((error.code(), error.to_string())),
            });
            let response =
                DeleteAclsResponse { filter_results: filter_results.collect(), ..Default::default() };
            exchange::answer(&request.header, &response)
        }
    }
}

pub(crate) fn filter(filter: DeleteAclsFilter) -> AclFilter {
    AclFilter {
        resource_type: ResourceType::from_code(filter.resource_type_filter),
        resource_name: filter.resource_name_filter,
        pattern_type: PatternType::from_code(filter.pattern_type_filter),
        principal: filter.principal_filter,
        host: filter.host_filter,
        operation: AclOperation::from_code(filter.operation),
        permission_type: PermissionType::from_code(filter.permission_type),
    }
}

fn removed(acl: Acl) -> DeleteAclsMatchingAcl {
    DeleteAclsMatchingAcl {
        resource_type: acl.resource_type.code(),
        resource_name: acl.resource_name,
        pattern_type: acl.pattern_type.code(),
        principal: acl.principal,
        host: acl.host,
        operation: acl.operation.code(),
        permission_type: acl.permission_type.code(),
        ..Default::default()
    }
}

fn refused((error, message): Refusal) -> DeleteAclsFilterResult {
    DeleteAclsFilterResult { error_code: error.code(), error_message: Some(message), ..Default::default() }
}

/// The answer that refuses all of it.
pub(super) fn refuse(request: &Request, refusal: Refusal) -> Handled {
    let body: DeleteAclsRequest = exchange::decode(request)?;
    let filter_results = vec![refused(refusal); body.filters.len()];
    exchange::answer(&request.header, &DeleteAclsResponse { filter_results, ..Default::default() })
}
