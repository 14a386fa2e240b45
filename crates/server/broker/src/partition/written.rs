//! When a record was written.

use std::sync::Arc;

use io::FileRegion;
use record::{BatchHeader, HEADER_SIZE};
use storage::{IoMode, ReadRequest, ReadUpTo};
use types::Offset;

use super::Partition;
use crate::tiered_storage::TieredStorage;

impl Partition {
    /// When the first visible record at this offset or later was written, according to its batch: milliseconds since 1970.
    /// `None` if there is none, or the log does not say. May wait for a disk, but not for remote storage: the time of a record in `tier`
    /// may be an estimate.
    pub fn written_ms(self: &Arc<Self>, offset: Offset, tier: Option<&TieredStorage>) -> Option<i64> {
        let offsets = self.log().offsets();
        let from = offset.max(offsets.log_start);
        let written_ms = if from < offsets.local_start {
            tier?.written_ms(self, from)?
        } else if from >= offsets.high_watermark {
            return None;
        } else {
            // A pointer has the time of its batch.
            let request = ReadRequest {
                from,
                bytes_max: HEADER_SIZE,
                up_to: ReadUpTo::LogEnd,
                whole_first_batch: true,
            };
            Self::batch_time_ms(self.log().read_with(request, IoMode::Blocking).ok()?.region?)?
        };
        (written_ms >= 0).then_some(written_ms)
    }

    /// The base timestamp of the first batch in `region`. May wait for a disk.
    pub(crate) fn batch_time_ms(mut region: FileRegion) -> Option<i64> {
        region.length = region.length.min(HEADER_SIZE);
        Some(BatchHeader::parse(&region.read().ok()?).ok()?.base_timestamp)
    }
}
