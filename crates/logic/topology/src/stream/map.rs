//! `map`, `map_values` and `select_key`: one record for each record.

use super::{Rekeyed, Stream, ok};
use crate::error::BoxError;

impl<K: 'static, V: 'static, P> Stream<K, V, P> {
    /// Replaces each value.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").map_values(|euros| euros * 100).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 500)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn map_values<W: 'static>(self, map: impl Fn(V) -> W + Send + Sync + 'static) -> Stream<K, W, P> {
        self.map_values_with_key(move |_, value| map(value))
    }

    /// [`Self::map_values`] with a closure that also reads the key (KIP-149).
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").map_values_with_key(|key, value| key + value).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 6)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn map_values_with_key<W: 'static>(
        self,
        map: impl Fn(&K, V) -> W + Send + Sync + 'static,
    ) -> Stream<K, W, P> {
        self.expand("map-values", move |key, value| ok(map(&key, value)).map(|value| Some((key, value))))
            .keys_of(&self)
    }

    /// [`Self::map_values`] with a closure that can fail.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.on_processing_error(OnError::Skip);
    /// app.stream::<i32, i32>("in").try_map_values(u16::try_from).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, -1), (2, 80)])?;
    /// assert_eq!(driver.read::<i32, u16>("out")?, [(2, 80)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn try_map_values<W: 'static, E: Into<BoxError>>(
        self,
        map: impl Fn(V) -> Result<W, E> + Send + Sync + 'static,
    ) -> Stream<K, W, P> {
        self.expand("map-values", move |key, value| map(value).map(|value| Some((key, value)))).keys_of(&self)
    }

    /// Replaces each key and value.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").map(|key, value| (value, key)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(5, 1)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn map<L: 'static, W: 'static>(
        self,
        map: impl Fn(K, V) -> (L, W) + Send + Sync + 'static,
    ) -> Rekeyed<L, W> {
        self.try_map(move |key, value| ok(map(key, value)))
    }

    /// [`Self::map`] with a closure that can fail.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").try_map(|host, port| u16::try_from(port).map(|port| (port, host))).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 80)])?;
    /// assert_eq!(driver.read::<u16, i32>("out")?, [(80, 1)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn try_map<L: 'static, W: 'static, E: Into<BoxError>>(
        self,
        map: impl Fn(K, V) -> Result<(L, W), E> + Send + Sync + 'static,
    ) -> Rekeyed<L, W> {
        self.expand("map", move |key, value| map(key, value).map(Some))
    }

    /// Replaces each key.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").select_key(|_, year| year / 100).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 1984)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(19, 1984)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn select_key<L: 'static>(
        self,
        select: impl Fn(&K, &V) -> L + Send + Sync + 'static,
    ) -> Rekeyed<L, V> {
        self.try_select_key(move |key, value| ok(select(key, value)))
    }

    /// [`Self::select_key`] with a closure that can fail.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").try_select_key(|_, port| u16::try_from(*port)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 80)])?;
    /// assert_eq!(driver.read::<u16, i32>("out")?, [(80, 80)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn try_select_key<L: 'static, E: Into<BoxError>>(
        self,
        select: impl Fn(&K, &V) -> Result<L, E> + Send + Sync + 'static,
    ) -> Rekeyed<L, V> {
        self.expand("select-key", move |key, value| select(&key, &value).map(|key| Some((key, value))))
            .values_of(&self)
    }
}
