//! Which producer ids are assigned.

use protocol::records::producer_ids_record::ProducerIdsRecord;
use types::ProducerId;

use crate::MetadataRecord;

/// The producer ids that no broker owns yet.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ProducerIdsImage {
    next: Option<ProducerId>,
}

impl ProducerIdsImage {
    /// The smallest jump of the next id when the cluster takes over topics from another cluster.
    pub const JUMP_MIN: i64 = 1 << 32;

    /// Whether the ids have jumped since `id` was allocated. A producer of another cluster may then have that id.
    pub fn is_before_jump(self, id: ProducerId) -> bool {
        self.next.is_some_and(|next| next.0.saturating_sub(id.0) >= Self::JUMP_MIN)
    }

    /// The first id of the next block; `None` before the first block is assigned.
    pub fn next(self) -> Option<ProducerId> {
        self.next
    }

    pub(super) fn set(&mut self, record: &ProducerIdsRecord) {
        self.next = (record.next_producer_id >= 0).then_some(ProducerId(record.next_producer_id));
    }

    /// A snapshot does not contain the broker of the last block.
    pub(super) fn records(self) -> impl Iterator<Item = MetadataRecord> {
        let record = |next: ProducerId| ProducerIdsRecord {
            broker_id: -1,
            broker_epoch: -1,
            next_producer_id: next.0,
            ..Default::default()
        };
        self.next.into_iter().map(move |next| record(next).into())
    }
}
