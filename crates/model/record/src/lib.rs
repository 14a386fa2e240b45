//! Kafka's record batches on the wire and on disk: parse, iterate, validate, build, compress.
//!
//! Bytes in, bytes out: no file, socket, clock or randomness. Entry points:
//!
//! | to | use |
//! |---|---|
//! | scan a segment by headers | [`AnyHeader::parse`], [`BatchHeader::parse`] |
//! | iterate over the batches of a buffer | [`Batches`] |
//! | read one batch | [`AnyBatch`], [`RecordBatch`], [`LegacyBatch`] |
//! | iterate over its records | [`RecordBatch::records`], [`RecordBatch::summaries`], [`RecordBatch::owned_records`] |
//! | replace one by its place in an object store | [`Pointer`] |
//! | write one | [`BatchBuilder`], [`control_batch`] |
//! | validate a producer's batch before its append | [`validate::single_batch`], [`validate::validate`] |
//!
//! *Invariant:* no input causes a panic, and its memory is limited by its own length, the codec's window and the
//! caller's [`Limits`], even if its decompressed size is much larger.

mod attributes;
mod batch;
mod batches;
mod builder;
pub mod checksum;
pub mod compression;
pub mod control_batch;
mod error;
mod legacy;
mod pointer;
mod record;
mod records;
pub mod validate;
mod varint;

pub use attributes::Attributes;
pub use batch::{BatchHeader, HEADER_SIZE, RecordBatch};
pub use batches::{AnyBatch, AnyHeader, AnyRecords, Batches, PREFIX_SIZE};
pub use builder::{BatchBuilder, BatchOptions, BuildError};
pub use compression::{Codec, Compression};
pub use control_batch::{ControlRecordType, EndTxnMarker};
pub use error::{BatchError, RecordError};
pub use legacy::{LegacyBatch, LegacyHeader, LegacyRecords};
pub use pointer::{ObjectId, Pointer};
pub use record::{Header, HeaderRef, Headers, Record, RecordSummary, RecordView};
pub use records::{Limits, OwnedRecords, Records, RecordsPosition, Summaries};
pub use types::TimestampType;
