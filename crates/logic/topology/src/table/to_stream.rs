//! `to_stream` and `to`: the updates of a table as records.

use std::sync::Arc;

use super::Table;
use crate::codec::{Item, Nullable};
use crate::stream::Stream;
use crate::topic::Topic;

impl<K: Clone + 'static, V: Item> Table<K, V> {
    /// The updates of the table. `None` is a tombstone.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<i32, i32>("rows", "in").to_stream().map_values(|row| row.is_some()).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, Some(5)), (1, None)])?;
    /// assert_eq!(driver.read::<i32, bool>("out")?, [(1, true), (1, false)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn to_stream(&self) -> Stream<K, Option<V>> {
        let mut stream =
            self.changes.then("to-stream", |cx, key, change, next| next.forward(cx, key, change.new));
        if let Some(codec) = &self.value {
            stream.value = Some(Arc::new(Nullable(codec.clone())));
        }
        stream.keys_of(&self.changes)
    }

    /// Writes the updates to a topic, with null values for deleted rows.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.table::<i32, i32>("rows", "in").to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, Some(5)), (1, None)])?;
    /// assert_eq!(driver.read::<i32, Option<i32>>("out")?, [(1, Some(5)), (1, None)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn to(&self, topic: impl Into<Topic<K, V>>) {
        self.to_stream().to(topic.into().nullable());
    }
}
