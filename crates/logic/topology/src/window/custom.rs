//! Windows that the application defines.

use std::sync::Arc;
use std::time::Duration;

use super::kinds::Windows;
use super::shape::{Division, Kind, Rules, Shape, Starts};
use super::totals::Arrival;
use crate::codec::Item;
use crate::engine::{Context, millis};
use crate::error::{Flow, Stage};
use crate::windowed_store::{WindowKey, Windowed};

/// Windows that follow from the time of a record alone, such as days in a time zone: a subclass of Java's `Windows`.
///
/// They exclude their ends. [`suppress`](crate::Table::suppress) gives their final results. Times are milliseconds since 1970.
///
/// ```
/// # use topology::*;
/// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
/// // A shift of 6 ms and a shift of 4 ms take turns.
/// let shifts = CustomWindows::of(ms(6), |time| [time / 10 * 10 + if time % 10 < 6 { 0 } else { 6 }])
///     .ending_at(|start| start + if start % 10 == 0 { 6 } else { 4 })
///     .grace(ms(0));
/// let counts = app.stream::<i32, i32>("in").group_by_key().window(shifts).count("counts");
/// counts.suppress("final", Until::window_closes()).to_stream().select_key(|window, _| window.end).to("out");
/// let mut driver = TestDriver::new(&app.build()?);
/// for time in [1, 7, 9, 10, 9] {
///     driver.send_at("in", 7, 0, time)?;
/// }
/// assert_eq!(driver.read::<i64, i64>("out")?, [(6, 1), (10, 2)]);
/// # Ok::<(), BoxError>(())
/// ```
#[derive(Clone)]
#[must_use]
pub struct CustomWindows {
    shape: Shape,
    rules: Rules,
}

impl CustomWindows {
    /// Windows of at least 1 ms. `starts` returns the start of each window of a time, each once.
    ///
    /// Negative starts are omitted, and a record without a window counts as late. A start after the time stops the task.
    pub fn of<I: IntoIterator<Item = i64>>(
        size: Duration,
        starts: impl Fn(i64) -> I + Send + Sync + 'static,
    ) -> Self {
        let size = millis(size);
        let starts: Starts = Arc::new(move |time, add| starts(time).into_iter().try_for_each(add));
        Self {
            shape: Shape::new(Kind::Custom { size }),
            rules: Rules { starts, end: Arc::new(move |start| start.saturating_add(size)) },
        }
    }

    /// Gives each window its own end, from its start. The task stops if a window is empty, or longer than the size.
    ///
    /// Keys in topics lack their ends, so [`WindowCodec`](crate::WindowCodec) gives all windows the same length.
    pub fn ending_at(mut self, end: impl Fn(i64) -> i64 + Send + Sync + 'static) -> Self {
        self.rules.end = Arc::new(end);
        self
    }

    /// Keeps each window open this much longer, for records that arrive out of order, and drops later ones. Without this
    /// call or `split_late`, a record for a closed window is a processing error.
    pub fn grace(mut self, grace: Duration) -> Self {
        self.shape.grace = millis(grace);
        self.shape.drops_late = true;
        self
    }

    /// Keeps results for queries this long after the start of a window. The default and minimum is the grace period plus the size.
    pub fn retention(mut self, retention: Duration) -> Self {
        self.shape.retention = Some(millis(retention));
        self
    }
}

impl<K: Clone + 'static> Windows<K> for CustomWindows {
    type Key = Windowed<K>;

    fn division(&self) -> Division {
        Division { shape: self.shape, rules: Some(self.rules.clone()) }
    }
}

impl<W: WindowKey, A: Item> Arrival<'_, W, A> {
    pub fn add_to_custom(&mut self, cx: &mut Context<'_>, size: i64, rules: &Rules) -> Flow {
        let time = cx.timestamp();
        (rules.starts)(time, &mut |start| {
            if start < 0 {
                return Ok(());
            }
            let end = (rules.end)(start);
            if start > time || !(1..=size).contains(&end.saturating_sub(start)) {
                let message =
                    format!("the window {start}..{end} must start by {time}, and last 1 to {size} ms");
                return Err(cx.halt(Stage::Processing, message.into()));
            }
            if end <= self.totals.close_time() {
                self.has_missed = true;
                return Ok(());
            }
            self.key.set_bounds(start, end);
            let total = self.get(cx)?;
            self.add_to(cx, total)
        })
    }
}
