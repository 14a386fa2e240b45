//! BrokerHeartbeat (key 63), versions 0–2: a broker lives, wants to serve, wants to stop (KIP-631).
//!
//! v1 (KIP-858) log directories that have failed; v2 (KIP-1066) those that take no new replicas. Controller listeners. Needs
//! CLUSTER_ACTION on the cluster. Errors: STALE_BROKER_EPOCH, BROKER_ID_NOT_REGISTERED, NOT_CONTROLLER,
//! CLUSTER_AUTHORIZATION_FAILED.

use controller_node::{BrokerStart, ControllerHandle, Heartbeat, HeartbeatConnection};
use net::Request;
use protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;
use protocol::messages::broker_heartbeat_response::BrokerHeartbeatResponse;
use types::{BrokerEpoch, NodeId, Offset};

use crate::authorizer::{Authorizer, Operation};
use crate::common::controlled;
use crate::exchange::{self, Handled};

/// Answers when what follows from the heartbeat is committed.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: BrokerHeartbeatRequest = exchange::decode(request)?;
    let broker = BrokerStart { id: NodeId(body.broker_id), epoch: BrokerEpoch(body.broker_epoch) };
    let reply = async {
        controlled::check_cluster(authorizer, request, Operation::ClusterAction)?;
        let heartbeat = Heartbeat {
            id: broker.id,
            epoch: broker.epoch,
            metadata_offset: Offset(body.current_metadata_offset),
            want_fence: body.want_fence,
            want_shut_down: body.want_shut_down,
            offline_directories: body.offline_log_dirs,
            cordoned_directories: body.cordoned_log_dirs,
        };
        controller.broker_heartbeat(heartbeat).await.map_err(controlled::refusal)
    };
    let response = match reply.await {
        Ok(reply) => {
            controller.note_connection(connection_of(request, broker));
            BrokerHeartbeatResponse {
                is_caught_up: reply.is_caught_up,
                is_fenced: reply.is_fenced,
                should_shut_down: reply.should_shut_down,
                ..Default::default()
            }
        }
        Err((error, _)) => BrokerHeartbeatResponse { error_code: error.code(), ..Default::default() },
    };
    exchange::answer(&request.header, &response)
}

fn connection_of(request: &Request, broker: BrokerStart) -> HeartbeatConnection {
    let connection = request.connection.clone();
    HeartbeatConnection {
        broker,
        connection: connection.id,
        closed: Box::pin(async move { connection.closed().await }),
    }
}
