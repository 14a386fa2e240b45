//! Keeps the ledger from growing for ever. The leader of a partition of `__remote_log_metadata` writes the events of all listed segments
//! again, and then deletes the records before them.
//!
//! A reader that has all records ignores the repeated events. A new reader ignores changes of segments that it does not know yet. Both get the
//! same ledger, provided that no other event comes between the state that is restated and its restatement.

use types::{NodeId, Offset, PartitionIndex, TopicIdPartition, Uuid};

use crate::ledger::Ledger;
use crate::records::{Change, Event, Remark};
use crate::segment::SegmentState::{CopyFinished, DeleteFinished, DeleteStarted};
use crate::segment::{RemoteSegment, SegmentId};

/// A restatement has two or three records for a segment, so it removes at least half of the records.
const RECORDS_PER_SEGMENT_MAX: usize = 6;
const RECORDS_MIN: usize = 256;

impl Ledger {
    /// The segments to restate, if a ledger of so many records is worth it. Finished copies keep their order.
    pub fn to_restate(&self, records: usize) -> Option<Vec<(TopicIdPartition, Uuid)>> {
        let listed = || {
            self.tiers().flat_map(|(id, tier)| {
                let entries = tier.entries().map(move |entry| (entry.finished, id, entry.segment.id.id));
                entries.chain(tier.abandoned().map(move |segment| (None, id, segment.id.id)))
            })
        };
        if records < RECORDS_MIN + RECORDS_PER_SEGMENT_MAX * listed().count() {
            return None;
        }
        let mut segments: Vec<_> = listed().collect();
        segments.sort_unstable();
        Some(segments.into_iter().map(|(_, partition, id)| (partition, id)).collect())
    }

    /// The events that give a new reader the current state of a segment; none if the segment is no longer listed.
    pub fn restatement(&self, (partition, id): (TopicIdPartition, Uuid)) -> Vec<Event> {
        let tier = self.tier(&partition);
        let (segment, states, custom_metadata, at_ms) = if let Some(entry) = tier.entry(id) {
            let states = [
                entry.finished.map(|_| CopyFinished),
                Some(entry.state).filter(|state| *state == DeleteStarted),
            ];
            (&entry.segment, states, entry.custom_metadata.clone(), entry.segment.started_ms)
        } else if let Some((segment, at_ms)) = tier.abandoned.iter().find(|(segment, _)| segment.id.id == id)
        {
            (segment, [Some(DeleteStarted), Some(DeleteFinished)], None, *at_ms)
        } else {
            return Vec::new();
        };
        let change = |state| {
            let (id, custom_metadata) = (segment.id.clone(), custom_metadata.clone());
            Event::Changed(Change { id, state, custom_metadata, broker: segment.broker, at_ms, remark: None })
        };
        [Event::Started(RemoteSegment::clone(segment))]
            .into_iter()
            .chain(states.into_iter().flatten().map(change))
            .collect()
    }
}

impl Event {
    /// Ends a restatement that began at `offset`. The event names a partition that does not exist, so Apache Kafka skips it.
    pub fn complete_from(offset: Offset, broker: NodeId, at_ms: i64) -> Self {
        Self::about_no_segment(Uuid::ZERO, Some(Remark::CompleteFrom(offset)), broker, at_ms)
    }

    /// A *stamp*: a random id by which a cluster proves that it owns its objects. Apache Kafka and earlier releases skip the event.
    pub fn stamp(id: Uuid, broker: NodeId, at_ms: i64) -> Self {
        Self::about_no_segment(id, None, broker, at_ms)
    }

    /// The id of a stamp; `None` for other events.
    pub fn as_stamp(&self) -> Option<Uuid> {
        Some(self.id().id).filter(|id| !id.is_zero() && self.id().partition.topic_id.is_zero())
    }

    fn about_no_segment(id: Uuid, remark: Option<Remark>, broker: NodeId, at_ms: i64) -> Self {
        let partition = TopicIdPartition { topic_id: Uuid::ZERO, partition: PartitionIndex(0) };
        let id = SegmentId { topic: types::REMOTE_LOG_METADATA_TOPIC.into(), partition, id };
        Self::Changed(Change { id, state: DeleteFinished, custom_metadata: None, broker, at_ms, remark })
    }
}
