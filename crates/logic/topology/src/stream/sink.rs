//! `to`: writes to topics.

use std::panic::Location;

use types::PartitionIndex;

use super::Stream;
use crate::codec::{Part, Place};
use crate::engine::{Context, Output, SendError};
use crate::error::{Flow, Line, Stage};
use crate::graph::Destination;
use crate::record::Record;
use crate::topic::Topic;

impl<K: 'static, V: 'static, P> Stream<K, V, P> {
    /// Writes the records to a topic. By default, a key goes to the partition that Java's producer chooses.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").to(Topic::new("out"));
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 5)])?;
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(1, 5)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn to(self, topic: impl Into<Topic<K, V>>) {
        let topic = topic.into();
        self.plan.graph().check_name("topic", &topic.name);
        self.sink(topic);
    }

    /// Writes each record to the topic that a closure names (KIP-303), or to `default` if that returns `None`. All topics
    /// have the codecs and the partitioner of `default`.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").to_chosen("out", |tenant, _, _| (*tenant > 0).then(|| format!("out-{tenant}")));
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(0, 5), (7, 6)])?;
    /// assert_eq!(driver.read::<i32, i32>("out-7")?, [(7, 6)]);
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(0, 5)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn to_chosen<N: Into<std::sync::Arc<str>>>(
        self,
        default: impl Into<Topic<K, V>>,
        choose: impl Fn(&K, &V, &Context<'_>) -> Option<N> + Send + Sync + 'static,
    ) {
        let (topic, line) = (default.into(), Location::caller());
        self.plan.graph().check_name("topic", &topic.name);
        let default = self.plan.graph().destination(&topic.name);
        let sink: Stream<(), ()> = self.then("sink", move |cx, key, value, _| {
            let chosen = choose(&key, &value, cx).map(|name| Destination { topic: name.into(), index: None });
            topic.emit(cx, chosen.as_ref().unwrap_or(&default), &key, &value, line)
        });
        self.plan.graph().nodes[sink.node].is_sink = true;
    }

    #[track_caller]
    pub(crate) fn sink(self, topic: Topic<K, V>) {
        let (name, formats, line) = (topic.name.clone(), topic.formats(), Location::caller());
        let to = self.plan.graph().destination(&name);
        let sink: Stream<(), ()> =
            self.then("sink", move |cx, key, value, _| topic.emit(cx, &to, &key, &value, line));
        let node = &mut self.plan.graph().nodes[sink.node];
        (node.is_sink, node.sink_topic, node.formats) = (true, Some(name), Some(formats));
    }
}

impl<K: 'static, V: 'static> Topic<K, V> {
    /// Sends the current record, and applies the policy if that fails.
    fn emit(&self, cx: &mut Context<'_>, to: &Destination, key: &K, value: &V, line: Line) -> Flow {
        cx.task.needs_commit = true;
        let record = Record { key, value, timestamp: cx.timestamp(), headers: cx.headers().clone() };
        match cx.with_buffers(|cx, key, value| self.send(cx.output, to, record, [key, value])) {
            Ok(()) => Ok(()),
            Err(SendError::Refused(cause)) => cx.fail(Stage::Producing, Some(line), cause),
            Err(SendError::Fatal(cause)) => Err(cx.halt(Stage::Producing, cause)),
        }
    }

    /// Encodes a record into the buffers, and sends it to its partitions.
    pub(crate) fn send(
        &self,
        output: &mut dyn Output,
        to: &Destination,
        record: Record<&K, &V>,
        [key_bytes, value_bytes]: [&mut Vec<u8>; 2],
    ) -> Result<(), SendError> {
        let Record { key, value, timestamp, mut headers } = record;
        let mut place = Place::new(&to.topic, Part::Key, &mut headers);
        let has_key = output.patiently(|| self.key.write(key, key_bytes, &mut place))?;
        place.part = Part::Value;
        let has_value = output.patiently(|| self.value.write(value, value_bytes, &mut place))?;
        let raw = Record {
            key: has_key.then_some(&key_bytes[..]),
            value: has_value.then_some(&value_bytes[..]),
            timestamp,
            headers,
        };
        let Some(choose) = &self.partitioner else {
            return output.send_by_key(to, raw.key.map(|key| self.key.partition_bytes(key)), &raw);
        };
        let (count, mut sent) = (output.partitions(to)?, Ok(()));
        choose(key, Some(value), count, &mut |partition| match sent {
            Ok(()) if (0..count).contains(&partition) => {
                sent = output.send(to, Some(PartitionIndex(partition)), &raw)
            }
            Ok(()) => {
                sent = Err(SendError::Refused(format!("{} has no partition {partition}", to.topic).into()))
            }
            Err(_) => {}
        });
        sent
    }
}
