//! One fetcher: requests records from a leader, and writes them.

use std::future::Future;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::time::Duration;

use ::replication::follower::Next;
use io::TaskSet;
use tokio::sync::watch;
use tokio::time::{Instant, Sleep, sleep};

use super::ReplicaFetcherManager;
use super::copies::{Copies, Work};
use super::leader::Leader;
use super::replica_fetchers::{FetcherId, Following, Inbox};

/// Copies the partitions in `inbox` until `stop` is true. Running writes are completed.
pub(super) async fn run(
    manager: Arc<ReplicaFetcherManager>,
    id: FetcherId,
    inbox: Arc<Inbox>,
    mut stop: watch::Receiver<bool>,
) {
    let config = manager.config.node().borrow().as_ref().map(|config| config.replication.clone());
    let config = config.expect("the settings are known before a partition follows");
    let backoff = Duration::from_millis(config.replica_fetch_backoff_ms.unsigned_abs().into());
    let blocking = manager.partitions.blocking();
    let mut leader = Leader::new(manager.clone(), id.leader, config);
    let (tiered_storage, mut searches) = (manager.tiered_storage.clone(), TaskSet::new());
    let mut copies = Copies::new(manager, backoff);
    // Putting a timer off costs less than a new one, which may have to wake another thread.
    let mut timer = pin!(sleep(Duration::ZERO));
    loop {
        let mut news = inbox.take();
        let tier_starts = std::mem::take(&mut news.tier_starts);
        copies.change(news);
        if !tier_starts.is_empty() {
            copies = blocking.run(move || copies.perform(Work::StartAfterTier(tier_starts))).await;
        }
        for Following { partition, leader_epoch } in copies.take_below_tier() {
            let (tier, inbox) =
                (tiered_storage.clone().expect("a tiered log has remote storage"), inbox.clone());
            searches.spawn(async move {
                let found = tier.cold.find_start(&partition, id.leader, leader_epoch).await;
                inbox.put_start((partition.id(), leader_epoch, found));
            });
        }
        while let Some(ended) = searches.try_join_next() {
            ended.expect("a search in remote storage does not panic");
        }
        let work = match copies.next() {
            Next::Wait(until) => {
                if copies.is_empty() {
                    leader.disconnect();
                }
                match unless(
                    &mut stop,
                    wait(&inbox, timer.as_mut(), until.map(|until| copies.instant(until))),
                )
                .await
                {
                    Some(()) => continue,
                    None => return,
                }
            }
            Next::Truncate(cuts) => Some(Ok(Work::Truncate(cuts))),
            Next::AskForRanges(asked) => {
                let asked = copies.named(asked);
                unless(&mut stop, leader.ranges(asked)).await.map(|ranges| ranges.map(Work::Fit))
            }
            Next::Fetch(plan) => {
                unless(&mut stop, leader.fetch(plan)).await.map(|response| response.map(Work::Take))
            }
        };
        copies = match work {
            None => return,
            Some(Ok(work)) if copies.is_short(&work) => copies.perform(work),
            Some(Ok(work)) => blocking.run(move || copies.perform(work)).await,
            Some(Err(error)) => {
                leader.note_loss(&error);
                copies.begin_session_anew();
                if unless(&mut stop, sleep(backoff)).await.is_none() {
                    return;
                }
                copies
            }
        };
    }
}

/// Returns when partitions come, go or have been synced, or at that time.
async fn wait(inbox: &Inbox, mut timer: Pin<&mut Sleep>, until: Option<Instant>) {
    let time = async {
        match until {
            Some(until) => {
                timer.as_mut().reset(until);
                timer.await;
            }
            None => std::future::pending().await,
        }
    };
    tokio::select! {
        biased;
        () = inbox.changed() => {}
        () = time => {}
    }
}

/// Waits for `done`; `None` where `stop` comes first.
async fn unless<T>(stop: &mut watch::Receiver<bool>, done: impl Future<Output = T>) -> Option<T> {
    tokio::select! {
        biased;
        _ = stop.wait_for(|stop| *stop) => None,
        done = done => Some(done),
    }
}
