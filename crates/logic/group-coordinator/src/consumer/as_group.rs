//! A consumer group as one of the groups of a shard.

use std::collections::BTreeSet;

use coordinator::{Now, Token};
use types::TopicName;

use super::ConsumerGroup;
use super::leave::GroupAfterLeave;
use crate::GroupError;
use crate::classic::{EventContext, GroupWhy, Heartbeat, LeaveGroup, MemberLeft, SyncGroup};
use crate::cluster::ClusterView;
use crate::group::{Group, LastCommits};
use crate::offsets::{CommitOffsets, CommitOffsetsInTransaction};
use crate::timers::{Slot, TimerKey};

impl Group for ConsumerGroup {
    fn type_name(&self) -> &'static str {
        "consumer"
    }

    fn state_name(&self) -> &'static str {
        self.state_name()
    }

    fn member_count(&self) -> usize {
        self.member_count()
    }

    fn why(&self, cluster: &ClusterView, now: Now, last_commit: LastCommits<'_>) -> GroupWhy {
        self.why(cluster, now, last_commit)
    }

    fn loaded(&mut self, context: &mut EventContext<'_>) {
        self.loaded(context);
    }

    fn not_written(&mut self, context: &mut EventContext<'_>) {
        self.not_written(context);
    }

    fn alarm(&mut self, slot: Slot, key: &TimerKey, context: &mut EventContext<'_>) -> GroupAfterLeave {
        self.alarm(slot, key, context)
    }

    fn topics_changed(&mut self, changed: &BTreeSet<TopicName>) {
        self.topics_changed(changed);
    }

    fn end(&mut self, context: &mut EventContext<'_>) {
        self.end(context);
    }

    fn sync(&mut self, token: Token, request: &SyncGroup, context: &mut EventContext<'_>) {
        let synced = self.sync_classic(request, context);
        context.synced(token, synced);
    }

    fn heartbeat(&mut self, request: &Heartbeat, context: &mut EventContext<'_>) -> Result<(), GroupError> {
        self.heartbeat_classic(request, context)
    }

    fn leave(
        &mut self,
        request: LeaveGroup,
        context: &mut EventContext<'_>,
    ) -> Result<(Vec<MemberLeft>, GroupAfterLeave), GroupError> {
        self.leave_classic(request, context)
    }

    fn rebalance(&mut self, context: &mut EventContext<'_>) -> Result<(), GroupError> {
        self.rebalance_members(context)
    }

    fn has_offsets(&self) -> bool {
        true
    }

    fn validate_commit(
        &mut self,
        request: &CommitOffsets,
        context: &mut EventContext<'_>,
    ) -> Result<(), GroupError> {
        let epoch = request.generation_or_member_epoch;
        let scope = self.commit_scope(&request.member_id, epoch, request.knows_member_epochs)?;
        scope.validate_all(&request.offsets, context.settings.offset_metadata_bytes_max)
    }

    fn validate_commit_in_transaction(
        &self,
        request: &CommitOffsetsInTransaction,
        metadata_max: usize,
    ) -> Result<(), GroupError> {
        if request.is_anonymous() {
            return Ok(());
        }
        let scope = self.commit_scope(&request.member_id, request.generation_or_member_epoch, true)?;
        scope.validate_all(&request.offsets, metadata_max)
    }

    fn validate_offset_fetch(&self, member: Option<(&str, i32)>) -> Result<(), GroupError> {
        self.validate_offset_fetch(member)
    }

    fn validate_offset_delete(&self) -> Result<(), GroupError> {
        Ok(())
    }

    fn is_subscribed_to(&self, topic: &str) -> bool {
        self.is_subscribed_to(topic)
    }
}
