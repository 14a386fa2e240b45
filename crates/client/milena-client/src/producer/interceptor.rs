//! Interceptors, which can change records before they are sent, and get the result of each record (KIP-42).

use types::{Offset, PartitionIndex, TopicPartition};

use crate::error::ClientError;
use crate::producer::{HeaderRef, ProducerRecord};

/// An interceptor of a producer. Its methods must not block: the first one runs in `send`, the second one in
/// the producer's task.
///
/// ```
/// use milena_client::producer::{OwnedRecord, Producer, ProducerInterceptor};
///
/// /// Adds a header to each record.
/// #[derive(Debug)]
/// struct AddSource;
///
/// impl ProducerInterceptor for AddSource {
///     fn on_send(&self, record: &mut OwnedRecord) {
///         record.headers.push((b"source".to_vec(), Some(b"shop".to_vec())));
///     }
/// }
///
/// let builder = Producer::builder("localhost:9092").interceptor(AddSource);
/// ```
pub trait ProducerInterceptor: std::fmt::Debug + Send + Sync {
    /// Called for each record before its partition is chosen. The method may change the record.
    fn on_send(&self, record: &mut OwnedRecord) {
        let _ = record;
    }

    /// Called when a record was acknowledged or has failed. The offset is `None` if the broker does not
    /// return it; the partition is `None` if the record failed before one was chosen.
    fn on_acknowledgement(
        &self,
        topic: &str,
        partition: Option<PartitionIndex>,
        outcome: Result<Option<Offset>, &ClientError>,
    ) {
        let _ = (topic, partition, outcome);
    }
}

/// A [`ProducerRecord`] that owns its bytes.
///
/// Example: [`ProducerInterceptor`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OwnedRecord {
    /// The topic.
    pub topic: String,
    /// The partition; `None`: the partitioner chooses it, by default from the key.
    pub partition: Option<PartitionIndex>,
    /// The timestamp in milliseconds since 1970; `None`: the current time.
    pub timestamp: Option<i64>,
    /// The key; `None` is a null key.
    pub key: Option<Vec<u8>>,
    /// The value; `None` is a null value.
    pub value: Option<Vec<u8>>,
    /// The headers in this order. Keys may occur more than once.
    pub headers: Vec<(Vec<u8>, Option<Vec<u8>>)>,
}

impl OwnedRecord {
    /// Borrows the headers, for [`Self::borrowed`].
    pub fn header_refs(&self) -> Vec<HeaderRef<'_>> {
        self.headers.iter().map(|(key, value)| HeaderRef { key, value: value.as_deref() }).collect()
    }

    /// Borrows the record, with headers from [`Self::header_refs`].
    pub fn borrowed<'a>(&'a self, headers: &'a [HeaderRef<'a>]) -> ProducerRecord<'a> {
        ProducerRecord {
            topic: &self.topic,
            partition: self.partition,
            timestamp: self.timestamp,
            key: self.key.as_deref(),
            value: self.value.as_deref(),
            headers,
        }
    }
}

impl From<&ProducerRecord<'_>> for OwnedRecord {
    fn from(record: &ProducerRecord<'_>) -> Self {
        let headers = record.headers.iter();
        Self {
            topic: record.topic.to_owned(),
            partition: record.partition,
            timestamp: record.timestamp,
            key: record.key.map(<[u8]>::to_vec),
            value: record.value.map(<[u8]>::to_vec),
            headers: headers.map(|header| (header.key.to_vec(), header.value.map(<[u8]>::to_vec))).collect(),
        }
    }
}

/// Calls the interceptor for each record of a batch.
pub(super) fn acknowledged(
    interceptor: &dyn ProducerInterceptor,
    partition: &TopicPartition,
    count: i32,
    outcome: &Result<Option<Offset>, ClientError>,
) {
    let (topic, index) = (&*partition.topic, Some(partition.partition));
    for number in 0..count {
        let outcome = outcome.as_ref().map(|base| base.map(|base| base.plus(number.into())));
        interceptor.on_acknowledgement(topic, index, outcome);
    }
}
