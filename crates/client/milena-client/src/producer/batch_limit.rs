//! Decides when a batch is full. `batch.size` limits the size after compression, which is estimated from
//! earlier batches.

use record::HEADER_SIZE;

/// The estimate is increased by this factor, because single batches may compress worse than the average.
const MARGIN: f64 = 1.05;

/// The most that one batch can change the estimate. It rises faster than it falls, because a batch that is
/// too large has to be sent twice.
const RISE_MAX: f64 = 0.05;
const FALL_MAX: f64 = 0.005;

/// The compression ratio of the last batches of a partition: compressed bytes divided by uncompressed bytes.
#[derive(Clone, Copy, Debug)]
pub(super) struct CompressionRatio(f64);

impl Default for CompressionRatio {
    fn default() -> Self {
        Self(1.0)
    }
}

impl CompressionRatio {
    /// Updates the estimate with the sizes of a batch.
    pub(super) fn observe(&mut self, uncompressed: usize, compressed: usize) {
        let observed = compressed as f64 / uncompressed.max(1) as f64;
        self.0 = observed.clamp(self.0 - FALL_MAX, self.0 + RISE_MAX);
    }

    /// Resets the estimate after a batch that was too large.
    pub(super) fn reset(&mut self) {
        *self = Self::default();
    }
}

/// The size limits for a batch of a partition.
#[derive(Clone, Copy, Debug)]
pub(super) struct BatchLimit {
    /// `batch.size`.
    pub(super) bytes: usize,
    /// The limit in bytes before compression, after the broker has rejected larger batches.
    pub(super) uncompressed_bytes: usize,
    /// The estimated compression ratio; `None` without compression.
    pub(super) ratio: Option<CompressionRatio>,
}

impl BatchLimit {
    /// Whether a batch of `filled` bytes before compression has room for a record of `size` bytes. The record
    /// itself is counted without compression.
    pub(super) fn has_room(&self, filled: usize, size: usize) -> bool {
        let records = filled.saturating_sub(HEADER_SIZE);
        HEADER_SIZE + self.estimate(records) + size <= self.bytes && filled + size <= self.uncompressed_bytes
    }

    /// The estimated size of `records` bytes after compression.
    pub(super) fn estimate(&self, records: usize) -> usize {
        match self.ratio {
            Some(CompressionRatio(ratio)) => (records as f64 * ratio * MARGIN) as usize,
            None => records,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_batch_takes_more_records_the_better_they_compress() {
        let mut ratio = CompressionRatio::default();
        let records = |ratio: Option<CompressionRatio>| {
            let limit = BatchLimit { bytes: 16_384, uncompressed_bytes: usize::MAX, ratio };
            (0..).take_while(|count| limit.has_room(HEADER_SIZE + count * 100, 100)).count()
        };
        assert_eq!((records(None), records(Some(ratio))), (163, 155));
        for _ in 0..200 {
            ratio.observe(10_000, 1_000);
        }
        assert!((0.099..0.101).contains(&ratio.0), "{ratio:?}");
        assert_eq!(records(Some(ratio)), 1_546);
        ratio.observe(10_000, 10_000);
        assert!(records(Some(ratio)) < 1_100, "one batch that does not compress is a warning");
    }

    #[test]
    fn a_broker_that_refuses_large_batches_gets_smaller_ones() {
        let limit = BatchLimit { bytes: 16_384, uncompressed_bytes: 500, ratio: None };
        assert!(limit.has_room(400, 100) && !limit.has_room(401, 100));
    }
}
