//! Changes of the in-sync replicas: proposed by the leader, decided by the controller (KIP-497).

use types::{BrokerEpoch, LeaderEpoch, NodeId};

use super::{BrokerState, Conditions, LeaderLog, Leadership};

/// The in-sync replicas that a leader proposes to the controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IsrProposal {
    /// The epoch in which the leader leads.
    pub leader_epoch: LeaderEpoch,
    /// The version of the partition's record that the change is based on.
    pub partition_epoch: i32,
    /// The replicas in sync, the leader among them.
    pub isr: Vec<InSyncReplica>,
}

/// A member of a proposed ISR.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InSyncReplica {
    /// Its node.
    pub id: NodeId,
    /// The broker epoch of its fetches, with which the controller rejects a broker that has restarted since (KIP-903). `None` for
    /// the leader itself, and if the version of the fetches has no such field.
    pub broker_epoch: Option<BrokerEpoch>,
}

/// The controller's answer to a proposal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum IsrAnswer {
    /// The partition's record is this now.
    Altered {
        /// The leader epoch.
        leader_epoch: LeaderEpoch,
        /// The version of the record.
        partition_epoch: i32,
        /// The replicas in sync.
        isr: Vec<NodeId>,
    },
    /// The change was not made and never will be; the state that it was based on is the current one.
    Refused,
    /// The leader has old metadata. Newer metadata will show whether the change was made.
    Outdated,
}

impl Leadership {
    /// The change of the ISR that the controller has not confirmed yet.
    pub fn proposal(&self) -> Option<&IsrProposal> {
        self.followers.as_ref().and_then(|followers| followers.proposal.as_ref())
    }

    /// Whether the replica is in the proposed ISR and not in the committed one.
    pub(super) fn is_joining(&self, id: NodeId) -> bool {
        let is_proposed = |proposal: &IsrProposal| proposal.isr.iter().any(|member| member.id == id);
        !self.isr.contains(&id) && self.proposal().is_some_and(is_proposed)
    }

    /// Proposes an ISR without the replicas that have not caught up for `replica.lag.time.max.ms`. Returns whether there are any,
    /// or departures whose confirmation was rejected. No other change is proposed until the controller has answered.
    pub fn propose_shrink(&mut self, log: &LeaderLog, conditions: &Conditions<'_>) -> bool {
        let is_behind = |id: &NodeId| {
            let follower = self.followers().iter().find(|follower| follower.id() == *id);
            *id != self.local
                && !follower
                    .is_some_and(|it| it.is_caught_up(log.log_end, conditions.now, conditions.lag_max))
        };
        let is_due = || self.has_departures() || self.isr.iter().any(is_behind);
        if self.followers.is_none() || self.proposal().is_some() || !is_due() {
            return false;
        }
        let isr = self.isr.iter().copied().filter(|id| !is_behind(id)).collect();
        self.propose(isr);
        true
    }

    /// Proposes an ISR with this follower, if it has reached the high watermark and the start of the leader's epoch: from
    /// there on it holds back the high watermark and misses nothing that is acknowledged.
    ///
    /// The leader has to have all of that itself. What it acknowledged as the only replica may not be synced yet: if it lost that
    /// in a power cut, it could still be elected, and the follower would truncate its log.
    pub(super) fn propose_expansion(
        &mut self,
        id: NodeId,
        log: impl FnOnce() -> LeaderLog,
        broker: BrokerState,
    ) {
        if self.proposal().is_some() || self.isr.contains(&id) {
            return;
        }
        let log = log();
        if log.replicated_end < log.high_watermark {
            return;
        }
        let is_in_sync = self.followers().iter().any(|follower| {
            follower.id() == id
                && follower.log_end() >= log.high_watermark
                && follower.log_end() >= self.epoch_start_offset
                && follower.is_eligible(broker)
                && !follower.is_refusing()
        });
        if is_in_sync {
            self.propose(self.isr.iter().copied().chain([id]).collect());
        }
    }

    pub(super) fn propose(&mut self, isr: Vec<NodeId>) {
        assert!(isr.contains(&self.local), "a leader is in its own ISR");
        let is_known = |id: &NodeId| self.isr.contains(id) || self.replicas.contains(id);
        assert!(isr.iter().all(is_known), "only replicas join the ISR");
        let member = |id: NodeId| {
            let follower = self.followers().iter().find(|follower| follower.id() == id);
            InSyncReplica { id, broker_epoch: follower.and_then(|follower| follower.broker_epoch()) }
        };
        let proposal = IsrProposal {
            leader_epoch: self.leader_epoch,
            partition_epoch: self.partition_epoch,
            isr: isr.into_iter().map(member).collect(),
        };
        if let Some(followers) = &mut self.followers {
            followers.proposal = Some(proposal);
        }
        self.check();
    }

    /// Takes the controller's answer to `proposal`; returns whether the committed ISR changed, and with it perhaps the high
    /// watermark. An answer to what is not proposed any more is ignored.
    pub fn isr_answered(&mut self, proposal: &IsrProposal, answer: IsrAnswer) -> bool {
        if self.proposal() != Some(proposal) {
            return false;
        }
        let is_altered = matches!(answer, IsrAnswer::Altered { .. });
        let is_decided = match answer {
            IsrAnswer::Altered { leader_epoch, partition_epoch, isr } => {
                // Other changes arrive with the metadata, in order.
                let is_current = leader_epoch == self.leader_epoch && partition_epoch >= self.partition_epoch;
                let is_taken = is_current && isr.contains(&self.local);
                if is_taken {
                    // The change may have ended a reassignment, or made a replica eligible.
                    (self.partition_epoch, self.isr, self.adding) = (partition_epoch, isr, 0);
                }
                is_taken
            }
            IsrAnswer::Refused => true,
            IsrAnswer::Outdated => false,
        };
        if let Some(followers) = self.followers.as_mut().filter(|_| is_decided) {
            followers.proposal = None;
            followers.has_departures &= !is_altered;
        }
        self.check();
        is_decided
    }
}
