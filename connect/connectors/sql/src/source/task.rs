//! A task of the source polls its tables in turn. A table with a fault holds up only itself, as long as another one works.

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
        let mut due = vec![Some(Instant::now()); self.feeds.len()];
        let mut faults = vec![None; self.feeds.len()];
        while let Some((time, at)) =
            due.iter().zip(0_usize..).filter_map(|(time, at)| Some(((*time)?, at))).min()
        {
            sleep_until(time).await;
            outlet.ready().await;
            let subject = self.feeds[at].subject();
            let Err(fault) = self.feeds[at].poll(&mut self.session, outlet).await else {
                due[at] = Some(Instant::now() + self.pause);
                faults[at] = None;
                self.notices.clear(&subject);
                continue;
            };
            self.session.disconnect();
            // After a lasting fault, each further poll could repeat the rows before the bad one.
            due[at] = fault.is_temporary().then(|| Instant::now() + RETRY_DELAY);
            let warning = match &fault.remedy {
                Some(remedy) => format!("is not read until the task restarts: {}; {remedy}", fault.cause),
                None => fault.cause.clone(),
            };
            faults[at] = Some(fault.about(&subject));
            if !faults.contains(&None) {
                return faults.into_iter().flatten().max_by_key(Fault::is_temporary).map_or(Ok(()), Err);
            }
            self.notices.warn(&subject, warning);
        }
        Ok(())
    }
}

impl Source for Reader {
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a> {
        Box::pin(self.poll_all(outlet))
    }
}
