//! Loads a shard from its log.

use types::{Backoff, LeaderEpoch, Offset};

use super::{Effect, Runtime, State};
use crate::{Now, Shard};

/// The delay before an unreadable log is read again. A permanently corrupt log is read once a minute.
const BACKOFF: Backoff = Backoff::from_millis(1_000, 60_000);

/// Why there is no shard although this broker is leader, and when loading is retried.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LoadFailure {
    /// What went wrong.
    pub reason: String,
    /// Number of consecutive failures.
    pub failures: u32,
    /// When the log is read again, in `uptime_ms`.
    pub again_at_ms: i64,
}

/// Identifies one load of the log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct LoadNumber(u64);

impl<S: Shard> Runtime<S> {
    /// This broker is leader of the partition in `epoch`. A loaded shard stays, and so does a load in progress: if only
    /// the epoch rises, no other broker has written to the log.
    pub fn lead(&mut self, epoch: LeaderEpoch) {
        let is_new = std::mem::replace(&mut self.leader_epoch, epoch) != epoch;
        match &mut self.state {
            State::Active(shard) if is_new => shard.epoch_raised(epoch),
            State::Active(_) | State::Loading => {}
            State::Unread(_) if !is_new => {}
            State::Unloaded | State::Unread(_) => {
                self.load_failures = 0;
                self.begin_load();
            }
        }
    }

    pub(super) fn begin_load(&mut self) {
        self.loads.0 += 1;
        self.state = State::Loading;
        self.effects.push_back(Effect::Load(self.loads));
    }

    /// Whether the result of this load would still be accepted.
    pub fn is_wanted(&self, load: LoadNumber) -> bool {
        self.is_loading() && load == self.loads
    }

    /// The log was read up to `end` into `shard`. Replies wait until `end` is committed, because the state depends on
    /// it.
    pub fn loaded(&mut self, load: LoadNumber, mut shard: S, end: Offset, now: Now) {
        if !self.is_wanted(load) {
            return;
        }
        shard.set_batch_bytes_max(self.batch_bytes_max);
        let step = shard.loaded(self.leader_epoch, now);
        self.state = State::Active(shard);
        self.load_failures = 0;
        (self.appended, self.loaded) = (end, end);
        self.take(step, None, now);
    }

    /// The log could not be read: requests get an error until a later load succeeds, which [`Runtime::timeout`]
    /// requests.
    pub fn load_failed(&mut self, load: LoadNumber, reason: String, now: Now) {
        if !self.is_wanted(load) {
            return;
        }
        let wait_ms = BACKOFF.delay(self.load_failures).as_millis() as i64;
        self.load_failures = self.load_failures.saturating_add(1);
        self.state = State::Unread(LoadFailure {
            reason,
            failures: self.load_failures,
            again_at_ms: now.uptime_ms.saturating_add(wait_ms),
        });
    }

    /// Why the shard does not answer, if its log could not be read.
    pub fn load_failure(&self) -> Option<&LoadFailure> {
        match &self.state {
            State::Unread(failure) => Some(failure),
            State::Unloaded | State::Loading | State::Active(_) => None,
        }
    }

    /// Whether the log could not be read at the last attempt, also during the next attempt.
    pub fn has_failed_to_load(&self) -> bool {
        self.load_failures > 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::runtime::fixture::{SumRequest, SumShard, at, effects, loads};
    use crate::{Token, Unavailable};

    #[test]
    fn what_is_asked_while_loading_is_refused_at_once() {
        let mut runtime = Runtime::<SumShard>::new(5_000);
        runtime.lead(LeaderEpoch(0));
        runtime.request(Token(1), SumRequest::Read, at(0));
        assert_eq!(effects(&mut runtime)[1], Effect::Reply(Token(1), Err(Unavailable::Loading)));
        assert!(runtime.is_loading());
    }

    #[test]
    fn a_load_of_the_past_is_not_taken() {
        let mut runtime = Runtime::<SumShard>::new(5_000);
        runtime.lead(LeaderEpoch(0));
        let first = loads(&mut runtime);
        runtime.unload();
        runtime.lead(LeaderEpoch(2));
        let second = loads(&mut runtime);
        runtime.loaded(first[0], SumShard::with_sum(1), Offset(1), at(0));
        assert!(runtime.is_loading());
        runtime.loaded(second[0], SumShard::with_sum(2), Offset(2), at(0));
        assert_eq!(runtime.shard().map(|shard| shard.sum), Some(2));
    }

    #[test]
    fn a_shard_stays_while_its_leader_stays_and_hears_of_the_epoch() {
        let mut runtime = Runtime::<SumShard>::new(5_000);
        runtime.lead(LeaderEpoch(3));
        let load = loads(&mut runtime);
        runtime.lead(LeaderEpoch(4));
        assert_eq!(effects(&mut runtime), [], "it is loading already");
        runtime.loaded(load[0], SumShard::with_sum(7), Offset(0), at(0));
        runtime.request(Token(1), SumRequest::Await(9), at(0));
        for epoch in [4, 5] {
            runtime.lead(LeaderEpoch(epoch));
            assert_eq!(effects(&mut runtime), [], "who waits goes on waiting");
            let shard = runtime.shard().expect("it stays");
            assert_eq!((shard.sum, shard.leader_epoch), (7, Some(LeaderEpoch(epoch))));
        }
    }

    #[test]
    fn replies_wait_until_what_was_loaded_is_committed() {
        let mut runtime = Runtime::<SumShard>::new(5_000);
        runtime.lead(LeaderEpoch(0));
        let load = loads(&mut runtime)[0];
        runtime.loaded(load, SumShard::with_sum(7), Offset(3), at(0));
        runtime.request(Token(1), SumRequest::Read, at(0));
        assert_eq!(effects(&mut runtime), []);
        runtime.request(Token(2), SumRequest::Add(1), at(0));
        runtime.appended(Offset(4), at(0));
        effects(&mut runtime);
        runtime.request(Token(3), SumRequest::Report, at(0));
        assert_eq!(effects(&mut runtime), [Effect::Reply(Token(3), Ok(7))], "a report does not wait");
        runtime.committed(Offset(3));
        assert_eq!(effects(&mut runtime), [Effect::Reply(Token(1), Ok(7))]);
    }

    #[test]
    fn a_shard_knows_how_large_a_batch_may_be_before_it_is_asked() {
        let mut runtime = Runtime::<SumShard>::new(5_000);
        runtime.lead(LeaderEpoch(0));
        let load = loads(&mut runtime)[0];
        let told = |runtime: &Runtime<SumShard>| runtime.shard().map(|shard| shard.batch_bytes_max);
        runtime.set_batch_bytes_max(100);
        assert_eq!(told(&runtime), None);
        runtime.loaded(load, SumShard::default(), Offset(0), at(0));
        assert_eq!(told(&runtime), Some(100));
        runtime.set_batch_bytes_max(70);
        assert_eq!(told(&runtime), Some(70));
    }

    #[test]
    fn a_log_that_cannot_be_read_is_read_again_later_and_later() {
        let mut runtime = Runtime::<SumShard>::new(5_000);
        runtime.lead(LeaderEpoch(0));
        let (mut now_ms, mut waits_s) = (0, Vec::new());
        let mut load = loads(&mut runtime)[0];
        for failures in 1..=9 {
            runtime.load_failed(load, "torn".to_owned(), at(now_ms));
            let again_at_ms = runtime.next_deadline_ms().expect("it is tried again");
            let failure = LoadFailure { reason: "torn".to_owned(), failures, again_at_ms };
            assert_eq!(runtime.load_failure(), Some(&failure));
            runtime.request(Token(1), SumRequest::Read, at(now_ms));
            assert_eq!(effects(&mut runtime), [Effect::Reply(Token(1), Err(Unavailable::Loading))]);
            runtime.timeout(at(again_at_ms - 1));
            assert_eq!(effects(&mut runtime), []);
            runtime.timeout(at(again_at_ms));
            load = loads(&mut runtime)[0];
            assert!(runtime.is_loading() && runtime.has_failed_to_load());
            waits_s.push((again_at_ms - now_ms) / 1_000);
            now_ms = again_at_ms;
        }
        assert_eq!(waits_s, [1, 2, 4, 8, 16, 32, 60, 60, 60]);
        runtime.loaded(load, SumShard::with_sum(7), Offset(0), at(now_ms));
        assert_eq!((runtime.shard().map(|shard| shard.sum), runtime.load_failure()), (Some(7), None));
        assert!(!runtime.has_failed_to_load());

        runtime.unload();
        runtime.lead(LeaderEpoch(1));
        let load = loads(&mut runtime)[0];
        runtime.load_failed(load, "torn".to_owned(), at(now_ms));
        assert_eq!(runtime.next_deadline_ms(), Some(now_ms + 1_000), "what was mended is forgotten");
    }
}
