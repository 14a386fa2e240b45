//! How long `suppress` holds updates back, and how many.

use std::time::Duration;

use crate::engine::millis;
use crate::windowed_store::WindowKey;

/// When [`Table::suppress`](crate::Table::suppress) emits: Java's `Suppressed`.
///
/// The buffer is a store, so it needs no limit to protect the memory. A task whose buffer exceeds a limit stops, unless it
/// [emits early](Self::emit_early_when_full).
#[derive(Clone, Debug)]
#[must_use]
pub struct Until<K> {
    pub(super) release: Release<K>,
    pub(super) limit: Size,
    pub(super) emits_early: bool,
}

#[derive(Clone, Debug)]
pub(super) enum Release<K> {
    WindowCloses { end: fn(&K) -> i64 },
    TimeLimit { wait_ms: i64 },
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Size {
    pub records: usize,
    pub bytes: usize,
}

impl Size {
    pub const UNLIMITED: Self = Self { records: usize::MAX, bytes: usize::MAX };
}

impl<K> Until<K> {
    /// Emits only the final result of each window, and no tombstones. The table must come from windowed aggregates.
    pub fn window_closes() -> Self
    where
        K: WindowKey,
    {
        Self::new(Release::WindowCloses { end: |key| key.bounds().1 })
    }

    /// Emits the latest value of a key when the time is `wait` after the first of its updates that is held back.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// app.table::<i32, i32>("rows", "in").suppress("calm", Until::time_limit(ms(10))).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 1, 0), (7, 2, 9), (8, 3, 10)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(7, 2)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn time_limit(wait: Duration) -> Self {
        Self::new(Release::TimeLimit { wait_ms: millis(wait) })
    }

    /// Limits the number of keys in the buffer of each task.
    pub fn records_max(mut self, records: usize) -> Self {
        self.limit.records = records;
        self
    }

    /// Limits the bytes in the buffer of each task. As in Java, old values, headers and the names of topics count.
    pub fn bytes_max(mut self, bytes: usize) -> Self {
        self.limit.bytes = bytes;
        self
    }

    /// Emits the oldest keys while the buffer exceeds a limit. It is a mistake without a limit, and for final results.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let until = Until::time_limit(ms(10)).records_max(1).emit_early_when_full();
    /// app.table::<i32, i32>("rows", "in").suppress("calm", until).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 1, 0), (8, 2, 1)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(7, 1)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn emit_early_when_full(self) -> Self {
        Self { emits_early: true, ..self }
    }

    fn new(release: Release<K>) -> Self {
        Self { release, limit: Size::UNLIMITED, emits_early: false }
    }
}
