//! A topic with the types of its records.

use std::sync::Arc;

use types::TopicName;

use crate::codec::{Codec, CodecError, Data, Formats, Nullable, Part, Place, SharedCodec, default_codec};
use crate::graph::OffsetReset;
use crate::record::RawRecord;

/// Gets the key, the value unless it is a tombstone, the record's timestamp, and the partition's time.
type Extractor<K, V> = Arc<dyn Fn(&K, Option<&V>, i64, Option<i64>) -> i64 + Send + Sync>;

/// Gets the key, the value unless it is a tombstone, and the number of partitions. Calls back with each chosen partition.
pub(crate) type Partitioner<K, V> = Arc<dyn Fn(&K, Option<&V>, i32, &mut dyn FnMut(i32)) + Send + Sync>;

/// A topic, and how it is read and written: Java's `Consumed` and `Produced`. A `&str` converts to one with default codecs.
#[must_use]
pub struct Topic<K, V> {
    pub(crate) name: TopicName,
    pub(crate) key: SharedCodec<K>,
    pub(crate) value: SharedCodec<V>,
    pub(crate) time: Option<Extractor<K, V>>,
    pub(crate) offset_reset: Option<OffsetReset>,
    pub(crate) partitioner: Option<Partitioner<K, V>>,
}

impl<K: 'static, V: 'static> Topic<K, V> {
    /// A topic with the default codecs of its types.
    pub fn new(name: impl AsRef<str>) -> Self
    where
        K: Data,
        V: Data,
    {
        Self::of(name.as_ref().into(), default_codec(), default_codec())
    }

    /// A topic with other codecs. Stores and repartition topics inherit each until an operator changes the keys or values.
    ///
    /// ```
    /// # use topology::*;
    /// # let app = Builder::new("app");
    /// app.stream::<i32, i32>("in").to(Topic::with_codecs("out", BigEndian, Json));
    /// let mut driver = TestDriver::new(&app.build()?);
    /// driver.send_all("in", [(1, 42)])?;
    /// assert_eq!(driver.read::<i32, String>("out")?, [(1, "42".into())]);
    /// # Ok::<(), BoxError>(())
    /// ```
    pub fn with_codecs(name: impl AsRef<str>, key: impl Codec<K>, value: impl Codec<V>) -> Self {
        Self::of(name.as_ref().into(), Arc::new(key), Arc::new(value))
    }

    pub(crate) fn of(name: TopicName, key: SharedCodec<K>, value: SharedCodec<V>) -> Self {
        Self { name, key, value, time: None, offset_reset: None, partitioner: None }
    }

    /// The name.
    pub fn name(&self) -> &str {
        &self.name
    }

    /// For reading: takes the time from the value, in milliseconds since 1970. Records with negative times are dropped.
    /// A table's tombstones keep their timestamps.
    pub fn time(self, time: impl Fn(&V) -> i64 + Send + Sync + 'static) -> Self {
        self.time_with(move |_, value, timestamp, _| value.map_or(timestamp, &time))
    }

    /// As [`Self::time`], from the key, the value (`None` for a tombstone), the record's timestamp, and the largest time in
    /// its partition so far.
    pub fn time_with(
        self,
        time: impl Fn(&K, Option<&V>, i64, Option<i64>) -> i64 + Send + Sync + 'static,
    ) -> Self {
        Self { time: Some(Arc::new(time)), ..self }
    }

    /// For reading: where to begin without a valid committed offset.
    pub fn offset_reset(self, reset: OffsetReset) -> Self {
        Self { offset_reset: Some(reset), ..self }
    }

    /// For writing: chooses any number of partitions (KIP-837) from the key, the value (`None` for a tombstone), and the
    /// number of partitions. A partition that does not exist is a producing error.
    pub fn partition_by<I: IntoIterator<Item = i32>>(
        self,
        choose: impl Fn(&K, Option<&V>, i32) -> I + Send + Sync + 'static,
    ) -> Self {
        Self {
            partitioner: Some(Arc::new(move |key, value, count, send| {
                choose(key, value, count).into_iter().for_each(send)
            })),
            ..self
        }
    }

    /// The same topic with `None` for tombstones.
    pub fn nullable(self) -> Topic<K, Option<V>> {
        let mut topic = Topic::<K, Option<V>>::of(self.name, self.key, Arc::new(Nullable(self.value)));
        topic.offset_reset = self.offset_reset;
        if let Some(time) = self.time {
            topic.time = Some(Arc::new(move |key, value, own, largest| {
                time(key, value.and_then(Option::as_ref), own, largest)
            }));
        }
        if let Some(choose) = self.partitioner {
            topic.partitioner = Some(Arc::new(move |key, value, count, send| {
                choose(key, value.and_then(Option::as_ref), count, send)
            }));
        }
        topic
    }

    /// The time of a decoded record. `partition_time` is negative before the first record.
    #[inline]
    pub(crate) fn time_of(
        &self,
        key: &K,
        value: &V,
        timestamp: i64,
        partition_time: i64,
    ) -> Result<i64, CodecError> {
        match &self.time {
            Some(time) => {
                Ok(time(key, Some(value), timestamp, (partition_time >= 0).then_some(partition_time)))
            }
            None if timestamp >= 0 => Ok(timestamp),
            None => Err(CodecError::invalid("the record has no timestamp; give it one with Topic::time")),
        }
    }

    pub(crate) fn formats(&self) -> Formats {
        let mut formats = Formats::of(&self.key, &self.value);
        if let Some(choose) = self.partitioner.clone() {
            let topic = self.clone();
            formats.partitioner = Some(Arc::new(move |mut record, count| {
                let ((key, value), mut chosen) = (topic.decode(&mut record)?, Vec::new());
                choose(&key, Some(&value), count, &mut |partition| chosen.push(partition));
                Ok(chosen)
            }));
        }
        formats
    }

    pub(crate) fn decode(&self, record: &mut RawRecord<'_>) -> Result<(K, V), CodecError> {
        let key = self.key.read(record.key, &Place::new(&self.name, Part::Key, &mut record.headers))?;
        Ok((key, self.value.read(record.value, &Place::new(&self.name, Part::Value, &mut record.headers))?))
    }
}

impl<K, V> Clone for Topic<K, V> {
    fn clone(&self) -> Self {
        Self {
            name: self.name.clone(),
            key: self.key.clone(),
            value: self.value.clone(),
            time: self.time.clone(),
            offset_reset: self.offset_reset,
            partitioner: self.partitioner.clone(),
        }
    }
}

impl<K: Data, V: Data> From<&str> for Topic<K, V> {
    fn from(name: &str) -> Self {
        Self::new(name)
    }
}

impl<K, V> From<&Self> for Topic<K, V> {
    fn from(topic: &Self) -> Self {
        topic.clone()
    }
}
