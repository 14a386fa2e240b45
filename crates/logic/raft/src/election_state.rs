//! The state of an election that a replica must keep across restarts: the content of the file `quorum-state`.

use types::{LeaderEpoch, NodeId};

use crate::ReplicaKey;

/// The last election this replica knows of. Losing it could let a replica vote twice in one epoch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ElectionState {
    /// The largest epoch seen.
    pub epoch: LeaderEpoch,
    /// The epoch's leader, if known.
    pub leader_id: Option<NodeId>,
    /// The replica that got this replica's vote in the epoch.
    pub voted_key: Option<ReplicaKey>,
    /// Whether this replica has forgotten records that it once had. Until it has them again, its vote helps only those who lack none.
    pub forgotten: Option<Forgotten>,
    /// Whether the last leader did not know this voter of a static quorum: it does not stand for election.
    pub is_given_up: bool,
}

/// Why a replica may lack records that it once had.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Forgotten {
    /// Its log was empty at a start: the quorum is new, or the disk was lost.
    Perhaps,
    /// Its damaged log was taken away. The quorum is not new.
    Surely,
}

impl ElectionState {
    /// Nothing but the epoch is known.
    pub const fn unknown_leader(epoch: LeaderEpoch) -> Self {
        Self { epoch, leader_id: None, voted_key: None, forgotten: None, is_given_up: false }
    }

    /// Whether this node was leader of the epoch.
    pub fn is_leader(&self, node: NodeId) -> bool {
        self.leader_id == Some(node)
    }
}
