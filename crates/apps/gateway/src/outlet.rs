//! The producer of a login. All requests of the login share its batches.

use std::sync::Arc;
use std::time::Duration;

use client::producer::{Delivery, HeaderRef, Producer, ProducerRecord};
use client::{AutoCreate, NetworkClient};
use types::{Offset, PartitionIndex};

use crate::call::Call;
use crate::error::{Code, Result};
use crate::lookup::no_partition;

/// How long a missing topic may take to appear. Brokers do not tell whether they are creating it.
const CREATION_TIME: Duration = Duration::from_secs(10);

struct OwnProducer {
    client: NetworkClient,
    producer: Producer,
}

/// A record before it is sent.
#[derive(Clone, Copy, Default)]
pub(crate) struct Outgoing<'a> {
    pub(crate) partition: Option<i32>,
    /// Milliseconds since 1970; `None`: now.
    pub(crate) timestamp: Option<i64>,
    pub(crate) key: Option<&'a [u8]>,
    pub(crate) value: Option<&'a [u8]>,
    pub(crate) headers: &'a [(String, Option<Vec<u8>>)],
}

/// Writes to one topic as one user.
pub(crate) struct Outlet {
    own: Arc<OwnProducer>,
    pub(crate) topic: String,
}

impl Outlet {
    /// For the topic in the path, which is created if the brokers do that for producers.
    #[io::boxed]
    pub(crate) async fn open(call: &Call) -> Result<Self> {
        let user = &call.user;
        let own = user.own(|| {
            // With connections of its own, no record waits behind a slow call of the admin client.
            let mut config = user.login.client().config().clone();
            config.metadata_timeout = CREATION_TIME;
            let client = NetworkClient::new(config);
            let (config, entropy) = (user.settings().producer.clone(), user.common.entropy.clone());
            OwnProducer {
                producer: Producer::new(client.clone(), config, io::Clock::System, entropy),
                client,
            }
        });
        own.client.topic(call.topic(), AutoCreate::Allowed).await?;
        Ok(Self { own, topic: call.topic().to_owned() })
    }

    /// Fails if the topic lacks this partition.
    #[io::boxed]
    pub(crate) async fn check_partition(&self, index: i32) -> Result<()> {
        let client = &self.own.client;
        let exists =
            || client.known_topic(&self.topic).is_some_and(|it| it.partition(index.into()).is_some());
        if !exists() {
            client.refresh(&[self.topic.as_str().into()], AutoCreate::Forbidden).await?;
        }
        if exists() { Ok(()) } else { Err(no_partition(&self.topic, index)) }
    }

    /// Waits for the place of a record. With `acks=0`, the offset is −1.
    pub(crate) async fn result(delivery: Result<Delivery>) -> Result<(PartitionIndex, Offset)> {
        let written = delivery?.wait().await?;
        Ok((written.partition.partition, written.offset.unwrap_or(Offset(-1))))
    }

    /// Adds a record to a batch. Waits while the producer's memory is full.
    pub(crate) async fn send(&self, record: Outgoing<'_>) -> Result<Delivery> {
        let Outgoing { partition, timestamp, key, value, headers } = record;
        if timestamp.is_some_and(i64::is_negative) {
            return Err(Code::BadRequest.because("the timestamp is before 1970"));
        }
        let headers: Vec<_> = headers
            .iter()
            .map(|(name, value)| HeaderRef { key: name.as_bytes(), value: value.as_deref() })
            .collect();
        let partition = partition.map(PartitionIndex);
        let record =
            ProducerRecord { topic: &self.topic, partition, timestamp, key, value, headers: &headers };
        Ok(record_formats::sending::send(&self.own.producer, record).await?)
    }
}
