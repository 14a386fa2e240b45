//! A producer that serializes keys and values.

use types::PartitionIndex;

use crate::error::ClientError;
use crate::producer::{Delivery, HeaderRef, Producer, ProducerRecord};
use crate::serialization::Serializer;

/// A [`Producer`] with a serializer for keys and one for values.
///
/// ```
/// use milena_client::producer::{Producer, TypedRecord};
/// use milena_client::serialization::Plain;
///
/// #[tokio::main]
/// async fn main() -> Result<(), Box<dyn std::error::Error>> {
///     let servers = "localhost:9092";
///     # let node = embedded::Milena::builder().start()?;
///     # let servers = node.bootstrap();
///     let producer = Producer::builder(servers).build()?.typed(Plain, Plain);
///     let record = TypedRecord { topic: "orders", key: Some(&7_i64), value: Some("paid"), ..TypedRecord::default() };
///     producer.send(record).await?.wait().await?;
///     Ok(())
/// }
/// ```
pub struct TypedProducer<KS, VS> {
    producer: Producer,
    key_serializer: KS,
    value_serializer: VS,
}

/// A record to send, before serialization.
///
/// Example: [`TypedProducer`].
#[derive(Debug)]
pub struct TypedRecord<'a, K: ?Sized, V: ?Sized> {
    /// The topic.
    pub topic: &'a str,
    /// The partition; `None`: the partitioner chooses it, by default from the serialized key.
    pub partition: Option<PartitionIndex>,
    /// The timestamp in milliseconds since 1970; `None`: the current time.
    pub timestamp: Option<i64>,
    /// The key; `None` is a null key.
    pub key: Option<&'a K>,
    /// The value; `None` is a null value.
    pub value: Option<&'a V>,
    /// The headers in this order. Keys may occur more than once.
    pub headers: &'a [HeaderRef<'a>],
}

impl<K: ?Sized, V: ?Sized> Default for TypedRecord<'_, K, V> {
    fn default() -> Self {
        Self { topic: "", partition: None, timestamp: None, key: None, value: None, headers: &[] }
    }
}

impl Producer {
    /// Adds serializers for keys and values to this producer.
    pub fn typed<KS, VS>(self, key_serializer: KS, value_serializer: VS) -> TypedProducer<KS, VS> {
        TypedProducer { producer: self, key_serializer, value_serializer }
    }
}

impl<KS, VS> TypedProducer<KS, VS> {
    /// Serializes a record and sends it, as [`Producer::send`] does.
    ///
    /// # Errors
    /// The errors of [`Producer::send`], and `Serialization` if a serializer fails.
    pub async fn send<K: ?Sized, V: ?Sized>(
        &self,
        record: TypedRecord<'_, K, V>,
    ) -> Result<Delivery, ClientError>
    where
        KS: Serializer<K>,
        VS: Serializer<V>,
    {
        let topic = record.topic;
        let failed =
            |what| move |reason| ClientError::Serialization { what: format!("{what} for {topic}"), reason };
        let key = record.key.map(|key| self.key_serializer.serialize(topic, key));
        let key = key.transpose().map_err(failed("key"))?;
        let value = record.value.map(|value| self.value_serializer.serialize(topic, value));
        let value = value.transpose().map_err(failed("value"))?;
        let record = ProducerRecord {
            topic,
            partition: record.partition,
            timestamp: record.timestamp,
            key: key.as_deref(),
            value: value.as_deref(),
            headers: record.headers,
        };
        self.producer.send(record).await
    }

    /// The underlying producer of bytes.
    pub const fn producer(&self) -> &Producer {
        &self.producer
    }

    /// Returns the underlying producer of bytes.
    pub fn into_inner(self) -> Producer {
        self.producer
    }
}
