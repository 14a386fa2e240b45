//! Open requests to the other voters: at most one for each, and a pause after a failure.

use std::collections::BTreeMap;
use std::time::Duration;

use types::NodeId;

use super::RequestId;

/// The voters to which something was sent in the current role.
#[derive(Debug, Default)]
pub(super) struct Peers(BTreeMap<NodeId, Peer>);

#[derive(Debug, Default)]
struct Peer {
    open: Option<RequestId>,
    retry_at: Duration,
}

impl Peers {
    /// Forgets everything, because the role has ended: late responses are ignored.
    pub(super) fn reset(&mut self) {
        self.0.clear();
    }

    /// Whether a request to this voter may be sent.
    pub(super) fn is_ready(&self, voter: NodeId, now: Duration) -> bool {
        self.ready_at(voter).is_some_and(|at| at <= now)
    }

    /// When a request to this voter may be sent; `None` while one is open.
    pub(super) fn ready_at(&self, voter: NodeId) -> Option<Duration> {
        match self.0.get(&voter) {
            Some(Peer { open: Some(_), .. }) => None,
            Some(peer) => Some(peer.retry_at),
            None => Some(Duration::ZERO),
        }
    }

    pub(super) fn sent(&mut self, voter: NodeId, id: RequestId) {
        self.0.entry(voter).or_default().open = Some(id);
    }

    /// The request has ended; the next one may be sent at `retry_at`. Returns its voter; `None` if it was forgotten.
    pub(super) fn ended(&mut self, id: RequestId, retry_at: Duration) -> Option<NodeId> {
        let (voter, peer) = self.0.iter_mut().find(|(_, peer)| peer.open == Some(id))?;
        *peer = Peer { open: None, retry_at };
        Some(*voter)
    }
}
