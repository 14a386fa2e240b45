//! The quorum from a replica's point of view.

use raft::{Endpoint, VoterSet};
use types::{LeaderEpoch, NodeId, Offset};

/// The quorum from this replica's point of view: the destination of requests to the controller, and the data of
/// DescribeQuorum.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QuorumInfo {
    /// The leader, if one is known.
    pub leader_id: Option<NodeId>,
    /// The endpoint of the leader for an observer; `None` on the leader itself, and while it is not known.
    pub leader: Option<Endpoint>,
    /// The current epoch.
    pub epoch: LeaderEpoch,
    /// First offset that is not committed.
    pub high_watermark: Option<Offset>,
    /// Offset of the next record of this replica's log.
    pub log_end: Offset,
    /// The voters.
    pub voters: VoterSet,
    /// The finalized level of `kraft.version`, which is not in a metadata record.
    pub kraft_version: i16,
    /// Whether this replica's log still has the records of a feature of Milena that was lowered.
    pub is_purging: bool,
}

impl QuorumInfo {
    /// The endpoint of the leader, if known: the one that an observer has found, or its first controller listener.
    pub fn leader_endpoint(&self) -> Option<&Endpoint> {
        let voter = || self.voters.iter().find(|voter| Some(voter.key.id) == self.leader_id);
        self.leader.as_ref().or_else(|| voter()?.endpoints.iter().next().map(|(_, endpoint)| endpoint))
    }
}
