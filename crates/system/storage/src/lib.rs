//! A partition's log on disk: segments, indexes, checkpoints, recovery, retention.
//!
//! [`Log`] is one partition's log, Kafka's UnifiedLog; [`log_dirs`] and [`checkpoint`] manage the directories and
//! checkpoints. The files are identical to Apache Kafka's, byte for byte.
//!
//! *Invariants:* batches below a segment's size are whole and intact; readers have a consistent view and take no lock
//! of the writer; the recovery point moves only after the bytes below it are durable.

mod append;
mod batch_places;
pub mod checkpoint;
pub mod cleaner;
mod control;
mod epochs;
mod error;
mod expiration;
mod failed_syncs;
mod files;
mod flush;
mod future_log;
mod index;
mod intact;
mod io_mode;
mod journal;
mod limits;
mod log;
pub mod log_dirs;
#[cfg(test)]
mod log_test;
mod mirrored;
mod open;
mod open_files;
mod presence;
mod producer_snapshot;
mod read;
mod removal;
mod retention;
mod roll;
mod segment;
mod segment_file;
mod switch;
mod tier;
mod timestamps;
mod transactions;
mod truncate;
mod view;

pub use append::{AppendContext, AppendError, AppendInfo, CheckedBatch};
pub use batch_places::{BatchPlace, batch_places};
pub use error::LogError;
pub use expiration::Expiration;
pub use future_log::CopyProgress;
pub use index::AbortedTransaction;
pub use intact::{IntactBatches, IntactRead};
pub use io_mode::IoMode;
pub use journal::{FILE_NAMES as JOURNAL_FILES, Journal, Replayed, unguarded as unguarded_journal};
pub use log::{FlushedBytes, Log, LogSettings};
pub use open::{OpenOptions, RecoveryProgress};
pub use open_files::OpenFiles;
pub use producer_snapshot::decode as decode_producer_snapshot;
pub use read::{ReadError, ReadRequest, ReadSlice, ReadUpTo};
pub use replication::producer_state::{AppendOrigin, ProducerEntry, ProducerStateError, VerificationGuard};
pub use segment::AppendTarget;
pub use switch::Switch;
pub use tier::{
    ClosedSegment, Fills, ScratchUse, SegmentCopy, SegmentIndexes, SparseIndex, TailBuilder, TailSegment,
    TierStart, Unfilled, Window, WindowFile, copied, only_open_transactions,
};
pub use timestamps::{FoundOffset, OffsetQuery};
pub use view::LogOffsets;
