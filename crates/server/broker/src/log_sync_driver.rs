//! Syncs the logs of partitions whose records count for the high watermark only then ([`replication::ReplicaDurability`]).
//!
//! All logs that wait in a data directory share one sync of its [`storage::Journal`]; what comes meanwhile waits for the next round. Logs
//! that the journal refuses, and those of a directory without one, are synced side by side, so that the file system can serve them with one
//! commit. A disk that hangs holds up its own directory alone. Without records there is nothing to do.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use io::TaskSet;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::journal_queue::JournalQueue;
use crate::partition::Partition;
use crate::replica_fetcher::ReplicaFetcherManager;

/// Logs of a directory that are synced at the same time. More of them would hardly share more, and each takes a thread.
const SIDE_BY_SIDE: usize = 16;
/// How long a directory rests if there was no file descriptor for a sync.
const AGAIN_AFTER: Duration = Duration::from_millis(100);

type Queue = JournalQueue<Arc<Partition>>;

/// Work for a data directory, by its index, of which one round runs at a time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Lane {
    /// The syncs of the journal, each for all logs in its queue.
    Journal(usize),
    /// A sync for each log. Logs that are no longer open have no directory.
    Logs(Option<usize>),
    /// The flushes that free half of the journal.
    Release(usize),
}

/// Syncs logs as they come, until `stop` is true. Running syncs are completed.
///
/// # Panics
/// Where a sync does: nothing would be acknowledged any more.
#[io::boxed]
pub async fn run(fetchers: Arc<ReplicaFetcherManager>, mut stop: watch::Receiver<bool>) {
    let partitions = fetchers.partitions().clone();
    let log_dirs = partitions.log_dirs();
    // Partitions that wait, and the lanes with a round under way.
    let (mut waiting, mut busy) = (BTreeMap::<_, Vec<Arc<Partition>>>::new(), BTreeSet::new());
    let queues: Arc<[Queue]> =
        log_dirs.directories().iter().map(|_| Queue::new(partitions.blocking())).collect();
    let mut rounds = TaskSet::<(Lane, Vec<Arc<Partition>>)>::new();
    loop {
        tokio::select! {
            biased;
            _ = stop.wait_for(|stop| *stop) => break,
            Some(ended) = rounds.join_next() => {
                let (lane, refused) = ended.expect("a sync does not panic");
                busy.remove(&lane);
                if let Lane::Journal(directory) = lane && !refused.is_empty() {
                    waiting.entry(Lane::Logs(Some(directory))).or_default().extend(refused);
                }
            }
            due = partitions.context().syncs().take() => for partition in due {
                match log_dirs.directory_of(partition.name()) {
                    Some(directory) if log_dirs.journal(directory).is_some() => queues[directory].push(partition),
                    directory => waiting.entry(Lane::Logs(directory)).or_default().push(partition),
                }
            }
        }
        for (directory, queue) in queues.iter().enumerate() {
            if queue.announce() && !busy.contains(&Lane::Journal(directory)) {
                waiting.insert(Lane::Journal(directory), Vec::new());
            }
            let lane = Lane::Release(directory);
            if !busy.contains(&lane) && log_dirs.journal(directory).is_some_and(|it| it.take_release_due()) {
                waiting.insert(lane, Vec::new());
            }
        }
        for (lane, due) in waiting.extract_if(.., |lane, _| busy.insert(*lane)) {
            let (fetchers, queues) = (fetchers.clone(), queues.clone());
            rounds.spawn(async move { (lane, round(fetchers, queues, lane, due).await) });
        }
    }
    while let Some(ended) = rounds.join_next().await {
        ended.expect("a sync does not panic");
    }
}

/// Returns the partitions that the journal has refused.
async fn round(
    fetchers: Arc<ReplicaFetcherManager>,
    queues: Arc<[Queue]>,
    lane: Lane,
    due: Vec<Arc<Partition>>,
) -> Vec<Arc<Partition>> {
    let blocking = fetchers.partitions().blocking();
    match lane {
        Lane::Journal(directory) => {
            return blocking.run(move || commit_queued(&fetchers, directory, &queues[directory])).await;
        }
        Lane::Logs(_) => sync_side_by_side(fetchers, due).await,
        Lane::Release(directory) => blocking.run(move || release(&fetchers, directory)).await,
    }
    Vec::new()
}

/// Commits until the queue stays empty, or the journal refuses partitions, which are returned.
fn commit_queued(fetchers: &ReplicaFetcherManager, directory: usize, queue: &Queue) -> Vec<Arc<Partition>> {
    let mut last_round = Duration::ZERO;
    loop {
        let (due, began_at) = (queue.take(last_round), Instant::now());
        if due.is_empty() {
            return due;
        }
        let refused = commit(fetchers, directory, due);
        if !refused.is_empty() {
            return refused;
        }
        last_round = began_at.elapsed();
    }
}

fn commit(
    fetchers: &ReplicaFetcherManager,
    directory: usize,
    mut due: Vec<Arc<Partition>>,
) -> Vec<Arc<Partition>> {
    let Some(journal) = fetchers.partitions().log_dirs().journal(directory) else { return due };
    let mut are_durable = journal.commit(&Vec::from_iter(due.iter().map(|it| it.log()))).into_iter();
    let durable: Vec<_> = due.extract_if(.., |_| are_durable.next() == Some(true)).collect();
    for partition in durable.iter().filter(|partition| partition.note_journaled()) {
        fetchers.partitions().listeners().high_watermark_moved(partition);
    }
    fetchers.fetchers().note_syncs(&durable);
    due
}

fn release(fetchers: &ReplicaFetcherManager, directory: usize) {
    fetchers.partitions().log_dirs().journal(directory).inspect(|journal| journal.release());
}

async fn sync_side_by_side(fetchers: Arc<ReplicaFetcherManager>, due: Vec<Arc<Partition>>) {
    let (blocking, due) = (fetchers.partitions().blocking(), Arc::new(due));
    let mut workers = TaskSet::new();
    for worker in 0..due.len().min(SIDE_BY_SIDE) {
        let (fetchers, due) = (fetchers.clone(), due.clone());
        let sync_partitions = move || {
            let of_worker = due.iter().skip(worker).step_by(SIDE_BY_SIDE);
            of_worker.filter(|partition| !sync(&fetchers, partition)).cloned().collect::<Vec<_>>()
        };
        workers.spawn(blocking.run(sync_partitions));
    }
    let left = workers.join_all().await.concat();
    if !left.is_empty() {
        sleep(AGAIN_AFTER).await;
        left.iter().for_each(|partition| partition.ask_for_sync());
    }
}

/// Returns false if it has to be tried again.
fn sync(fetchers: &ReplicaFetcherManager, partition: &Arc<Partition>) -> bool {
    let listeners = fetchers.partitions().listeners();
    match partition.sync() {
        Ok(true) => listeners.high_watermark_moved(partition),
        Ok(false) => {}
        Err(error) if partition.has_sync_failed() => {
            tracing::error!(code = "disk-error", partition = %partition.name(), %error, "records not synced, they are not acknowledged");
            listeners.check_delayed(&partition.id());
        }
        Err(_no_descriptor) => return false,
    }
    fetchers.fetchers().note_syncs(std::slice::from_ref(partition));
    true
}
