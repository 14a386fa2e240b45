//! Batches that were sent and are not acknowledged yet.

use std::collections::VecDeque;

use client::producer::Delivery;

/// How many of the newest batches are searched for the batch of a record: records may go to several partitions in turn, each with
/// an open batch.
const OPEN_BATCHES_MAX: usize = 64;

/// The batches in the order of their first records, each with a note of the verb.
pub struct UnderWay<T> {
    batches: VecDeque<(T, Delivery)>,
}

impl<T> Default for UnderWay<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T> UnderWay<T> {
    /// Without batches.
    pub const fn new() -> Self {
        Self { batches: VecDeque::new() }
    }

    /// The note for the batch of a record, if it is open.
    pub fn batch_of(&mut self, delivery: &Delivery) -> Option<&mut T> {
        let mut recent = self.batches.iter_mut().rev().take(OPEN_BATCHES_MAX);
        recent.find(|(_, batch)| batch.shares_batch_with(delivery)).map(|(memory, _)| memory)
    }

    /// Adds a batch after its first record was sent.
    pub fn push(&mut self, memory: T, delivery: Delivery) {
        self.batches.push_back((memory, delivery));
    }

    /// Takes the oldest batch out if its result is known.
    pub fn pop_done(&mut self) -> Option<(T, Delivery)> {
        self.batches.pop_front_if(|(_, delivery)| delivery.is_done())
    }

    /// All remaining batches, the oldest first.
    pub fn into_rest(self) -> impl Iterator<Item = (T, Delivery)> {
        self.batches.into_iter()
    }
}
