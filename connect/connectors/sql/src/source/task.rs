//! A task of the source polls its tables in turn.

use std::time::Duration;

use connector::{Fault, Outlet, Source, Step};
use tokio::time::{Instant, sleep_until};

use super::feed::Feed;
use crate::database::Session;

/// A table that is locked while others work is tried again within the task, because a new task would poll all tables at once.
const ATTEMPTS_MAX: u32 = 12;
const RETRY_DELAY: Duration = Duration::from_secs(5);

pub(super) struct Reader {
    pub(super) session: Session,
    pub(super) feeds: Vec<Feed>,
    pub(super) pause: Duration,
}

impl Reader {
    async fn poll_all(&mut self, outlet: &mut Outlet) -> Result<(), Fault> {
        let (mut due, mut failures) = (vec![Instant::now(); self.feeds.len()], vec![0; self.feeds.len()]);
        while let Some((time, at)) = due.iter().copied().zip(0_usize..).min() {
            sleep_until(time).await;
            outlet.ready().await;
            let Err(fault) = self.feeds[at].poll(&mut self.session, outlet).await else {
                (due[at], failures[at]) = (Instant::now() + self.pause, 0);
                continue;
            };
            self.session.disconnect();
            (due[at], failures[at]) = (Instant::now() + RETRY_DELAY, failures[at] + 1);
            let fault = fault.about(self.feeds[at].subject());
            if !fault.is_temporary() || failures[at] == ATTEMPTS_MAX || !failures.contains(&0) {
                return Err(fault);
            }
            tracing::warn!(cause = fault.cause, "a poll has failed");
        }
        Ok(())
    }
}

impl Source for Reader {
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a> {
        Box::pin(self.poll_all(outlet))
    }
}
