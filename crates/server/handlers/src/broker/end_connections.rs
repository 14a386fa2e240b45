//! EndConnections (key 22011, our own), version 0: closes the connections of a principal to this broker, for `milena user disconnect`.
//!
//! Never advertised. Broker listeners. Needs ALTER on the cluster. The connection of the request stays. Errors:
//! CLUSTER_AUTHORIZATION_FAILED, INVALID_REQUEST (no principal such as `User:ann`).

use net::{ConnectionContext, Request};
use protocol::private_messages::end_connections_request::EndConnectionsRequest;
use protocol::private_messages::end_connections_response::EndConnectionsResponse;
use security::Principal;
use types::ErrorCode;

use super::Handlers;
use crate::authorizer::{Operation, Resource};
use crate::exchange::{self, Handled};

pub(crate) fn handle(handlers: &Handlers, request: &Request) -> Handled {
    let body: EndConnectionsRequest = exchange::decode(request)?;
    let detail =
        || format!("{} the connections of {}", if body.is_dry_run { "count" } else { "end" }, body.principal);
    let (error, connections) = match body.principal.parse::<Principal>() {
        _ if !handlers.authorizer.allows_change(request, Operation::Alter, Resource::Cluster, &detail) => {
            (ErrorCode::ClusterAuthorizationFailed, 0)
        }
        Err(_) => (ErrorCode::InvalidRequest, 0),
        Ok(principal) => {
            let is_meant =
                |it: &ConnectionContext| *it.principal() == principal && it.id != request.connection.id;
            let all = &handlers.connections;
            (ErrorCode::None, if body.is_dry_run { all.count(&is_meant) } else { all.end(&is_meant) })
        }
    };
    let response = EndConnectionsResponse {
        error_code: error.code(),
        connections: connections as i32,
        ..Default::default()
    };
    exchange::answer(&request.header, &response)
}
