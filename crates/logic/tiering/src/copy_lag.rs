//! When a closed segment is copied to remote storage (KIP-1241).

use config::Extent;

/// Whether a segment is due whose newest record is `age_ms` old, and after which the log has `newer_bytes`. Either bound of `lag` is
/// enough. A timestamp in the future does not delay the copy.
pub fn is_copy_due(lag: Extent, age_ms: i64, newer_bytes: u64) -> bool {
    let by_age = lag.ms >= 0 && !(0..lag.ms).contains(&age_ms);
    by_age || u64::try_from(lag.bytes).is_ok_and(|bytes| newer_bytes >= bytes)
}
