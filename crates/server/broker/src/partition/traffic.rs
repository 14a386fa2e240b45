//! What clients and replicas have sent to a partition and read from it, as numbers that only metrics read. They are counted as Kafka
//! counts them in its BrokerTopicMetrics.
//!
//! Each partition has its own counters: requests for different partitions do not compete for them.

use std::ops::AddAssign;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use ::record::validate::ValidateError;
use storage::{AppendError, ReadError};

use super::read::FetchResult;
use super::{Appended, PartitionAppendError, PartitionReadError};

/// The counters of a partition since its log was opened.
#[derive(Debug, Default)]
pub struct Traffic {
    messages_in: AtomicU64,
    bytes_in: AtomicU64,
    bytes_out: AtomicU64,
    bytes_rejected: AtomicU64,
    produces: AtomicU64,
    failed_produces: AtomicU64,
    fetches: AtomicU64,
    failed_fetches: AtomicU64,
    /// Records that this follower has to copy: not a counter.
    follower_lag: AtomicU64,
    replication_bytes_in: AtomicU64,
    replication_bytes_out: AtomicU64,
}

/// The values of [`Traffic`], or the sum of several.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TrafficCounts {
    /// Records appended.
    pub messages_in: u64,
    /// Bytes appended, as they were sent.
    pub bytes_in: u64,
    /// Bytes sent to consumers.
    pub bytes_out: u64,
    /// Bytes of batches that were too large.
    pub bytes_rejected: u64,
    /// Batches that were to be appended.
    pub produces: u64,
    /// Those that were refused for a reason that clients do not cause in normal operation.
    pub failed_produces: u64,
    /// Reads for Fetch requests. A request that had to wait reads twice.
    pub fetches: u64,
    /// Reads that failed because of the log or its disk.
    pub failed_fetches: u64,
    /// Bytes copied from the leader.
    pub replication_bytes_in: u64,
    /// Bytes sent to followers.
    pub replication_bytes_out: u64,
}

impl Traffic {
    /// The current values.
    pub fn counts(&self) -> TrafficCounts {
        TrafficCounts {
            messages_in: self.messages_in.load(Relaxed),
            bytes_in: self.bytes_in.load(Relaxed),
            bytes_out: self.bytes_out.load(Relaxed),
            bytes_rejected: self.bytes_rejected.load(Relaxed),
            produces: self.produces.load(Relaxed),
            failed_produces: self.failed_produces.load(Relaxed),
            fetches: self.fetches.load(Relaxed),
            failed_fetches: self.failed_fetches.load(Relaxed),
            replication_bytes_in: self.replication_bytes_in.load(Relaxed),
            replication_bytes_out: self.replication_bytes_out.load(Relaxed),
        }
    }

    /// A batch of so many bytes was appended, or refused.
    pub(crate) fn note_append(&self, bytes: usize, outcome: &Result<Appended, PartitionAppendError>) {
        self.produces.fetch_add(1, Relaxed);
        match outcome {
            Ok(Appended { info, .. }) => {
                let messages = info.last_offset.0 - info.first_offset.0 + 1;
                self.messages_in.fetch_add(u64::try_from(messages).unwrap_or(0), Relaxed);
                self.bytes_in.fetch_add(bytes as u64, Relaxed);
            }
            Err(error) => {
                if is_too_large(error) {
                    self.bytes_rejected.fetch_add(bytes as u64, Relaxed);
                }
                if !is_expected(error) {
                    self.failed_produces.fetch_add(1, Relaxed);
                }
            }
        }
    }

    pub(crate) fn note_fetch(&self, result: &FetchResult) {
        self.fetches.fetch_add(1, Relaxed);
        if matches!(result, Err(PartitionReadError::Read(ReadError::Log(_)))) {
            self.failed_fetches.fetch_add(1, Relaxed);
        }
    }

    /// Records that this replica has to copy from its leader, according to the last response.
    pub fn follower_lag(&self) -> u64 {
        self.follower_lag.load(Relaxed)
    }

    /// Records were sent, to a consumer or to a follower.
    pub(crate) fn note_sent(&self, bytes: usize, is_to_follower: bool) {
        let counter = if is_to_follower { &self.replication_bytes_out } else { &self.bytes_out };
        counter.fetch_add(bytes as u64, Relaxed);
    }

    /// A follower has copied so many bytes. The leader has so many records more.
    pub(crate) fn note_copied(&self, bytes: usize, missing: u64) {
        self.replication_bytes_in.fetch_add(bytes as u64, Relaxed);
        self.follower_lag.store(missing, Relaxed);
    }
}

impl AddAssign for TrafficCounts {
    fn add_assign(&mut self, other: Self) {
        self.messages_in += other.messages_in;
        self.bytes_in += other.bytes_in;
        self.bytes_out += other.bytes_out;
        self.bytes_rejected += other.bytes_rejected;
        self.produces += other.produces;
        self.failed_produces += other.failed_produces;
        self.fetches += other.fetches;
        self.failed_fetches += other.failed_fetches;
        self.replication_bytes_in += other.replication_bytes_in;
        self.replication_bytes_out += other.replication_bytes_out;
    }
}

fn is_too_large(error: &PartitionAppendError) -> bool {
    matches!(error, PartitionAppendError::Append(AppendError::Invalid(ValidateError::TooLarge { .. })))
}

/// Refusals that do not count as failures of the broker in Kafka either: another leader, a batch that is too large or
/// corrupt, a disk that has failed.
fn is_expected(error: &PartitionAppendError) -> bool {
    match error {
        PartitionAppendError::Leadership(_)
        | PartitionAppendError::Flush(_)
        | PartitionAppendError::ReadOnly => true,
        PartitionAppendError::NotEnoughReplicas { .. }
        | PartitionAppendError::NoRoomForFallback
        | PartitionAppendError::Replaced(_)
        | PartitionAppendError::OwnerUnknown
        | PartitionAppendError::Schema(_) => false,
        PartitionAppendError::Append(error) => matches!(
            error,
            AppendError::Invalid(ValidateError::TooLarge { .. } | ValidateError::Corrupt(_))
                | AppendError::SegmentTooSmall { .. }
                | AppendError::Log(_)
                | AppendError::PointerRefused
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_refusals_that_should_not_happen_are_failures() {
        let traffic = Traffic::default();
        let too_large = ValidateError::TooLarge { size: 100, limit: 10 };
        traffic.note_append(100, &Err(AppendError::from(too_large).into()));
        traffic.note_append(5, &Err(PartitionAppendError::NotEnoughReplicas { in_sync: 1, needed: 2 }));
        let expected =
            TrafficCounts { produces: 2, failed_produces: 1, bytes_rejected: 100, ..Default::default() };
        assert_eq!(traffic.counts(), expected);
    }
}
