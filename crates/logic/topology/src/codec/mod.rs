//! How keys and values become bytes.

mod data;
mod erased;
mod fields;
mod formats;

use std::any::type_name;
use std::sync::Arc;

pub use data::{Data, Item};
pub(crate) use data::{default_codec, non_null};
pub(crate) use erased::{AnyCodec, Formats};
pub(crate) use fields::{Fields, put_sized};
pub use formats::{BigEndian, Json, Nullable, Raw, Text, Void};

use crate::error::BoxError;
use crate::record::Headers;

/// A format of keys or values: Java's `Serde`. Equal keys must have equal bytes.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a codec for `{T}`",
    note = "`Json` needs `#[derive(Serialize, Deserialize)]`, and an `Option` needs `Nullable(codec)`"
)]
pub trait Codec<T>: Send + Sync + 'static {
    /// Appends the bytes of a value that is not null.
    fn encode(&self, value: &T, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError>;

    /// Reads a value that is not null.
    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<T, CodecError>;

    /// The value that stands for null. Without one, null is a decoding error.
    fn null(&self) -> Option<T> {
        None
    }

    /// Whether the value is written as null.
    fn is_null(&self, _value: &T) -> bool {
        false
    }

    /// The part of an encoded key whose hash chooses the partition.
    fn partition_bytes<'a>(&self, key: &'a [u8]) -> &'a [u8] {
        key
    }
}

/// A codec that operators share.
pub(crate) type SharedCodec<T> = Arc<dyn Codec<T>>;

impl<T: 'static> Codec<T> for Arc<dyn Codec<T>> {
    fn encode(&self, value: &T, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        (**self).encode(value, out, place)
    }

    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<T, CodecError> {
        (**self).decode(bytes, place)
    }

    fn null(&self) -> Option<T> {
        (**self).null()
    }

    fn is_null(&self, value: &T) -> bool {
        (**self).is_null(value)
    }

    fn partition_bytes<'a>(&self, key: &'a [u8]) -> &'a [u8] {
        (**self).partition_bytes(key)
    }
}

impl<T: 'static> dyn Codec<T> {
    /// Decodes bytes that may be null.
    pub(crate) fn read(&self, bytes: Option<&[u8]>, place: &Place<'_>) -> Result<T, CodecError> {
        match bytes {
            Some(bytes) => self.decode(bytes, place),
            None => self.null().ok_or_else(|| unexpected_null(place.part, type_name::<T>())),
        }
    }

    /// Replaces the content of `out` with the bytes of a value. Returns `false` for null.
    pub(crate) fn write(
        &self,
        value: &T,
        out: &mut Vec<u8>,
        place: &mut Place<'_>,
    ) -> Result<bool, CodecError> {
        out.clear();
        if self.is_null(value) { Ok(false) } else { self.encode(value, out, place).map(|()| true) }
    }

    /// The bytes of a value, or `None` for null.
    pub(crate) fn to_vec(&self, value: &T, place: &mut Place<'_>) -> Result<Option<Vec<u8>>, CodecError> {
        let mut bytes = Vec::new();
        Ok(self.write(value, &mut bytes, place)?.then_some(bytes))
    }
}

fn unexpected_null(part: Part, name: &str) -> CodecError {
    let part = part.name();
    CodecError::invalid(format!("the {part} is null; read it as Option<{name}>"))
}

/// The codec of an internal topic or a store.
pub(crate) enum Choice<T> {
    /// The default of the type. The codec with which the data was read takes precedence.
    Default(SharedCodec<T>),
    Explicit(SharedCodec<T>),
}

impl<T> Choice<T> {
    pub(crate) fn resolve(self, inherited: Option<SharedCodec<T>>) -> SharedCodec<T> {
        match self {
            Self::Default(codec) => inherited.unwrap_or(codec),
            Self::Explicit(codec) => codec,
        }
    }
}

/// The key or the value of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// The key.
    Key,
    /// The value.
    Value,
}

impl Part {
    pub(crate) fn name(self) -> &'static str {
        if self == Self::Key { "key" } else { "value" }
    }
}

/// Where the bytes of a codec come from or go to.
#[derive(Debug)]
#[non_exhaustive]
pub struct Place<'a> {
    /// The topic. For a store, it is the changelog.
    pub topic: &'a str,
    /// In a store with `source_as_changelog`, the topic for which a codec may register a schema: `topic` belongs to its producers, so
    /// this is the name that a changelog of the store would have.
    pub own_topic: Option<&'a str>,
    /// The part of the record.
    pub part: Part,
    /// The headers of the record, which an encoder may change. Stores keep no headers.
    pub headers: &'a mut Headers,
    /// Whether the bytes are only compared, by `check_port`. The codec must then change nothing, such as a registry.
    pub is_trial: bool,
}

impl<'a> Place<'a> {
    /// A place in a record of `topic`.
    pub fn new(topic: &'a str, part: Part, headers: &'a mut Headers) -> Self {
        Self { topic, own_topic: None, part, headers, is_trial: false }
    }
}

/// Why a codec has no result.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum CodecError {
    /// The bytes or the value do not fit the format.
    #[error(transparent)]
    Invalid(BoxError),
    /// The codec has asked for something, such as a schema, and has not changed the headers. A task calls it again, and
    /// shows the text in its metrics. A query fails.
    #[error("the codec is still waiting: {0}")]
    Wait(String),
    /// The codec cannot work, and the record is not at fault. The task stops, whatever the policies are.
    #[error(transparent)]
    Fatal(BoxError),
}

impl CodecError {
    /// [`Self::Invalid`] from an error or a text.
    pub fn invalid(cause: impl Into<BoxError>) -> Self {
        Self::Invalid(cause.into())
    }
}
