//! Limits for the decompressed size of a batch.
//!
//! `max.message.bytes` limits the compressed size. A kilobyte can become a gigabyte: readers that hold whole records in
//! memory need their own limit, which appended batches must obey.

use config::TopicConfig;
use record::Limits;

/// The maximum total size of the records of an appended batch: that of the largest possible uncompressed batch.
const INFLATED_BYTES_MAX: usize = i32::MAX as usize;

/// The limits for reading the log. A record that is allowed uncompressed is never too large.
pub(crate) fn of_stored(config: &TopicConfig) -> Limits {
    let limits = Limits::default();
    let batch_bytes_max = usize::try_from(config.max_message_bytes).unwrap_or(0);
    Limits { record_bytes_max: limits.record_bytes_max.max(batch_bytes_max), ..limits }
}

/// The limits for appends. Only these obey `max.decompressed.message.bytes`: what is stored stays readable if it is lowered.
pub(crate) fn of_appended(config: &TopicConfig) -> Limits {
    let valid_record_bytes_max = usize::try_from(config.max_decompressed_message_bytes).unwrap_or(0);
    Limits { valid_record_bytes_max, inflated_bytes_max: INFLATED_BYTES_MAX, ..of_stored(config) }
}
