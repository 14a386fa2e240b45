//! Registers the broker once more when the cluster learns of data directories (KAFKA-16757).
//!
//! Below metadata version 3.7-IV2, registrations have no directories. After a raise, the controller would not know what a failed disk
//! has taken with it until the broker restarts.

use std::sync::Arc;
use std::time::Duration;

use metadata::MetadataImage;
use tokio::time::sleep;

use crate::lifecycle::{LifecycleError, Registration, register};
use crate::{Broker, BrokerIdentity};

/// How long one attempt may take.
const REGISTRATION_TIMEOUT: Duration = Duration::from_secs(30);
/// How long after a refusal comes the next attempt.
const RETRY_INTERVAL: Duration = Duration::from_secs(5);

/// Repeats the registration `of` the running `broker` whenever the metadata lack its directories, and then reports which replica is
/// where. Ends with the metadata.
#[io::boxed]
pub async fn renew(broker: Arc<Broker>, of: Registration) {
    let mut images = broker.metadata().committed();
    let identity = broker.identity();
    while images.wait_for(|image| lacks_directories(image, identity)).await.is_ok() {
        let online = broker.partitions().log_dirs().online_ids();
        let current = Registration { directories: online, ..of.clone() };
        match register(broker.controller(), &current, REGISTRATION_TIMEOUT, config::TakenId::Await).await {
            Ok(_) => {
                // The next image may be older than the registration.
                if images.wait_for(|image| !lacks_directories(image, identity)).await.is_err() {
                    return;
                }
                tracing::info!("registered again, with the data directories");
                broker.directory_assignments().note_all(broker.partitions());
            }
            Err(LifecycleError::Channel(controller_channel::ChannelError::Ended)) => return,
            Err(error) => {
                tracing::warn!(%error, "the controller does not know the data directories yet; they are reported again");
                sleep(RETRY_INTERVAL).await;
            }
        }
    }
}

/// Whether the metadata could have the directories of this start of the broker, and do not.
fn lacks_directories(image: &MetadataImage, identity: BrokerIdentity) -> bool {
    let known = image.cluster.broker(identity.node_id).filter(|known| known.epoch == identity.epoch);
    image.metadata_version().has_directory_assignment()
        && known.is_some_and(|known| known.directories.is_empty())
}
