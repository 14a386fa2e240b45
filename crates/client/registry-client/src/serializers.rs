//! The types of serde in the producer and the consumer of `milena-client`. A value has the form of [`JsonStyle::Plain`].

use std::collections::VecDeque;
use std::ops::ControlFlow;

use milena_client::consumer::PartitionRecords;
use milena_client::serialization::{Deserializer, Serializer};
use schemas::avro::JsonStyle;
use serde::Serialize;
use serde::de::DeserializeOwned;
use types::Mutex;

use crate::RegistryClient;
use crate::decoding::Encoded;
use crate::encoding::Encoder;
use crate::error::Outcome;
use crate::naming::Part;
use crate::typed::{Typed, json_of};

/// The decoded keys or values of one poll, for one call of `Consumer::deserialize`.
///
/// A `Deserializer` can neither wait for a registry nor see headers, so the records are decoded beforehand.
#[derive(Debug)]
pub struct PollDeserializer(Mutex<VecDeque<(Vec<u8>, Outcome<Typed>)>>);

impl<T: Serialize + ?Sized> Serializer<T> for Encoder {
    fn serialize(&self, _topic: &str, value: &T) -> Result<Vec<u8>, String> {
        self.encode(&json_of(value)?, JsonStyle::Plain).map_err(|error| error.to_string())
    }
}

impl<T: DeserializeOwned> Deserializer<T> for PollDeserializer {
    fn deserialize(&self, _topic: &str, bytes: &[u8]) -> Result<T, String> {
        self.next(bytes)?.deserialize()
    }
}

impl PollDeserializer {
    fn next(&self, bytes: &[u8]) -> Result<Typed, String> {
        let next = self.0.lock().pop_front().filter(|(expected, _)| expected == bytes);
        let (_, decoded) = next.ok_or("the deserializer is for another poll or part, or was used before")?;
        decoded.map_err(|error| error.to_string())
    }
}

impl RegistryClient {
    /// Decodes the keys or the values of a poll. Every error, also of the registry, is left to `Consumer::deserialize`, which goes back to
    /// the record: no record is skipped while the registry is away.
    #[io::boxed]
    pub async fn deserializer(&self, records: &PartitionRecords, part: Part) -> PollDeserializer {
        let (topic, mut parts) = (&*records.partition.topic, Vec::new());
        // `Consumer::deserialize` meets a damaged batch at the same record, and reports it.
        let _ = records.for_each(|record| {
            parts.extend(
                Encoded::of(topic, part, &record)
                    .map(|it| (it.header.map(<[u8]>::to_vec), it.bytes.to_vec())),
            );
            ControlFlow::<()>::Continue(())
        });
        let mut all = VecDeque::new();
        for (header, bytes) in parts {
            let encoded = Encoded { topic, part, header: header.as_deref(), bytes: &bytes };
            let decoded = self.codec_of(encoded).await.and_then(|codec| Typed::decode(&codec, encoded));
            all.push_back((bytes, decoded));
            if let Some((_, Err(_))) = all.back() {
                break;
            }
        }
        PollDeserializer(Mutex::new(all))
    }
}
