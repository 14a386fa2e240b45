//! What readers may take of the server: streams, tails, and turns with a fetcher of their own, which costs megabytes and connections.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;
use web_api::Refusal;

use crate::user::User;

/// If no turn is free, a turn ends after this time. Otherwise readers that never catch up would keep all others out.
const TURN_TIME: Duration = Duration::from_secs(5);

/// The part of the server's limits that one login can use.
pub(super) struct Share {
    streams: Arc<Semaphore>,
    turns: Limit,
    pub(super) tails: Limit,
    pub(super) tail_bytes: Limit,
}

/// The permits of the login, and those of the server. In this order, a login that waits for its own permits holds up no other.
pub(super) struct Limit([Arc<Semaphore>; 2]);

/// What was taken of a [`Limit`].
pub(super) type Permits = [OwnedSemaphorePermit; 2];

/// The right to have a fetcher.
pub(super) struct Turn {
    permits: Vec<OwnedSemaphorePermit>,
    began: Instant,
}

impl Share {
    pub(super) fn of(user: &User) -> Arc<Self> {
        let part = |max| Arc::new(Semaphore::new(user.share_of(max).min(Semaphore::MAX_PERMITS)));
        let limit = |max, of_server: &Arc<Semaphore>| Limit([part(max), of_server.clone()]);
        user.own(|| Self {
            streams: part(user.common.streams_max),
            turns: limit(user.settings().fetchers_max, &user.common.fetchers),
            tails: limit(user.settings().tails_max, &user.common.tails),
            tail_bytes: limit(user.settings().tail_bytes_max, &user.common.tail_bytes),
        })
    }

    pub(super) fn stream(&self) -> Result<OwnedSemaphorePermit, Refusal> {
        self.streams.clone().try_acquire_owned().map_err(|_| Refusal::Busy("readers of this user"))
    }

    /// Readers get their turns in the order in which they ask.
    #[io::boxed]
    pub(super) async fn turn(&self) -> Turn {
        let mut permits = Vec::new();
        for turns in &self.turns.0 {
            permits.push(turns.clone().acquire_owned().await.expect("nobody closes the semaphore"));
        }
        Turn { permits, began: Instant::now() }
    }
}

impl Limit {
    /// `None` if the login or the server has less than `amount` left.
    pub(super) fn take(&self, amount: usize) -> Option<Permits> {
        let take = |of: &Arc<Semaphore>| of.clone().try_acquire_many_owned(amount.try_into().ok()?).ok();
        Some([take(&self.0[0])?, take(&self.0[1])?])
    }
}

impl Turn {
    pub(super) fn is_over(&self, now: Instant) -> bool {
        now >= self.began + TURN_TIME && self.permits.iter().any(|it| it.semaphore().available_permits() == 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_amount_that_the_server_refuses_costs_the_login_nothing() {
        let all = Arc::new(Semaphore::new(6));
        let [ann, bob] = [(); 2].map(|()| Limit([Arc::new(Semaphore::new(4)), all.clone()]));
        let taken = ann.take(4).unwrap();
        assert!(ann.take(1).is_none() && bob.take(3).is_none());
        drop(taken);
        assert!(bob.take(4).is_some());
    }

    #[tokio::test]
    async fn turns_are_limited_for_each_login_and_for_all_and_end_only_if_none_is_free() {
        let permits = |count| Arc::new(Semaphore::new(count));
        let all = permits(3);
        let limit = || Limit([permits(2), all.clone()]);
        let [ann, bob] = [(); 2].map(|()| Share {
            streams: permits(0),
            turns: limit(),
            tails: limit(),
            tail_bytes: limit(),
        });
        let waits = async |share: &Share| tokio::time::timeout(Duration::ZERO, share.turn()).await.is_err();
        let first = ann.turn().await;
        assert!(!first.is_over(first.began + TURN_TIME));
        let _second = ann.turn().await;
        assert!(waits(&ann).await && !first.is_over(first.began) && first.is_over(first.began + TURN_TIME));
        let _third = bob.turn().await;
        assert!(waits(&bob).await);
        drop(first);
        assert!(!waits(&bob).await);
    }
}
