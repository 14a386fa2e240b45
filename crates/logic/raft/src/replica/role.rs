//! The data of each role. Epoch, leader and vote are not here: they belong to the election, which outlives a role.

use std::collections::BTreeSet;
use std::time::Duration;

use types::NodeId;

use super::leader::Leader;
use crate::ReplicaKey;
use crate::epoch_election::EpochElection;
use crate::following::SnapshotDownload;

/// The role of this replica in the current epoch.
#[derive(Debug)]
pub(super) enum Role {
    /// Follows nobody, and searches a leader.
    Unattached {
        /// When a voter checks whether it could win an election.
        ends_at: Duration,
    },
    /// Copies the leader's log.
    Follower(Follower),
    /// Asks whether it could win an election, before it disturbs others with a new epoch (KIP-996).
    Prospective(Nominee),
    /// Asks for votes in a new epoch.
    Candidate(Nominee),
    /// Appends to the log, and decides what is committed.
    Leader(Box<Leader>),
    /// Was leader of this epoch, and never acts in it again.
    Resigned(Resigned),
}

#[derive(Debug)]
pub(super) struct Follower {
    /// When a voter gives up the leader, if it does not answer before.
    pub(super) ends_at: Duration,
    /// Whether the leader has answered in this epoch; until then, others may try to replace it.
    pub(super) has_fetched: bool,
    pub(super) download: Option<SnapshotDownload>,
    /// When this replica checks its own entry among the voters.
    pub(super) check_entry_at: Duration,
    /// Whether the leader has the description that a voter of a static quorum sends.
    pub(super) is_described: bool,
}

impl Follower {
    /// A replica that has just learnt of its leader.
    pub(super) fn new(now: Duration, fetch_timeout: Duration) -> Self {
        let ends_at = now + fetch_timeout;
        Self { ends_at, has_fetched: false, download: None, check_entry_at: ends_at, is_described: false }
    }
}

/// A replica in an election.
#[derive(Debug)]
pub(super) struct Nominee {
    pub(super) ends_at: Duration,
    pub(super) votes: EpochElection,
}

#[derive(Debug)]
pub(super) struct Resigned {
    /// When this replica may take part in elections again.
    pub(super) ends_at: Duration,
    /// The voters by the length of their logs, longest first: the first should be the next leader.
    pub(super) successors: Vec<ReplicaKey>,
    /// Voters that have not confirmed that they know of it.
    pub(super) unaware: BTreeSet<NodeId>,
}
