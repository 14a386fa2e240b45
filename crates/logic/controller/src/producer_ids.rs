//! Blocks of producer ids for brokers (KIP-730).

use metadata::{MetadataRecord, ProducerIdsImage};
use protocol::records::producer_ids_record::ProducerIdsRecord;
use types::{BrokerEpoch, NodeId, ProducerId};

use crate::{Controller, ControllerError, Decision, Random};

/// Ids in one block.
pub const BLOCK_SIZE: i32 = 1000;

/// The number of possible jumps. Ids stay exact in JSON (below 2^53) for about a thousand jumps.
const JUMP_CHOICES: u64 = 1 << 44;

/// Ids that belong to one broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProducerIdsBlock {
    /// The first.
    pub first: ProducerId,
    /// How many.
    pub count: i32,
}

impl Controller {
    /// Gives the next block to a broker.
    ///
    /// # Errors
    /// If the broker is not registered with this epoch, or the ids are exhausted.
    pub fn decide_allocate_producer_ids(
        &self,
        broker: NodeId,
        epoch: BrokerEpoch,
    ) -> Result<Decision<ProducerIdsBlock>, ControllerError> {
        self.check_broker_epoch(broker, epoch)?;
        let first = self.image().producer_ids.next().unwrap_or(ProducerId(0));
        let next = first.0.checked_add(BLOCK_SIZE.into()).ok_or(ControllerError::ProducerIdsExhausted)?;
        let record = ProducerIdsRecord {
            broker_id: broker.0,
            broker_epoch: epoch.0,
            next_producer_id: next,
            ..Default::default()
        };
        Ok(Decision::sequence(vec![record.into()], ProducerIdsBlock { first, count: BLOCK_SIZE }))
    }

    /// Moves the next producer id far above `used` and all ids of this cluster.
    ///
    /// A producer keeps its id when it follows its topics to this cluster. If a new producer got the same id, the records of one would be
    /// dropped as retries of the other. The distance is random, because the other cluster continues to allocate ids and jumps too, and
    /// because several clusters can be restored from one backup.
    pub(crate) fn jump_producer_ids(&self, used: i64, random: Random<'_>) -> MetadataRecord {
        let own = self.image().producer_ids.next().map_or(0, |id| id.0);
        let distance = ProducerIdsImage::JUMP_MIN + (random() % JUMP_CHOICES) as i64;
        let next_producer_id = used.min(i64::MAX / 2).max(own).saturating_add(distance);
        ProducerIdsRecord { broker_id: -1, broker_epoch: -1, next_producer_id, ..Default::default() }.into()
    }
}
