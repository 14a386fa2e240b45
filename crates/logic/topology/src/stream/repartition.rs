//! `repartition`: brings equal keys into one task, through an internal topic.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Stream;
use crate::codec::{Choice, Codec, Data, SharedCodec, default_codec};
use crate::engine::DropReason;
use crate::graph::{Graph, InternalTopic, OffsetReset};
use crate::topic::{Partitioner, Topic};

/// The name and the options of a repartition topic: Java's `Repartitioned` and `Grouped`. A `&str` converts to one.
///
/// The topic is `<application>-<name>-repartition`.
#[must_use]
pub struct Repartition<K, V> {
    name: String,
    key: Choice<K>,
    value: Choice<V>,
    partitions: Option<i32>,
    partitioner: Option<Partitioner<K, V>>,
    drops_null_keys: bool,
}

impl<K: 'static, V: 'static> Repartition<K, V> {
    /// A topic with the codecs with which the keys and values were read, or else with the defaults of their types.
    pub fn new(name: impl Into<String>) -> Self
    where
        K: Data,
        V: Data,
    {
        Self::of(name.into(), Choice::Default(default_codec()), Choice::Default(default_codec()))
    }

    /// A topic with these codecs.
    pub fn with_codecs(name: impl Into<String>, key: impl Codec<K>, value: impl Codec<V>) -> Self {
        Self::of(name.into(), Choice::Explicit(Arc::new(key)), Choice::Explicit(Arc::new(value)))
    }

    fn of(name: String, key: Choice<K>, value: Choice<V>) -> Self {
        Self { name, key, value, partitions: None, partitioner: None, drops_null_keys: false }
    }

    /// Sets the number of partitions, at least 1. By default, it follows from the source topics.
    pub fn partitions(self, count: i32) -> Self {
        Self { partitions: Some(count), ..self }
    }

    /// Chooses the partition from the key and the number of partitions.
    pub fn partition_by(self, choose: impl Fn(&K, i32) -> i32 + Send + Sync + 'static) -> Self {
        Self { partitioner: Some(Arc::new(move |key, _, count, send| send(choose(key, count)))), ..self }
    }

    /// Drops records with null keys before the topic, as `group_by` does. Java does so unless a left or outer join follows.
    pub fn drop_null_keys(self) -> Self {
        Self { drops_null_keys: true, ..self }
    }

    /// The same topic for values that contain these values, and the codec of the inner values.
    pub(crate) fn wrap_values<W: 'static>(
        self,
        wrap: impl FnOnce(SharedCodec<V>) -> SharedCodec<W>,
    ) -> (Repartition<K, W>, SharedCodec<V>) {
        let Self { name, key, value, partitions, partitioner, drops_null_keys } = self;
        let inner = value.resolve(None);
        let partitioner = partitioner.map(|choose| -> Partitioner<K, W> {
            Arc::new(move |key, _, count, send| choose(key, None, count, send))
        });
        let value = Choice::Explicit(wrap(inner.clone()));
        (Repartition { name, key, value, partitions, partitioner, drops_null_keys }, inner)
    }
}

impl<K: Data, V: Data> From<&str> for Repartition<K, V> {
    fn from(name: &str) -> Self {
        Self::new(name)
    }
}

impl<K: 'static, V: 'static, P> Stream<K, V, P> {
    /// Writes the records to an internal topic and reads them again, so that equal keys meet in one task (KIP-221).
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").select_key(|_, city| *city).repartition("by-city").to("out");
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 30)])?;
    /// assert_eq!(driver.read::<i32, i32>("app-by-city-repartition")?, [(30, 30)]);
    /// assert_eq!(driver.read::<i32, i32>("out")?, [(30, 30)]);
    /// # Ok::<(), BoxError>(())
    /// ```
    #[track_caller]
    pub fn repartition(mut self, topic: impl Into<Repartition<K, V>>) -> Stream<K, V> {
        let Repartition { name, key, value, partitions, partitioner, drops_null_keys } = topic.into();
        // Java does not repeat the suffix either.
        let name = format!("{}-repartition", name.strip_suffix("-repartition").unwrap_or(&name));
        let internal = self.plan.graph().repartition_topic(&name, partitions);
        let topic =
            Topic::of(internal.name.clone(), key.resolve(self.key.take()), value.resolve(self.value.take()));
        if drops_null_keys {
            let codec = topic.key.clone();
            self = self.then("drop-null-keys", move |cx, key, value, next| {
                if codec.is_null(&key) {
                    cx.drop_record(DropReason::NullKey)
                } else {
                    next.forward(cx, key, value)
                }
            });
        }
        self.through(Topic { partitioner, ..topic }, internal)
    }

    /// Writes to an internal topic, and reads it.
    #[track_caller]
    pub(crate) fn through(self, topic: Topic<K, V>, internal: InternalTopic) -> Stream<K, V> {
        let plan = self.plan.clone();
        self.sink(topic.clone());
        plan.source(topic.offset_reset(OffsetReset::Earliest), Some(internal))
    }
}

impl Graph {
    /// The topic `<application>-<name>`. It keeps its records until the application deletes them.
    #[track_caller]
    pub fn repartition_topic(&mut self, name: &str, partitions: Option<i32>) -> InternalTopic {
        if partitions.is_some_and(|count| count < 1) {
            self.mistake(format!("the topic {name:?} needs at least one partition"));
        }
        let defaults = [("cleanup.policy", "delete"), ("retention.ms", "-1"), ("segment.bytes", "52428800")];
        let defaults = defaults.map(|(key, value)| (key, value.to_owned())).into();
        InternalTopic { partitions, ..self.internal_topic(name, defaults, BTreeMap::new()) }
    }
}
