//! The driver task of a share partition. Only the driver task writes the state to the share coordinator, so one write can carry the changes
//! of several requests.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use config::OffsetReset;
use share_coordinator::partition::SharePartition;
use share_coordinator::{ReadState, ShareState, StateBatch, WriteState};
use tokio::time::sleep;
use types::{ErrorCode, Offset, TopicIdPartition};

use super::ShareGroups;
use super::led_share_partition::LedSharePartition;
use super::persister::{StateCall, is_temporary};
use crate::partition::{Isolation, OffsetQuery, OffsetsRequest, ReadFrom};

/// The pause before the search for a start offset is repeated.
const SEARCH_BACKOFF: Duration = Duration::from_millis(200);

/// The longest sleep between two checks for expired locks. Sleeping until the earliest known expiry is not enough: if the lock duration is
/// lowered, a new lock may expire before the older locks.
const LOCK_CHECK_MS: i64 = 1_000;

impl ShareGroups {
    pub(super) async fn drive(self: Arc<Self>, share_partition: Arc<LedSharePartition>) {
        let Err(error) = self.serve(&share_partition).await;
        self.registry().remove(&share_partition);
        let is_fully_written =
            share_partition.state().take().is_some_and(|partition| partition.is_fully_written());
        if !is_fully_written {
            tracing::debug!(share_partition = %share_partition.key, %error, "a share partition ends before its state is read or written");
            let is_fenced = matches!(error, ErrorCode::FencedLeaderEpoch | ErrorCode::FencedStateEpoch);
            share_partition.written.send_modify(|written| {
                *written = Err(if is_fenced { ErrorCode::NotLeaderOrFollower } else { error })
            });
        }
        self.wake_fetches(&share_partition);
    }

    /// Loads the state, and then writes changes, expires locks and writes dead letters. Returns the error that ends the task.
    async fn serve(&self, share_partition: &LedSharePartition) -> Result<Infallible, ErrorCode> {
        let state = self.load(share_partition).await?;
        let stored = (state.state_epoch, state.start_offset);
        *share_partition.state() = Some(SharePartition::new(
            state,
            share_partition.leader_epoch,
            &self.limits(&share_partition.key.group_id),
        ));
        self.wake_fetches(share_partition);
        tokio::select! {
            biased;
            ended = self.write_changes(share_partition, stored) => ended,
            never = self.expire_locks(share_partition) => match never {},
            never = self.write_dead_letters(share_partition) => match never {},
        }
    }

    /// Reads the state from the share coordinator. If the state has no start offset yet, chooses one according to
    /// `share.auto.offset.reset`. The chosen offset is written to the share coordinator before any record is delivered. Without that write,
    /// the next leader would choose again, and might skip records.
    async fn load(&self, share_partition: &LedSharePartition) -> Result<ShareState, ErrorCode> {
        let state =
            self.persist_while_needed(share_partition, ReadState(share_partition.leader_epoch)).await?;
        if state.start_offset.0 >= 0 {
            return Ok(state);
        }
        let reset = self.parts.groups.config(&share_partition.key.group_id).share_auto_offset_reset;
        let start_offset = loop {
            match self.find_start(share_partition.key.partition, reset).await {
                Some(offset) => break offset,
                None if self.remove_if_unused(share_partition) => return Err(ErrorCode::NotLeaderOrFollower),
                None => sleep(SEARCH_BACKOFF).await,
            }
        };
        let state = ShareState {
            leader_epoch: share_partition.leader_epoch,
            start_offset,
            delivery_complete_count: 0,
            ..state
        };
        self.persist_while_needed(share_partition, WriteState(state.clone())).await.map(|()| state)
    }

    /// The start offset according to `share.auto.offset.reset`; `None` if the offset cannot be found now.
    async fn find_start(&self, id: TopicIdPartition, reset: OffsetReset) -> Option<Offset> {
        let partition = self.parts.leaders.partitions.get(&id)?;
        let find = |query| {
            let request = OffsetsRequest {
                query,
                isolation: Isolation::ReadUncommitted,
                from: ReadFrom::Leader,
                known_epoch: None,
            };
            let partition = partition.clone();
            self.parts
                .ports
                .blocking
                .run(move || Some(partition.find_offset(&request).ok()?.map(|found| found.offset)))
        };
        let timestamp_ms = match reset {
            OffsetReset::Earliest => return find(OffsetQuery::Earliest).await?,
            OffsetReset::Latest => return find(OffsetQuery::Latest).await?,
            OffsetReset::ByDuration(age_ms) => self.parts.ports.clock.now_ms().saturating_sub(age_ms).max(0),
        };
        let end = find(OffsetQuery::Latest).await?;
        if let Some(tier) = self.parts.fetch.tiered_storage() {
            tier.shared.fill_for_search(&partition, OffsetQuery::AtOrAfter(timestamp_ms)).await;
        }
        let local = find(OffsetQuery::AtOrAfter(timestamp_ms)).await?;
        let offsets = partition.log().offsets();
        let remote =
            match self.parts.fetch.tiered_storage().filter(|_| offsets.log_start < offsets.local_start) {
                Some(tier) => {
                    tier.cold.find_by_time(vec![(partition.clone(), timestamp_ms)], None).await.pop()?.ok()?
                }
                None => None,
            };
        remote.map(|found| found.offset).or(local).or(end)
    }

    /// Writes each new change of the state to the share coordinator. `stored` holds the state epoch and the start offset that the share
    /// coordinator has stored.
    async fn write_changes(
        &self,
        share_partition: &LedSharePartition,
        mut stored: (i32, Offset),
    ) -> Result<Infallible, ErrorCode> {
        loop {
            self.check(share_partition, stored).await?;
            let next = share_partition.state().as_ref().and_then(SharePartition::next_write);
            if let Some((mut change, ticket)) = next {
                if self.version() < 2 {
                    // Older brokers do not know this state. After a change of leader, the records are delivered once more.
                    let waiting =
                        change.batches.iter_mut().filter(|it| it.delivery_state == StateBatch::ARCHIVING);
                    waiting.for_each(|it| it.delivery_state = StateBatch::AVAILABLE);
                }
                let start_offset = change.start_offset;
                self.persist_while_needed(share_partition, WriteState(change)).await?;
                stored.1 = start_offset;
                share_partition.change(|partition| partition.written(start_offset, ticket));
                share_partition.written.send_modify(|written| *written = Ok(ticket));
                self.wake_fetches(share_partition);
            } else if self.remove_if_unused(share_partition) {
                return Err(ErrorCode::NotLeaderOrFollower);
            } else {
                share_partition.changed.notified().await;
            }
        }
    }

    /// If a check is due, verifies that the group's state was not reset: the share coordinator must still have the state epoch and the
    /// start offset in `stored`. Comparing only the state epoch is not enough. State epochs start over when a group is deleted and created
    /// again, so the new group may have the same state epoch as the old one.
    async fn check(
        &self,
        share_partition: &LedSharePartition,
        stored: (i32, Offset),
    ) -> Result<(), ErrorCode> {
        let Some(check) = share_partition.checks().due() else { return Ok(()) };
        let state =
            self.persist_while_needed(share_partition, ReadState(share_partition.leader_epoch)).await?;
        if (state.state_epoch, state.start_offset) != stored {
            return Err(ErrorCode::FencedStateEpoch);
        }
        share_partition.checks().pass(check);
        self.wake_fetches(share_partition);
        Ok(())
    }

    async fn expire_locks(&self, share_partition: &LedSharePartition) -> Infallible {
        loop {
            let deadline_ms = share_partition.state().as_ref().and_then(SharePartition::next_deadline_ms);
            let now_ms = self.parts.ports.uptime_ms();
            match deadline_ms.map(|deadline_ms| deadline_ms - now_ms) {
                None => share_partition.locked.notified().await,
                Some(left_ms @ 1..) => {
                    sleep(Duration::from_millis(left_ms.min(LOCK_CHECK_MS).unsigned_abs())).await
                }
                Some(_) => {
                    let limits = self.limits(&share_partition.key.group_id);
                    share_partition.change(|partition| partition.expire(&limits, now_ms));
                }
            }
        }
    }

    /// Repeats a call until the share coordinator answers, or until the share partition is no longer needed.
    async fn persist_while_needed<R: StateCall>(
        &self,
        share_partition: &LedSharePartition,
        request: R,
    ) -> Result<R::Answer, ErrorCode> {
        loop {
            match self.persist(&share_partition.key, &request).await {
                Err(error) if is_temporary(error) && self.remove_if_unused(share_partition) => {
                    return Err(ErrorCode::NotLeaderOrFollower);
                }
                Err(error) if is_temporary(error) => {
                    tracing::warn!(share_partition = %share_partition.key, %error, "deliveries wait for the share coordinator");
                }
                answer => return answer,
            }
        }
    }

    /// Wakes the fetches that wait for the partition.
    pub(super) fn wake_fetches(&self, share_partition: &LedSharePartition) {
        self.parts.fetch.delayed().touch(&share_partition.key.partition);
    }
}
