//! The settings of the consumers, the producers and the admin client.
//!
//! A key without a prefix goes to each client that knows it. A key with a prefix overrides it for one kind.

use std::collections::BTreeMap;

use client::consumer::{Consumer, ConsumerConfig, IsolationLevel, OffsetReset};
use client::producer::{Acks, ProducerConfig};
use client::settings::{ClientKind, ConfigKey, Support};
use client::{ClientConfig, NetworkClient};

use super::values::{Values, refused};
use super::{AT_LEAST_ONCE, Guarantee, refusals};
use crate::error::StreamsError;
use crate::rules::budget::Budget;

type Pairs = BTreeMap<String, String>;

const KINDS: [ClientKind; 3] = [ClientKind::Consumer, ClientKind::Producer, ClientKind::Admin];

/// Defaults that differ from those of the clients. A partition that is added or resumed waits for the Fetch
/// request that is under way, so that wait is short.
const DEFAULTS: [(&str, &str); 5] = [
    ("auto.offset.reset", "earliest"),
    ("fetch.max.wait.ms", "100"),
    ("linger.ms", "100"),
    ("batch.size", "65536"),
    ("transaction.timeout.ms", "10000"),
];

pub(crate) struct Clients {
    pub admin: ClientConfig,
    pub consumer: (ClientConfig, ConsumerConfig),
    pub producer: (ClientConfig, ProducerConfig),
}

impl Clients {
    /// `allowed` are the keys that have an effect only with the chosen group protocol.
    pub(super) fn new(
        mut values: Values,
        guarantee: Guarantee,
        budget: &Budget,
        allowed: &[&str],
    ) -> Result<Self, StreamsError> {
        let mut all = KINDS.map(|kind| (kind, values.prefixed(&format!("{}.", kind.name()))));
        values.rest.keys().try_for_each(|key| check_known(key, &values.known))?;
        for (kind, own) in &mut all {
            for (key, value) in pairs(&values.rest).chain(DEFAULTS) {
                if ConfigKey::by_name(*kind, key).is_some() {
                    own.entry(key.to_owned()).or_insert_with(|| value.to_owned());
                }
            }
            pairs(own)
                .filter(|(key, _)| !allowed.contains(key))
                .try_for_each(|(key, value)| check_effect(*kind, key, value))?;
        }
        let [mut consumer, mut producer, mut admin] = all.map(|(_, own)| own);
        // This key is meant for producers. The admin client retries until its time limit.
        admin.retain(|key, _| key != "retries" || !values.rest.contains_key(key));
        // The admin client looks for new topics and partitions.
        admin.entry("metadata.max.age.ms".into()).or_insert("10000".into());
        consumer.insert("fetch.max.bytes".into(), budget.fetch.min(50 << 20).to_string());
        producer.insert("buffer.memory".into(), budget.producer.to_string());
        let consumer = ConsumerConfig::from_settings(pairs(&consumer))?;
        let acks = ProducerConfig::from_settings(pairs(&producer))?.1.acks;
        if acks == Acks::None {
            return Err(refused("acks", "a commit needs the acknowledgements of all records"));
        }
        if guarantee == Guarantee::ExactlyOnce {
            let needs =
                |key, value| refused(key, &format!("an application needs {value}, unless {AT_LEAST_ONCE}"));
            if consumer.1.isolation_level != IsolationLevel::ReadCommitted {
                return Err(needs("isolation.level", "read_committed"));
            }
            if acks != Acks::All {
                return Err(needs("acks", "all"));
            }
            // The producer then checks its settings for transactions. Each worker replaces the id.
            producer.insert("transactional.id".into(), "worker".into());
        }
        let producer = ProducerConfig::from_settings(pairs(&producer))?;
        Ok(Self { admin: ClientConfig::from_settings(pairs(&admin))?, consumer, producer })
    }

    /// A consumer that neither joins a group, nor commits, nor resets an offset. `name` ends its client id.
    pub fn consumer(
        &self,
        name: &str,
        group_id: Option<String>,
        isolation_level: IsolationLevel,
    ) -> Consumer {
        self.consumer_on(&named(&self.consumer.0, name), group_id, isolation_level)
    }

    /// As [`Self::consumer`], for a caller that needs the consumer's metadata.
    pub fn consumer_on(
        &self,
        client: &NetworkClient,
        group_id: Option<String>,
        isolation_level: IsolationLevel,
    ) -> Consumer {
        let config = ConsumerConfig {
            group_id,
            group_instance_id: None,
            isolation_level,
            enable_auto_commit: false,
            allow_auto_create_topics: false,
            offset_reset: OffsetReset::Fail,
            max_poll_records: usize::MAX,
            ..self.consumer.1.clone()
        };
        Consumer::new(client, config)
    }
}

/// A client whose id ends with `name`.
pub(crate) fn named(config: &ClientConfig, name: &str) -> NetworkClient {
    let mut config = config.clone();
    config.client_id = format!("{}-{name}", config.client_id);
    NetworkClient::new(config)
}

fn pairs(pairs: &Pairs) -> impl Iterator<Item = (&str, &str)> {
    pairs.iter().map(|(key, value)| (key.as_str(), value.as_str()))
}

fn check_known(key: &str, own_keys: &[&'static str]) -> Result<(), StreamsError> {
    let of_clients = || KINDS.into_iter().flat_map(ConfigKey::all).map(|known| known.name);
    if of_clients().any(|known| known == key) {
        return Ok(());
    }
    let nearest = types::spelling::nearest(key, own_keys.iter().copied().chain(of_clients()));
    let hint = nearest.map(|nearest| format!("; did you mean {nearest}?")).unwrap_or_default();
    Err(refused(key, refusals::reason(key).unwrap_or(&format!("this library has no such key{hint}"))))
}

fn check_effect(kind: ClientKind, key: &str, value: &str) -> Result<(), StreamsError> {
    let unsupported = ConfigKey::by_name(kind, key).filter(|known| !known.supports(kind, value));
    match (refusals::reason(key), unsupported.map(|known| known.support)) {
        (Some(reason), _) | (_, Some(Support::NoEffect(reason))) => Err(refused(key, reason)),
        _ => Ok(()),
    }
}
