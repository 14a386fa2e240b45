//! The implementation of the trait `Group`, which lets a coordinator shard treat streams groups the same way as other kinds of groups.

use std::collections::{BTreeMap, BTreeSet};

use coordinator::Now;
use types::TopicName;

use super::{Role, StreamsGroup, Task};
use crate::GroupError;
use crate::classic::{EventContext, GroupWhy};
use crate::cluster::ClusterView;
use crate::consumer::GroupAfterLeave;
use crate::group::{Group, LastCommits};
use crate::offsets::{CommitOffset, CommitOffsets, CommitOffsetsInTransaction};
use crate::records::StreamsRecord;
use crate::timers::{Slot, TimerKey};

impl Group for StreamsGroup {
    fn type_name(&self) -> &'static str {
        "streams"
    }

    fn state_name(&self) -> &'static str {
        if self.is_empty() {
            "Empty"
        } else if self.topology_epoch() != Some(self.epoch.validated_topology_epoch) {
            "NotReady"
        } else if self.epoch.epoch > self.target_epoch.epoch {
            "Assigning"
        } else if self.members.keys().all(|id| self.assignment_of(id).has_reached(self.target_epoch.epoch)) {
            "Stable"
        } else {
            "Reconciling"
        }
    }

    fn member_count(&self) -> usize {
        self.members.len()
    }

    fn why(&self, cluster: &ClusterView, now: Now, last_commit: LastCommits<'_>) -> GroupWhy {
        self.explain(cluster, now, last_commit)
    }

    fn loaded(&mut self, context: &mut EventContext<'_>) {
        // A member gets the list of endpoints only if its version of the list differs from `endpoints_epoch`. Members may still have a
        // version from the previous coordinator, and if that number were reused here, they would keep an outdated list. The numbering
        // therefore starts from the wall clock, which makes a collision unlikely.
        self.endpoints_epoch = context.now.clock_ms.rem_euclid(1 << 30) as i32;
        self.restore_alarms(context);
    }

    fn not_written(&mut self, context: &mut EventContext<'_>) {
        self.layout = None;
        self.assigning = None;
        self.restore_alarms(context);
    }

    fn alarm(&mut self, slot: Slot, key: &TimerKey, context: &mut EventContext<'_>) -> GroupAfterLeave {
        if let TimerKey::Session(_, id) | TimerKey::Rebalance(_, id) = key
            && let Some(session) = self.sessions.get_mut(id)
        {
            let alarm = if matches!(key, TimerKey::Session(..)) {
                &mut session.silence
            } else {
                &mut session.rebalance
            };
            if context.timers.rings(alarm, slot, key, context.now.uptime_ms) {
                self.fence(id, context);
            }
        }
        GroupAfterLeave::Continues
    }

    fn topics_changed(&mut self, changed: &BTreeSet<TopicName>) {
        if self.topology.iter().flat_map(|it| it.required_topics()).any(|topic| changed.contains(topic)) {
            self.layout = None;
        }
    }

    fn end(&mut self, context: &mut EventContext<'_>) {
        let tombstones =
            [StreamsRecord::TargetEpoch(None), StreamsRecord::Group(None), StreamsRecord::Topology(None)];
        context.step.records.extend(tombstones.map(|record| record.encode(&self.id)));
    }

    fn has_offsets(&self) -> bool {
        true
    }

    fn validate_commit(
        &mut self,
        request: &CommitOffsets,
        context: &mut EventContext<'_>,
    ) -> Result<(), GroupError> {
        if !request.knows_member_epochs && self.members.contains_key(&*request.member_id) {
            return Err(GroupError::UnsupportedVersion);
        }
        let metadata_max = context.settings.offset_metadata_bytes_max;
        self.validate_offsets(
            &request.member_id,
            request.generation_or_member_epoch,
            &request.offsets,
            metadata_max,
        )
    }

    fn validate_commit_in_transaction(
        &self,
        request: &CommitOffsetsInTransaction,
        metadata_max: usize,
    ) -> Result<(), GroupError> {
        if request.is_anonymous() {
            return Ok(());
        }
        self.validate_offsets(
            &request.member_id,
            request.generation_or_member_epoch,
            &request.offsets,
            metadata_max,
        )
    }

    fn validate_offset_fetch(&self, member: Option<(&str, i32)>) -> Result<(), GroupError> {
        let Some((id, epoch)) = member else { return Ok(()) };
        self.members.get(id).ok_or(GroupError::UnknownMemberId)?;
        if epoch == self.assignment_of(id).epoch { Ok(()) } else { Err(GroupError::StaleMemberEpoch) }
    }

    fn validate_offset_delete(&self) -> Result<(), GroupError> {
        Ok(())
    }

    fn is_subscribed_to(&self, topic: &str) -> bool {
        let mut inputs = self.topology.iter().flat_map(|it| &it.subtopologies).flat_map(|it| it.inputs());
        !self.is_empty() && inputs.any(|input| **input == *topic)
    }
}

impl StreamsGroup {
    /// Checks the member epoch of an offset commit. A commit with an outdated epoch is still accepted (KIP-1251) if both conditions hold
    /// for each of its partitions:
    ///
    /// - The partition belongs to an active task that the member still holds.
    /// - The member has received that task in the commit's epoch or earlier.
    fn validate_offsets(
        &self,
        id: &str,
        epoch: i32,
        offsets: &[CommitOffset],
        metadata_max: usize,
    ) -> Result<(), GroupError> {
        if epoch < 0 && self.is_empty() {
            return Ok(());
        }
        self.members.get(id).ok_or(GroupError::UnknownMemberId)?;
        let current = self.assignment_of(id);
        if epoch == current.epoch {
            return Ok(());
        }
        let parts = self.topology.iter().flat_map(|it| &it.subtopologies);
        let readers: BTreeMap<_, _> = parts.flat_map(|it| it.inputs().map(|topic| (topic, &it.id))).collect();
        let since = |offset: &CommitOffset| {
            let subtopology = (*readers.get(&offset.partition.topic)?).clone();
            let active = (Role::Active, Task { subtopology, partition: offset.partition.partition.0 });
            current.assigned.get(&active).or_else(|| current.revoking.get(&active))
        };
        let mut asked = offsets.iter().filter(|offset| !offset.is_too_long(metadata_max));
        if epoch < current.epoch && asked.all(|offset| since(offset).is_some_and(|since| epoch >= *since)) {
            Ok(())
        } else {
            Err(GroupError::StaleMemberEpoch)
        }
    }
}
