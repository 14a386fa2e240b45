//! A member's connections to the leaders that this broker acts for.

use std::collections::BTreeSet;

use protocol::private_messages::share_locks_request::ShareLocksRequest;
use tokio::sync::mpsc;
use types::{Mutex, TopicIdPartition};

use super::Job;
use crate::Peers;

/// The member's session and its running calls share the links. When all of them have ended, the leaders release the member's records.
#[derive(Debug)]
pub(super) struct LeaderLinks {
    pub(super) peers: Peers,
    /// The partitions of which the leaders know that the member has them. For a new one, a leader checks whether the group was reset.
    pub(super) announced: Mutex<BTreeSet<TopicIdPartition>>,
    jobs: mpsc::UnboundedSender<Job>,
}

impl LeaderLinks {
    pub(super) fn new(peers: &Peers, jobs: mpsc::UnboundedSender<Job>) -> Self {
        Self { peers: peers.apart(), announced: Mutex::default(), jobs }
    }
}

impl Drop for LeaderLinks {
    fn drop(&mut self) {
        for connection in self.peers.open_connections() {
            let request = ShareLocksRequest { closes_session: true, ..Default::default() };
            // If the request fails, the locks expire.
            _ = self.jobs.send(Box::pin(async move { _ = connection.call(&request).await }));
        }
    }
}
