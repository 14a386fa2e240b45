//! A classic group as one of the groups of a shard.

use coordinator::{Now, Token};

use super::{
    ClassicGroup, EventContext, GroupWhy, Heartbeat, LeaveGroup, MemberLeft, OffsetExpiry, SyncGroup,
};
use crate::GroupError;
use crate::cluster::ClusterView;
use crate::consumer::GroupAfterLeave;
use crate::group::{Group, LastCommits};
use crate::offsets::{CommitOffsets, CommitOffsetsInTransaction};
use crate::timers::{Slot, TimerKey};

impl Group for ClassicGroup {
    fn type_name(&self) -> &'static str {
        "classic"
    }

    fn protocol_type(&self) -> &str {
        self.protocol_type().unwrap_or_default()
    }

    fn state_name(&self) -> &'static str {
        self.state().name()
    }

    fn member_count(&self) -> usize {
        self.member_count()
    }

    fn is_empty(&self) -> bool {
        self.is_empty()
    }

    fn why(&self, _: &ClusterView, now: Now, last_commit: LastCommits<'_>) -> GroupWhy {
        self.why(now, last_commit)
    }

    fn loaded(&mut self, context: &mut EventContext<'_>) {
        self.loaded(context);
    }

    fn not_written(&mut self, context: &mut EventContext<'_>) {
        self.not_written(context);
    }

    fn alarm(&mut self, slot: Slot, key: &TimerKey, context: &mut EventContext<'_>) -> GroupAfterLeave {
        self.alarm(slot, key, context);
        GroupAfterLeave::Continues
    }

    fn end(&mut self, context: &mut EventContext<'_>) {
        self.end(context);
    }

    fn sync(&mut self, token: Token, request: &SyncGroup, context: &mut EventContext<'_>) {
        self.sync(token, request, context);
    }

    fn heartbeat(&mut self, request: &Heartbeat, context: &mut EventContext<'_>) -> Result<(), GroupError> {
        self.heartbeat(request, context)
    }

    fn leave(
        &mut self,
        request: LeaveGroup,
        context: &mut EventContext<'_>,
    ) -> Result<(Vec<MemberLeft>, GroupAfterLeave), GroupError> {
        Ok((self.leave(request, context), GroupAfterLeave::Continues))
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
        let instance_id = request.group_instance_id.as_deref();
        self.validate_commit(&request.member_id, instance_id, request.generation_or_member_epoch, context)
    }

    fn validate_commit_in_transaction(
        &self,
        request: &CommitOffsetsInTransaction,
        _: usize,
    ) -> Result<(), GroupError> {
        let (instance_id, generation) =
            (request.group_instance_id.as_deref(), request.generation_or_member_epoch);
        // Only this protocol treats every generation below 0 as none.
        if request.member_id.is_empty() && instance_id.is_none() && generation < 0 {
            return Ok(());
        }
        self.validate_commit_in_transaction(&request.member_id, instance_id, generation)
    }

    fn validate_offset_fetch(&self, _: Option<(&str, i32)>) -> Result<(), GroupError> {
        Ok(())
    }

    fn validate_offset_delete(&self) -> Result<(), GroupError> {
        self.validate_offset_delete()
    }

    fn is_subscribed_to(&self, topic: &str) -> bool {
        self.is_subscribed_to(topic)
    }

    fn offset_expiry(&self) -> OffsetExpiry {
        self.offset_expiry()
    }
}
