//! The pauses after failures of the store, for one kind of work (copies, deletions or reads).
//!
//! Each partition has its own pause, so a partition that has not failed never waits. Partitions whose last failure looked like an *outage*
//! of the whole store also share a pause, after which only one of them makes an attempt. Any other answer of the store ends the outage.
//!
//! What looks like an outage may be a few partitions that the store always refuses. The partition that began to fail last is the most likely
//! to succeed, so it does not wait for the shared pause.

use std::collections::BTreeMap;
use std::time::Duration;

use remote_storage::Cause;
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout_at};
use types::{Mutex, TopicIdPartition};

use crate::partition::TierError;

/// A partition's failure is forgotten this long after its pause has ended. The partition may have been deleted or moved.
const REMEMBERED: Duration = Duration::from_secs(3600);

#[derive(Debug, Default)]
pub(super) struct Backoff {
    failed: Mutex<BTreeMap<TopicIdPartition, Failure>>,
    /// The partition that most recently began to fail with an error that looks like an outage.
    newest: Mutex<Option<TopicIdPartition>>,
    /// The shared pause; `None` unless there is an outage.
    outage: watch::Sender<Option<Pause>>,
    /// A caller holds this lock while waiting for the shared pause to end, so that only one caller makes the next attempt.
    next_attempt: tokio::sync::Mutex<()>,
}

#[derive(Clone, Copy, Debug)]
struct Failure {
    pause: Pause,
    is_outage: bool,
}

#[derive(Clone, Copy, Debug)]
struct Pause {
    length: Duration,
    until: Instant,
}

impl Pause {
    fn of(length: Duration) -> Self {
        Self { length, until: Instant::now() + length }
    }

    fn doubled(self, length_max: Duration) -> Self {
        Self::of(types::Backoff { first: self.length, max: length_max }.delay(1))
    }
}

impl Backoff {
    /// Waits until a request for this partition may be sent to the store.
    pub(super) async fn wait(&self, id: TopicIdPartition, length_max: Duration) {
        let Some(failure) = self.failed.lock().get(&id).copied() else { return };
        sleep_until(failure.pause.until).await;
        if !failure.is_outage || *self.newest.lock() == Some(id) {
            return;
        }
        let _next = self.next_attempt.lock().await;
        let mut outage = self.outage.subscribe();
        loop {
            let Some(pause) = *outage.borrow_and_update() else { return };
            if timeout_at(pause.until, outage.changed()).await.is_err() {
                self.outage.send_modify(|outage| *outage = outage.map(|pause| pause.doubled(length_max)));
                return;
            }
        }
    }

    /// Notes how an attempt has ended. A partition's pause doubles from `first` up to `length_max`. A missing or damaged object causes no
    /// pause, because the partition's other objects may be fine.
    pub(super) fn note(
        &self,
        id: TopicIdPartition,
        error: Option<&TierError>,
        first: Duration,
        length_max: Duration,
    ) {
        let mut failed = self.failed.lock();
        let is_outage = match error {
            Some(TierError::Store(error)) if !matches!(error.cause, Cause::NotFound | Cause::Damaged) => {
                let pause = match failed.get(&id) {
                    None => Pause::of(first),
                    // Attempts that ran at the same time count once.
                    Some(last) if Instant::now() < last.pause.until => last.pause,
                    Some(last) => last.pause.doubled(length_max),
                };
                let is_outage = !matches!(error.cause, Cause::Denied | Cause::Other);
                if failed.insert(id, Failure { pause, is_outage }).is_none() && is_outage {
                    *self.newest.lock() = Some(id);
                }
                is_outage
            }
            None | Some(TierError::Store(_)) => {
                failed.remove(&id);
                false
            }
            Some(_) => return self.skip(),
        };
        if self.outage.borrow().is_some() != is_outage {
            self.outage.send_replace(is_outage.then(|| Pause::of(first)));
        }
    }

    /// Ends the shared pause. Called when an attempt has ended without showing whether the store works.
    pub(super) fn skip(&self) {
        self.outage
            .send_if_modified(|outage| outage.as_mut().map(|pause| pause.until = Instant::now()).is_some());
    }

    /// Forgets the partitions that have made no attempt for a long time.
    pub(super) fn tidy(&self) {
        self.failed.lock().retain(|_, failure| failure.pause.until.elapsed() < REMEMBERED);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::future::{join, join_all};
    use types::{PartitionIndex, Uuid};

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// Makes an attempt that ends with `cause`, and returns the seconds that it has waited.
    async fn attempt(backoff: &Backoff, index: i32, cause: Option<Cause>) -> u64 {
        let id = TopicIdPartition { topic_id: Uuid::ZERO, partition: PartitionIndex(index) };
        let began = Instant::now();
        backoff.wait(id, 4 * SECOND).await;
        backoff.note(id, cause.map(|cause| cause.because("a test").into()).as_ref(), SECOND, 4 * SECOND);
        began.elapsed().as_secs()
    }

    /// Makes an attempt for each of four partitions at once, and returns the seconds that they have waited, in ascending order.
    async fn attempts(backoff: &Backoff, cause: Option<Cause>) -> Vec<u64> {
        let mut seconds = join_all((0..4).map(|index| attempt(backoff, index, cause))).await;
        seconds.sort_unstable();
        seconds
    }

    #[tokio::test(start_paused = true)]
    async fn refused_partitions_pause_on_their_own_and_delay_no_other() {
        let backoff = Backoff::default();
        for seconds in [0, 1, 2, 4, 4] {
            assert_eq!(attempts(&backoff, Some(Cause::Denied)).await, [seconds; 4]);
            assert_eq!(attempt(&backoff, 9, None).await, 0);
        }
        assert_eq!(attempt(&backoff, 9, Some(Cause::Away)).await, 0);
        assert_eq!(attempt(&backoff, 9, Some(Cause::NotFound)).await, 1);
        assert_eq!(attempt(&backoff, 9, None).await, 0);
    }

    #[tokio::test(start_paused = true)]
    async fn in_an_outage_failed_partitions_take_turns_and_resume_together() {
        let backoff = Backoff::default();
        assert_eq!(attempts(&backoff, Some(Cause::Away)).await, [0; 4]);
        assert_eq!(attempt(&backoff, 8, Some(Cause::Away)).await, 0);
        assert_eq!(attempt(&backoff, 9, Some(Cause::Away)).await, 0);
        assert_eq!(attempts(&backoff, Some(Cause::Away)).await, [1, 3, 7, 11]);
        backoff.skip();
        assert_eq!(attempt(&backoff, 8, Some(Cause::Away)).await, 0, "the shared pause has ended");
        assert_eq!(attempts(&backoff, None).await, [4; 4]);
    }

    #[tokio::test(start_paused = true)]
    async fn partitions_that_always_get_server_errors_do_not_lengthen_the_pause_of_another() {
        for cause in [Some(Cause::Away), Some(Cause::SlowDown)] {
            let backoff = Backoff::default();
            for _ in 0..4 {
                attempts(&backoff, cause).await;
            }
            let other = async {
                [
                    attempt(&backoff, 9, cause).await,
                    attempt(&backoff, 9, cause).await,
                    attempt(&backoff, 9, None).await,
                ]
            };
            assert_eq!(join(attempts(&backoff, cause), other).await.1, [0, 1, 2]);
        }
    }
}
