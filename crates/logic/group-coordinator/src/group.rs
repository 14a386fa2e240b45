//! What every kind of group does. The shard uses a group only through this trait, except for the requests of its own protocol.

use std::collections::BTreeSet;

use coordinator::{Now, Token};
use types::{TopicName, TopicPartition};
use waits::LastCommit;

use crate::GroupError;
use crate::classic::{EventContext, GroupWhy, Heartbeat, LeaveGroup, MemberLeft, OffsetExpiry, SyncGroup};
use crate::cluster::ClusterView;
use crate::consumer::GroupAfterLeave;
use crate::offsets::{CommitOffsets, CommitOffsetsInTransaction};
use crate::timers::{Slot, TimerKey};

/// The last commit of a group for a partition.
pub(crate) type LastCommits<'a> = &'a dyn Fn(&TopicPartition) -> Option<LastCommit>;

/// A group. The provided methods are those of a group without committed offsets and without members of the classic protocol.
pub(crate) trait Group {
    /// `classic`, `consumer`, `share` or `streams`.
    fn type_name(&self) -> &'static str;

    /// As ListGroups writes it.
    fn protocol_type(&self) -> &str {
        self.type_name()
    }

    /// As ListGroups writes it.
    fn state_name(&self) -> &'static str;

    fn member_count(&self) -> usize;

    /// Whether it may be deleted.
    fn is_empty(&self) -> bool {
        self.member_count() == 0
    }

    /// What it is doing and waits for.
    fn why(&self, cluster: &ClusterView, now: Now, last_commit: LastCommits<'_>) -> GroupWhy;

    // The log, and time.

    /// The whole log is replayed: alarms start.
    fn loaded(&mut self, context: &mut EventContext<'_>);

    /// An append of its records has failed, and they are undone.
    fn not_written(&mut self, context: &mut EventContext<'_>);

    /// The alarm in `slot` is due; it may have been postponed or cancelled since.
    fn alarm(&mut self, slot: Slot, key: &TimerKey, context: &mut EventContext<'_>) -> GroupAfterLeave;

    /// These topics are new, changed or deleted.
    fn topics_changed(&mut self, _changed: &BTreeSet<TopicName>) {}

    /// Writes its tombstones, and cancels its alarms. The caller removes it.
    fn end(&mut self, context: &mut EventContext<'_>);

    // The classic protocol.

    /// SyncGroup, which may be parked.
    fn sync(&mut self, token: Token, _request: &SyncGroup, context: &mut EventContext<'_>) {
        context.synced(token, Err(GroupError::UnknownMemberId));
    }

    /// Heartbeat.
    fn heartbeat(&mut self, _request: &Heartbeat, _context: &mut EventContext<'_>) -> Result<(), GroupError> {
        Err(GroupError::UnknownMemberId)
    }

    /// LeaveGroup.
    fn leave(
        &mut self,
        request: LeaveGroup,
        _context: &mut EventContext<'_>,
    ) -> Result<(Vec<MemberLeft>, GroupAfterLeave), GroupError> {
        Ok((request.all_unknown(), GroupAfterLeave::Continues))
    }

    /// Makes every member revoke its partitions and receive them again.
    fn rebalance(&mut self, _context: &mut EventContext<'_>) -> Result<(), GroupError> {
        Err(GroupError::GroupIdNotFound)
    }

    // Committed offsets.

    /// Whether it commits offsets. Such a group is deleted with the last of them, and while it is empty, a classic group may take its
    /// place.
    fn has_offsets(&self) -> bool {
        false
    }

    /// Whether the client may commit. This restarts the session of a member of a classic group.
    fn validate_commit(
        &mut self,
        _request: &CommitOffsets,
        _context: &mut EventContext<'_>,
    ) -> Result<(), GroupError> {
        Err(GroupError::GroupIdNotFound)
    }

    /// Whether the client may commit within a transaction. Offsets with more than `metadata_max` characters are refused anyway.
    fn validate_commit_in_transaction(
        &self,
        _request: &CommitOffsetsInTransaction,
        _metadata_max: usize,
    ) -> Result<(), GroupError> {
        Err(GroupError::GroupIdNotFound)
    }

    /// Whether the client may read the offsets; `member` is its member id and epoch.
    fn validate_offset_fetch(&self, _member: Option<(&str, i32)>) -> Result<(), GroupError> {
        Err(GroupError::GroupIdNotFound)
    }

    /// Whether offsets of topics to which nobody subscribes may be deleted.
    fn validate_offset_delete(&self) -> Result<(), GroupError> {
        Err(GroupError::GroupIdNotFound)
    }

    /// Whether a member subscribes to the topic, as far as that can be known.
    fn is_subscribed_to(&self, topic: &str) -> bool;

    /// When the retention of its offsets starts.
    fn offset_expiry(&self) -> OffsetExpiry {
        OffsetExpiry::FromCommit
    }
}
