//! The quotas of throttled replicas, for replication from this broker and to it (KIP-73).

use std::sync::MutexGuard;
use std::time::Duration;

use config::ReplicationRates;
use replication::quota::ReplicationQuota;
use tokio::time::Instant;
use types::{Mutex, SampleWindows};

/// The quotas of one broker.
#[derive(Debug)]
pub(crate) struct ReplicationQuotas {
    /// What followers fetch here.
    pub(crate) leader: SharedQuota,
    /// What is fetched from leaders.
    pub(crate) follower: SharedQuota,
    /// What is copied from one data directory to another (KIP-113).
    pub(crate) between_directories: SharedQuota,
}

/// A quota that several tasks measure by.
#[derive(Debug)]
pub(crate) struct SharedQuota {
    started_at: Instant,
    quota: Mutex<ReplicationQuota>,
}

impl ReplicationQuotas {
    /// Quotas without bounds, until [`Self::set_rates`] gives them some.
    pub(crate) fn new(windows: SampleWindows, of_directories: SampleWindows, started_at: Instant) -> Self {
        let quota = |windows| SharedQuota { started_at, quota: Mutex::new(ReplicationQuota::new(windows)) };
        Self { leader: quota(windows), follower: quota(windows), between_directories: quota(of_directories) }
    }

    pub(crate) fn set_rates(&self, rates: ReplicationRates) {
        self.leader.lock().set_bound(rates.leader);
        self.follower.lock().set_bound(rates.follower);
        self.between_directories.lock().set_bound(rates.between_directories);
    }
}

impl SharedQuota {
    /// Notes bytes of throttled replicas.
    pub(crate) fn record(&self, bytes: usize) {
        if bytes > 0 {
            self.lock().record(bytes as u64, self.now());
        }
    }

    /// Bytes a second.
    pub(crate) fn bound(&self) -> u64 {
        self.lock().bound()
    }

    /// When to check again, if the measured rate exceeds the quota; `None` if it does not.
    pub(crate) fn exceeded_until(&self) -> Option<Instant> {
        self.lock().exceeded_until(self.now()).map(|until| self.started_at + until)
    }

    fn now(&self) -> Duration {
        self.started_at.elapsed()
    }

    fn lock(&self) -> MutexGuard<'_, ReplicationQuota> {
        self.quota.lock()
    }
}
