//! `split`: two streams from one.

use std::panic::Location;

use super::{Stream, ok};
use crate::error::{BoxError, Stage};

impl<K: 'static, V: 'static, P> Stream<K, V, P> {
    /// The records that match, and the rest. Split the rest again for more branches: a record takes the first that matches.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let (large, small) = app.stream::<i32, i32>("in").split(|_, cents| *cents > 100);
    /// large.to("review");
    /// small.to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 50), (2, 500)])?;
    /// assert_eq!(driver.read::<i32, i32>("review")?, [(2, 500)]);
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 50)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn split(self, matches: impl Fn(&K, &V) -> bool + Send + Sync + 'static) -> (Self, Self) {
        self.try_split(move |key, value| ok(matches(key, value)))
    }

    /// [`Self::split`] with a closure that can fail. A record that fails takes no branch.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// let (low, high) = app.stream::<i32, i32>("in").try_split(|_, n| u16::try_from(*n).map(|port| port < 1024));
    /// low.to("out");
    /// high.to("high");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 80), (2, 9092)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 80)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn try_split<E: Into<BoxError>>(
        self,
        matches: impl Fn(&K, &V) -> Result<bool, E> + Send + Sync + 'static,
    ) -> (Self, Self) {
        let line = Location::caller();
        let split: Self = self.then("split", move |cx, key, value, next| match matches(&key, &value) {
            Ok(is_match) => next.children[usize::from(!is_match)](cx, key, value),
            Err(error) => cx.fail(Stage::Processing, Some(line), error.into()),
        });
        (self.pass("matching", &[split.node]), self.pass("rest", &[split.node]))
    }
}
