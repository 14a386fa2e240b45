//! What controllers send each other about elections: Vote, BeginQuorumEpoch and EndQuorumEpoch are served alike.

use controller_node::ControllerHandle;
use net::Request;
use quorum::{QuorumRequest, QuorumResponse};
use types::ErrorCode;

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::exchange::{self, Handled};

/// First version of these APIs with the endpoint of the leader.
const ENDPOINTS_SINCE: i16 = 1;

/// A request about an election, for the replica of this node.
pub(crate) trait ElectionRequest: protocol::Request {
    /// The request, as the replica takes it.
    fn into_request(self) -> QuorumRequest;

    /// Its response; `None` if it is one to another API.
    fn read_response(response: QuorumResponse) -> Option<Self::Response>;

    /// The response that refuses all of it.
    fn refuse(error: ErrorCode) -> Self::Response;

    /// Removes what old versions cannot carry.
    fn remove_endpoints(response: &mut Self::Response);
}

/// Authorizes the request, and answers when the decision of this replica is durable.
pub(crate) async fn serve<Q: ElectionRequest>(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: Q = exchange::decode(request)?;
    if !authorizer.allows(request, Operation::ClusterAction, Resource::Cluster) {
        return exchange::answer(&request.header, &Q::refuse(ErrorCode::ClusterAuthorizationFailed));
    }
    let decided = controller.followers().elect(&request.connection.listener, body.into_request()).await;
    let response = decided.ok().and_then(Q::read_response);
    let mut response = response.unwrap_or_else(|| Q::refuse(ErrorCode::BrokerNotAvailable));
    if request.header.api_version < ENDPOINTS_SINCE {
        Q::remove_endpoints(&mut response);
    }
    exchange::answer(&request.header, &response)
}
