//! Syncs the logs of partitions whose records count for the high watermark only then ([`replication::ReplicaDurability`]).
//!
//! There is one round at a time for each data directory. All logs that wait for it are synced side by side, so that the file system can
//! serve them with one commit of its journal; what comes meanwhile waits for the next round. A disk that hangs holds up its own directory
//! alone. Without records there is nothing to do.

use std::sync::{Arc, Weak};
use std::time::Duration;

use io::TaskSet;
use tokio::sync::{Notify, watch};
use tokio::time::sleep;
use types::{Mutex, SortedMap, SortedSet};

use crate::partition::Partition;
use crate::replica_fetcher::ReplicaFetcherManager;

/// Logs of a directory that are synced at the same time. More of them would hardly share more, and each takes a thread.
const SIDE_BY_SIDE: usize = 16;
/// How long a directory rests if there was no file descriptor for a sync.
const AGAIN_AFTER: Duration = Duration::from_millis(100);

/// Partitions whose logs are to be synced.
#[derive(Debug, Default)]
pub(crate) struct LogSyncs {
    due: Mutex<Vec<Weak<Partition>>>,
    added: Notify,
}

impl LogSyncs {
    /// Called only by the partition itself, once for each sync.
    pub(crate) fn add(&self, partition: Weak<Partition>) {
        self.due.lock().push(partition);
        self.added.notify_one();
    }

    async fn take(&self) -> Vec<Arc<Partition>> {
        loop {
            let due = std::mem::take(&mut *self.due.lock());
            if !due.is_empty() {
                return due.iter().filter_map(Weak::upgrade).collect();
            }
            self.added.notified().await;
        }
    }
}

/// Syncs logs as they come, until `stop` is true. Running syncs are completed.
///
/// # Panics
/// Where a sync does: nothing would be acknowledged any more.
#[io::boxed]
pub async fn run(fetchers: Arc<ReplicaFetcherManager>, mut stop: watch::Receiver<bool>) {
    let partitions = fetchers.partitions().clone();
    // By data directory: partitions that wait, and directories with a round under way.
    let (mut waiting, mut busy) = (SortedMap::<_, Vec<Arc<Partition>>>::new(), SortedSet::new());
    let mut rounds = TaskSet::new();
    loop {
        tokio::select! {
            biased;
            _ = stop.wait_for(|stop| *stop) => break,
            Some(ended) = rounds.join_next() => {
                busy.remove(&ended.expect("a sync does not panic"));
            }
            due = partitions.context().syncs().take() => for partition in due {
                let directory = partitions.log_dirs().directory_of(partition.name());
                waiting.entry(directory).or_default().push(partition);
            }
        }
        let (free, held) =
            waiting.into_iter().partition::<SortedMap<_, _>, _>(|(directory, _)| !busy.contains(directory));
        waiting = held;
        for (directory, due) in free {
            busy.insert(directory);
            let fetchers = fetchers.clone();
            rounds.spawn(async move {
                sync_side_by_side(fetchers, due).await;
                directory
            });
        }
    }
    while let Some(ended) = rounds.join_next().await {
        ended.expect("a sync does not panic");
    }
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
    fetchers.fetchers().note_sync(partition);
    true
}
