//! `flat_map` and `flat_map_values`: any number of records for each record.

use super::{Rekeyed, Stream, ok};
use crate::error::BoxError;

impl<K: 'static, V: 'static, P> Stream<K, V, P> {
    /// Replaces each value with any number of values, which get its key.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").flat_map_values(|count| 0..count).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(7, 2), (8, 0)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(7, 0), (7, 1)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn flat_map_values<W: 'static, I: IntoIterator<Item = W>>(
        self,
        map: impl Fn(V) -> I + Send + Sync + 'static,
    ) -> Stream<K, W, P>
    where
        K: Clone,
    {
        self.try_flat_map_values(move |value| ok(map(value)))
    }

    /// [`Self::flat_map_values`] with a closure that can fail.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").try_flat_map_values(|n| u16::try_from(n).map(|n| 0..n)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(7, 2)])?;
    /// assert_eq!(driver.read::<i32, u16>("out")?, [(7, 0), (7, 1)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn try_flat_map_values<W: 'static, I: IntoIterator<Item = W>, E: Into<BoxError>>(
        self,
        map: impl Fn(V) -> Result<I, E> + Send + Sync + 'static,
    ) -> Stream<K, W, P>
    where
        K: Clone,
    {
        let step = move |key: K, value| {
            map(value).map(|values| values.into_iter().map(move |value| (key.clone(), value)))
        };
        self.expand("flat-map-values", step).keys_of(&self)
    }

    /// Replaces each record with any number of records.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").flat_map(|from, to| [(from, to), (to, from)]).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 2)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 2), (2, 1)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn flat_map<L: 'static, W: 'static, I: IntoIterator<Item = (L, W)>>(
        self,
        map: impl Fn(K, V) -> I + Send + Sync + 'static,
    ) -> Rekeyed<L, W> {
        self.try_flat_map(move |key, value| ok(map(key, value)))
    }

    /// [`Self::flat_map`] with a closure that can fail.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in")
    ///     .try_flat_map(|from, to| if from == to { Err("a loop") } else { Ok([(from, to), (to, from)]) })
    ///     .to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 2)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 2), (2, 1)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn try_flat_map<L: 'static, W: 'static, I: IntoIterator<Item = (L, W)>, E: Into<BoxError>>(
        self,
        map: impl Fn(K, V) -> Result<I, E> + Send + Sync + 'static,
    ) -> Rekeyed<L, W> {
        self.expand("flat-map", map)
    }
}
