//! Registers the controller of this process with the active one (KIP-919), which may be the same. The cluster then knows where it
//! listens and which features it supports.
//!
//! There are no heartbeats. The metadata shows when a registration is missing: after a start, or as soon as the metadata version
//! supports it.

use std::sync::Arc;
use std::time::Duration;

use controller_channel::{ChannelError, ControllerChannel};
use metadata::{ControllerRegistration, MetadataImage};
use protocol::messages::controller_registration_request::{ControllerRegistrationRequest, Feature, Listener};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use types::{Backoff, ErrorCode};

use crate::lifecycle::error_of;

/// How long one request may look for the active controller.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a registration may take to show in the metadata, before it is sent again.
const IMAGE_TIMEOUT: Duration = Duration::from_secs(20);
/// The delays after failures, as in Kafka.
const BACKOFF: Backoff = Backoff::from_millis(100, 60_000);

/// Registers `own` whenever `images` lack it. Ends with the metadata.
#[io::boxed]
pub async fn run(
    controller: ControllerChannel,
    own: ControllerRegistration,
    mut images: watch::Receiver<Arc<MetadataImage>>,
) {
    let request = request(&own);
    let mut pause = BACKOFF.first;
    while images.wait_for(|image| is_missing(image, &own)).await.is_ok() {
        let error = match controller.call(&request, CALL_TIMEOUT).await {
            Ok(response) => match error_of(response.error_code) {
                ErrorCode::None => {
                    // The next image may be older than the registration. None has it if it is removed again at once.
                    let is_known = async { images.wait_for(|image| !is_missing(image, &own)).await.is_ok() };
                    if timeout(IMAGE_TIMEOUT, is_known).await == Ok(false) {
                        return;
                    }
                    pause = BACKOFF.first;
                    continue;
                }
                error => format!("{error}: {}", response.error_message.unwrap_or_default()),
            },
            Err(ChannelError::Ended) => return,
            Err(error) => error.to_string(),
        };
        tracing::warn!(error, "the active controller has not registered this one; it is asked again");
        sleep(pause).await;
        pause = BACKOFF.after(pause);
    }
}

/// Whether the metadata could have the registration of this process, and does not.
fn is_missing(image: &MetadataImage, own: &ControllerRegistration) -> bool {
    let known = image.cluster.controller(own.id);
    image.metadata_version().has_controller_registration()
        && known.is_none_or(|known| known.incarnation_id != own.incarnation_id)
}

fn request(own: &ControllerRegistration) -> ControllerRegistrationRequest {
    let listeners = own.listeners.iter().map(|(name, endpoint)| Listener {
        name: name.clone(),
        host: endpoint.host.clone(),
        port: endpoint.port,
        security_protocol: endpoint.security_protocol.id(),
        ..Default::default()
    });
    let features = own.supported_features.iter().map(|(name, range)| Feature {
        name: name.clone(),
        min_supported_version: range.min,
        max_supported_version: range.max,
        ..Default::default()
    });
    ControllerRegistrationRequest {
        controller_id: own.id.0,
        incarnation_id: own.incarnation_id,
        zk_migration_ready: own.zk_migration_ready,
        listeners: listeners.collect(),
        features: features.collect(),
        ..Default::default()
    }
}
