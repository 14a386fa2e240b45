//! What a member says about records, until it is sent.

use std::collections::BTreeMap;

use types::TopicIdPartition;

/// What the application says about a record.
///
/// Example: [`share_consumer`](crate::share_consumer).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum AcknowledgeType {
    /// It is processed, and is not delivered again.
    Accept = 1,
    /// It is to be delivered again, until `share.delivery.count.limit` is reached.
    Release = 2,
    /// It cannot be processed. It becomes a dead letter if the group has a topic for them (KIP-1191).
    Reject = 3,
    /// It takes longer: its lock begins again, and it still has to be acknowledged (KIP-1222).
    Renew = 4,
}

/// The type for offsets without records.
pub(super) const GAP: i8 = 0;

/// The acknowledgements for one broker: of each partition, the last offset and the type of each range, by its first offset.
#[derive(Debug, Default)]
pub(crate) struct Acknowledgements(pub(super) BTreeMap<TopicIdPartition, BTreeMap<i64, (i64, i8)>>);

impl Acknowledgements {
    /// A later acknowledgement of a record replaces a renewal.
    pub(super) fn add(&mut self, partition: TopicIdPartition, first: i64, last: i64, kind: i8) {
        self.0.entry(partition).or_default().insert(first, (last, kind));
    }

    pub(super) fn renews(&self) -> bool {
        self.0.values().flat_map(BTreeMap::values).any(|(_, kind)| *kind == AcknowledgeType::Renew as i8)
    }

    /// First offset, last offset and type of each run of equal types.
    pub(super) fn runs(&self, partition: &TopicIdPartition) -> Vec<(i64, i64, i8)> {
        let mut runs: Vec<(i64, i64, i8)> = Vec::new();
        for (&first, &(last, kind)) in self.0.get(partition).into_iter().flatten() {
            match runs.last_mut() {
                Some(run) if run.1.saturating_add(1) == first && run.2 == kind => run.1 = last,
                _ => runs.push((first, last, kind)),
            }
        }
        runs
    }
}
