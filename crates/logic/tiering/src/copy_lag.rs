//! When a closed segment is copied to remote storage (KIP-1241).

use config::Extent;

/// Whether a closed segment is due for its copy. `age_ms` is the age of the segment's newest record, and `newer_bytes` is the size of the
/// log after the segment. Reaching either bound of `lag` is enough. A timestamp in the future counts as old enough.
pub fn is_copy_due(lag: Extent, age_ms: i64, newer_bytes: u64) -> bool {
    let by_age = lag.ms >= 0 && !(0..lag.ms).contains(&age_ms);
    by_age || u64::try_from(lag.bytes).is_ok_and(|bytes| newer_bytes >= bytes)
}
