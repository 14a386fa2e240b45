//! The broker's registration: made at the start, kept alive by heartbeats, given up at the stop (KIP-631).
//!
//! The controller may be in this process or on another node. The requests are the same.

#[cfg(test)]
mod controller_test;
mod registration;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use controller_channel::{ChannelError, ControllerChannel};
use metadata::MetadataImage;
use protocol::messages::broker_heartbeat_request::BrokerHeartbeatRequest;
use protocol::messages::broker_heartbeat_response::BrokerHeartbeatResponse;
use storage::log_dirs::LogDirs;
use tokio::sync::Mutex;
use tokio::time::{Instant, MissedTickBehavior, interval_at, sleep, timeout};
use types::ErrorCode;

use crate::{AppliedMetadata, BrokerIdentity};

pub use registration::{Registration, register};

/// How soon a broker sends the next heartbeat while it waits for the controller, if no metadata arrives.
const ASK_AGAIN_AFTER: Duration = Duration::from_millis(100);
/// How long a broker that stops waits until others have taken over what it led (as in Kafka).
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(300);
/// How long it looks for a controller: longer than an election takes. Where most controllers stop at the same time, there will be
/// none.
const CONTROLLER_SEARCH_AT_STOP: Duration = Duration::from_secs(5);

/// Why the registration has failed or ended.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LifecycleError {
    /// The controller refuses.
    #[error("the controller rejects the request with {error}{}", explained(*error))]
    Refused {
        /// With this.
        error: ErrorCode,
    },
    /// No controller answers.
    #[error(transparent)]
    Channel(#[from] ChannelError),
    /// Others have not taken over in time.
    #[error("others did not take over within {} s", SHUTDOWN_TIMEOUT.as_secs())]
    NotTakenOver,
}

/// The response has no field for a message.
fn explained(error: ErrorCode) -> &'static str {
    match error {
        ErrorCode::DuplicateBrokerRegistration => {
            ": a broker with the same node.id is alive, perhaps on a machine with the same settings"
        }
        ErrorCode::InconsistentClusterId => ": this node's data belongs to another cluster",
        ErrorCode::UnsupportedVersion => {
            ": this version does not support a feature at the level that the cluster has finalized"
        }
        ErrorCode::InvalidRegistration => {
            ": the data of the registration is not valid; the controller's log says why"
        }
        ErrorCode::StaleBrokerEpoch => {
            ": a later start of this broker has registered, it was unregistered, or another cluster has the address of the controller"
        }
        _ => "",
    }
}

/// The registration of a broker that is running.
#[derive(Debug)]
pub struct BrokerLifecycle {
    identity: BrokerIdentity,
    controller: ControllerChannel,
    metadata: Arc<AppliedMetadata>,
    log_dirs: Arc<LogDirs>,
    /// `broker.heartbeat.interval.ms`.
    heartbeat_interval: Duration,
    /// `broker.session.timeout.ms`: without a heartbeat for so long, the controller fences the broker.
    session_timeout: Duration,
    /// Until [`unfence`] is called, heartbeats ask to stay fenced.
    is_ready: AtomicBool,
    /// Held while such a heartbeat is on its way.
    asking_for_fence: Mutex<()>,
}

/// Asks to be unfenced once the broker has applied the metadata up to its own registration. From then on it leads.
/// Returns when this broker has applied that, too.
///
/// # Errors
/// See [`LifecycleError`].
#[io::boxed]
pub async fn unfence(lifecycle: &BrokerLifecycle) -> Result<(), LifecycleError> {
    // A slow disk may keep the controller busy for longer than a heartbeat waits.
    let call_timeout = lifecycle.session_timeout;
    lifecycle.is_ready.store(true, Ordering::Release);
    // The opposite must not arrive later.
    drop(lifecycle.asking_for_fence.lock().await);
    let unfenced = |reply: &BrokerHeartbeatResponse| !reply.is_fenced;
    while let Err(error) = lifecycle.heartbeat_until(&lifecycle.heartbeat(), call_timeout, unfenced).await {
        match &error {
            LifecycleError::Channel(ChannelError::NoController { .. }) => {
                tracing::warn!(%error, "the broker waits for the controller");
            }
            _ => return Err(error),
        }
    }
    let BrokerLifecycle { identity, metadata, .. } = lifecycle;
    let mut images = metadata.committed();
    // Metadata of a controller on another node may arrive later.
    let is_replaced = |image: &MetadataImage| {
        image.cluster.broker(identity.node_id).is_some_and(|it| it.epoch > identity.epoch)
    };
    let serving = images.wait_for(|image| {
        let registered = image.cluster.broker(identity.node_id);
        is_replaced(image) || registered.is_some_and(|it| it.epoch == identity.epoch && !it.fenced)
    });
    let unfenced_at = {
        let image = serving.await.map_err(|_| ChannelError::Ended)?;
        if is_replaced(&image) {
            return Err(LifecycleError::Refused { error: ErrorCode::StaleBrokerEpoch });
        }
        image.provenance.offset
    };
    metadata.applied(unfenced_at).await;
    Ok(())
}

/// Sends heartbeats until dropped.
#[io::boxed]
pub async fn run(lifecycle: Arc<BrokerLifecycle>) {
    let interval = lifecycle.heartbeat_interval.max(Duration::from_millis(1));
    let mut ticks = interval_at(Instant::now(), interval);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        let _asking = match lifecycle.is_ready.load(Ordering::Acquire) {
            true => None,
            false => Some(lifecycle.asking_for_fence.lock().await),
        };
        let heartbeat = lifecycle.heartbeat();
        // After the session timeout the controller has fenced this broker anyway.
        match lifecycle.send(&heartbeat, lifecycle.session_timeout).await {
            Ok(reply) if is_unwanted_fence(&heartbeat, &reply) => {
                tracing::warn!("the controller has fenced this broker");
            }
            Ok(_) => {}
            Err(LifecycleError::Channel(ChannelError::Ended)) => return,
            Err(error) => tracing::error!(code = "no-heartbeat", %error, "no heartbeat"),
        }
    }
}

/// The heartbeat decides, not the present state: the broker may have become ready while the reply was on its way.
fn is_unwanted_fence(heartbeat: &BrokerHeartbeatRequest, reply: &BrokerHeartbeatResponse) -> bool {
    reply.is_fenced && !heartbeat.want_fence
}

/// Transfers leaderships before the stop, if other replicas can lead (`controlled.shutdown.enable`).
///
/// # Errors
/// See [`LifecycleError`]; the stop goes on regardless.
#[io::boxed]
pub async fn shut_down(lifecycle: &BrokerLifecycle) -> Result<(), LifecycleError> {
    let asking = BrokerHeartbeatRequest { want_shut_down: true, ..lifecycle.heartbeat() };
    let call_timeout = lifecycle.session_timeout.min(CONTROLLER_SEARCH_AT_STOP);
    let handing_over = lifecycle.heartbeat_until(&asking, call_timeout, |reply| reply.should_shut_down);
    timeout(SHUTDOWN_TIMEOUT, handing_over).await.unwrap_or(Err(LifecycleError::NotTakenOver))
}

impl BrokerLifecycle {
    pub(crate) fn new(
        identity: BrokerIdentity,
        controller: ControllerChannel,
        metadata: Arc<AppliedMetadata>,
        log_dirs: Arc<LogDirs>,
        (heartbeat_interval, session_timeout): (Duration, Duration),
    ) -> Self {
        Self {
            identity,
            controller,
            metadata,
            log_dirs,
            heartbeat_interval,
            session_timeout,
            is_ready: AtomicBool::new(false),
            asking_for_fence: Mutex::new(()),
        }
    }

    /// Sends `heartbeat` each time this broker has applied all committed metadata, until `is_expected` accepts the response. Each
    /// may take as long as `call_timeout`.
    async fn heartbeat_until(
        &self,
        heartbeat: &BrokerHeartbeatRequest,
        call_timeout: Duration,
        is_expected: impl Fn(&BrokerHeartbeatResponse) -> bool,
    ) -> Result<(), LifecycleError> {
        let mut images = self.metadata.committed();
        loop {
            let committed = images.borrow_and_update().provenance.offset;
            self.metadata.applied(committed).await;
            let current_metadata_offset = self.metadata.image().provenance.offset.0;
            let request = BrokerHeartbeatRequest { current_metadata_offset, ..heartbeat.clone() };
            match self.send(&request, call_timeout).await {
                Ok(response) if is_expected(&response) => return Ok(()),
                Ok(_) => {}
                // Kafka's controller gives this answer to a heartbeat that has waited too long in its queue.
                Err(error @ LifecycleError::Refused { error: ErrorCode::RequestTimedOut }) => {
                    tracing::warn!(%error, "the broker waits for the controller");
                    sleep(self.heartbeat_interval).await;
                }
                Err(error) => return Err(error),
            }
            // The response may also depend on metadata that other brokers apply, which sends no notification to this one.
            if let Ok(Err(_)) = timeout(ASK_AGAIN_AFTER, images.changed()).await {
                return Err(ChannelError::Ended.into());
            }
        }
    }

    async fn send(
        &self,
        heartbeat: &BrokerHeartbeatRequest,
        call_timeout: Duration,
    ) -> Result<BrokerHeartbeatResponse, LifecycleError> {
        let response = self.controller.call(heartbeat, call_timeout).await?;
        match error_of(response.error_code) {
            ErrorCode::None => Ok(response),
            error => Err(LifecycleError::Refused { error }),
        }
    }

    fn heartbeat(&self) -> BrokerHeartbeatRequest {
        let image = self.metadata.image();
        BrokerHeartbeatRequest {
            broker_id: self.identity.node_id.0,
            broker_epoch: self.identity.epoch.0,
            current_metadata_offset: image.provenance.offset.0,
            want_fence: !self.is_ready.load(Ordering::Acquire),
            offline_log_dirs: self.log_dirs.failed_ids(),
            cordoned_log_dirs: image
                .metadata_version()
                .has_cordoned_log_dirs()
                .then(|| self.log_dirs.cordoned_ids()),
            ..Default::default()
        }
    }
}

pub(crate) fn error_of(code: i16) -> ErrorCode {
    ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fence_that_the_broker_asked_for_is_no_reason_to_warn() {
        let warns = |want_fence, is_fenced| {
            let heartbeat = BrokerHeartbeatRequest { want_fence, ..Default::default() };
            is_unwanted_fence(&heartbeat, &BrokerHeartbeatResponse { is_fenced, ..Default::default() })
        };
        assert!(!warns(true, true));
        assert!(!warns(false, false));
        assert!(warns(false, true));
    }
}
