//! Joins of two streams whose closures also read the key.

use std::sync::Arc;

use super::options::{JoinWindow, StreamJoin};
use crate::codec::Item;
use crate::join::JoinKind;
use crate::stream::{Partitioned, Stream};

impl<K: Clone + 'static, V: Item, P> Stream<K, V, P> {
    /// [`Self::join_stream`] with a closure that also reads the key (KIP-149).
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let (left, right, window) = (app.stream::<i32, i32>("in"), app.stream::<i32, i32>("other"), JoinWindow::of(ms(5)));
    /// left.join_stream_with_key(right, "sums", window, |key, a, b| key + a + b).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 20), (2, 20)])?;
    /// driver.send_all("other", [(1, 300), (3, 300)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 321)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn join_stream_with_key<W: Item, R: 'static>(
        self,
        other: Stream<K, W, impl Partitioned>,
        stores: impl Into<StreamJoin<V, W>>,
        window: JoinWindow,
        join: impl Fn(&K, &V, &W) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.join_within(
            other.marked(),
            JoinKind::Inner,
            stores.into(),
            window,
            Arc::new(move |key, left, right| Some(join(key, left?, right?))),
        )
    }

    /// [`Self::left_join_stream`] with a closure that also reads the key (KIP-149).
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let (left, right, window) = (app.stream::<i32, i32>("in"), app.stream::<i32, i32>("other"), JoinWindow::of(ms(5)));
    /// left.left_join_stream_with_key(right, "sums", window, |key, a, b| key + a + b.unwrap_or(&0)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 20), (2, 20)])?;
    /// driver.send_all("other", [(1, 300), (3, 300)])?;
    /// driver.send_at("in", 9, 0, 6)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 321), (2, 22)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn left_join_stream_with_key<W: Item, R: 'static>(
        self,
        other: Stream<K, W, impl Partitioned>,
        stores: impl Into<StreamJoin<V, W>>,
        window: JoinWindow,
        join: impl Fn(&K, &V, Option<&W>) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.join_within(
            other.marked(),
            JoinKind::Left,
            stores.into(),
            window,
            Arc::new(move |key, left, right| Some(join(key, left?, right))),
        )
    }

    /// [`Self::outer_join_stream`] with a closure that also reads the key (KIP-149).
    ///
    /// ```
    /// # use topology::*;
    /// # let (app, ms) = (Builder::new("app"), std::time::Duration::from_millis);
    /// let (left, right, window) = (app.stream::<i32, i32>("in"), app.stream::<i32, i32>("other"), JoinWindow::of(ms(5)));
    /// left.outer_join_stream_with_key(right, "sums", window, |key, a, b| key + a.or(b).unwrap_or(&0)).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 20), (2, 20)])?;
    /// driver.send_all("other", [(1, 300), (3, 300)])?;
    /// driver.send_at("in", 9, 0, 6)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 21), (3, 303), (2, 22)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn outer_join_stream_with_key<W: Item, R: 'static>(
        self,
        other: Stream<K, W, impl Partitioned>,
        stores: impl Into<StreamJoin<V, W>>,
        window: JoinWindow,
        join: impl Fn(&K, Option<&V>, Option<&W>) -> R + Send + Sync + 'static,
    ) -> Stream<K, R>
    where
        P: Partitioned,
    {
        self.join_within(
            other.marked(),
            JoinKind::Outer,
            stores.into(),
            window,
            Arc::new(move |key, left, right| Some(join(key, left, right))),
        )
    }
}
