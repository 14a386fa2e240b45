//! `split_late`: the records that come too late, as a stream.

use super::grouped::WindowedGroup;
use crate::codec::Item;
use crate::stream::Stream;
use crate::windowed_store::WindowKey;

impl<W: WindowKey, V: Item> WindowedGroup<W, V> {
    /// Also returns the records that no window takes, with their times and headers. It costs a clone of each record.
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let (windows, late) = app.stream::<i32, i32>("in").group_by_key().window(Tumbling::of(ms(10))).split_late();
    /// windows.count("counts").to("out");
    /// late.to("late");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// for (key, value, time) in [(7, 1, 10), (7, 2, 9)] {
    ///     driver.send_at("in", key, value, time)?;
    /// }
    /// assert_eq!(driver.read::<i32, i32>("late")?, [(7, 2)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn split_late(mut self) -> (Self, Stream<W::Key, V>) {
        self.division.shape.drops_late = true;
        let input = self.group.stream;
        // Only the aggregate can tell: an old record may still fit into an open session.
        let split: Stream<W::Key, V> = input.then("split-late", |cx, key, value, next| {
            cx.task.was_late = false;
            next.children[0](cx, key.clone(), value.clone())?;
            if cx.task.was_late { next.children[1](cx, key, value) } else { Ok(()) }
        });
        self.group.stream = input.pass("all", &[split.node]);
        (self, input.pass("late", &[split.node]))
    }
}
