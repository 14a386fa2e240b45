//! FinishSwitch (key 22004), version 0: a broker has found all replicas of a topic ready for its new storage mode.
//!
//! Milena's own. Controller listeners. Needs CLUSTER_ACTION on the cluster. Errors: INVALID_CONFIG (the topic is not switching, or has changed
//! since), UNKNOWN_TOPIC_OR_PARTITION, NOT_CONTROLLER, CLUSTER_AUTHORIZATION_FAILED.

use controller_node::ControllerHandle;
use net::Request;
use protocol::private_messages::finish_switch_request::FinishSwitchRequest;
use protocol::private_messages::finish_switch_response::FinishSwitchResponse;

use crate::authorizer::{Authorizer, Operation};
use crate::common::controlled;
use crate::exchange::{self, Handled};

/// Answers when the new settings are committed.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: FinishSwitchRequest = exchange::decode(request)?;
    let finished = async {
        controlled::check_cluster(authorizer, request, Operation::ClusterAction)?;
        controller.finish_switch(body.topic_id, body.partition_epochs).await.map_err(controlled::refusal)
    };
    let error_code = finished.await.err().map_or(0, |(error, _)| error.code());
    exchange::answer(&request.header, &FinishSwitchResponse { error_code, ..Default::default() })
}
