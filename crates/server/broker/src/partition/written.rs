//! When a record was written.

use io::FileRegion;
use record::{BatchHeader, HEADER_SIZE};

use super::Partition;

impl Partition {
    /// The base timestamp of the first batch in `region`. May wait for a disk.
    pub(crate) fn batch_time_ms(mut region: FileRegion) -> Option<i64> {
        region.length = region.length.min(HEADER_SIZE);
        Some(BatchHeader::parse(&region.read().ok()?).ok()?.base_timestamp)
    }
}
