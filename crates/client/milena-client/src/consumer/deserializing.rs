//! Deserializes keys and values, and handles records that cannot be deserialized.

use std::ops::ControlFlow;

use types::Offset;

use crate::consumer::machine::Position;
use crate::consumer::{Consumer, PartitionRecords};
use crate::error::ClientError;
use crate::serialization::Deserializer;

/// A record with deserialized key and value.
///
/// Example: [`Consumer::deserialize`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConsumerRecord<K, V> {
    /// The offset in the partition.
    pub offset: Offset,
    /// The timestamp in milliseconds since 1970.
    pub timestamp: i64,
    /// The key; `None` is a null key.
    pub key: Option<K>,
    /// The value; `None` is a null value.
    pub value: Option<V>,
    /// The headers in their order. Keys may occur more than once.
    pub headers: Vec<(Vec<u8>, Option<Vec<u8>>)>,
}

impl Consumer {
    /// Deserializes the keys and values of records from a poll. If a record cannot be deserialized, it
    /// returns the records before it, and the consumer goes back to this record: the next poll returns it
    /// again. The same happens in another member if the partition moves.
    ///
    /// ```
    /// use milena_client::consumer::{Consumer, ConsumerRecord};
    /// use milena_client::serialization::Plain;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     # let producer = milena_client::producer::Producer::builder(servers).build()?;
    ///     # let record = milena_client::producer::ProducerRecord { topic: "orders", ..Default::default() };
    ///     # producer.send(record).await?.wait().await?;
    ///     let consumer =
    ///         Consumer::builder(servers).set("group.id", "readers").set("auto.offset.reset", "earliest").build()?;
    ///     consumer.subscribe(["orders"])?;
    ///     let records = consumer.poll().await?;
    ///     let orders: Vec<ConsumerRecord<String, String>> = consumer.deserialize(&records, &Plain, &Plain)?;
    ///     for order in orders {
    ///         println!("{:?}: {:?}", order.key, order.value);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// `Deserialization` if the first of `records` cannot be deserialized. The error contains the partition
    /// and offset; to skip the record, [`seek`](Self::seek) to the next offset. Also the errors of
    /// [`PartitionRecords::for_each`].
    pub fn deserialize<K, V>(
        &self,
        records: &PartitionRecords,
        key_deserializer: &impl Deserializer<K>,
        value_deserializer: &impl Deserializer<V>,
    ) -> Result<Vec<ConsumerRecord<K, V>>, ClientError> {
        let topic = &*records.partition.topic;
        let mut deserialized = Vec::new();
        let ended = records.for_each(|record| {
            let failed = |part, reason| {
                let (partition, offset) = (records.partition.clone(), record.offset);
                ControlFlow::Break((offset, ClientError::Deserialization { part, partition, offset, reason }))
            };
            let key = record.key.map(|bytes| key_deserializer.deserialize(topic, bytes)).transpose();
            let value = record.value.map(|bytes| value_deserializer.deserialize(topic, bytes)).transpose();
            let (key, value) = match (key, value) {
                (Ok(key), Ok(value)) => (key, value),
                (Err(reason), _) => return failed("key", reason),
                (_, Err(reason)) => return failed("value", reason),
            };
            let headers = record.headers.iter();
            deserialized.push(ConsumerRecord {
                offset: record.offset,
                timestamp: record.timestamp,
                key,
                value,
                headers: headers.map(|it| (it.key.to_vec(), it.value.map(<[u8]>::to_vec))).collect(),
            });
            ControlFlow::Continue(())
        });
        let (offset, error) = match ended {
            Ok(ControlFlow::Continue(())) => return Ok(deserialized),
            Ok(ControlFlow::Break(failed)) => failed,
            Err(damaged) => {
                let behind = deserialized.last().map(|last| last.offset.plus(1));
                (behind.unwrap_or(records.position), damaged)
            }
        };
        let position = Position { offset, epoch: records.epoch_at(offset) };
        self.changed(|consumer| consumer.shared.machine().go_back(&records.partition, position));
        if deserialized.is_empty() { Err(error) } else { Ok(deserialized) }
    }
}
