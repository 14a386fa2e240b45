//! The task that serves every shard of the coordinator of transactions, while it answers, and every other broker that is to
//! write markers.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use io::TaskSet;

use super::{TransactionMarkers, due, remote};

/// How long no marker is written after a panic.
const PAUSE_AFTER_PANIC: Duration = Duration::from_secs(1);

/// Writes markers until dropped.
#[io::boxed]
pub async fn run(markers: Arc<TransactionMarkers>) {
    let mut loaded = markers.transactions.shards().loaded();
    let mut served = BTreeSet::new();
    let mut tasks = TaskSet::new();
    let mut senders = TaskSet::new();
    loop {
        loaded.mark_unchanged();
        for shard in markers.transactions.shards().active() {
            if served.insert(shard) {
                tasks.spawn(due::serve(markers.clone(), shard));
            }
        }
        tokio::select! {
            biased;
            // The sender lives as long as the broker.
            _ = loaded.changed() => {}
            brokers = markers.remote.unserved() => {
                for node in brokers {
                    senders.spawn(remote::send(markers.clone(), node));
                }
            }
            Some(ended) = senders.join_next(), if !senders.is_empty() => {
                if let Err(panic) = ended {
                    tracing::error!(code = "program-error", %panic, "markers of transactions were not sent");
                    tokio::time::sleep(PAUSE_AFTER_PANIC).await;
                }
            }
            Some(ended) = tasks.join_next(), if !tasks.is_empty() => {
                match ended {
                    Ok(shard) => drop(served.remove(&shard)),
                    // Which one it was is not known: none is left without a task for it.
                    Err(panic) => {
                        tracing::error!(code = "program-error", %panic, "markers of transactions were not written");
                        tasks.shutdown().await;
                        // It may be the same again.
                        tokio::time::sleep(PAUSE_AFTER_PANIC).await;
                        served.clear();
                    }
                }
            }
        }
    }
}
