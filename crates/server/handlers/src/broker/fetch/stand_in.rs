//! A consumer that takes this follower for the leader of a diskless partition.

use broker::delayed::FetchEntry;
use broker::diskless::{ClientZone, Diskless};
use broker::fetch::FetchResult;
use broker::partition::{LeadershipError, PartitionReadError, ReadError};
use types::{ErrorCode, LeaderEpoch, NodeId};

use super::admission::Refusal;

/// Sends the consumer away if this broker no longer acts for the leader: its replica may be out of sync.
pub(super) fn admit(zone: &ClientZone, entry: FetchEntry) -> Result<FetchEntry, Refusal> {
    let is_served = entry.partition.led_epoch().is_some() || zone.stands_in(&entry.partition);
    is_served.then_some(entry).ok_or((ErrorCode::NotLeaderOrFollower, None))
}

/// Whether the consumer is ahead of this follower. OFFSET_OUT_OF_RANGE from its supposed leader would reset its position.
pub(super) fn is_ahead(entry: &FetchEntry, result: &FetchResult) -> bool {
    matches!(result, Err(PartitionReadError::Read(ReadError::OffsetOutOfRange { requested, log_end, .. })) if requested > log_end)
        && entry.partition.led_epoch().is_none()
}

/// Lets the consumer ask again, unless the leader confirms that the offset is out of range.
pub(super) async fn confirm(diskless: &Diskless, entries: &[FetchEntry], results: &mut [FetchResult]) {
    for (entry, result) in entries.iter().zip(results) {
        if is_ahead(entry, result)
            && !diskless.is_beyond_leader(&entry.partition, entry.request.fetch_offset).await
        {
            *result =
                Err(LeadershipError::NotLeader { leader: NodeId::NONE, leader_epoch: LeaderEpoch::NONE }
                    .into());
        }
    }
}
