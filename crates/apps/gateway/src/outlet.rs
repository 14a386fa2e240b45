//! The producer of a login. All requests of the login share its batches.

use std::sync::Arc;
use std::time::Duration;

use client::admin::{Admin, ConfigResource, ResourceType};
use client::producer::{Delivery, HeaderRef, Producer, ProducerRecord};
use client::{AutoCreate, NetworkClient};
use record_formats::sending::TopicRules;
use tokio::sync::OnceCell;
use types::{Offset, PartitionIndex};

use crate::call::Call;
use crate::error::{Code, Result};
use crate::lookup::no_partition;

/// How long a missing topic may take to appear. Brokers do not tell whether they are creating it.
const CREATION_TIME: Duration = Duration::from_secs(10);

/// Younger records are not compared with the retention, so that current events cost no request.
const FRESH_MS: i64 = 60_000;

/// Kafka's default of `retention.ms`, which is assumed if the settings of the topic cannot be read.
const DEFAULT_RETENTION_MS: i64 = 7 * 86_400_000;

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
    /// The age at which the topic deletes a record, once an old record has needed it.
    retention_ms: OnceCell<Option<i64>>,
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
        Ok(Self { own, topic: call.topic().to_owned(), retention_ms: OnceCell::new() })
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

    /// Fails if the retention of the topic would delete a record of this age immediately.
    #[io::boxed]
    async fn check_age(&self, age_ms: i64) -> Result<()> {
        let describe = async {
            let (admin, topic) = (
                Admin::new(self.own.client.clone()),
                [ConfigResource::new(ResourceType::Topic, self.topic.as_str())],
            );
            let settings =
                admin.describe_configs(&topic).await.ok().and_then(|all| all.into_values().next()?.ok());
            settings.map_or(Some(DEFAULT_RETENTION_MS), |settings| TopicRules::of(&settings).retention_ms)
        };
        match *self.retention_ms.get_or_init(|| describe).await {
            Some(ms) if age_ms > ms => Err(Code::BadRequest.because(format!(
                "the timestamp is older than the retention of the topic ({ms} ms), so the record would be deleted; raise the topic's \
                 retention.ms, which this user needs DESCRIBE_CONFIGS to see"
            ))),
            _ => Ok(()),
        }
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
        if let Some(age_ms) =
            timestamp.map(|ms| io::Clock::System.now_ms() - ms).filter(|age_ms| *age_ms > FRESH_MS)
        {
            self.check_age(age_ms).await?;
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
