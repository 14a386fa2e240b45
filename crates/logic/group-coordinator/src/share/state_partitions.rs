//! Which partitions of a group have state in the share coordinator.
//!
//! A change has three steps: the group writes its intention, the caller calls the share coordinator, and the group writes the result.
//! So the log names every partition that may have state. While a caller is at work, heartbeats begin no initialization.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use types::{Offset, PartitionIndex, TopicIdPartition, Uuid};

use super::{Partitions, ShareGroup, StateChanged, StateInitialization, StatePartitions};
use crate::classic::EventContext;
use crate::cluster::{ClusterView, Topic};
use crate::records::ShareRecord;

impl StatePartitions {
    /// The partitions of these topics that are not initialized.
    pub(super) fn missing(&self, topics: &[Topic]) -> Partitions {
        topics.iter().flat_map(partitions_of).filter(|it| !self.initialized.contains(it)).collect()
    }

    /// A partition that was added to a topic which the group reads starts at its first record.
    pub(super) fn start_offsets(&self, missing: Partitions) -> BTreeMap<TopicIdPartition, Offset> {
        let read: BTreeSet<Uuid> = self.initialized.iter().map(|it| it.topic_id).collect();
        missing.into_iter().map(|it| (it, Offset(if read.contains(&it.topic_id) { 0 } else { -1 }))).collect()
    }

    /// The existing topics that may have state. That of a deleted topic is removed by the share coordinator itself.
    fn topics(&self, cluster: &ClusterView) -> Vec<Topic> {
        let partitions = self.initializing.iter().chain(&self.initialized);
        let ids: BTreeSet<Uuid> =
            partitions.map(|it| it.topic_id).chain(self.deleting.iter().copied()).collect();
        ids.into_iter().filter_map(|id| cluster.topic(&cluster.topic_name(id)?)).collect()
    }
}

impl ShareGroup {
    /// Whether the share coordinator may have state of the group.
    pub(crate) fn has_state(&self, cluster: &ClusterView) -> bool {
        !self.state.topics(cluster).is_empty()
    }

    pub(super) fn begin_initialization(
        &mut self,
        start_offsets: BTreeMap<TopicIdPartition, Offset>,
        context: &mut EventContext<'_>,
    ) -> StateInitialization {
        self.begin_change(context, |state| {
            for partition in start_offsets.keys() {
                state.initializing.insert(*partition);
                state.deleting.remove(&partition.topic_id);
            }
        });
        StateInitialization { state_epoch: self.epoch.epoch, start_offsets }
    }

    /// Returns the partitions whose state has to be deleted; `asked` is `None` for all topics.
    pub(super) fn begin_deletion(
        &mut self,
        asked: Option<&BTreeSet<Uuid>>,
        context: &mut EventContext<'_>,
    ) -> Partitions {
        let mut topics = self.state.topics(context.topics.cluster());
        topics.retain(|topic| asked.is_none_or(|asked| asked.contains(&topic.id)));
        self.begin_change(context, |state| {
            state.deleting.extend(topics.iter().map(|topic| topic.id));
            state.initializing.retain(|it| !state.deleting.contains(&it.topic_id));
            state.initialized.retain(|it| !state.deleting.contains(&it.topic_id));
        });
        topics.iter().flat_map(partitions_of).collect()
    }

    pub(super) fn end_change(&mut self, changed: &StateChanged, context: &mut EventContext<'_>) {
        self.changing_until_ms = 0;
        self.change(context, |state| {
            // Others have been deleted in the meantime.
            state.initialized.extend(changed.initialized.iter().filter(|it| state.initializing.remove(it)));
            state.deleting.retain(|topic| !changed.deleted.contains(topic));
        });
    }

    fn begin_change(&mut self, context: &mut EventContext<'_>, change: impl FnOnce(&mut StatePartitions)) {
        self.change(context, change);
        self.changing_until_ms = context.after_ms(context.share_settings(&self.id).initialize_retry_ms);
    }

    /// Writes the changed state, without the topics that no longer exist.
    fn change(&mut self, context: &mut EventContext<'_>, change: impl FnOnce(&mut StatePartitions)) {
        let mut state = (*self.state).clone();
        change(&mut state);
        state.names =
            state.topics(context.topics.cluster()).into_iter().map(|topic| (topic.id, topic.name)).collect();
        state.initializing.retain(|it| state.names.contains_key(&it.topic_id));
        state.initialized.retain(|it| state.names.contains_key(&it.topic_id));
        state.deleting.retain(|topic| state.names.contains_key(topic));
        if state != *self.state {
            self.write([ShareRecord::StatePartitions(Some(Arc::new(state)))], context);
        }
    }
}

fn partitions_of(topic: &Topic) -> impl Iterator<Item = TopicIdPartition> + use<> {
    let topic_id = topic.id;
    (0..topic.partitions).map(move |index| TopicIdPartition { topic_id, partition: PartitionIndex(index) })
}
