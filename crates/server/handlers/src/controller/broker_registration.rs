//! BrokerRegistration (key 62), versions 0–4: a broker starts, or updates its registration (KIP-631).
//!
//! v1 brokers that come from ZooKeeper, which are refused; v2 (KIP-858) log directories; v3 (KIP-966) the epoch of the last clean
//! stop; v4 (KIP-584) features whose lowest level is 0. Controller listeners. Needs CLUSTER_ACTION on the cluster. Errors:
//! DUPLICATE_BROKER_REGISTRATION (a broker with this id is alive), INCONSISTENT_CLUSTER_ID, INVALID_REGISTRATION,
//! UNSUPPORTED_VERSION (a finalized feature), BROKER_ID_NOT_REGISTERED (from ZooKeeper), NOT_CONTROLLER,
//! CLUSTER_AUTHORIZATION_FAILED. The answer has no field for a message, which is in this controller's log.

use controller_node::{ControllerHandle, NewBroker};
use metadata::{Endpoint, SecurityProtocol, VersionRange};
use net::Request;
use protocol::messages::broker_registration_request::{BrokerRegistrationRequest, Listener};
use protocol::messages::broker_registration_response::BrokerRegistrationResponse;
use types::{BrokerEpoch, ErrorCode, NodeId};

use crate::authorizer::{Authorizer, Operation};
use crate::common::controlled::{self, Refusal};
use crate::exchange::{self, Handled};

/// First version with the epoch of the last clean shutdown.
const PREVIOUS_EPOCH_SINCE: i16 = 3;

/// Answers when the registration is committed.
pub(crate) async fn handle(
    controller: &ControllerHandle,
    authorizer: &Authorizer,
    request: &Request,
) -> Handled {
    let body: BrokerRegistrationRequest = exchange::decode(request)?;
    let broker = body.broker_id;
    let registered = async {
        controlled::check_cluster(authorizer, request, Operation::ClusterAction)?;
        let new = new_broker(body, request.header.api_version)?;
        controller.register_broker(new).await.map_err(controlled::refusal)
    };
    let response = match registered.await {
        Ok(epoch) => BrokerRegistrationResponse { broker_epoch: epoch.0, ..Default::default() },
        Err((error, reason)) => {
            tracing::warn!(broker, %error, reason, "a broker is not registered");
            BrokerRegistrationResponse { error_code: error.code(), ..Default::default() }
        }
    };
    exchange::answer(&request.header, &response)
}

fn new_broker(body: BrokerRegistrationRequest, version: i16) -> Result<NewBroker, Refusal> {
    let listeners = body.listeners.into_iter().map(endpoint).collect::<Result<_, _>>()?;
    let features = body.features.into_iter().map(|feature| {
        let range = VersionRange { min: feature.min_supported_version, max: feature.max_supported_version };
        (feature.name, range)
    });
    Ok(NewBroker {
        cluster_id: body.cluster_id,
        id: NodeId(body.broker_id),
        incarnation_id: body.incarnation_id,
        listeners,
        features: features.collect(),
        rack: body.rack,
        directories: body.log_dirs,
        previous_epoch: (version >= PREVIOUS_EPOCH_SINCE).then_some(BrokerEpoch(body.previous_broker_epoch)),
        is_migrating_zk_broker: body.is_migrating_zk_broker,
    })
}

fn endpoint(listener: Listener) -> Result<(String, Endpoint), Refusal> {
    let Listener { name, host, port, security_protocol, .. } = listener;
    let security_protocol = SecurityProtocol::from_id(security_protocol).ok_or_else(|| {
        let reason = format!("listener {name}: no security protocol has the number {security_protocol}");
        (ErrorCode::InvalidRegistration, reason)
    })?;
    Ok((name, Endpoint { host, port, security_protocol }))
}
