//! Link (key 22012, our own), version 0: the verbs of `milena link`.
//!
//! Never advertised. Broker listeners. Describing needs DESCRIBE on the cluster, a registry WRITE, as for its
//! announcement, and everything else ALTER: a dry run, too, makes the broker
//! open connections. Errors: CLUSTER_AUTHORIZATION_FAILED, NOT_COORDINATOR with the broker to ask, RESOURCE_NOT_FOUND, INVALID_CONFIG,
//! INVALID_REQUEST, BROKER_NOT_AVAILABLE (the source), POLICY_VIOLATION (a problem among the findings).

use net::Request;
use protocol::link_codes::LinkAction;
use protocol::private_messages::link_request::LinkRequest;
use protocol::private_messages::link_response::LinkResponse;
use types::ErrorCode;

use super::Handlers;
use super::common::shard_replies;
use crate::authorizer::{Operation, Resource};
use crate::exchange::{self, Handled};

pub(crate) fn handle(Handlers { authorizer, links, .. }: &Handlers, request: &Request) -> Handled {
    let body: LinkRequest = exchange::decode(request)?;
    let refuse = |code: ErrorCode| {
        exchange::answer(&request.header, &LinkResponse { error_code: code.code(), ..Default::default() })
    };
    let Some(action) = LinkAction::from_code(body.action) else { return refuse(ErrorCode::InvalidRequest) };
    let detail = || {
        format!("{action:?} of the link {}{}", body.name, if body.is_dry_run { ", as a dry run" } else { "" })
    };
    let is_allowed = match action {
        LinkAction::Describe | LinkAction::List => {
            authorizer.allows(request, Operation::Describe, Resource::Cluster)
        }
        LinkAction::Schemas => authorizer.allows(request, Operation::Write, Resource::Cluster),
        _ => authorizer.allows_change(request, Operation::Alter, Resource::Cluster, &detail),
    };
    if !is_allowed {
        return refuse(ErrorCode::ClusterAuthorizationFailed);
    }
    let links = links.clone();
    shard_replies::answer_later(&request.header, async move { links.perform(action, body).await })
}
