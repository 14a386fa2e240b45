//! The kinds of windows that applications choose from.

use std::time::Duration;

use super::shape::{Division, Kind, Shape};
use crate::engine::millis;
use crate::windowed_store::{Session, WindowKey, Windowed};

/// A kind of windows for keys of the type `K`. Durations are rounded down to milliseconds. Only this crate implements it.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a kind of windows",
    note = "use `Tumbling::of`, `Hopping::of`, `Sliding::of`, `Sessions::with_gap`, `Unlimited::starting_at` or `CustomWindows::of`"
)]
pub trait Windows<K> {
    /// The keys of the results.
    type Key: WindowKey<Key = K>;

    #[doc(hidden)]
    fn division(&self) -> Division;
}

/// Windows that follow each other. They start at the multiples of their size, and exclude their ends.
///
/// ```
/// # use topology::*;
/// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
/// let windows = Tumbling::of(ms(10)).grace(ms(5)).emit_on_close();
/// let counts = app.stream::<i32, i32>("in").group_by_key().window(windows).count("counts");
/// counts.to_stream().select_key(|window, _| window.start).to("out");
/// let mut driver = TestDriver::new(&app.build()?);
/// for (key, value, time) in [(7, 0, 1), (7, 0, 14), (7, 0, 9), (7, 0, 15)] {
///     driver.send_at("in", key, value, time)?;
/// }
/// assert_eq!(driver.read::<i64, i64>("out")?, [(0, 2)]);
/// # Ok::<(), BoxError>(())
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Tumbling(Shape);

impl Tumbling {
    /// Windows of at least 1 ms.
    pub fn of(size: Duration) -> Self {
        Self(Hopping::of(size, size).0)
    }
}

/// Windows that overlap. They start at the multiples of an interval, and exclude their ends.
///
/// ```
/// # use topology::*;
/// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
/// let counts = app.stream::<i32, i32>("in").group_by_key().window(Hopping::of(ms(10), ms(5))).count("counts");
/// counts.to_stream().select_key(|window, _| window.start).to("out");
/// let mut driver = TestDriver::new(&app.build()?);
/// for (key, value, time) in [(7, 0, 6), (7, 0, 11)] {
///     driver.send_at("in", key, value, time)?;
/// }
/// assert_eq!(driver.read::<i64, i64>("out")?, [(0, 1), (5, 1), (5, 2), (10, 1)]);
/// # Ok::<(), BoxError>(())
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Hopping(Shape);

impl Hopping {
    /// A window starts after each `advance`, which is between 1 ms and `size`.
    pub fn of(size: Duration, advance: Duration) -> Self {
        Self(Shape::new(Kind::Hopping { size: millis(size), advance: millis(advance) }))
    }
}

/// A window ends at each record, and another starts 1 ms after it unless that would be empty (KIP-450). They include their
/// ends. Records with null values are dropped.
///
/// ```
/// # use topology::*;
/// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
/// let counts = app.stream::<i32, i32>("in").group_by_key().window(Sliding::of(ms(10))).count("counts");
/// counts.to_stream().select_key(|window, _| window.end).to("out");
/// let mut driver = TestDriver::new(&app.build()?);
/// for (key, value, time) in [(7, 0, 20), (7, 0, 24)] {
///     driver.send_at("in", key, value, time)?;
/// }
/// assert_eq!(driver.read::<i64, i64>("out")?, [(20, 1), (31, 1), (24, 2)]);
/// # Ok::<(), BoxError>(())
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Sliding(Shape);

impl Sliding {
    /// Windows whose records are at most `size` apart, which is at least 1 ms.
    pub fn of(size: Duration) -> Self {
        Self(Shape::new(Kind::Sliding { size: millis(size) }))
    }
}

/// Periods of activity of each key (KIP-94). A session that grows or merges is deleted and replaced. The time of a result is
/// the end of its session.
///
/// ```
/// # use topology::*;
/// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
/// app.stream::<i32, i32>("in").group_by_key().window(Sessions::with_gap(ms(10))).count("visits").to("out");
/// let mut driver = TestDriver::new(&app.build()?);
/// for (key, value, time) in [(7, 0, 1), (7, 0, 11)] {
///     driver.send_at("in", key, value, time)?;
/// }
/// let (short, long) = (Session::new(7, 1, 1), Session::new(7, 1, 11));
/// assert_eq!(driver.read::<Session<i32>, Option<i64>>("out")?, [(short, Some(1)), (short, None), (long, Some(2))]);
/// # Ok::<(), BoxError>(())
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Sessions(Shape);

impl Sessions {
    /// Records that are at most `gap` apart are in one session. The gap is at least 1 ms.
    pub fn with_gap(gap: Duration) -> Self {
        Self(Shape::new(Kind::Sessions { gap: millis(gap) }))
    }
}

/// One window that never closes.
///
/// ```
/// # use topology::*;
/// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
/// app.stream::<i32, i32>("in").group_by_key().window(Unlimited::starting_at(10)).count("counts").to("out");
/// let mut driver = TestDriver::new(&app.build()?);
/// for (key, value, time) in [(7, 0, 9), (7, 0, 10)] {
///     driver.send_at("in", key, value, time)?;
/// }
/// let out = Topic::with_codecs("out", WindowCodec::new(BigEndian, ms(u64::MAX)), BigEndian);
/// assert_eq!(driver.read(out)?, [(Windowed::new(7, 10, i64::MAX), 1_i64)]);
/// # Ok::<(), BoxError>(())
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Unlimited(Shape);

impl Unlimited {
    /// The window starts at this time, in milliseconds since 1970. Earlier records count as late.
    pub fn starting_at(start_ms: i64) -> Self {
        Self(Shape::new(Kind::Unlimited { start: start_ms }))
    }
}

macro_rules! keys {
    ($key:ident: $($windows:ty),*) => {
        $(impl<K: Clone + 'static> Windows<K> for $windows {
            type Key = $key<K>;

            fn division(&self) -> Division {
                Division { shape: self.0, rules: None }
            }
        })*
    };
}

keys!(Windowed: Tumbling, Hopping, Sliding, Unlimited);
keys!(Session: Sessions);

macro_rules! options {
    ($($windows:ty),*) => {
        $(impl $windows {
            /// Keeps each window open this much longer, for records that arrive out of order (KIP-633), and drops later ones.
            /// Without this call or `split_late`, a record for a closed window is a processing error.
            #[must_use]
            pub fn grace(self, grace: Duration) -> Self {
                Self(Shape { grace: millis(grace), drops_late: true, ..self.0 })
            }

            /// Keeps results for queries this long after the start of a window or the end of a session. The default and
            /// minimum is the grace period plus the size, twice the size of sliding windows, or the gap of sessions.
            #[must_use]
            pub fn retention(self, retention: Duration) -> Self {
                Self(Shape { retention: Some(millis(retention)), ..self.0 })
            }

            /// Emits only the final result of each window, when that closes (KIP-825). Unlike
            /// [`suppress`](crate::Table::suppress), it needs no second store, and lookups see open windows.
            #[must_use]
            pub fn emit_on_close(self) -> Self {
                Self(Shape { emits_on_close: true, ..self.0 })
            }
        })*
    };
}

options!(Tumbling, Hopping, Sliding, Sessions);
