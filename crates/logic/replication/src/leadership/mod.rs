//! Who leads a partition, and what its leader knows of the followers: an event machine for one replica.
//!
//! | event | method |
//! |---|---|
//! | the metadata changed | [`Leadership::apply`] |
//! | a follower fetched | [`Leadership::follower_fetched`] |
//! | the log grew or was synced | [`Leadership::high_watermark`] |
//! | time passed | [`Leadership::propose_shrink`] |
//! | the controller answered AlterPartition | [`Leadership::isr_answered`] |
//!
//! If this replica cannot append any more, [`Leadership::order_of_succession`] returns the replicas that could lead instead.
//! [`Leadership::nearest_follower`] chooses the replica for a consumer in a rack.
//!
//! What comes of the events: the high watermark to set, and the in-sync replicas that the controller is to confirm
//! ([`Leadership::proposal`]).
//!
//! *Invariants:* a leader is in its own ISR; the high watermark never falls within a leader epoch, and everything below it
//! is on each replica of the committed ISR and of the one proposed (KIP-497), and on each replica that the controller still lists as a
//! stand-in ([`LeadershipChange::has_departures`]).

mod conditions;
mod follower;
mod high_watermark;
mod isr;
#[cfg(test)]
mod leadership_test;
mod nearest;
#[cfg(test)]
mod simulation_test;
mod successor;

use std::time::Duration;

use types::{LeaderEpoch, NodeId, Offset};

pub use conditions::{BrokerState, Conditions, LeaderLog};
pub use follower::{Follower, FollowerError, FollowerFetch};
pub use isr::{InSyncReplica, IsrAnswer, IsrProposal};

/// The role of one replica, and the other replicas of the partition.
#[derive(Clone, Debug)]
pub struct Leadership {
    local: NodeId,
    leader: NodeId,
    leader_epoch: LeaderEpoch,
    partition_epoch: i32,
    replicas: Vec<NodeId>,
    isr: Vec<NodeId>,
    /// See [`LeadershipChange::adding`].
    adding: u16,
    epoch_start_offset: Offset,
    /// There is no replica here any more.
    is_retired: bool,
    /// `None` unless this replica leads others: most partitions of a node alone need no more than the fields above.
    followers: Option<Box<Followers>>,
}

/// What a leader knows of the other replicas.
#[derive(Clone, Debug)]
struct Followers {
    each: Vec<Follower>,
    /// The change of the ISR that the controller has not confirmed yet.
    proposal: Option<IsrProposal>,
    /// See [`LeadershipChange::has_departures`].
    has_departures: bool,
}

/// A partition's record in the metadata, as far as it concerns its replicas.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeadershipChange {
    /// The leader; [`NodeId::NONE`] while there is none.
    pub leader: NodeId,
    /// Counts the leaders; never falls.
    pub leader_epoch: LeaderEpoch,
    /// Counts every change of the partition's record (KIP-497).
    pub partition_epoch: i32,
    /// All replicas, preferred leader first.
    pub replicas: Vec<NodeId>,
    /// The replicas in sync.
    pub isr: Vec<NodeId>,
    /// How many of the replicas a reassignment adds. Writes do not wait for them. Must be 0 while a replica is eligible (KIP-966): the
    /// controller then relies on a high watermark that stands still.
    pub adding: u16,
    /// The controller has removed replicas from the ISR, and would still elect them if all others lost records. The high watermark stands
    /// still until the leader has confirmed their departure, which it does by proposing the ISR.
    pub has_departures: bool,
}

impl Leadership {
    /// The replica on node `local`, before any metadata named it.
    pub fn new(local: NodeId) -> Self {
        Self {
            local,
            leader: NodeId::NONE,
            leader_epoch: LeaderEpoch::NONE,
            partition_epoch: -1,
            replicas: Vec::new(),
            isr: Vec::new(),
            adding: 0,
            epoch_start_offset: Offset(0),
            is_retired: false,
            followers: None,
        }
    }

    /// Follows the metadata; `log_end` is where this replica's log ends. Returns whether anything changed: what is older
    /// than the known state, or repeats it, is ignored, since the controller's answer to a proposal may arrive first.
    ///
    /// If the metadata name this replica as leader although it is not in sync, or without an epoch, which no controller decides, it does
    /// not lead: it could acknowledge what others do not have.
    pub fn apply(&mut self, change: LeadershipChange, log_end: Offset, now: Duration) -> bool {
        let (known, new) =
            ((self.leader_epoch, self.partition_epoch), (change.leader_epoch, change.partition_epoch));
        if self.is_retired || new.0 < known.0 || new.1 < known.1 {
            return false;
        }
        // The controller's answer does not have it.
        self.adding = change.adding;
        if new == known {
            return false;
        }
        let has_epoch = change.leader_epoch > LeaderEpoch::NONE;
        let leads = change.leader == self.local && change.isr.contains(&self.local) && has_epoch;
        let leader = if leads || change.leader != self.local { change.leader } else { NodeId::NONE };
        let is_new_epoch = change.leader_epoch > self.leader_epoch;
        if leads && is_new_epoch {
            self.epoch_start_offset = log_end;
        }
        // While another replica led, followers may have truncated records of this replica's log.
        let led_since = change.leader_epoch.0 <= self.leader_epoch.0.saturating_add(1);
        let known = self.followers.take().filter(|_| led_since).map(|it| it.each).unwrap_or_default();
        if leads && change.replicas.iter().any(|replica| *replica != self.local) {
            let others = change.replicas.iter().filter(|replica| **replica != self.local);
            let follower = |id: &NodeId| {
                let known = known.iter().find(|follower| follower.id() == *id).cloned();
                match is_new_epoch {
                    true => {
                        Follower::in_new_epoch(*id, known, log_end, change.isr.contains(id).then_some(now))
                    }
                    false => known.unwrap_or_else(|| Follower::unknown(*id)),
                }
            };
            let (each, has_departures) = (others.map(follower).collect(), change.has_departures);
            self.followers = Some(Box::new(Followers { each, proposal: None, has_departures }));
        }
        self.leader = leader;
        self.leader_epoch = change.leader_epoch;
        self.partition_epoch = change.partition_epoch;
        self.replicas = change.replicas;
        self.isr = change.isr;
        if self.has_departures() {
            self.propose(self.isr.clone());
        }
        self.check();
        true
    }

    /// Lets the current epoch begin at `log_end`. For a leader that has got lost records of earlier epochs back, before it has served
    /// any client or follower.
    pub fn begin_epoch_at(&mut self, log_end: Offset) {
        self.epoch_start_offset = log_end;
    }

    fn has_departures(&self) -> bool {
        self.followers.as_ref().is_some_and(|followers| followers.has_departures)
    }

    /// # Panics
    /// If this leader could acknowledge records that it does not have, or that nobody counts.
    fn check(&self) {
        assert!(!self.leads() || self.isr.contains(&self.local), "a leader is in its own ISR");
        let proposal = self.proposal();
        assert!(
            proposal.is_none_or(|it| self.leads() && it.leader_epoch == self.leader_epoch),
            "an ISR is proposed only by the current leader"
        );
    }

    /// Ends the replica's life: nobody is led any more, and no change comes after this. `led_by` tells who leads the others, and
    /// in which epoch, where others are left.
    pub fn retire(&mut self, led_by: Option<(NodeId, LeaderEpoch)>) {
        (self.leader, self.leader_epoch) = led_by.unwrap_or((NodeId::NONE, self.leader_epoch));
        (self.is_retired, self.followers) = (true, None);
        self.replicas.clear();
    }

    /// Whether there is no replica here any more.
    pub fn is_retired(&self) -> bool {
        self.is_retired
    }

    /// Whether this replica leads.
    pub fn leads(&self) -> bool {
        self.leader == self.local
    }

    /// Whether the metadata names this replica: it leads or follows, or waits for a leader.
    pub fn is_replica(&self) -> bool {
        self.replicas.contains(&self.local)
    }

    /// The leader; [`NodeId::NONE`] while there is none.
    pub fn leader(&self) -> NodeId {
        self.leader
    }

    /// The current leader epoch.
    pub fn leader_epoch(&self) -> LeaderEpoch {
        self.leader_epoch
    }

    /// The version of the partition's record that is known here.
    pub fn partition_epoch(&self) -> i32 {
        self.partition_epoch
    }

    /// All replicas, preferred leader first.
    pub fn replicas(&self) -> &[NodeId] {
        &self.replicas
    }

    /// The replicas in sync, as the controller has confirmed them.
    pub fn isr(&self) -> &[NodeId] {
        &self.isr
    }

    /// End of the log when this replica became leader in the current epoch.
    pub fn epoch_start_offset(&self) -> Offset {
        self.epoch_start_offset
    }

    /// What this leader knows of the other replicas; nothing if it does not lead.
    pub fn followers(&self) -> &[Follower] {
        self.followers.as_ref().map_or(&[], |followers| &followers.each)
    }
}
