//! A share partition that this broker leads.

use std::sync::atomic::{AtomicI32, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use share_coordinator::SharePartitionKey;
use share_coordinator::partition::{Checks, SharePartition, Ticket};
use tokio::sync::{Notify, watch};
use types::{ErrorCode, LeaderEpoch};

/// What its requests and its task share.
#[derive(Debug)]
pub(super) struct LedSharePartition {
    pub(super) key: SharePartitionKey,
    /// The epoch in which its state is read and written.
    pub(super) leader_epoch: LeaderEpoch,
    /// The last epoch up to which no other broker has led the partition.
    led_until: AtomicI32,
    /// `None` while the state is read, and after the end.
    state: Mutex<Option<SharePartition>>,
    /// Whether the state may have been reset since it was read.
    checks: Mutex<Checks>,
    /// The changes that are durable, or why the task has ended.
    pub(super) written: watch::Sender<Result<Ticket, ErrorCode>>,
    /// There may be something to write or to check, or no reason to stay in memory.
    pub(super) changed: Notify,
    /// Records were locked.
    pub(super) locked: Notify,
}

impl LedSharePartition {
    pub(super) fn new(key: SharePartitionKey, leader_epoch: LeaderEpoch, now_ms: i64) -> Self {
        Self {
            key,
            leader_epoch,
            led_until: AtomicI32::new(leader_epoch.0),
            state: Mutex::default(),
            checks: Mutex::new(Checks::new(now_ms)),
            written: watch::Sender::new(Ok(Ticket::default())),
            changed: Notify::new(),
            locked: Notify::new(),
        }
    }

    /// Whether its state still holds if this broker leads the partition in `epoch`. To and from another broker, the epoch rises by two.
    pub(super) fn is_current(&self, epoch: Option<LeaderEpoch>) -> bool {
        let follows = |LeaderEpoch(epoch)| {
            let next = |until: i32| (epoch <= until.saturating_add(1)).then_some(until.max(epoch));
            self.led_until.fetch_update(Ordering::Relaxed, Ordering::Relaxed, next).is_ok()
        };
        epoch.is_some_and(follows)
    }

    pub(super) fn state(&self) -> MutexGuard<'_, Option<SharePartition>> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn checks(&self) -> MutexGuard<'_, Checks> {
        self.checks.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Lets the task compare the state with the share coordinator's.
    pub(super) fn request_state_check(&self, now_ms: i64) {
        self.checks().request(now_ms);
        self.changed.notify_one();
    }

    /// Changes the state, if it is there. Returns the result, and the ticket if something has to be written.
    pub(super) fn change<T>(
        &self,
        change: impl FnOnce(&mut SharePartition) -> T,
    ) -> Option<(T, Option<Ticket>)> {
        let mut state = self.state();
        let partition = state.as_mut()?;
        let before = partition.ticket();
        let result = change(partition);
        let ticket = Some(partition.ticket()).filter(|ticket| *ticket != before);
        if ticket.is_some() {
            self.changed.notify_one();
        }
        Some((result, ticket))
    }

    /// Waits until the changes of a ticket are durable.
    ///
    /// # Errors
    /// Why the task has ended. The changes may be durable anyway.
    pub(super) async fn durable(&self, ticket: Ticket) -> Result<(), ErrorCode> {
        let mut written = self.written.subscribe();
        let reached = written.wait_for(|written| written.map_or(true, |written| written >= ticket)).await;
        reached.map_or(Err(ErrorCode::NotLeaderOrFollower), |written| written.map(drop))
    }
}
