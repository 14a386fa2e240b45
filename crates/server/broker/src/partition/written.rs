//! When a record was written.

use record::{BatchHeader, HEADER_SIZE};
use storage::{IoMode, ReadRequest, ReadUpTo};
use types::Offset;

use super::Partition;

impl Partition {
    /// When the first visible record at this offset or later was written, according to its batch: milliseconds since 1970.
    /// `None` if there is none, or the log does not say. May wait for a disk.
    pub fn written_ms(&self, offset: Offset) -> Option<i64> {
        let log = self.log();
        let request = ReadRequest {
            // What was deleted cannot be read any more, and what is in remote storage is older.
            from: offset.max(log.offsets().local_start),
            bytes_max: HEADER_SIZE,
            up_to: ReadUpTo::HighWatermark,
            whole_first_batch: true,
        };
        let mut region = log.read_with(request, IoMode::Blocking).ok()?.region?;
        region.length = region.length.min(HEADER_SIZE);
        let written_ms = BatchHeader::parse(&region.read().ok()?).ok()?.base_timestamp;
        (written_ms >= 0).then_some(written_ms)
    }
}
