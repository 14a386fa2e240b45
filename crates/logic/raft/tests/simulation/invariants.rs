//! What must hold after each step, by name.

use std::collections::BTreeMap;
use std::fmt;

use raft::{OffsetAndEpoch, ReplicaLog, RoleName};
use types::{LeaderEpoch, NodeId, Offset};

use crate::disk::{Content, Disk, Entry};

/// A broken invariant.
#[derive(Clone, Debug, PartialEq)]
pub struct Breach {
    pub invariant: &'static str,
    pub found: String,
}

impl fmt::Display for Breach {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "«{}» does not hold: {}", self.invariant, self.found)
    }
}

pub fn check(holds: bool, invariant: &'static str, found: impl FnOnce() -> String) -> Result<(), Breach> {
    if holds { Ok(()) } else { Err(Breach { invariant, found: found() }) }
}

/// What the whole quorum has done so far.
#[derive(Debug, Default)]
pub struct Invariants {
    leaders: BTreeMap<LeaderEpoch, NodeId>,
    /// Votes that others know, by voter and epoch.
    votes: BTreeMap<(NodeId, LeaderEpoch), NodeId>,
    /// Every record that was ever appended, with the epoch of the record before it.
    records: BTreeMap<(Offset, LeaderEpoch), (LeaderEpoch, Content)>,
    /// What was committed, in order.
    committed: Vec<Entry>,
    /// The epoch of the leader that committed it.
    committed_in: Vec<LeaderEpoch>,
}

impl Invariants {
    pub fn committed(&self) -> Offset {
        Offset(self.committed.len() as i64)
    }

    pub fn elections(&self) -> usize {
        self.leaders.len()
    }

    /// `node` votes for `candidate`, and others will know.
    pub fn voted(
        &mut self,
        node: NodeId,
        epoch: LeaderEpoch,
        candidate: NodeId,
        disk: &Disk,
    ) -> Result<(), Breach> {
        let is_kept = disk.election.as_ref().is_some_and(|kept| {
            kept.epoch > epoch
                || (kept.epoch == epoch && kept.voted_key.is_some_and(|voted| voted.id == candidate))
        });
        check(is_kept, "votes are durable before they are told", || {
            format!("{node} votes for {candidate} in {epoch}, and has kept {:?}", disk.election)
        })?;
        let known = *self.votes.entry((node, epoch)).or_insert(candidate);
        check(known == candidate, "a replica votes once in an epoch", || {
            format!("{node} votes for {candidate} in {epoch}, and has voted for {known}")
        })
    }

    /// The disk of `node` was replaced.
    pub fn forget_votes(&mut self, node: NodeId) {
        self.votes.retain(|(voter, _), _| *voter != node);
    }

    /// `node` becomes leader.
    pub fn leads(&mut self, node: NodeId, epoch: LeaderEpoch, disk: &Disk) -> Result<(), Breach> {
        let is_kept = disk.election.as_ref().is_some_and(|it| it.epoch == epoch && it.is_leader(node));
        check(is_kept, "a leader acts only in the epoch that it has kept", || format!("{node} in {epoch}"))?;
        let known = self.leaders.insert(epoch, node);
        check(known.is_none(), "an epoch has one leader", || format!("{node} and {known:?} in {epoch}"))?;
        // A candidate may learn of its votes when others lead newer epochs already. Offset and epoch identify everything
        // before a record.
        let earlier = self.committed_in.partition_point(|committed_in| *committed_in < epoch);
        let Some(last) = earlier.checked_sub(1).map(|last| &self.committed[last]) else { return Ok(()) };
        let at = Offset(earlier as i64 - 1);
        let has_all = at < disk.start_offset() || disk.get(at) == Some(last);
        check(has_all, "a new leader has what earlier ones have committed", || {
            format!("{node} in {epoch}: {:?} at {at} instead of {last:?}", disk.get(at))
        })
    }

    /// `entry` is in the log of a replica at `offset`, after a record of epoch `before`.
    pub fn appended(&mut self, offset: Offset, before: LeaderEpoch, entry: &Entry) -> Result<(), Breach> {
        check(before <= entry.epoch, "epochs in a log never decrease", || {
            format!("offset {offset}: {before} before {}", entry.epoch)
        })?;
        let record = (before, entry.content.clone());
        let known = self.records.entry((offset, entry.epoch)).or_insert_with(|| record.clone());
        check(*known == record, "offset and epoch identify a record and everything before it", || {
            format!("offset {offset}, {}: {known:?} and {record:?}", entry.epoch)
        })
    }

    /// `node` knows that everything below `offset` is committed.
    pub fn knows_committed(
        &mut self,
        node: NodeId,
        role: RoleName,
        offset: Offset,
        disk: &Disk,
    ) -> Result<(), Breach> {
        check(offset <= disk.end().offset, "what a replica calls committed is in its log", || {
            format!("{node}: {offset} of {}", disk.end())
        })?;
        // Offset and epoch identify everything before a record.
        let last = self.committed().min(offset).plus(-1);
        if last >= disk.start_offset() {
            let (entry, known) = (disk.get(last), self.committed.get(last.0 as usize));
            check(entry == known, "what is committed never changes", || {
                format!("{node}, offset {last}: {entry:?} instead of {known:?}")
            })?;
        }
        let is_known = offset <= self.committed();
        check(is_known || role == RoleName::Leader, "only a leader commits", || format!("{node}: {offset}"))?;
        for at in (self.committed().0..offset.0).map(Offset) {
            self.committed.push(disk.get(at).expect("it is in the log").clone());
            self.committed_in.push(disk.election.as_ref().map_or(LeaderEpoch(0), |it| it.epoch));
        }
        Ok(())
    }

    /// A snapshot has replaced the log of `node`.
    pub fn installed(&self, node: NodeId, id: OffsetAndEpoch) -> Result<(), Breach> {
        let last = self.committed.get((id.offset.0 - 1) as usize);
        check(
            last.is_some_and(|last| last.epoch == id.epoch),
            "snapshots have only what is committed",
            || format!("{node}: {id}, and the last record is {last:?}"),
        )
    }

    /// Whether `disk` has everything below `offset` durably, as it was committed.
    pub fn has_durably(&self, disk: &Disk, offset: Offset) -> bool {
        let last = offset.plus(-1);
        disk.durable_end() >= offset
            && (last < disk.start_offset() || disk.get(last) == self.committed.get(last.0 as usize))
    }
}
