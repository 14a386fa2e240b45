//! The partitions that one fetcher copies from one leader, each in its own state. Times are monotonic, since an origin of
//! the driver's choice.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use types::{LeaderEpoch, Offset, TopicIdPartition};

use super::{FetchPlan, FetchPosition, FetchSession, LocalLog};

/// How long the other partitions wait for one that syncs. Most syncs are over by then, and one request serves them all. Later, the
/// others are fetched without it.
const SYNC_WAIT_MAX: Duration = Duration::from_millis(20);
/// How long the leader may wait for records of these others: what has been synced meanwhile is told with the next fetch.
const WAIT_WITHOUT_SYNCING: Duration = Duration::from_millis(5);
/// A replica that catches up syncs after this many appends. More would make one sync so long that it delays those of other logs.
const UNSYNCED_APPENDS_MAX: u8 = 8;

/// Partitions that follow one leader.
#[derive(Clone, Debug, Default)]
pub struct Followers {
    followers: BTreeMap<TopicIdPartition, Follower>,
    /// Those in [`State::Truncating`] and [`State::OutOfRange`] that are not delayed.
    to_repair: BTreeSet<TopicIdPartition>,
    /// Those that wait after an error, by the end of the wait.
    delayed: BTreeSet<(Duration, TopicIdPartition)>,
    /// Those that would be fetched if their logs were synced.
    syncing: BTreeSet<TopicIdPartition>,
    /// Since when there have been some.
    syncing_since: Option<Duration>,
    session: FetchSession,
    /// Some are held back by a quota.
    are_held_back: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Follower {
    leader_epoch: LeaderEpoch,
    log: LocalLog,
    state: State,
    delayed_until: Option<Duration>,
    /// From the last response in this leader epoch.
    leader_high_watermark: Option<Offset>,
    /// Left out of requests until the quota allows more (KIP-73).
    is_held_back: bool,
    /// The appends since the whole log was last synced.
    unsynced_appends: u8,
}

impl Follower {
    /// Whether it may lack what is acknowledged. Others are never held back: they would leave the ISR.
    fn is_behind(&self) -> bool {
        self.leader_high_watermark.is_none_or(|high_watermark| self.log.log_end < high_watermark)
    }

    /// Whether the next fetch has to wait for a sync, because the leader would count records that are not synced.
    ///
    /// A fetch below the leader's high watermark acknowledges nothing, and cannot bring the replica into the ISR.
    fn is_syncing(&self) -> bool {
        let is_catching_up = self.leader_high_watermark > Some(self.log.log_end);
        self.log.replicated_end < self.log.log_end
            && !(is_catching_up && self.unsynced_appends < UNSYNCED_APPENDS_MAX)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// The log has no leader epochs, so that the leader cannot say whether it diverges: it is truncated to the high watermark
    /// first.
    Truncating,
    Fetching,
    /// The leader's log does not contain the end of this one.
    OutOfRange,
    /// The leader has the next records only in remote storage. The driver looks for the offset at which the log can go on.
    BelowTier,
    /// The leader has a newer epoch. Metadata with this epoch will follow.
    Fenced,
}

/// What is to be done next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Next {
    /// Cut these logs to these offsets, then call [`Followers::resume`].
    Truncate(Vec<(TopicIdPartition, Offset)>),
    /// Ask the leader, in these epochs, for the offsets its logs begin and end with, then repair the logs
    /// ([`super::repair`]) and call [`Followers::resume`].
    AskForRanges(Vec<(TopicIdPartition, LeaderEpoch)>),
    /// Fetch. Then call [`Followers::answered`], and report the outcome for each partition in the response.
    Fetch(FetchPlan),
    /// Wait until this time; if there is none, until a partition is added or synced.
    Wait(Option<Duration>),
}

impl Followers {
    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.followers.is_empty()
    }

    /// The epoch in which a partition follows; `None` for one that does not.
    pub fn leader_epoch(&self, id: &TopicIdPartition) -> Option<LeaderEpoch> {
        self.followers.get(id).map(|follower| follower.leader_epoch)
    }

    /// Whether the partition is fetched now, so that an answer may concern it.
    pub fn is_fetching(&self, id: &TopicIdPartition) -> bool {
        self.session.is_fetched(id)
    }

    /// Whether the partition is not fetched until the driver has synced its log and called [`Followers::synced`].
    pub fn awaits_sync(&self, id: &TopicIdPartition) -> bool {
        self.followers.get(id).is_some_and(Follower::is_syncing)
    }

    /// A partition follows from here on, or in a new epoch of its leader.
    pub fn follow(&mut self, id: TopicIdPartition, leader_epoch: LeaderEpoch, log: LocalLog) {
        let state = match log.last_epoch {
            None if log.high_watermark < log.log_end => State::Truncating,
            _ => State::Fetching,
        };
        let follower = Follower {
            leader_epoch,
            log,
            state,
            delayed_until: None,
            leader_high_watermark: None,
            is_held_back: false,
            unsynced_appends: 0,
        };
        self.set(id, follower);
    }

    /// A partition follows no more.
    pub fn leave(&mut self, id: &TopicIdPartition) {
        if let Some(follower) = self.followers.remove(id) {
            self.forget_tasks(id, follower);
        }
    }

    /// Excludes throttled partitions that lag from the next requests, and includes them again when the quota permits;
    /// `is_throttled` is `None` while the quota is not exceeded. Returns whether any are excluded.
    pub fn hold_back(&mut self, is_throttled: Option<&dyn Fn(&TopicIdPartition) -> bool>) -> bool {
        if is_throttled.is_none() && !self.are_held_back {
            return false;
        }
        self.are_held_back = false;
        let mut changed = Vec::new();
        for (id, follower) in &self.followers {
            let is_held_back = follower.is_behind() && is_throttled.is_some_and(|it| it(id));
            self.are_held_back |= is_held_back;
            if is_held_back != follower.is_held_back {
                changed.push((*id, Follower { is_held_back, ..*follower }));
            }
        }
        changed.into_iter().for_each(|(id, follower)| self.set(id, follower));
        self.are_held_back
    }

    /// The high watermark of the leader, from a response.
    pub fn note_high_watermark(&mut self, id: &TopicIdPartition, high_watermark: Offset) {
        if let Some(follower) = self.followers.get_mut(id) {
            follower.leader_high_watermark = Some(high_watermark);
        }
    }

    /// Says what to do now.
    pub fn next(&mut self, now: Duration) -> Next {
        while let Some((until, id)) = self.delayed.first().copied().filter(|(until, _)| *until <= now) {
            self.delayed.remove(&(until, id));
            let follower = self.followers[&id];
            self.set(id, Follower { delayed_until: None, ..follower });
        }
        let in_state = |state| {
            let followers = self.to_repair.iter().map(|id| (*id, self.followers[id]));
            followers.filter(move |(_, follower)| follower.state == state)
        };
        let truncating: Vec<_> =
            in_state(State::Truncating).map(|(id, follower)| (id, follower.log.high_watermark)).collect();
        if !truncating.is_empty() {
            return Next::Truncate(truncating);
        }
        let out_of_range: Vec<_> =
            in_state(State::OutOfRange).map(|(id, follower)| (id, follower.leader_epoch)).collect();
        if !out_of_range.is_empty() {
            return Next::AskForRanges(out_of_range);
        }
        let delayed_until = self.delayed.first().map(|(until, _)| *until);
        let wait_max = match self.syncing.is_empty() {
            true => {
                self.syncing_since = None;
                None
            }
            false => {
                let wait_until = *self.syncing_since.get_or_insert(now) + SYNC_WAIT_MAX;
                if self.session.is_empty() {
                    return Next::Wait(delayed_until);
                }
                if now < wait_until {
                    return Next::Wait(delayed_until.into_iter().chain([wait_until]).min());
                }
                Some(WAIT_WITHOUT_SYNCING)
            }
        };
        match self.session.plan() {
            Some(plan) => Next::Fetch(FetchPlan { wait_max, ..plan }),
            None => Next::Wait(delayed_until),
        }
    }

    /// The leader has answered a fetch, and named the session; 0 for none.
    pub fn answered(&mut self, session_id: i32) {
        self.session.accept(session_id);
    }

    /// The leader has refused the session; `is_unknown` if it does not have it any more.
    pub fn session_refused(&mut self, is_unknown: bool) {
        match is_unknown {
            true => self.session.reset(),
            false => self.session.begin_anew(),
        }
    }

    /// Records have been appended to the partition; `log` is its new state.
    pub fn advance(&mut self, id: TopicIdPartition, log: LocalLog) {
        self.session.note_served(id);
        if let Some(follower) = self.followers.get_mut(&id) {
            let was_synced = follower.log.replicated_end == follower.log.log_end;
            follower.unsynced_appends =
                if was_synced { 1 } else { follower.unsynced_appends.saturating_add(1) };
        }
        self.resume(id, log);
    }

    /// The partition's log fits its leader's, as far as is known, and is fetched from its end on.
    pub fn resume(&mut self, id: TopicIdPartition, log: LocalLog) {
        if let Some(follower) = self.followers.get(&id).copied() {
            self.set(id, Follower { log, state: State::Fetching, delayed_until: None, ..follower });
        }
    }

    /// The partition's log has been synced; `log` is its new state.
    pub fn synced(&mut self, id: TopicIdPartition, log: LocalLog) {
        if let Some(follower) = self.followers.get(&id).copied() {
            self.set(id, Follower { log, ..follower });
        }
    }

    /// The leader's log does not contain the end of the partition's.
    pub fn out_of_range(&mut self, id: TopicIdPartition) {
        self.change_state(id, State::OutOfRange);
    }

    /// The next records are in remote storage (KIP-405): nothing is fetched until [`Followers::resume`] is called.
    pub fn below_tier(&mut self, id: TopicIdPartition) {
        self.change_state(id, State::BelowTier);
    }

    /// Whether a partition waits for that, in this epoch of its leader.
    pub fn is_below_tier(&self, id: &TopicIdPartition, leader_epoch: LeaderEpoch) -> bool {
        self.followers
            .get(id)
            .is_some_and(|it| it.state == State::BelowTier && it.leader_epoch == leader_epoch)
    }

    /// The leader has a newer epoch: nothing is fetched until [`Followers::follow`] is called with it.
    pub fn fenced(&mut self, id: TopicIdPartition) {
        self.change_state(id, State::Fenced);
    }

    /// An error has occurred in the partition: it is not fetched until this time. Other partitions continue.
    pub fn delay(&mut self, id: TopicIdPartition, until: Duration, log: LocalLog) {
        if let Some(follower) = self.followers.get(&id).copied() {
            self.set(id, Follower { log, delayed_until: Some(until), ..follower });
        }
    }

    fn change_state(&mut self, id: TopicIdPartition, state: State) {
        if let Some(follower) = self.followers.get(&id).copied() {
            self.set(id, Follower { state, ..follower });
        }
    }

    /// Sets a partition's state, and what is to be done for it.
    fn set(&mut self, id: TopicIdPartition, follower: Follower) {
        if let Some(before) = self.followers.insert(id, follower) {
            self.forget_tasks_but_fetching(&id, before);
        }
        if let Some(until) = follower.delayed_until {
            self.delayed.insert((until, id));
            return self.session.forget(&id);
        }
        match follower.state {
            State::Fetching if follower.is_held_back => self.session.forget(&id),
            State::Fetching if follower.is_syncing() => {
                self.syncing.insert(id);
                self.session.forget(&id);
            }
            State::Fetching => {
                let LocalLog { log_start, log_end, last_epoch, .. } = follower.log;
                let leader_epoch = follower.leader_epoch;
                let position = FetchPosition { leader_epoch, fetch_offset: log_end, last_epoch, log_start };
                self.session.fetch(id, position);
            }
            State::Truncating | State::OutOfRange => {
                self.to_repair.insert(id);
                self.session.forget(&id);
            }
            State::BelowTier | State::Fenced => self.session.forget(&id),
        }
    }

    fn forget_tasks(&mut self, id: &TopicIdPartition, follower: Follower) {
        self.forget_tasks_but_fetching(id, follower);
        self.session.forget(id);
    }

    fn forget_tasks_but_fetching(&mut self, id: &TopicIdPartition, follower: Follower) {
        self.to_repair.remove(id);
        self.syncing.remove(id);
        if let Some(until) = follower.delayed_until {
            self.delayed.remove(&(until, *id));
        }
    }
}
