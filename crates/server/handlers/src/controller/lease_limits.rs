//! LeaseLimits (key 22016, our own), version 0: a broker reports its use of the teams' rates and storage, and gets its shares.
//!
//! Never advertised. Controller listeners. Needs CLUSTER_ACTION on the cluster. Errors: NOT_CONTROLLER, CLUSTER_AUTHORIZATION_FAILED.

use controller_node::ControllerHandle;
use net::Request;
use teams::leases::{Leases, Report};

use crate::authorizer::{Authorizer, Operation};
use crate::common::controlled;
use crate::exchange::{self, Handled};

/// Writes nothing to the metadata log.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let report: Report = exchange::decode(request)?;
    let leased = async {
        controlled::check_cluster(authorizer, request, Operation::ClusterAction)?;
        controller.lease_limits(report).await.map_err(controlled::refusal)
    };
    let response =
        leased.await.unwrap_or_else(|(error, _)| Leases { error_code: error.code(), ..Default::default() });
    exchange::answer(&request.header, &response)
}
