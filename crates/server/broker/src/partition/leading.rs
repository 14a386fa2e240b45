//! The leader's side of replication: positions of followers, and the in-sync replicas.

use std::sync::atomic::Ordering;

use ::replication::leadership::FollowerFetch;
use types::Offset;

use super::{
    Advance, FetchingReplica, FollowerError, IsrAnswer, IsrProposal, LeaderEpoch, Leadership,
    LeadershipError, Partition, PartitionRead, PartitionRequest, ReadRequest,
};

/// The changes after a fetch of a follower, or after time has passed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReplicationProgress {
    /// The outcome for the high watermark.
    pub high_watermark: Advance,
    /// A follower has deleted records, which a DeleteRecords may wait for.
    pub moved_log_start: bool,
    /// There is a new proposal of in-sync replicas for the controller.
    pub has_proposal: bool,
}

impl ReplicationProgress {
    pub(super) fn of(high_watermark: Advance) -> Self {
        Self { high_watermark, ..Self::default() }
    }
}

/// How far an append is acknowledged to acks=all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Acknowledgement {
    /// Every in-sync replica has it.
    Given,
    /// Some in-sync replica lacks it.
    Pending,
    /// The in-sync replicas have the records, but are now fewer than `min.insync.replicas`.
    TooFewInSync,
    /// The disk of this broker has refused to sync the log.
    Refused,
}

impl Partition {
    /// Notes how far a follower is, by a fetch that has just been `read`.
    ///
    /// # Errors
    /// If the replica is not, or not any more, one that this leader has.
    pub fn follower_fetched(
        &self,
        replica: FetchingReplica,
        request: &PartitionRequest,
        read: &PartitionRead,
    ) -> Result<ReplicationProgress, LeadershipError> {
        let fetch = FollowerFetch {
            follower: replica.id,
            broker_epoch: replica.broker_epoch,
            leader_epoch: read.leader_epoch,
            fetch_offset: request.fetch_offset,
            log_start: request.log_start_offset,
            leader_end: read.log_end_offset,
            gets_records: read.records.is_some(),
        };
        let (broker, now) = (self.context.broker(replica.id), self.context.now());
        let offsets_of = |leadership: &Leadership| {
            let follower = leadership.followers().iter().find(|it| it.id() == replica.id);
            follower.map(|it| (it.log_start(), it.log_end())).unzip()
        };
        let mut leadership = self.leadership_mut();
        let ((log_start, log_end), had_proposal) = (offsets_of(&leadership), leadership.proposal().is_some());
        let noted = leadership.follower_fetched(&fetch, broker, now, || self.leader_log());
        noted.map_err(|error| refusal(error, &leadership, request.current_leader_epoch))?;
        let (log_start_now, log_end_now) = offsets_of(&leadership);
        let has_proposal = !had_proposal && leadership.proposal().is_some();
        let is_in_sync = leadership.isr().contains(&replica.id);
        let is_refusing =
            is_in_sync && leadership.followers().iter().any(|it| it.id() == replica.id && it.is_refusing());
        drop(leadership);
        if !is_in_sync && !self.has_sync_failed() {
            // It joins only a leader that has synced what is committed. After a change of `flush.messages`, nothing else may ask for that.
            self.sync_if_due();
        }
        if is_refusing {
            // Nothing is acknowledged as long as it is in the ISR.
            let progress = self.time_passed();
            return Ok(ReplicationProgress {
                moved_log_start: log_start_now != log_start,
                has_proposal: has_proposal || progress.has_proposal,
                ..progress
            });
        }
        // Thousands of idle partitions are fetched again and again.
        let high_watermark =
            if log_end_now == log_end { Advance::Stayed } else { self.hurry_high_watermark() };
        Ok(ReplicationProgress { high_watermark, moved_log_start: log_start_now != log_start, has_proposal })
    }

    /// Whether who asks may fetch; the leader epoch.
    pub(super) fn admit(&self, request: &ReadRequest) -> Result<LeaderEpoch, LeadershipError> {
        let known_epoch = request.partition.current_leader_epoch;
        let leadership = self.checked_replica(known_epoch, request.from)?;
        if let Some(FetchingReplica { id, broker_epoch }) = request.replica {
            let admitted = leadership.admit_follower(id, broker_epoch, self.context.broker(id));
            admitted.map_err(|error| refusal(error, &leadership, known_epoch))?;
        }
        Ok(leadership.leader_epoch())
    }

    /// Whether the partition has followers on other brokers.
    pub fn has_followers(&self) -> bool {
        !self.leadership().followers().is_empty()
    }

    /// Checks the followers after time has passed: replicas that have not caught up for `replica.lag.time.max.ms` have to leave
    /// the ISR, and replicas outside of the ISR no longer hold back the high watermark.
    pub fn time_passed(&self) -> ReplicationProgress {
        if !self.has_followers() {
            return ReplicationProgress::default();
        }
        let brokers = |id| self.context.broker(id);
        let mut leadership = self.leadership_mut();
        let log = self.leader_log();
        let has_proposal = leadership.propose_shrink(&log, &self.conditions(&brokers));
        if let Some(proposal) = leadership.proposal().filter(|_| has_proposal) {
            let (isr, to) = (leadership.isr(), proposal.isr.iter().map(|it| it.id.0).collect::<Vec<_>>());
            tracing::debug!(partition = %self.name, ?isr, ?to, "replicas have fallen behind: the ISR will shrink");
        }
        drop(leadership);
        ReplicationProgress { has_proposal, ..ReplicationProgress::of(self.hurry_high_watermark()) }
    }

    /// The proposed in-sync replicas, until the controller has answered.
    pub fn isr_proposal(&self) -> Option<IsrProposal> {
        self.leadership().proposal().cloned()
    }

    /// Takes the controller's answer to `proposal`.
    pub fn isr_answered(&self, proposal: &IsrProposal, answer: IsrAnswer) -> ReplicationProgress {
        let mut leadership = self.leadership_mut();
        let before = leadership.isr().len();
        if !leadership.isr_answered(proposal, answer) {
            return ReplicationProgress::default();
        }
        let isr = leadership.isr().to_vec();
        drop(leadership);
        self.context.isr_changes.note(before, isr.len());
        tracing::debug!(partition = %self.name, ?isr, "in-sync replicas");
        ReplicationProgress::of(self.hurry_high_watermark())
    }

    /// How far what ends at `end` (exclusive), and was appended in `epoch`, is acknowledged.
    ///
    /// # Errors
    /// If this broker lost the partition before the in-sync replicas had it.
    pub fn acknowledgement(
        &self,
        end: Offset,
        epoch: LeaderEpoch,
    ) -> Result<Acknowledgement, LeadershipError> {
        // Others may have led since, and put their records in the place of these.
        let is_there = || self.log.epoch_at(end.plus(-1)) == Some(epoch);
        let leadership = match self.checked_leadership(None) {
            Ok(leadership) if leadership.leader_epoch() == epoch => leadership,
            Ok(later) => {
                let (leader, leader_epoch) = (later.leader(), later.leader_epoch());
                drop(later);
                if !is_there() {
                    return Err(LeadershipError::NotLeader { leader, leader_epoch });
                }
                self.checked_leadership(None)?
            }
            // Of the requests of a producer, an earlier one must not fail if a later one was acknowledged: its retry would be
            // out of order.
            Err(_) if end.0 <= self.committed_as_leader.load(Ordering::Relaxed) && is_there() => {
                return Ok(Acknowledgement::Given);
            }
            Err(error) => return Err(error),
        };
        Ok(match self.log.high_watermark() >= end {
            false if self.has_sync_failed() => Acknowledgement::Refused,
            false => Acknowledgement::Pending,
            // Without followers no setting is looked up.
            true if leadership.followers().is_empty() => Acknowledgement::Given,
            true if leadership.has_enough_in_sync(self.min_insync_replicas()) => Acknowledgement::Given,
            true => Acknowledgement::TooFewInSync,
        })
    }

    /// The lowest start of the logs of all live replicas: what lies below is deleted everywhere.
    ///
    /// # Errors
    /// If this broker does not lead.
    pub fn low_watermark(&self) -> Result<Offset, LeadershipError> {
        let leadership = self.checked_leadership(None)?;
        Ok(leadership.low_watermark(self.log.log_start_offset(), |id| self.context.broker(id)))
    }
}

/// The error for a replica that may not fetch: newer metadata has to arrive, at the replica or at the leader.
fn refusal(error: FollowerError, leadership: &Leadership, known: Option<LeaderEpoch>) -> LeadershipError {
    tracing::debug!(%error, "a fetch is not accepted as that of a follower");
    let (leader, leader_epoch) = (leadership.leader(), leadership.leader_epoch());
    match (error, known) {
        (FollowerError::NotAssigned { .. }, Some(known)) => {
            LeadershipError::UnknownLeaderEpoch { known, current: leader_epoch }
        }
        _ => LeadershipError::NotLeader { leader, leader_epoch },
    }
}
