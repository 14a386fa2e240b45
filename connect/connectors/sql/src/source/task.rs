//! A task of the source polls its tables in turn. A table with a temporary fault holds up only itself, as long as another one works.

use std::time::Duration;

use connector::{Fault, Notices, Outlet, Source, Step};
use tokio::time::{Instant, sleep_until};

use super::feed::Feed;
use crate::database::Session;

const RETRY_DELAY: Duration = Duration::from_secs(5);

pub(super) struct Reader {
    pub(super) session: Session,
    pub(super) feeds: Vec<Feed>,
    pub(super) pause: Duration,
    pub(super) notices: Notices,
}

impl Reader {
    async fn poll_all(&mut self, outlet: &mut Outlet) -> Result<(), Fault> {
        let mut due = vec![Instant::now(); self.feeds.len()];
        let mut is_faulty = vec![false; self.feeds.len()];
        while let Some((time, at)) = due.iter().copied().zip(0_usize..).min() {
            sleep_until(time).await;
            outlet.ready().await;
            let subject = self.feeds[at].subject();
            let Err(fault) = self.feeds[at].poll(&mut self.session, outlet).await else {
                due[at] = Instant::now() + self.pause;
                is_faulty[at] = false;
                self.notices.clear(&subject);
                continue;
            };
            self.session.disconnect();
            due[at] = Instant::now() + RETRY_DELAY;
            is_faulty[at] = true;
            if !fault.is_temporary() || !is_faulty.contains(&false) {
                return Err(fault.about(&subject));
            }
            self.notices.warn(&subject, fault.cause);
        }
        Ok(())
    }
}

impl Source for Reader {
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a> {
        Box::pin(self.poll_all(outlet))
    }
}
