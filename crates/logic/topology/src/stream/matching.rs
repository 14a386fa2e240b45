//! `stream_matching`: reads all topics whose names match a pattern.

use super::Stream;
use crate::builder::Builder;
use crate::topic::Topic;

impl Builder {
    /// Reads all topics whose whole names match a regular expression, also those that are created later. The name of
    /// `topics` is the expression, in the syntax of the crate `regex`. The application needs `group.protocol=classic`.
    ///
    /// - [`Context::origin`](crate::Context::origin) and the codecs see the topic of each record.
    /// - A pattern omits the topics that the topology reads by name or by an earlier pattern, and its internal topics.
    /// - A task reads the partition with its number of each topic. If the topics differ in their numbers of partitions,
    ///   equal keys meet only after [`Stream::repartition`].
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream_matching::<i32, i32>("orders-.+").to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("orders-eu", 1, 5)?;
    /// driver.send("orders-us", 2, 6)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 5), (2, 6)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn stream_matching<K: 'static, V: 'static>(&self, topics: impl Into<Topic<K, V>>) -> Stream<K, V> {
        let mut topics = topics.into();
        topics.name = self.plan.graph().add_pattern(&topics.name);
        self.plan.source(topics, None)
    }
}
