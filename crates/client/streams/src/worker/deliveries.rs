//! The results of the records since the last commit. It keeps one entry for each batch, not for each record.

use std::collections::VecDeque;
use std::task::Waker;

use client::ClientError;
use client::producer::{Delivery, RecordMetadata};
use types::PartitionIndex;

use super::bell::at_once;
use crate::rules::bounded::PartitionOffsets;

#[derive(Default)]
pub(super) struct Deliveries {
    /// For each topic: the last record without a partition, and then the last record of each partition.
    last: Vec<Vec<Option<Delivery>>>,
    /// A record of each batch whose result was not yet looked at.
    unchecked: VecDeque<Delivery>,
}

impl Deliveries {
    /// `topic` is a small number that stands for the topic.
    pub fn add(&mut self, topic: usize, partition: Option<PartitionIndex>, delivery: Delivery) {
        let last = slot(slot(&mut self.last, topic), partition.map_or(0, |index| index.0 as usize + 1));
        if !last.as_ref().is_some_and(|last| last.shares_batch_with(&delivery)) {
            self.unchecked.push_back(delivery.clone());
        }
        *last = Some(delivery);
    }

    /// Fails if one of the oldest batches is known to have failed.
    pub fn check(&mut self) -> Result<(), ClientError> {
        while let Some(oldest) = self.unchecked.front().filter(|oldest| oldest.is_done())
            && let Some(result) = at_once(oldest.clone().wait_for_batch(), Waker::noop())
        {
            result?;
            self.unchecked.pop_front();
        }
        Ok(())
    }

    /// Waits for all records.
    pub async fn acknowledged(&mut self) -> Result<(), ClientError> {
        while let Some(delivery) = self.unchecked.pop_front() {
            delivery.wait_for_batch().await?;
        }
        Ok(())
    }

    /// The offset after the last record of each partition, where it is known.
    pub async fn ends(self) -> Result<PartitionOffsets, ClientError> {
        let mut ends = PartitionOffsets::new();
        for delivery in self.last.into_iter().flatten().flatten() {
            let RecordMetadata { partition, offset } = delivery.wait().await?;
            ends.extend(offset.map(|offset| (partition, offset.plus(1))));
        }
        Ok(ends)
    }
}

/// An item of a list that grows on demand.
pub(super) fn slot<T: Default>(list: &mut Vec<T>, index: usize) -> &mut T {
    if list.len() <= index {
        list.resize_with(index + 1, T::default);
    }
    &mut list[index]
}
