//! The task of a share partition. It is the only writer of its state, so that changes of several requests share a write.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use config::OffsetReset;
use share_coordinator::partition::SharePartition;
use share_coordinator::{ReadState, ShareState, WriteState};
use tokio::time::sleep;
use types::{ErrorCode, Offset, TopicIdPartition};

use super::ShareGroups;
use super::led::Led;
use super::persister::{StateCall, is_temporary};
use crate::partition::{Isolation, OffsetQuery, OffsetsRequest, ReadFrom};

/// The pause before a start offset is looked for again.
const SEARCH_AGAIN: Duration = Duration::from_millis(200);

/// Locks are looked at so often, in milliseconds: a new one may end before the earlier ones if the setting was lowered.
const LOCK_CHECK_MS: i64 = 1_000;

impl ShareGroups {
    pub(super) async fn drive(self: Arc<Self>, led: Arc<Led>) {
        let Err(error) = self.serve(&led).await;
        self.registry().remove(&led);
        let is_settled = led.state().take().is_some_and(|partition| partition.is_settled());
        if !is_settled {
            tracing::debug!(share_partition = %led.key, %error, "a share partition ends before its state is read or written");
            let is_fenced = matches!(error, ErrorCode::FencedLeaderEpoch | ErrorCode::FencedStateEpoch);
            led.written.send_modify(|written| {
                *written = Err(if is_fenced { ErrorCode::NotLeaderOrFollower } else { error })
            });
        }
        self.wake(&led);
    }

    /// Returns why it has ended.
    async fn serve(&self, led: &Led) -> Result<Infallible, ErrorCode> {
        let state = self.load(led).await?;
        let stored = (state.state_epoch, state.start_offset);
        *led.state() = Some(SharePartition::new(state, led.leader_epoch, &self.limits(&led.key.group_id)));
        self.wake(led);
        tokio::select! {
            biased;
            ended = self.write_changes(led, stored) => ended,
            never = self.expire_locks(led) => match never {},
            never = self.write_dead_letters(led) => match never {},
        }
    }

    /// A start offset that `share.auto.offset.reset` decides is written before anything is delivered: otherwise the next leader would
    /// decide again, and skip records.
    async fn load(&self, led: &Led) -> Result<ShareState, ErrorCode> {
        let state = self.insisting(led, ReadState(led.leader_epoch)).await?;
        if state.start_offset.0 >= 0 {
            return Ok(state);
        }
        let reset = self.parts.groups.config(&led.key.group_id).share_auto_offset_reset;
        let start_offset = loop {
            match self.find_start(led.key.partition, reset).await {
                Some(offset) => break offset,
                None if self.retire(led) => return Err(ErrorCode::NotLeaderOrFollower),
                None => sleep(SEARCH_AGAIN).await,
            }
        };
        let state =
            ShareState { leader_epoch: led.leader_epoch, start_offset, delivery_complete_count: 0, ..state };
        self.insisting(led, WriteState(state.clone())).await.map(|()| state)
    }

    /// `None` if it is not known now.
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
        let local = find(OffsetQuery::AtOrAfter(timestamp_ms)).await?;
        let offsets = partition.log().offsets();
        let remote =
            match self.parts.fetch.tiered_storage().filter(|_| offsets.log_start < offsets.local_start) {
                Some(tier) => {
                    tier.find_by_time(vec![(partition.clone(), timestamp_ms)], None).await.pop()?.ok()?
                }
                None => None,
            };
        remote.map(|found| found.offset).or(local).or(end)
    }

    /// `stored` is the state epoch and the start offset that the share coordinator has.
    async fn write_changes(&self, led: &Led, mut stored: (i32, Offset)) -> Result<Infallible, ErrorCode> {
        loop {
            self.check(led, stored).await?;
            let next = led.state().as_ref().and_then(SharePartition::next_write);
            if let Some((change, ticket)) = next {
                let start_offset = change.start_offset;
                self.insisting(led, WriteState(change)).await?;
                stored.1 = start_offset;
                led.change(|partition| partition.written(start_offset, ticket));
                led.written.send_modify(|written| *written = Ok(ticket));
                self.wake(led);
            } else if self.retire(led) {
                return Err(ErrorCode::NotLeaderOrFollower);
            } else {
                led.changed.notified().await;
            }
        }
    }

    /// Makes the check that is due. The epoch alone does not tell: a group that is deleted and made again counts from the beginning.
    async fn check(&self, led: &Led, stored: (i32, Offset)) -> Result<(), ErrorCode> {
        let Some(check) = led.checks().due() else { return Ok(()) };
        let state = self.insisting(led, ReadState(led.leader_epoch)).await?;
        if (state.state_epoch, state.start_offset) != stored {
            return Err(ErrorCode::FencedStateEpoch);
        }
        led.checks().pass(check);
        self.wake(led);
        Ok(())
    }

    async fn expire_locks(&self, led: &Led) -> Infallible {
        loop {
            let deadline_ms = led.state().as_ref().and_then(SharePartition::next_deadline_ms);
            let now_ms = self.parts.ports.uptime_ms();
            match deadline_ms.map(|deadline_ms| deadline_ms - now_ms) {
                None => led.locked.notified().await,
                Some(left_ms @ 1..) => {
                    sleep(Duration::from_millis(left_ms.min(LOCK_CHECK_MS).unsigned_abs())).await
                }
                Some(_) => {
                    let limits = self.limits(&led.key.group_id);
                    led.change(|partition| partition.expire(&limits, now_ms));
                }
            }
        }
    }

    /// Calls the share coordinator until it answers, or the share partition is no longer needed.
    async fn insisting<R: StateCall>(&self, led: &Led, request: R) -> Result<R::Answer, ErrorCode> {
        loop {
            match self.persist(&led.key, &request).await {
                Err(error) if is_temporary(error) && self.retire(led) => {
                    return Err(ErrorCode::NotLeaderOrFollower);
                }
                Err(error) if is_temporary(error) => {
                    tracing::warn!(share_partition = %led.key, %error, "deliveries wait for the share coordinator");
                }
                answer => return answer,
            }
        }
    }

    /// Lets the fetches that wait for the partition look again.
    pub(super) fn wake(&self, led: &Led) {
        self.parts.fetch.delayed().touch(&led.key.partition);
    }
}
