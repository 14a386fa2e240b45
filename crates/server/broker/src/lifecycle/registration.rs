//! BrokerRegistration: the description that a broker sends when it starts, and the epoch that it receives.

use std::collections::BTreeMap;
use std::time::Duration;

use config::TakenId;
use controller_channel::ControllerChannel;
use metadata::{Endpoint, VersionRange};
use protocol::messages::broker_registration_request::{BrokerRegistrationRequest, Feature, Listener};
use tokio::time::{Instant, sleep};
use types::{BrokerEpoch, ErrorCode, NodeId, Uuid};

use super::{LifecycleError, error_of};

/// How long to wait after a temporary refusal.
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

/// The description of a broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Registration {
    /// The cluster it believes to belong to.
    pub cluster_id: String,
    /// Its `node.id`.
    pub id: NodeId,
    /// Drawn at random at each start.
    pub incarnation_id: Uuid,
    /// Endpoints by the names of their listeners.
    pub listeners: BTreeMap<String, Endpoint>,
    /// Levels that it supports.
    pub features: BTreeMap<String, VersionRange>,
    /// `broker.rack`.
    pub rack: Option<String>,
    /// The ids of its log directories that are online.
    pub directories: Vec<Uuid>,
    /// Its last epoch, if its logs have all that it acknowledged then: after a clean stop, or if it synced that before; else −1
    /// (KIP-966).
    pub previous_epoch: BrokerEpoch,
}

/// Registers the broker and returns its epoch. The broker is fenced until [`super::unfence`]. This waits at most `timeout`
/// for a controller and, as `taken_id` says, for another process that still uses the id.
///
/// # Errors
/// See [`LifecycleError`].
#[io::boxed]
pub async fn register(
    controller: &ControllerChannel,
    new: &Registration,
    timeout: Duration,
    taken_id: TakenId,
) -> Result<BrokerEpoch, LifecycleError> {
    let request = request(new);
    let deadline = Instant::now() + timeout;
    let mut has_told = false;
    loop {
        let left = deadline.saturating_duration_since(Instant::now());
        let response = match controller.call(&request, left).await {
            // The last attempt may have had little time.
            Err(controller_channel::ChannelError::NoController { .. }) if has_told && left < timeout / 2 => {
                return Err(LifecycleError::Refused { error: ErrorCode::DuplicateBrokerRegistration });
            }
            response => response?,
        };
        let error = error_of(response.error_code);
        let is_in_time = Instant::now() + RETRY_INTERVAL < deadline;
        match error {
            ErrorCode::None => return Ok(BrokerEpoch(response.broker_epoch)),
            ErrorCode::DuplicateBrokerRegistration if taken_id == TakenId::Await && is_in_time => {
                if !has_told {
                    tracing::warn!(
                        broker = %new.id,
                        patience_ms = timeout.as_millis(),
                        "the controller still has a session of a broker with this id: waiting until it ends \
                         (broker.session.timeout.ms of the controller), as after a broker was killed; it does not \
                         end if another machine runs with the same settings"
                    );
                    has_told = true;
                }
            }
            error if error.is_retriable() && is_in_time => {
                tracing::debug!(%error, "the controller does not register this broker now");
            }
            error => return Err(LifecycleError::Refused { error }),
        }
        sleep(RETRY_INTERVAL).await;
    }
}

fn request(new: &Registration) -> BrokerRegistrationRequest {
    let listeners = new.listeners.iter().map(|(name, endpoint)| Listener {
        name: name.clone(),
        host: endpoint.host.clone(),
        port: endpoint.port,
        security_protocol: endpoint.security_protocol.id(),
        ..Default::default()
    });
    let features = new.features.iter().map(|(name, range)| Feature {
        name: name.clone(),
        min_supported_version: range.min,
        max_supported_version: range.max,
        ..Default::default()
    });
    BrokerRegistrationRequest {
        broker_id: new.id.0,
        cluster_id: new.cluster_id.clone(),
        incarnation_id: new.incarnation_id,
        listeners: listeners.collect(),
        features: features.collect(),
        rack: new.rack.clone(),
        log_dirs: new.directories.clone(),
        previous_broker_epoch: new.previous_epoch.0,
        ..Default::default()
    }
}
