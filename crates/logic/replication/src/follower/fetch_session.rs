//! The follower's side of an incremental fetch session (KIP-227): the leader remembers the requested partitions, and only changes
//! are sent.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Unbounded};
use std::time::Duration;

use types::{LeaderEpoch, Offset, TopicIdPartition};

/// From where a partition is fetched.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FetchPosition {
    /// The epoch that the follower takes its leader to lead in.
    pub leader_epoch: LeaderEpoch,
    /// End of the follower's log.
    pub fetch_offset: Offset,
    /// Epoch of its last record: the leader checks whether its own log has the same record.
    pub last_epoch: Option<LeaderEpoch>,
    /// Start of the follower's log, from which the leader answers DeleteRecords.
    pub log_start: Offset,
}

/// What to send.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchPlan {
    /// The session; 0 for none yet.
    pub session_id: i32,
    /// 0 begins a session, which closes the one named by `session_id`.
    pub session_epoch: i32,
    /// New and changed partitions.
    pub partitions: Vec<(TopicIdPartition, FetchPosition)>,
    /// Partitions that leave the session.
    pub forgotten: Vec<TopicIdPartition>,
    /// How long the leader may wait for records; `None`: as long as the settings say.
    pub wait_max: Option<Duration>,
}

/// The partitions that are fetched, and what the leader knows of them.
#[derive(Clone, Debug, Default)]
pub struct FetchSession {
    id: i32,
    epoch: i32,
    wanted: BTreeMap<TopicIdPartition, FetchPosition>,
    /// The leader does not know of these changes.
    changed: BTreeSet<TopicIdPartition>,
    /// The last partition with records. A request without a session starts with the next partition, so that every partition gets
    /// records even if a response has no space for all.
    last_served: Option<TopicIdPartition>,
}

impl FetchSession {
    /// Fetches a partition from here on.
    pub fn fetch(&mut self, id: TopicIdPartition, position: FetchPosition) {
        if self.wanted.insert(id, position) != Some(position) {
            self.changed.insert(id);
        }
    }

    /// Fetches a partition no more.
    pub fn forget(&mut self, id: &TopicIdPartition) {
        if self.wanted.remove(id).is_some() {
            self.changed.insert(*id);
        }
    }

    /// Whether no partition is fetched.
    pub fn is_empty(&self) -> bool {
        self.wanted.is_empty()
    }

    /// Whether a partition is fetched.
    pub fn is_fetched(&self, id: &TopicIdPartition) -> bool {
        self.wanted.contains_key(id)
    }

    /// Notes a partition with records in a response.
    pub fn note_served(&mut self, id: TopicIdPartition) {
        self.last_served = Some(id);
    }

    /// The next request; `None` if there is nothing to request.
    pub fn plan(&mut self) -> Option<FetchPlan> {
        if self.wanted.is_empty() {
            self.begin_anew();
            return None;
        }
        let changed = std::mem::take(&mut self.changed);
        let (mut partitions, mut forgotten) = (Vec::new(), Vec::new());
        if self.epoch == 0 {
            let served = self.last_served.map_or(Unbounded, Excluded);
            let next = self.wanted.range((served, Unbounded));
            let all = next.chain(&self.wanted).take(self.wanted.len());
            partitions.extend(all.map(|(id, position)| (*id, *position)));
        } else {
            for id in changed {
                match self.wanted.get(&id) {
                    Some(position) => partitions.push((id, *position)),
                    None => forgotten.push(id),
                }
            }
        }
        let (session_id, session_epoch) = (self.id, self.epoch);
        Some(FetchPlan { session_id, session_epoch, partitions, forgotten, wait_max: None })
    }

    /// The leader has answered, and named this session; 0 for none.
    pub fn accept(&mut self, session_id: i32) {
        let is_kept = session_id != 0;
        self.id = session_id;
        self.epoch = if is_kept { self.epoch.checked_add(1).unwrap_or(1) } else { 0 };
    }

    /// The leader does not know the session.
    pub fn reset(&mut self) {
        (self.id, self.epoch) = (0, 0);
    }

    /// The state of the leader's session is not known: the next request closes the session and opens a new one.
    pub fn begin_anew(&mut self) {
        self.epoch = 0;
    }
}

#[cfg(test)]
mod tests {
    use types::{PartitionIndex, Uuid};

    use super::*;

    fn id(index: i32) -> TopicIdPartition {
        TopicIdPartition { topic_id: Uuid::from_halves(0, 1), partition: PartitionIndex(index) }
    }

    fn at(offset: i64) -> FetchPosition {
        let fetch_offset = Offset(offset);
        FetchPosition { leader_epoch: LeaderEpoch(1), fetch_offset, last_epoch: None, log_start: Offset(0) }
    }

    /// Session, epoch, partitions with their offsets, and those forgotten.
    fn plan(session: &mut FetchSession) -> (i32, i32, Vec<(i32, i64)>, Vec<i32>) {
        let plan = session.plan().expect("something to ask for");
        let partitions = plan.partitions.iter().map(|(id, at)| (id.partition.0, at.fetch_offset.0)).collect();
        let forgotten = plan.forgotten.iter().map(|id| id.partition.0).collect();
        (plan.session_id, plan.session_epoch, partitions, forgotten)
    }

    #[test]
    fn only_changes_travel_within_a_session() {
        let mut session = FetchSession::default();
        assert_eq!(session.plan(), None);
        (0..3).for_each(|index| session.fetch(id(index), at(0)));
        assert_eq!(plan(&mut session), (0, 0, vec![(0, 0), (1, 0), (2, 0)], vec![]));
        session.accept(77);
        assert_eq!(plan(&mut session), (77, 1, vec![], vec![]));
        session.accept(77);
        session.fetch(id(0), at(0));
        session.fetch(id(1), at(5));
        session.forget(&id(2));
        assert_eq!(plan(&mut session), (77, 2, vec![(1, 5)], vec![2]));
    }

    #[test]
    fn everything_is_asked_for_again_where_the_leader_may_have_forgotten() {
        let mut session = FetchSession::default();
        session.fetch(id(0), at(0));
        session.fetch(id(1), at(0));
        plan(&mut session);
        session.accept(77);
        session.begin_anew();
        assert_eq!(plan(&mut session), (77, 0, vec![(0, 0), (1, 0)], vec![]), "an answer was lost");
        session.accept(78);
        session.reset();
        assert_eq!(plan(&mut session), (0, 0, vec![(0, 0), (1, 0)], vec![]), "the session is unknown");
    }

    #[test]
    fn partitions_take_turns_where_the_leader_keeps_no_session() {
        let mut session = FetchSession::default();
        (0..3).for_each(|index| session.fetch(id(index), at(0)));
        plan(&mut session);
        session.accept(0);
        session.note_served(id(0));
        assert_eq!(plan(&mut session).2, [(1, 0), (2, 0), (0, 0)]);
        session.accept(0);
        session.note_served(id(2));
        assert_eq!(plan(&mut session).2, [(0, 0), (1, 0), (2, 0)]);
    }
}
