//! The bytes of keys with windows. All windows of a key go to the partition of that key.

use std::sync::Arc;
use std::time::Duration;

use super::key::{Session, WindowKey, Windowed};
use crate::codec::{Codec, CodecError, Data, Fields, Place, SharedCodec};
use crate::engine::millis;

/// The key followed by the start: Java's `TimeWindowedSerde`. The default has no size, and can therefore only write.
///
/// ```
/// # use topology::*;
/// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
/// app.stream::<i32, i32>("in").group_by_key().window(Tumbling::of(ms(10))).count("counts").to("out");
/// let mut driver = TestDriver::new(&app.build()?);
/// for (key, value, time) in [(7, 0, 12)] {
///     driver.send_at("in", key, value, time)?;
/// }
/// let out = Topic::with_codecs("out", WindowCodec::new(BigEndian, ms(10)), BigEndian);
/// assert_eq!(driver.read(out)?, [(Windowed::new(7, 10, 20), 1_i64)]);
/// # Ok::<(), BoxError>(())
/// ```
#[derive(Clone, Copy, Debug)]
pub struct WindowCodec<C>(C, Format);

impl<C> WindowCodec<C> {
    /// A codec for windows of this size (KIP-659). Unlimited windows have `Duration::MAX`.
    pub fn new(key: C, size: Duration) -> Self {
        Self(key, Format::Window(Some(millis(size))))
    }
}

impl<C: Default> Default for WindowCodec<C> {
    fn default() -> Self {
        Self(C::default(), Format::Window(None))
    }
}

impl<K: Data> Data for Windowed<K> {
    type Codec = WindowCodec<K::Codec>;
}

/// The key followed by the end and the start: Java's `SessionWindowedSerde`.
#[derive(Clone, Copy, Debug)]
pub struct SessionCodec<C>(C, Format);

impl<C> SessionCodec<C> {
    /// A codec for sessions whose keys have the codec `key`.
    pub fn new(key: C) -> Self {
        Self(key, Format::Session)
    }
}

impl<C: Default> Default for SessionCodec<C> {
    fn default() -> Self {
        Self::new(C::default())
    }
}

impl<K: Data> Data for Session<K> {
    type Codec = SessionCodec<K::Codec>;
}

/// The codec of operators, which work with both kinds of keys.
pub(super) struct Formatted<C>(pub C, pub Format);

/// What follows the key. The numbers are sizes in milliseconds.
#[derive(Clone, Copy, Debug)]
pub(super) enum Format {
    Window(Option<i64>),
    /// A sequence number follows the start.
    StoredWindow(i64),
    Session,
}

impl Format {
    fn append(self, (start, end): (i64, i64), out: &mut Vec<u8>) {
        if let Self::Session = self {
            out.extend(end.to_be_bytes());
        }
        out.extend(start.to_be_bytes());
        if let Self::StoredWindow(_) = self {
            out.extend(0_i32.to_be_bytes());
        }
    }

    fn split(self, bytes: &[u8]) -> Option<(&[u8], Fields<'_>)> {
        let length = match self {
            Self::Window(_) => 8,
            Self::StoredWindow(_) => 12,
            Self::Session => 16,
        };
        let (key, window) = bytes.split_at(bytes.len().checked_sub(length)?);
        Some((key, Fields(window)))
    }

    /// The key, the start and the end.
    fn parse(self, bytes: &[u8]) -> Result<(&[u8], i64, i64), CodecError> {
        let invalid = || CodecError::invalid("the key does not end with a valid window");
        let (key, mut fields) = self.split(bytes).ok_or_else(invalid)?;
        let first = fields.i64().ok_or_else(invalid)?;
        let (start, end) = match self {
            Self::Window(Some(size)) | Self::StoredWindow(size) => (first, first.saturating_add(size)),
            Self::Session => (fields.i64().ok_or_else(invalid)?, first),
            Self::Window(None) => {
                return Err(CodecError::invalid(
                    "the size of the windows is unknown; read the keys with WindowCodec::new",
                ));
            }
        };
        (0..=end).contains(&start).then_some((key, start, end)).ok_or_else(invalid)
    }
}

macro_rules! codec {
    ($codec:ident, $key:ty $(, $any:ident)?) => {
        impl<K: Clone + 'static, C: Codec<K> $(, $any: WindowKey<Key = K>)?> Codec<$key> for $codec<C> {
            fn encode(&self, key: &$key, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
                self.0.encode(key.inner(), out, place).map(|()| self.1.append(key.bounds(), out))
            }

            fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<$key, CodecError> {
                let (key, start, end) = self.1.parse(bytes)?;
                Ok(WindowKey::from_parts(self.0.decode(key, place)?, start, end))
            }

            fn is_null(&self, key: &$key) -> bool {
                self.0.is_null(key.inner())
            }

            fn partition_bytes<'a>(&self, key: &'a [u8]) -> &'a [u8] {
                self.1.split(key).map_or(key, |(inner, _)| inner)
            }
        }
    };
}

codec!(WindowCodec, Windowed<K>);
codec!(SessionCodec, Session<K>);
codec!(Formatted, W, W);

/// The end of the custom window with a start.
pub(crate) type End = Arc<dyn Fn(i64) -> i64 + Send + Sync>;

/// Gives decoded windows their own ends.
pub(super) struct Ended<W>(pub SharedCodec<W>, pub End);

impl<W: WindowKey> Codec<W> for Ended<W> {
    fn encode(&self, key: &W, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        self.0.encode(key, out, place)
    }

    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<W, CodecError> {
        let mut key = self.0.decode(bytes, place)?;
        let (start, _) = key.bounds();
        key.set_bounds(start, self.1(start));
        Ok(key)
    }

    fn is_null(&self, key: &W) -> bool {
        self.0.is_null(key)
    }

    fn partition_bytes<'a>(&self, key: &'a [u8]) -> &'a [u8] {
        self.0.partition_bytes(key)
    }
}
