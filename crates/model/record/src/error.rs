//! Why bytes are not valid batches or records. All errors mean corruption, never IO errors.

use std::io;

use thiserror::Error;

/// A batch whose frame or header cannot be trusted.
#[derive(Debug, Error, Clone, PartialEq, Eq)]
pub enum BatchError {
    /// Fewer bytes than the header needs; at the end of a buffer or file this is a partial batch.
    #[error("{have} bytes are too few for a batch header of {need}")]
    TooShort {
        /// Available bytes.
        have: usize,
        /// Required bytes.
        need: usize,
    },
    /// The length field is smaller than the minimum for this magic (or negative).
    #[error("declared batch length {declared} is below the least, {least}")]
    LengthTooSmall {
        /// The length field: bytes that follow it.
        declared: i32,
        /// The minimum of a batch.
        least: i32,
    },
    /// The buffer is not exactly one batch long.
    #[error("batch declares {declared} bytes, the buffer has {have}")]
    SizeMismatch {
        /// Whole size as declared.
        declared: usize,
        /// Available bytes.
        have: usize,
    },
    /// A magic other than 0, 1 and 2 (or other than the requested one).
    #[error("unknown magic {magic}")]
    UnknownMagic {
        /// The magic byte.
        magic: i8,
    },
    /// The checksum does not match the bytes.
    #[error("stored crc {stored:#010x} differs from the computed {computed:#010x}")]
    Crc {
        /// As stored.
        stored: u32,
        /// As computed.
        computed: u32,
    },
    /// An undefined codec id.
    #[error("unknown compression codec {id}")]
    UnknownCodec {
        /// The id, 5–7.
        id: u8,
    },
    /// The number of records is negative.
    #[error("negative record count {count}")]
    NegativeCount {
        /// As stored.
        count: i32,
    },
}

/// Why the records of a batch with a valid header cannot be read.
#[derive(Debug, Error)]
pub enum RecordError {
    /// The header has an undefined codec or a negative count.
    #[error(transparent)]
    Batch(#[from] BatchError),
    /// The compressed stream is broken, or refused (window too large, unsupported frame).
    #[error("records cannot be inflated")]
    Inflate(#[source] io::Error),
    /// The batch ends within a record.
    #[error("the batch ends within a record")]
    Truncated,
    /// A variable-length number does not end after its 5 or 10 bytes.
    #[error("a variable-length number does not end")]
    Varint,
    /// A record's length field differs from the size of its fields.
    #[error("record of declared length {declared} does not fit its fields")]
    LengthMismatch {
        /// The record's length field.
        declared: i32,
    },
    /// One record, or all records of a decompressed batch, are larger than the caller's limit.
    #[error("{size} bytes of records are over the limit of {limit}")]
    TooLarge {
        /// Bytes of the record, or of all up to it.
        size: usize,
        /// [`crate::Limits::record_bytes_max`] or [`crate::Limits::inflated_bytes_max`].
        limit: usize,
    },
    /// A record of a compressed batch is larger than its topic allows.
    #[error(
        "a record has {size} bytes when it is decompressed, and max.decompressed.message.bytes is {limit}"
    )]
    InvalidSize {
        /// Bytes of the record after its length field.
        size: usize,
        /// [`crate::Limits::valid_record_bytes_max`].
        limit: usize,
    },
    /// The number of headers is negative or larger than the remaining bytes.
    #[error("impossible number of record headers {count}")]
    HeaderCount {
        /// As stored.
        count: i32,
    },
    /// A header's key is null.
    #[error("negative length {size} of a header key")]
    HeaderKey {
        /// As stored.
        size: i32,
    },
    /// Bytes follow the last record.
    #[error("bytes follow the last record that the batch declares")]
    LeftOver,
    /// A compressed message of magic 0 or 1 has no value, no inner messages or inner messages that are themselves
    /// compressed, or its offset is below the inner ones.
    #[error("broken message set: {0}")]
    Legacy(&'static str),
}
