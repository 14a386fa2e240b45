//! One partition of `__consumer_offsets`, as a state machine: requests and time in, records and replies out.

use std::sync::Arc;

use coordinator::{CoordinatorRecord, MalformedRecord, Now, Shard, Step, Token, Written};
use types::{LeaderEpoch, Offset, ProducerEpoch, ProducerId, TopicPartition};
use waits::LastCommit;

use crate::classic::GroupWhy;
use crate::cluster::{ClusterView, NoCluster};
use crate::consumer::ConsumerGroupDescription;
use crate::groups::{AnyGroup, GroupStep, Groups};
use crate::offsets::{DeletionBudget, Expired, Offsets};
use crate::records::RecordType;
use crate::share::{DescribeShareGroup, InitializedPartitions};
use crate::streams::DescribeStreamsGroup;
use crate::timers::{Alarm, TimerKey};
use crate::{
    DeleteGroup, DescribeConsumerGroup, DescribeGroup, GroupActivity, GroupError, GroupEvent, GroupReply,
    GroupRequest, GroupSettings, RebalanceGroup, list,
};

/// Maximum number of records that one step writes because of expired alarms, so that they fit into a batch even with
/// the longest group ids. The next step handles the remaining alarms.
const ALARM_RECORDS_MAX: usize = 16;
/// Milliseconds until the deletion of offsets is tried again after the append failed.
const TRY_AGAIN_MS: i64 = 1_000;

/// The groups and committed offsets of one partition of `__consumer_offsets`.
#[derive(Debug)]
pub struct GroupShard {
    groups: Groups,
    offsets: Offsets,
    /// For the next check of the retention, or earlier for offsets of deleted topics.
    retention_alarm: Alarm,
    /// The uptime of the next check of the retention. It deletes empty groups, so an earlier one would take the generation from a group
    /// whose members are about to return.
    retention_check_at_ms: i64,
}

impl GroupShard {
    /// An empty shard, in a cluster without topics.
    pub fn new(settings: GroupSettings) -> Self {
        Self::with_cluster(settings, ClusterView::new(Arc::new(NoCluster)))
    }

    /// An empty shard.
    pub fn with_cluster(settings: GroupSettings, cluster: ClusterView) -> Self {
        Self {
            groups: Groups::new(settings, cluster),
            offsets: Offsets::default(),
            retention_alarm: Alarm::default(),
            retention_check_at_ms: 0,
        }
    }

    /// The same shard, which counts events together with others.
    pub fn counting_in(mut self, activity: Arc<GroupActivity>) -> Self {
        self.groups.activity = activity;
        self
    }

    /// The groups, read-only.
    pub fn groups(&self) -> &Groups {
        &self.groups
    }

    /// The committed offsets, read-only.
    pub fn offsets(&self) -> &Offsets {
        &self.offsets
    }

    /// A consumer group, including changes that are not committed yet.
    pub fn describe_consumer(&self, group_id: &str) -> Option<ConsumerGroupDescription> {
        self.groups.consumer_describe(self.groups.get(group_id)).ok()
    }

    /// What a group is doing and waits for, including changes that are not committed yet.
    ///
    /// # Errors
    /// `GroupIdNotFound` if there is no group with this id.
    pub fn why(&self, group_id: &str, now: Now) -> Result<GroupWhy, GroupError> {
        let last_commit = |partition: &TopicPartition| {
            let committed = self.offsets.get(group_id, partition)?;
            let ago_ms = now.clock_ms.saturating_sub(committed.committed_at_ms).max(0);
            Some(LastCommit { offset: committed.offset, ago_ms })
        };
        let why = self
            .groups
            .group(group_id)
            .map(|group| group.why(self.groups.topics.cluster(), now, &last_commit));
        why.ok_or(GroupError::GroupIdNotFound)
    }

    fn set_retention_alarm(&mut self, in_ms: i64, now: Now) {
        let at_ms = now.uptime_ms.saturating_add(in_ms.max(1));
        self.groups.timers.set(&mut self.retention_alarm, at_ms, || TimerKey::OffsetRetention);
    }

    fn schedule_retention_check(&mut self, now: Now) {
        let interval_ms = self.groups.settings.offsets_retention_check_interval_ms;
        self.retention_check_at_ms = now.uptime_ms.saturating_add(interval_ms);
    }

    /// Deletes offsets of deleted topics; if the check of the retention is due, also expired offsets, and groups that are empty
    /// afterwards. What does not fit into this step is deleted in the next.
    fn expire(&mut self, now: Now, step: &mut GroupStep) {
        let is_done = self.expire_as_many_as_fit(now, step);
        self.set_retention_alarm(if is_done { self.retention_check_at_ms - now.uptime_ms } else { 0 }, now);
    }

    fn expire_as_many_as_fit(&mut self, now: Now, step: &mut GroupStep) -> bool {
        let mut budget = DeletionBudget::beside(step);
        if !self.offsets.delete_of_topics(&mut budget, step) {
            return false;
        }
        if now.uptime_ms < self.retention_check_at_ms {
            return true;
        }
        for group_id in self.groups.ids() {
            if !self.groups.group(&group_id).is_some_and(|group| group.has_offsets()) {
                continue;
            }
            let before = step.records.len();
            let expired = self.offsets.expire(&self.groups, &group_id, now, &mut budget, step);
            self.groups.activity.note(GroupEvent::OffsetExpiration, step.records.len() - before, now);
            match expired {
                Expired::All => self.groups.end_if_empty(&group_id, now, step),
                Expired::Some => {}
                Expired::NotYetAll => return false,
            }
        }
        self.offsets.expired();
        self.schedule_retention_check(now);
        true
    }

    fn delete(&mut self, group_id: &str, now: Now, step: &mut GroupStep) -> Result<(), GroupError> {
        self.groups.validate_delete(group_id)?;
        if let Some(AnyGroup::Share(group)) = self.groups.get(group_id)
            && group.has_state(self.groups.topics.cluster())
        {
            return Err(GroupError::HasShareState);
        }
        self.offsets.delete_all(group_id, step)?;
        self.groups.end_if_empty(group_id, now, step);
        Ok(())
    }
}

impl Shard for GroupShard {
    type Request = GroupRequest;
    type Reply = GroupReply;

    fn replay(&mut self, written: Written, record: &CoordinatorRecord) -> Result<(), MalformedRecord> {
        match RecordType::of(&record.key)? {
            RecordType::Offset => self.offsets.replay(&mut self.groups, written, record),
            _ => self.groups.replay(record),
        }
    }

    fn replay_end_of_transaction(&mut self, (producer, _): (ProducerId, ProducerEpoch), is_committed: bool) {
        self.offsets.end_transaction(producer, is_committed);
    }

    fn set_batch_bytes_max(&mut self, bytes_max: usize) {
        self.groups.batch_bytes_max = bytes_max;
    }

    fn loaded(&mut self, _: LeaderEpoch, now: Now) -> Step<GroupReply> {
        let mut step = Step::default();
        self.groups.loaded(now, &mut step);
        self.offsets.loaded();
        let has_strangers = self.offsets.find_deleted_topics(self.groups.topics.cluster());
        self.schedule_retention_check(now);
        self.set_retention_alarm(
            if has_strangers { 0 } else { self.retention_check_at_ms - now.uptime_ms },
            now,
        );
        step
    }

    fn epoch_raised(&mut self, _: LeaderEpoch) {}

    fn is_answer(reply: &GroupReply) -> bool {
        !reply.is_job()
    }

    fn handle(&mut self, token: Token, request: GroupRequest, now: Now) -> Step<GroupReply> {
        let mut step = Step::default();
        let reply = match request {
            // These may be parked, and complete parked requests of others.
            GroupRequest::Join(request) => {
                self.groups.join(token, &request, now, &mut step);
                return step;
            }
            GroupRequest::Sync(request) => {
                self.groups.sync(token, &request, now, &mut step);
                return step;
            }
            // These may be answered by a job.
            GroupRequest::ConsumerHeartbeat(request) => {
                self.groups.consumer_heartbeat(token, &request, now, &mut step);
                return step;
            }
            GroupRequest::Assigned(assigned) => {
                self.groups.assigned(token, *assigned, now, &mut step);
                return step;
            }
            GroupRequest::TopicsResolved(found) => {
                self.groups.topics_resolved(found, now, &mut step);
                GroupReply::TopicsResolved
            }
            GroupRequest::ClusterChanged { cluster, changed, has_new_topics } => {
                self.groups.cluster_changed(cluster, &changed, has_new_topics);
                GroupReply::ClusterChanged
            }
            GroupRequest::ConsumerDescribe(DescribeConsumerGroup(group_id)) => {
                GroupReply::ConsumerDescribe(self.groups.consumer_describe(self.groups.get(&group_id)))
            }
            GroupRequest::ShareHeartbeat(request) => {
                GroupReply::ShareHeartbeat(self.groups.share_heartbeat(request, now, &mut step))
            }
            GroupRequest::ShareDescribe(DescribeShareGroup(group_id)) => {
                GroupReply::ShareDescribe(self.groups.share_describe(self.groups.get(&group_id)))
            }
            GroupRequest::InitializedPartitions(InitializedPartitions(group_id)) => {
                GroupReply::InitializedPartitions(Groups::initialized_partitions(self.groups.get(&group_id)))
            }
            GroupRequest::AlterShareOffsets(request) => {
                GroupReply::AlterShareOffsets(self.groups.alter_share_offsets(request, now, &mut step))
            }
            GroupRequest::DeleteShareOffsets(request) => {
                GroupReply::DeleteShareOffsets(self.groups.delete_share_offsets(&request, now, &mut step))
            }
            GroupRequest::ShareStateChanged(changed) => {
                GroupReply::ShareStateChanged(self.groups.share_state_changed(&changed, now, &mut step))
            }
            GroupRequest::StreamsHeartbeat(request) => self
                .groups
                .streams_heartbeat(token, *request, now, &mut step)
                .unwrap_or_else(|refusal| GroupReply::StreamsHeartbeat(Err(refusal))),
            GroupRequest::TasksAssigned(assigned) => {
                GroupReply::StreamsHeartbeat(self.groups.tasks_assigned(*assigned, now, &mut step))
            }
            GroupRequest::StreamsDescribe(DescribeStreamsGroup(group_id)) => {
                GroupReply::StreamsDescribe(self.groups.streams_describe(self.groups.get(&group_id)))
            }
            GroupRequest::UpdateTopologyDescription(request) => GroupReply::UpdateTopologyDescription(
                self.groups.update_topology_description(&request, now, &mut step),
            ),
            GroupRequest::TopicsNotCreated(failed) => {
                self.groups.topics_not_created(failed);
                GroupReply::TopicsNotCreated(())
            }
            GroupRequest::Heartbeat(request) => {
                GroupReply::Heartbeat(self.groups.heartbeat(&request, now, &mut step))
            }
            GroupRequest::Leave(request) => GroupReply::Leave(self.groups.leave(request, now, &mut step)),
            GroupRequest::Describe(DescribeGroup(group_id)) => {
                GroupReply::Describe(Groups::describe(self.groups.get(&group_id)))
            }
            GroupRequest::List(filter) => GroupReply::List(list::list(self.groups.iter(), &filter)),
            GroupRequest::Delete(DeleteGroup(group_id)) => {
                GroupReply::Delete(self.delete(&group_id, now, &mut step))
            }
            GroupRequest::CommitOffsets(request) => {
                let committed = self.offsets.commit(&mut self.groups, request, now, &mut step);
                self.groups.activity.note(GroupEvent::OffsetCommit, step.records.len(), now);
                GroupReply::CommitOffsets(committed)
            }
            GroupRequest::CommitOffsetsInTransaction(request) => {
                let committed = self.offsets.commit_in_transaction(&mut self.groups, request, now, &mut step);
                self.groups.activity.note(GroupEvent::OffsetCommit, step.records.len(), now);
                GroupReply::CommitOffsetsInTransaction(committed)
            }
            GroupRequest::FetchOffsets(request) => {
                GroupReply::FetchOffsets(self.offsets.fetch(&self.groups, request))
            }
            GroupRequest::DeleteOffsets(request) => {
                let deleted = self.offsets.delete(&self.groups, request, &mut step);
                self.groups.activity.note(GroupEvent::OffsetDeletion, step.records.len(), now);
                GroupReply::DeleteOffsets(deleted)
            }
            GroupRequest::Rebalance(RebalanceGroup(group_id)) => {
                GroupReply::Rebalance(self.groups.rebalance(&group_id, now, &mut step))
            }
            GroupRequest::TopicsDeleted { topics } => {
                self.offsets.topics_deleted(topics);
                if !self.offsets.delete_of_topics(&mut DeletionBudget::beside(&step), &mut step) {
                    self.set_retention_alarm(0, now);
                }
                GroupReply::TopicsDeleted
            }
        };
        step.push_reply(token, reply);
        step
    }

    fn read_committed(&self, request: &GroupRequest, _: Now) -> Option<GroupReply> {
        match request {
            GroupRequest::FetchOffsets(request) if !request.require_stable => {
                Some(GroupReply::FetchOffsets(self.offsets.fetch_committed(&self.groups, request.clone())))
            }
            GroupRequest::Describe(DescribeGroup(group_id)) => {
                Some(GroupReply::Describe(Groups::describe(self.groups.get_committed(group_id).as_deref())))
            }
            GroupRequest::ConsumerDescribe(DescribeConsumerGroup(group_id)) => {
                let group = self.groups.get_committed(group_id);
                Some(GroupReply::ConsumerDescribe(self.groups.consumer_describe(group.as_deref())))
            }
            GroupRequest::ShareDescribe(DescribeShareGroup(group_id)) => Some(GroupReply::ShareDescribe(
                self.groups.share_describe(self.groups.get_committed(group_id).as_deref()),
            )),
            GroupRequest::StreamsDescribe(DescribeStreamsGroup(group_id)) => {
                Some(GroupReply::StreamsDescribe(
                    self.groups.streams_describe(self.groups.get_committed(group_id).as_deref()),
                ))
            }
            GroupRequest::List(filter) => {
                Some(GroupReply::List(list::list(self.groups.iter_committed(), filter)))
            }
            _ => None,
        }
    }

    /// A committed offset repeats what a consumer has done: who goes on from there misses nothing, even if the commit is lost.
    fn reads_loaded(request: &GroupRequest) -> bool {
        match request {
            GroupRequest::FetchOffsets(request) => !request.require_stable,
            GroupRequest::Describe(_)
            | GroupRequest::ConsumerDescribe(_)
            | GroupRequest::ShareDescribe(_)
            | GroupRequest::StreamsDescribe(_)
            | GroupRequest::List(_) => true,
            _ => false,
        }
    }

    fn appended(&mut self, end: Offset) {
        self.offsets.appended(end);
        self.groups.appended(end);
    }

    fn committed(&mut self, high_watermark: Offset) {
        self.offsets.committed_up_to(high_watermark);
        self.groups.committed_up_to(high_watermark);
    }

    fn undo(&mut self, records: &[CoordinatorRecord], now: Now) -> Step<GroupReply> {
        let mut step = Step::default();
        self.offsets.undo();
        self.groups.undo(records, now, &mut step);
        if records.iter().any(|record| record.value.is_none()) {
            // Offsets of deleted topics are found again then, and expired ones by the next check of the retention.
            self.set_retention_alarm(TRY_AGAIN_MS, now);
        }
        step
    }

    /// A member stays until its session ends, so its request stays parked. The reply is then dropped.
    fn forget(&mut self, _: Token) {}

    fn next_deadline_ms(&self) -> Option<i64> {
        self.groups.timers.next_deadline_ms()
    }

    fn handle_timeout(&mut self, now: Now) -> Step<GroupReply> {
        let mut step = Step::default();
        while step.records.len() < ALARM_RECORDS_MAX
            && let Some((slot, key)) = self.groups.timers.pop_due(now.uptime_ms)
        {
            if key != TimerKey::OffsetRetention {
                self.groups.alarm(slot, key, now, &mut step);
            } else if self.groups.timers.rings(&mut self.retention_alarm, slot, &key, now.uptime_ms) {
                // Tombstones may be spread over batches if their step has no other records.
                if step.records.is_empty() {
                    self.expire(now, &mut step);
                } else {
                    self.set_retention_alarm(0, now);
                }
                break;
            }
        }
        step
    }
}
