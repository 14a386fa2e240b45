//! Divides the connections of a worker among its webhooks, so that descriptors stay free for brokers, listeners and connectors.
//!
//! Shares are equal, and an idle webhook lends nothing: a slow one could hold it for the whole time of an answer.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use rustix::process::{Resource, getrlimit};
use tokio::sync::{Semaphore, SemaphorePermit};

/// Webhooks get one in so many descriptors. For a moment, a request can need a second one: for a name, or for a connection that is closing.
const DESCRIPTORS_PER_CONNECTION: u64 = 4;
/// The first webhooks leave room for later ones.
const SHARES_MIN: usize = 4;

pub(crate) struct Connections {
    total: usize,
    webhooks: AtomicUsize,
    /// Requests wait here only with more webhooks than connections, or just after the shares have shrunk.
    turns: Semaphore,
}

/// The part of one webhook.
pub(crate) struct Share(Arc<Connections>);

impl Connections {
    pub fn of_process() -> Arc<Self> {
        Self::new(getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX))
    }

    fn new(descriptors: u64) -> Arc<Self> {
        let total = (descriptors / DESCRIPTORS_PER_CONNECTION).clamp(1, 1 << 24) as usize;
        Arc::new(Self { total, webhooks: AtomicUsize::new(0), turns: Semaphore::new(total) })
    }
}

impl Share {
    pub fn of(all: &Arc<Connections>) -> Self {
        if all.webhooks.fetch_add(1, Ordering::Relaxed) == all.total {
            let help = "raise the limit on open files: ulimit -n, or LimitNOFILE of systemd";
            tracing::warn!(
                connections = all.total,
                help,
                "there are more webhooks than connections, so they take turns"
            );
        }
        Self(all.clone())
    }

    /// The connections that the webhook may keep. With 0, it makes one request at a time, and closes its connection afterwards.
    pub fn size(&self) -> usize {
        self.0.total / self.0.webhooks.load(Ordering::Relaxed).max(SHARES_MIN)
    }

    pub async fn turn(&self) -> SemaphorePermit<'_> {
        self.0.turns.acquire().await.expect("nobody closes it")
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        self.0.webhooks.fetch_sub(1, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_follow_the_number_of_webhooks() {
        let (all, mut shares) = (Connections::new(1024), Vec::new());
        let sizes = [1, 16, 256, 257, 100].map(|count| {
            shares.resize_with(count, || Share::of(&all));
            shares[0].size()
        });
        assert_eq!(sizes, [64, 16, 1, 0, 2]);
    }
}
