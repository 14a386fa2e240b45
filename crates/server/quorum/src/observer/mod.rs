//! A node that follows the metadata log without being a voter: a broker with controllers on other nodes.
//!
//! | file | what |
//! |---|---|
//! | `observer_driver` | the task: follows the quorum, and publishes committed metadata |
//! | `open` | the local log at a start, fetched again if it is damaged |
//! | `committed_images` | turns committed records into images |
//! | `features` | refuses levels of features that this version does not support |
//! | `incoming_snapshot` | a snapshot that arrives from the leader |
//! | `controller_calls` | the connection to a controller |
//!
//! *Invariant:* an image is published only when every record in it is committed, and not before the node has caught up
//! with its controllers.

mod committed_images;
mod controller_calls;
mod error;
pub(crate) mod features;
mod incoming_snapshot;
mod observer_driver;
mod open;

use std::path::Path;
use std::sync::Arc;

use io::Task;
use metadata::MetadataImage;
use tokio::sync::watch;

use crate::quorum_info::QuorumInfo;
use crate::raft_driver::QuorumOptions;
use crate::{ImagePublisher, QuorumActivity};
pub use committed_images::CommittedImages;
pub(crate) use controller_calls::ControllerCalls;
pub use error::ObserverError;
pub(crate) use incoming_snapshot::IncomingSnapshot;
use observer_driver::ObserverDriver;

/// A replica of the metadata log that follows the controllers.
#[derive(Debug)]
pub struct Observer {
    /// The committed metadata; always the newest, some may be skipped. The empty image until this node has caught up with
    /// the controllers for the first time.
    pub images: watch::Receiver<Arc<MetadataImage>>,
    /// The quorum from this node's point of view: the leader and its endpoint.
    pub quorum: watch::Receiver<QuorumInfo>,
    /// What this node does in the quorum, in numbers.
    pub activity: Arc<QuorumActivity>,
    /// Ends when the observer is stopped, or with the error for which the node must stop.
    pub task: Task<Result<(), ObserverError>>,
    stop: watch::Sender<bool>,
}

impl Observer {
    /// Opens the local log in `data_directory` and begins to follow. The replica has no endpoints, so that it never votes.
    /// Controllers need not be running yet: it searches until it finds them.
    ///
    /// # Errors
    /// If the local log cannot be used. A damaged log is not an error: it is moved aside, and fetched again.
    #[io::boxed]
    pub async fn start(options: QuorumOptions, data_directory: &Path) -> Result<Self, ObserverError> {
        let publisher = ImagePublisher::default();
        let images = publisher.subscribe();
        let driver = ObserverDriver::open(options, data_directory, publisher).await?;
        let (quorum, activity) = (driver.quorum(), driver.activity());
        let (stop, stopped) = watch::channel(false);
        let task = io::spawn(driver.run(stopped));
        Ok(Self { images, quorum, activity, task, stop })
    }

    /// Requests that the task closes the log and ends.
    pub fn stop(&self) {
        self.stop.send_replace(true);
    }
}
