//! The common interface of all messages and records.

use std::fmt::Debug;

use crate::{DecodeError, EncodeError, Reader, Writer};

/// A top-level struct of the protocol; for code that treats many of them alike.
pub trait Message: Sized + Clone + Debug + Default + PartialEq {
    /// Kafka's name, such as `ProduceRequest`.
    const NAME: &'static str;
    /// Oldest version.
    const MIN_VERSION: i16;
    /// Newest version.
    const MAX_VERSION: i16;
    /// First version with compact lengths and tagged fields, if any has them.
    const FLEXIBLE_SINCE: Option<i16>;

    /// Decodes one; afterwards the reader is after it.
    ///
    /// # Errors
    /// If the version is not supported, or the bytes are not an encoding at this version.
    fn decode(reader: &mut Reader, version: i16) -> Result<Self, DecodeError>;

    /// Encodes one.
    ///
    /// # Errors
    /// If the version is not supported or lacks a field that is set.
    fn encode(&self, writer: &mut Writer, version: i16) -> Result<(), EncodeError>;
}

/// A request.
pub trait Request: Message + Send + Sync {
    /// Its response.
    type Response: Message + Send + 'static;
    /// Kafka's name of the API, such as `Produce`.
    const API: &'static str;
    /// The API's number in request headers.
    const API_KEY: i16;
}
