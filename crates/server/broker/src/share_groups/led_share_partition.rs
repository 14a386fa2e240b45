//! A share partition that this broker leads.

use std::sync::MutexGuard;
use std::sync::atomic::{AtomicI32, Ordering};

use share_coordinator::SharePartitionKey;
use share_coordinator::partition::{Checks, SharePartition, Ticket};
use tokio::sync::{Notify, watch};
use types::{ErrorCode, LeaderEpoch, Mutex};

/// The state of a share partition. Both the request handlers and the partition's driver task (`partition_driver`) use this state.
#[derive(Debug)]
pub(super) struct LedSharePartition {
    pub(super) key: SharePartitionKey,
    /// The leader epoch that this broker sends to the share coordinator with each read and write of the state.
    pub(super) leader_epoch: LeaderEpoch,
    /// As far as this broker knows, it has led the partition without interruption up to this leader epoch.
    led_until: AtomicI32,
    /// The record locks and delivery counts; `None` while the state is being loaded, and after the driver task has ended.
    state: Mutex<Option<SharePartition>>,
    /// Tracks the comparisons of `state` with the share coordinator's state. A comparison detects whether the group's state was reset after
    /// this broker loaded the state.
    checks: Mutex<Checks>,
    /// The [`Ticket`] (sequence number) of the last durable change, or the error with which the driver task has ended.
    pub(super) written: watch::Sender<Result<Ticket, ErrorCode>>,
    /// Wakes the driver task, for one of three reasons: there may be changes to write, a comparison with the share coordinator's state may
    /// be due, or the share partition may no longer be needed.
    pub(super) changed: Notify,
    /// Wakes the loop that expires locks, after records were locked.
    pub(super) locked: Notify,
    /// The group's topic for dead letters, if it has rejected the last write.
    pub(super) refusing_topic: Mutex<Option<String>>,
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
            refusing_topic: Mutex::default(),
        }
    }

    /// Whether the state in memory is still valid. `epoch` is the leader epoch in which this broker now leads the partition; `None` if this
    /// broker is not the leader. The state is valid if no other broker can have led since the state was loaded.
    ///
    /// Moving the leadership away and back raises the epoch by at least two, so an `epoch` up to `led_until + 1` is safe. For example, with
    /// `led_until` at 5, the state is valid in epoch 6 (and `led_until` advances to 6), but not in epoch 7.
    pub(super) fn is_current(&self, epoch: Option<LeaderEpoch>) -> bool {
        let follows = |LeaderEpoch(epoch)| {
            let next = |until: i32| (epoch <= until.saturating_add(1)).then_some(until.max(epoch));
            self.led_until.try_update(Ordering::Relaxed, Ordering::Relaxed, next).is_ok()
        };
        epoch.is_some_and(follows)
    }

    pub(super) fn state(&self) -> MutexGuard<'_, Option<SharePartition>> {
        self.state.lock()
    }

    pub(super) fn checks(&self) -> MutexGuard<'_, Checks> {
        self.checks.lock()
    }

    /// Asks the driver task to compare the state in memory with the share coordinator's state.
    pub(super) fn request_state_check(&self, now_ms: i64) {
        self.checks().request(now_ms);
        self.changed.notify_one();
    }

    /// Runs the closure `change` on the state, and returns the closure's result. If the closure has made changes that need to be written,
    /// also returns their ticket (sequence number). Returns `None` if the state is not loaded.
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

    /// Waits until all changes up to `ticket` are durable.
    ///
    /// # Errors
    /// The error with which the driver task has ended. The changes may be durable anyway.
    pub(super) async fn durable(&self, ticket: Ticket) -> Result<(), ErrorCode> {
        let mut written = self.written.subscribe();
        let reached = written.wait_for(|written| written.map_or(true, |written| written >= ticket)).await;
        reached.map_or(Err(ErrorCode::NotLeaderOrFollower), |written| written.map(drop))
    }
}
