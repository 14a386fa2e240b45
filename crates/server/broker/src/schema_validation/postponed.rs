//! The batches that idempotent producers have to send again, because their ids could not be looked up.
//!
//! A log accepts any sequence number from a producer that it does not know yet. So without this list, a producer's second batch would
//! overtake the first one if only the second one has known ids.

use std::collections::BTreeMap;
use std::time::Duration;

use record::BatchHeader;
use tokio::time::Instant;
use types::{ProducerEpoch, ProducerId, TopicIdPartition};

/// Beyond this number, the batch of the oldest producer is forgotten.
const BATCHES_MAX: usize = 10_000;
/// How long a batch is expected. Its producer may have sent it to another leader.
const EXPECTED_FOR: Duration = Duration::from_secs(30);

/// For each producer and partition, the first sequence number of the batch, and until when the batch is expected.
#[derive(Debug, Default)]
pub(super) struct Postponed(BTreeMap<(ProducerId, ProducerEpoch, TopicIdPartition), (i32, Instant)>);

impl Postponed {
    pub(super) fn insert(&mut self, partition: TopicIdPartition, batch: &BatchHeader, now: Instant) {
        if self.0.len() == BATCHES_MAX {
            self.0.pop_first();
        }
        let key = (batch.producer_id, batch.producer_epoch, partition);
        self.0.insert(key, (batch.base_sequence.0, now + EXPECTED_FOR));
    }

    /// Notes the arrival of a batch, and returns whether an earlier batch has to come first.
    pub(super) fn arrive(
        &mut self,
        partition: TopicIdPartition,
        batch: &BatchHeader,
        now: &dyn Fn() -> Instant,
    ) -> bool {
        let key = (batch.producer_id, batch.producer_epoch, partition);
        let Some(&(sequence, until)) = self.0.get(&key) else { return false };
        let overtakes = batch.base_sequence.0 > sequence && now() < until;
        if !overtakes {
            self.0.remove(&key);
        }
        overtakes
    }
}
