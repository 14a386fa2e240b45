//! Counts the records of a poll.

use std::ops::ControlFlow;

use client::ClientError;
use client::consumer::PartitionRecords;
use client::share_consumer::ShareRecord;

/// How much was read.
#[derive(Clone, Copy, Debug, Default)]
pub struct Amount {
    /// The number of records.
    pub records: u64,
    /// The bytes of their keys and values.
    pub bytes: u64,
}

impl Amount {
    fn add(&mut self, key: Option<&[u8]>, value: Option<&[u8]>) {
        self.records += 1;
        self.bytes += (key.map_or(0, <[u8]>::len) + value.map_or(0, <[u8]>::len)) as u64;
    }
}

/// Counts the first `records_max` records of a consumer's poll; `records_max` is at least 1.
///
/// # Errors
/// If a batch is damaged.
pub fn count(polled: &PartitionRecords, records_max: u64) -> Result<Amount, ClientError> {
    let mut amount = Amount::default();
    let visited = polled.for_each(|record| {
        amount.add(record.key, record.value);
        if amount.records < records_max { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    visited.map(|_| amount)
}

/// Counts the records of a share consumer's poll.
#[inline(never)]
pub fn count_shared(polled: &[ShareRecord]) -> Amount {
    let mut amount = Amount::default();
    polled.iter().for_each(|record| amount.add(record.key.as_deref(), record.value.as_deref()));
    amount
}
