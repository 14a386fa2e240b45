//! `filter` and its relatives.

use super::{Stream, ok};
use crate::error::BoxError;

impl<K: 'static, V: 'static, P> Stream<K, V, P> {
    /// Keeps the records that match.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").filter(|_, cents| *cents > 100).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 50), (2, 500)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(2, 500)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn filter(self, matches: impl Fn(&K, &V) -> bool + Send + Sync + 'static) -> Self {
        self.try_filter(move |key, value| ok(matches(key, value)))
    }

    /// Keeps the records that do not match.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").filter_not(|_, cents| *cents > 100).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 50), (2, 500)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 50)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn filter_not(self, matches: impl Fn(&K, &V) -> bool + Send + Sync + 'static) -> Self {
        self.filter(move |key, value| !matches(key, value))
    }

    /// [`Self::filter`] with a closure that can fail.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").try_filter(|_, n| u32::try_from(*n).map(u32::is_power_of_two)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 3), (2, 4)])?;
    /// assert!(driver.send("in", 3, -1).is_err());
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(2, 4)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn try_filter<E: Into<BoxError>>(
        self,
        matches: impl Fn(&K, &V) -> Result<bool, E> + Send + Sync + 'static,
    ) -> Self {
        let step = move |key, value| matches(&key, &value).map(|keep| keep.then_some((key, value)));
        self.expand("filter", step).keys_of(&self).values_of(&self)
    }

    /// Replaces each value, and omits the records for which the result is `None`.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").filter_map_values(i32::checked_isqrt).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, -4), (2, 9)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(2, 3)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn filter_map_values<W: 'static>(
        self,
        map: impl Fn(V) -> Option<W> + Send + Sync + 'static,
    ) -> Stream<K, W, P> {
        self.expand("filter-map-values", move |key, value| ok(map(value).map(|value| (key, value))))
            .keys_of(&self)
    }
}
