//! What readers may take of the server: streams, and turns with a fetcher of their own, which costs megabytes and connections.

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
    /// The turns of the login, and those of the server. In this order, a login that waits for its own turns holds up no other.
    turns: [Arc<Semaphore>; 2],
}

/// The right to have a fetcher.
pub(super) struct Turn {
    permits: Vec<OwnedSemaphorePermit>,
    began: Instant,
}

impl Share {
    pub(super) fn of(user: &User) -> Arc<Self> {
        let part = |max| Arc::new(Semaphore::new(user.share_of(max).min(Semaphore::MAX_PERMITS)));
        user.own(|| Self {
            streams: part(user.common.streams_max),
            turns: [part(user.settings().fetchers_max), user.common.fetchers.clone()],
        })
    }

    pub(super) fn stream(&self) -> Result<OwnedSemaphorePermit, Refusal> {
        self.streams.clone().try_acquire_owned().map_err(|_| Refusal::Busy("readers of this user"))
    }

    /// Readers get their turns in the order in which they ask.
    #[io::boxed]
    pub(super) async fn turn(&self) -> Turn {
        let mut permits = Vec::new();
        for turns in &self.turns {
            permits.push(turns.clone().acquire_owned().await.expect("nobody closes the semaphore"));
        }
        Turn { permits, began: Instant::now() }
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

    #[tokio::test]
    async fn turns_are_limited_for_each_login_and_for_all_and_end_only_if_none_is_free() {
        let permits = |count| Arc::new(Semaphore::new(count));
        let all = permits(3);
        let [ann, bob] = [(); 2].map(|()| Share { streams: permits(0), turns: [permits(2), all.clone()] });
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
