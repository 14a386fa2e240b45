//! `merge`: one stream from two.

use super::Stream;

impl<K: 'static, V: 'static, P> Stream<K, V, P> {
    /// The records of both streams, with the codecs of this one. If only one of them is [`Rekeyed`](super::Rekeyed), call
    /// the method on that one. As in Java, a stream that is merged with its own clone has each record once.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").merge(app.stream("more")).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5)])?;
    /// driver.send_all("more", [(2, 6)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 5), (2, 6)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn merge(self, other: impl Into<Self>) -> Self {
        let other = other.into();
        self.plan.assert_same(&other.plan);
        let mut parents = vec![self.node, other.node];
        parents.dedup();
        self.pass("merge", &parents)
    }
}
