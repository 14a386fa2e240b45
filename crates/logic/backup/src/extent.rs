//! Which offsets and leader epochs the source of a partition had.

use std::ops::Range;

use protocol::private_messages::catalog::{CatalogPartition, CatalogTopic};
use protocol::private_messages::tail_index::TailPiece;
use types::{LeaderEpoch, Offset};

/// What a restore adds to the highest leader epoch of a topic. The source may have had later leaders than the store shows, and clients
/// ignore metadata with an older epoch than they know.
pub const EPOCH_LEAP: i32 = 10_000;

/// An epoch above those of the source, and below those of the restored topic. It lies in the middle of the leap, because the catalog may
/// be older or newer than the records that were restored.
pub fn dividing_epoch(source: &CatalogTopic) -> LeaderEpoch {
    let highest = source.partitions.iter().map(|it| it.leader_epoch).fold(0, i32::max);
    LeaderEpoch(highest.saturating_add(EPOCH_LEAP / 2))
}

/// The offsets that the source is known to have had. `tier_start` and `tier_end` are the bounds of the log by its newest segment.
pub fn source_offsets(
    known: &CatalogPartition,
    pieces: &[&TailPiece],
    tier_start: Option<Offset>,
    tier_end: Option<Offset>,
) -> Range<i64> {
    // Each of these was the log start at some time, so records below it were deleted on purpose.
    let starts = pieces.iter().map(|it| it.log_start).chain(tier_start.map(|it| it.0));
    let start = starts.fold(known.start_offset.max(0), i64::max);
    let ends = pieces.iter().map(|it| it.end_offset).chain(tier_end.map(|it| it.0));
    start..ends.fold(known.end_offset.max(start), i64::max)
}
