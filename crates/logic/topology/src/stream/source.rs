//! `stream`: reads a topic.

use std::any::type_name;
use std::cell::Cell;
use std::rc::Rc;

use super::Stream;
use super::reread::{self, Reading};
use crate::builder::{Builder, Plan};
use crate::codec::CodecError;
use crate::engine::{Context, Next, Source, Wiring};
use crate::error::Flow;
use crate::graph::{InternalTopic, SourceTopic};
use crate::record::RawRecord;
use crate::topic::Topic;

impl Builder {
    /// Reads a topic as a stream. [`Stream::merge`] combines several topics.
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
    ///
    /// Several streams and tables can read one topic, each with its own types, codecs and times. They are in one subtopology,
    /// and need the same offset reset. The first decides the order of processing, and all omit a record whose first time is
    /// negative, or that one of them cannot decode. A [clone](Stream::clone) saves the second decoding.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").to("out");
    /// app.stream::<i32, Vec<u8>>("in").map_values(|bytes| bytes.len() as i32).to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send("in", 1, 700)?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 700), (1, 4)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn stream<K: 'static, V: 'static>(&self, topic: impl Into<Topic<K, V>>) -> Stream<K, V> {
        let topic = topic.into();
        let first = self.plan.graph().shareable_source(&topic.name, topic.offset_reset);
        let Some(first) = first else { return self.plan.source(topic, None) };
        let (key, value, formats) = (Some(topic.key.clone()), Some(topic.value.clone()), topic.formats());
        let node = self.plan.add("source-again", &[], move |wiring| reader(&topic, wiring));
        self.plan.graph().add_rereader(first, node);
        self.plan.graph().nodes[node].formats = Some(formats);
        Stream { key, value, ..Stream::of(&self.plan, node) }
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
        let (key, value, formats) = (Some(topic.key.clone()), Some(topic.value.clone()), topic.formats());
        let node = self.add("source", &[], move |wiring| -> Rc<dyn Source> {
            reread::source(reader(&topic, wiring), wiring)
        });
        self.graph().nodes[node].source = Some(source);
        self.graph().nodes[node].formats = Some(formats);
        self.graph().nodes[node].source_types = [type_name::<K>(), type_name::<V>()];
        Stream { key, value, ..Stream::of(self, node) }
    }
}

fn reader<K: 'static, V: 'static>(topic: &Topic<K, V>, wiring: &Wiring<'_>) -> Rc<dyn Reading> {
    Rc::new(Reader { topic: topic.clone(), head: Cell::new(None), next: wiring.next() })
}

struct Reader<K, V> {
    topic: Topic<K, V>,
    head: Cell<Option<(K, V)>>,
    next: Next<K, V>,
}

impl<K: 'static, V: 'static> Source for Reader<K, V> {
    fn decode(&self, record: &mut RawRecord<'_>, partition_time: i64) -> Result<i64, CodecError> {
        let (key, value) = self.topic.decode(record)?;
        let time = self.topic.time_of(&key, &value, record.timestamp, partition_time)?;
        self.head.set(Some((key, value)));
        Ok(time)
    }

    fn forward(&self, cx: &mut Context<'_>) -> Flow {
        let (key, value) = self.head.take().expect("a record is decoded before it is forwarded");
        self.next.forward(cx, key, value)
    }

    fn for_topic(&self, name: &types::TopicName) -> Option<Rc<dyn Source>> {
        let topic = Topic { name: name.clone(), ..self.topic.clone() };
        let next = Next { children: self.next.children.clone(), fork: self.next.fork };
        Some(Rc::new(Self { topic, head: Cell::new(None), next }))
    }
}

impl<K: 'static, V: 'static> Reading for Reader<K, V> {
    fn forward_to(&self, cx: &mut Context<'_>, child: usize) -> Flow {
        let (key, value) = self.head.take().expect("a record is decoded before it is forwarded");
        if child + 1 < self.next.children.len() {
            self.head.set(self.next.fork.map(|fork| fork(&key, &value)));
        }
        self.next.children[child](cx, key, value)
    }
}
