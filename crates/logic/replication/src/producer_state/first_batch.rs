//! Keeps the first batch of a log from overtaking an earlier one of its producer (KAFKA-15591).
//!
//! An unknown producer may begin at any sequence. If its first batch was refused or lost while a partition got its leader, the second
//! one would be appended, and the first could never be. So an empty log has such a batch sent again: producers repeat their oldest
//! batch first. If the same batch comes back, there is no earlier one, as after a topic was deleted and created again.

use types::Offset;

use super::{ProducerBatch, ProducerState, ProducerStateError};

/// Further producers are not asked, so that the memory is limited.
const ASKED_MAX: usize = 64;

impl ProducerState {
    /// Checks a client's batch that [`ProducerState::prepare`] has accepted. Transactions are ordered by their verification.
    ///
    /// # Errors
    /// [`ProducerStateError::EarlierBatchExpected`], which the producer has to retry.
    pub fn check_first_batch(&mut self, batch: &ProducerBatch) -> Result<(), ProducerStateError> {
        let (producer, sequence) = ((batch.producer_id, batch.producer_epoch), batch.base_sequence);
        if batch.base_offset != Offset(0) || sequence <= 0 || batch.is_transactional {
            return Ok(());
        }
        let lowest = match self.asked_to_repeat.get(&producer) {
            Some(&lowest) if lowest == sequence => return Ok(()),
            Some(&lowest) => lowest.min(sequence),
            None if self.asked_to_repeat.len() == ASKED_MAX => return Ok(()),
            None => sequence,
        };
        self.asked_to_repeat.insert(producer, lowest);
        Err(ProducerStateError::EarlierBatchExpected { producer_id: batch.producer_id, sequence })
    }
}
