//! `stream`: reads a topic.

use std::any::type_name;
use std::cell::Cell;
use std::rc::Rc;

use super::Stream;
use crate::builder::{Builder, Plan};
use crate::codec::CodecError;
use crate::engine::{Context, Next, Source};
use crate::error::Flow;
use crate::graph::{InternalTopic, SourceTopic};
use crate::record::RawRecord;
use crate::topic::Topic;

impl Builder {
    /// Reads a topic as a stream. A topology reads each topic once; [`Stream::merge`] combines several topics.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream(Topic::<(), Option<i32>>::new("in")).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [((), Some(5)), ((), None)])?;
    /// assert_eq!(driver.read::<(), Option<i32>>("out")?, [((), Some(5)), ((), None)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn stream<K: 'static, V: 'static>(&self, topic: impl Into<Topic<K, V>>) -> Stream<K, V> {
        self.plan.source(topic.into(), None)
    }
}

impl Plan {
    #[track_caller]
    pub fn source<K: 'static, V: 'static>(
        &self,
        topic: Topic<K, V>,
        repartition: Option<InternalTopic>,
    ) -> Stream<K, V> {
        self.graph().claim("topic", &topic.name);
        let source = SourceTopic { name: topic.name.clone(), offset_reset: topic.offset_reset, repartition };
        let (key, value) = (Some(topic.key.clone()), Some(topic.value.clone()));
        let node = self.add("source", &[], move |wiring| -> Rc<dyn Source> {
            Rc::new(Reader { topic: topic.clone(), head: Cell::new(None), next: wiring.next() })
        });
        self.graph().nodes[node].source = Some(source);
        self.graph().nodes[node].source_types = [type_name::<K>(), type_name::<V>()];
        Stream { key, value, ..Stream::of(self, node) }
    }
}

struct Reader<K, V> {
    topic: Topic<K, V>,
    head: Cell<Option<(K, V)>>,
    next: Next<K, V>,
}

impl<K: 'static, V: 'static> Source for Reader<K, V> {
    fn decode(&self, record: &mut RawRecord<'_>, partition_time: i64) -> Result<i64, CodecError> {
        let (key, value) = self.topic.decode(record)?;
        let time = match &self.topic.time {
            Some(time) => {
                time(&key, Some(&value), record.timestamp, (partition_time >= 0).then_some(partition_time))
            }
            None if record.timestamp >= 0 => record.timestamp,
            None => {
                return Err(CodecError::invalid("the record has no timestamp; give it one with Topic::time"));
            }
        };
        self.head.set(Some((key, value)));
        Ok(time)
    }

    fn forward(&self, cx: &mut Context<'_>) -> Flow {
        let (key, value) = self.head.take().expect("a record is decoded before it is forwarded");
        self.next.forward(cx, key, value)
    }
}
