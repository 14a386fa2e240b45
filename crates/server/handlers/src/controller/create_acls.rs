//! CreateAcls (key 30), versions 1–3: new access rules (KIP-140).
//!
//! v1 (KIP-290) types of patterns; v2 flexible; v3 (KIP-373) the resource type User. Broker and controller listeners; the controller
//! decides. Needs ALTER on the cluster. Each rule succeeds or fails by itself. Errors: INVALID_REQUEST, CLUSTER_AUTHORIZATION_FAILED;
//! SECURITY_DISABLED without an authorizer.

use controller_node::ControllerHandle;
use net::Request;
use protocol::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use protocol::messages::create_acls_response::{AclCreationResult, CreateAclsResponse};
use security::acl::{Acl, AclOperation, PatternType, PermissionType, ResourceType};

use crate::authorizer::{Authorizer, Operation};
use crate::common::controlled::{self, Refusal};
use crate::exchange::{self, Handled};

/// Answers when the rules are made.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    if let Err(refusal) = controlled::check_acls(authorizer, request, Operation::Alter) {
        return refuse(request, refusal);
    }
    let body: CreateAclsRequest = exchange::decode(request)?;
    match controller.create_acls(body.creations.into_iter().map(acl).collect()).await {
        Err(error) => refuse(request, controlled::refusal(error)),
        Ok(outcomes) => {
            let results = outcomes.iter().map(|outcome| result(controlled::verdict(outcome)));
            let response = CreateAclsResponse { results: results.collect(), ..Default::default() };
            exchange::answer(&request.header, &response)
        }
    }
}

pub(crate) fn acl(creation: AclCreation) -> Acl {
    Acl {
        resource_type: ResourceType::from_code(creation.resource_type),
        pattern_type: PatternType::from_code(creation.resource_pattern_type),
        resource_name: creation.resource_name,
        principal: creation.principal,
        host: creation.host,
        operation: AclOperation::from_code(creation.operation),
        permission_type: PermissionType::from_code(creation.permission_type),
    }
}

pub(crate) fn result((error, error_message): (types::ErrorCode, Option<String>)) -> AclCreationResult {
    AclCreationResult { error_code: error.code(), error_message, ..Default::default() }
}

/// The answer that refuses all of it.
pub(super) fn refuse(request: &Request, (error, message): Refusal) -> Handled {
    let body: CreateAclsRequest = exchange::decode(request)?;
    let results = vec![result((error, Some(message))); body.creations.len()];
    exchange::answer(&request.header, &CreateAclsResponse { results, ..Default::default() })
}
