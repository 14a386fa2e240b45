//! Where the batches of a read are, for readers that send only some of them.

use std::ops::Range;
use std::path::Path;

use ::io::FileRegion;
use types::{Offset, ProducerId};

use crate::segment::scan::{HeaderScan, LOOKUP_BYTES, Located, ScannedFile};
use crate::{IoMode, LogError};

/// One batch in a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BatchPlace {
    /// The offsets that it spans.
    pub offsets: Range<i64>,
    /// Its bytes in the file.
    pub bytes: Range<u64>,
    /// Its producer, if it has records of a transaction.
    pub transaction: Option<ProducerId>,
    /// Whether it has no records for applications: it is a control batch, or compaction has left only its header.
    pub is_empty: bool,
}

/// The whole batches in the result of a read from the offset `from`, until they span at least `offsets_min` offsets from there on.
///
/// # Errors
/// If the file cannot be read; [`LogError::NotInMemory`] with [`IoMode::NonBlocking`], if the data is not in memory.
pub fn batch_places(
    region: &FileRegion,
    from: Offset,
    offsets_min: i64,
    io_mode: IoMode,
) -> Result<Vec<BatchPlace>, LogError> {
    let (file, end) =
        (ScannedFile::Other(&region.file, Path::new("a segment")), region.position + region.length as u64);
    let mut scan = HeaderScan::new(file, region.position, end, LOOKUP_BYTES).with(io_mode);
    let (mut places, mut next, mut spanned) = (Vec::new(), from.0, 0_i64);
    while spanned < offsets_min
        && let Some(Located { header, position }) = scan.next()?
    {
        // The header of an older format has only the last offset.
        let offsets = if header.magic < 2 { next } else { header.base_offset.0 }..header.next_offset().0;
        spanned = spanned.saturating_add(offsets.end - offsets.start.max(next));
        next = offsets.end;
        let transaction =
            (header.is_transactional() && !header.is_control()).then_some(ProducerId(header.producer_id));
        places.push(BatchPlace {
            offsets,
            bytes: position..position + header.size,
            transaction,
            is_empty: header.is_control() || header.record_count == 0,
        });
    }
    Ok(places)
}
