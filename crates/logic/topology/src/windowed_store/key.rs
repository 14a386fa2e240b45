//! Keys with windows. Sessions have their own type, because their bytes differ.

use std::fmt;

/// The key of a windowed aggregate: [`Windowed`] or [`Session`]. Only this crate implements it.
#[diagnostic::on_unimplemented(
    message = "keys of the type `{Self}` have no window",
    note = "an aggregate after `.window(..)` has keys of the type `Windowed<K>` or `Session<K>`"
)]
pub trait WindowKey: Clone + 'static {
    /// The key without its window.
    type Key: Clone + 'static;

    #[doc(hidden)]
    fn from_parts(key: Self::Key, start: i64, end: i64) -> Self;
    #[doc(hidden)]
    fn inner(&self) -> &Self::Key;
    #[doc(hidden)]
    fn bounds(&self) -> (i64, i64);
    #[doc(hidden)]
    fn set_bounds(&mut self, start: i64, end: i64);
}

/// A key in a tumbling, hopping, sliding or unlimited window. It is shown as in Java: `[key@start/end]`.
///
/// Its bytes lack the end, so a topic with such keys is read with [`WindowCodec::new`](crate::WindowCodec::new).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub struct Windowed<K> {
    /// The key of the records.
    pub key: K,
    /// The first time in the window, in milliseconds since 1970.
    pub start: i64,
    /// The start plus the size. Only a sliding window includes this time.
    pub end: i64,
}

/// A key in a session (KIP-94). It is shown as in Java: `[key@start/end]`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub struct Session<K> {
    /// The key of the records.
    pub key: K,
    /// The time of the first record, in milliseconds since 1970.
    pub start: i64,
    /// The time of the last record.
    pub end: i64,
}

macro_rules! window_key {
    ($name:ident) => {
        impl<K> $name<K> {
            /// A key with times in milliseconds since 1970.
            pub fn new(key: K, start: i64, end: i64) -> Self {
                Self { key, start, end }
            }
        }

        impl<K: Clone + 'static> WindowKey for $name<K> {
            type Key = K;

            fn from_parts(key: K, start: i64, end: i64) -> Self {
                Self { key, start, end }
            }

            fn inner(&self) -> &K {
                &self.key
            }

            fn bounds(&self) -> (i64, i64) {
                (self.start, self.end)
            }

            fn set_bounds(&mut self, start: i64, end: i64) {
                (self.start, self.end) = (start, end);
            }
        }

        impl<K: fmt::Display> fmt::Display for $name<K> {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, "[{}@{}/{}]", self.key, self.start, self.end)
            }
        }
    };
}

window_key!(Windowed);
window_key!(Session);
