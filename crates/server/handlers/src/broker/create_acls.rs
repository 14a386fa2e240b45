//! CreateAcls (key 30), versions 1–3: the broker's part.
//!
//! The controller decides and authorizes. One of Apache Kafka would store an ACL for a group and ignore it, so while such a controller is
//! registered, the broker refuses these ACLs itself (INVALID_REQUEST) and passes the others on.

use broker::AppliedMetadata;
use controller_channel::ControllerChannel;
use metadata::{ClusterImage, GROUP_ACLS};
use net::Request;
use protocol::messages::create_acls_request::{AclCreation, CreateAclsRequest};
use protocol::messages::create_acls_response::CreateAclsResponse;
use types::ErrorCode;

use super::common::forwarding;
use crate::authorizer::{Authorizer, Operation, Resource};
use crate::common::controlled;
use crate::controller::common::refuse;
use crate::controller::create_acls::{acl, result};
use crate::exchange::{self, Handled};

/// Answers when the controller has.
pub(crate) async fn handle(
    controller: &ControllerChannel,
    metadata: &AppliedMetadata,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let reason = own_refusal(&metadata.image().cluster);
    let Some(reason) = reason else { return forwarding::pass_on(controller, metadata, request).await };
    let mut body: CreateAclsRequest = exchange::decode(request)?;
    let are_refused: Vec<bool> = body.creations.iter().map(is_for_group).collect();
    if !are_refused.contains(&true) {
        return forwarding::pass_on(controller, metadata, request).await;
    }
    if let Err(refusal) = controlled::check_acls(authorizer, request, Operation::Alter) {
        return refuse::all(request, refusal);
    }
    body.creations.retain(|creation| !is_for_group(creation));
    let mut response = CreateAclsResponse::default();
    if !body.creations.is_empty() {
        response = match forwarding::ask(controller, metadata, request, &body).await? {
            Ok(response) => response,
            Err(refusal) => return refuse::all(request, refusal),
        };
    }
    let mut decided = std::mem::take(&mut response.results).into_iter();
    response.results.extend(are_refused.into_iter().map(|is_refused| match is_refused {
        true => result((ErrorCode::InvalidRequest, Some(reason.clone()))),
        false => decided.next().unwrap_or_else(|| result((ErrorCode::UnknownServerError, None))),
    }));
    exchange::answer(&request.header, &response)
}

/// Why ACLs for groups are refused, unless every controller would say so itself.
fn own_refusal(cluster: &ClusterImage) -> Option<String> {
    let all_know = cluster.controllers().all(|it| it.supported_features.contains_key(GROUP_ACLS));
    // At old metadata versions, controllers do not register.
    if all_know && cluster.controllers().next().is_some() { None } else { cluster.group_acl_refusal() }
}

/// Whether [`handle`] denies the request for lack of the right, so that a controller of Apache Kafka never sees it.
pub(super) fn is_denied_here(authorizer: &Authorizer, request: &Request) -> bool {
    !authorizer.would_allow(&request.connection, Operation::Alter, Resource::Cluster)
        && exchange::decode(request)
            .is_ok_and(|body: CreateAclsRequest| body.creations.iter().any(is_for_group))
}

fn is_for_group(creation: &AclCreation) -> bool {
    acl(creation.clone()).is_for_group()
}
