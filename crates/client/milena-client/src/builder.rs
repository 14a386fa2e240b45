//! Builders of the clients. They take Kafka's settings by name; settings that are omitted have Kafka's
//! defaults. Clock and random numbers are those of the system unless a test replaces them.

use std::sync::Arc;

use io::{Clock, Entropy};

use crate::admin::Admin;
use crate::config::ClientConfig;
use crate::consumer::{Consumer, ConsumerConfig, ConsumerInterceptor};
use crate::network_client::NetworkClient;
use crate::producer::{Partitioner, Producer, ProducerConfig, ProducerInterceptor};
use crate::settings::SettingError;
use crate::share_consumer::{ShareConsumer, ShareConsumerConfig};

/// Settings by Kafka's names. If a key is set more than once, the last value applies.
#[derive(Clone, Debug)]
struct Settings(Vec<(String, String)>);

impl Settings {
    fn of_brokers(bootstrap_servers: String) -> Self {
        Self(vec![("bootstrap.servers".to_owned(), bootstrap_servers)])
    }

    fn set(&mut self, key: String, value: String) {
        self.0.push((key, value));
    }

    fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(key, value)| (key.as_str(), value.as_str()))
    }
}

/// Builds a [`Producer`]; see [`Producer::builder`].
#[derive(Clone, Debug)]
#[must_use = "`build` returns the producer"]
pub struct ProducerBuilder {
    settings: Settings,
    partitioner: Option<Arc<dyn Partitioner>>,
    interceptors: Vec<Arc<dyn ProducerInterceptor>>,
    clock: Clock,
    entropy: Option<Entropy>,
}

impl Producer {
    /// Returns a builder for a producer. `bootstrap_servers` is a comma-separated list of `host:port`, as in
    /// `bootstrap.servers`.
    ///
    /// ```
    /// use milena_client::producer::{Producer, ProducerRecord};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let producer = Producer::builder(servers).set("compression.type", "zstd").build()?;
    ///     let record = ProducerRecord { topic: "orders", value: Some(b"paid"), ..ProducerRecord::default() };
    ///     producer.send(record).await?.wait().await?;
    ///     producer.close().await;
    ///     Ok(())
    /// }
    /// ```
    pub fn builder(bootstrap_servers: impl Into<String>) -> ProducerBuilder {
        ProducerBuilder {
            settings: Settings::of_brokers(bootstrap_servers.into()),
            partitioner: None,
            interceptors: Vec::new(),
            clock: Clock::System,
            entropy: None,
        }
    }
}

impl ProducerBuilder {
    /// Sets a producer setting by Kafka's name, such as `linger.ms`. If it is set more than once, the last
    /// value applies.
    pub fn set(mut self, key: impl Into<String>, value: impl ToString) -> Self {
        self.settings.set(key.into(), value.to_string());
        self
    }

    /// Sets the partitioner, as `partitioner.class` does in Kafka.
    pub fn partitioner(mut self, partitioner: impl Partitioner + 'static) -> Self {
        self.partitioner = Some(Arc::new(partitioner));
        self
    }

    /// Adds an interceptor, as `interceptor.classes` does in Kafka.
    pub fn interceptor(mut self, interceptor: impl ProducerInterceptor + 'static) -> Self {
        self.interceptors.push(Arc::new(interceptor));
        self
    }

    /// Replaces the system clock, for tests. It provides the timestamp of records that have none.
    pub fn clock(mut self, clock: Clock) -> Self {
        self.clock = clock;
        self
    }

    /// Replaces the random numbers of the system, for tests that must be repeatable. They choose the
    /// partition of records without a key.
    pub fn entropy(mut self, entropy: Entropy) -> Self {
        self.entropy = Some(entropy);
        self
    }

    /// Builds the producer. It connects when the first record is sent.
    ///
    /// # Errors
    /// If Kafka's producer has no setting of this name, or a value is invalid.
    ///
    /// # Panics
    /// If it is called outside a tokio runtime, on which the producer starts a task.
    pub fn build(self) -> Result<Producer, SettingError> {
        let (client, mut config) = ProducerConfig::from_settings(self.settings.pairs())?;
        config.partitioner = self.partitioner.or(config.partitioner);
        config.interceptors = self.interceptors;
        // Without random numbers of the system, the partitions of records without a key are the same after
        // each start. Nothing else changes.
        let entropy = self.entropy.or_else(|| client.entropy.clone());
        let entropy = entropy.unwrap_or_else(|| Entropy::from_seed(0));
        Ok(Producer::new(NetworkClient::new(client), config, self.clock, entropy))
    }
}

/// Builds a [`Consumer`]; see [`Consumer::builder`].
#[derive(Clone, Debug)]
#[must_use = "`build` returns the consumer"]
pub struct ConsumerBuilder {
    settings: Settings,
    interceptors: Vec<Arc<dyn ConsumerInterceptor>>,
    clock: Clock,
}

impl Consumer {
    /// Returns a builder for a consumer. `bootstrap_servers` is a comma-separated list of `host:port`, as in
    /// `bootstrap.servers`.
    ///
    /// ```
    /// use milena_client::consumer::Consumer;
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
    ///     consumer.close().await?;
    ///     Ok(())
    /// }
    /// ```
    pub fn builder(bootstrap_servers: impl Into<String>) -> ConsumerBuilder {
        ConsumerBuilder {
            settings: Settings::of_brokers(bootstrap_servers.into()),
            interceptors: Vec::new(),
            clock: Clock::System,
        }
    }
}

impl ConsumerBuilder {
    /// Sets a consumer setting by Kafka's name, such as `group.id`. If it is set more than once, the last
    /// value applies.
    pub fn set(mut self, key: impl Into<String>, value: impl ToString) -> Self {
        self.settings.set(key.into(), value.to_string());
        self
    }

    /// Adds an interceptor, as `interceptor.classes` does in Kafka.
    pub fn interceptor(mut self, interceptor: impl ConsumerInterceptor + 'static) -> Self {
        self.interceptors.push(Arc::new(interceptor));
        self
    }

    /// Replaces the system clock, for tests. `auto.offset.reset=by_duration` uses it.
    pub fn clock(mut self, clock: Clock) -> Self {
        self.clock = clock;
        self
    }

    /// Builds the consumer. It reads nothing until it has a subscription or assigned partitions.
    ///
    /// # Errors
    /// If Kafka's consumer has no setting of this name, or a value is invalid.
    ///
    /// # Panics
    /// If it is called outside a tokio runtime, on which the consumer starts a task.
    pub fn build(self) -> Result<Consumer, SettingError> {
        let (client, mut config) = ConsumerConfig::from_settings(self.settings.pairs())?;
        config.interceptors = self.interceptors;
        Ok(Consumer::with_clock(&NetworkClient::new(client), config, self.clock))
    }
}

/// Builds a [`ShareConsumer`]; see [`ShareConsumer::builder`].
#[derive(Clone, Debug)]
#[must_use = "`build` returns the share consumer"]
pub struct ShareConsumerBuilder {
    settings: Settings,
}

impl ShareConsumer {
    /// Returns a builder for a share consumer. `bootstrap_servers` is a comma-separated list of `host:port`, as in
    /// `bootstrap.servers`.
    ///
    /// Example: [`share_consumer`](crate::share_consumer).
    pub fn builder(bootstrap_servers: impl Into<String>) -> ShareConsumerBuilder {
        ShareConsumerBuilder { settings: Settings::of_brokers(bootstrap_servers.into()) }
    }
}

impl ShareConsumerBuilder {
    /// Sets a setting by Kafka's name, such as `group.id`. If it is set more than once, the last value applies.
    pub fn set(mut self, key: impl Into<String>, value: impl ToString) -> Self {
        self.settings.set(key.into(), value.to_string());
        self
    }

    /// Builds the share consumer. It reads nothing until it has a subscription.
    ///
    /// # Errors
    /// If Kafka's share consumer has no setting of this name, a value is invalid, or `group.id` is missing.
    ///
    /// # Panics
    /// If it is called outside a tokio runtime, on which the consumer starts its tasks.
    pub fn build(self) -> Result<ShareConsumer, SettingError> {
        let (client, config) = ShareConsumerConfig::from_settings(self.settings.pairs())?;
        Ok(ShareConsumer::new(&NetworkClient::new(client), config))
    }
}

/// Builds an [`Admin`]; see [`Admin::builder`].
#[derive(Clone, Debug)]
#[must_use = "`build` returns the admin client"]
pub struct AdminBuilder {
    settings: Settings,
}

impl Admin {
    /// Returns a builder for an admin client. `bootstrap_servers` is a comma-separated list of `host:port`,
    /// as in `bootstrap.servers`.
    ///
    /// ```
    /// use milena_client::admin::Admin;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     println!("{:?}", admin.list_topics().await?);
    ///     Ok(())
    /// }
    /// ```
    pub fn builder(bootstrap_servers: impl Into<String>) -> AdminBuilder {
        AdminBuilder { settings: Settings::of_brokers(bootstrap_servers.into()) }
    }
}

impl AdminBuilder {
    /// Sets a setting of the admin client by Kafka's name, such as `request.timeout.ms`. If it is set more
    /// than once, the last value applies.
    pub fn set(mut self, key: impl Into<String>, value: impl ToString) -> Self {
        self.settings.set(key.into(), value.to_string());
        self
    }

    /// Builds the admin client. It connects at the first call.
    ///
    /// # Errors
    /// If Kafka's admin client has no setting of this name, or a value is invalid.
    pub fn build(self) -> Result<Admin, SettingError> {
        Ok(Admin::new(NetworkClient::new(ClientConfig::from_settings(self.settings.pairs())?)))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[tokio::test]
    async fn settings_have_kafkas_names_and_the_last_value_applies() {
        let builder = Producer::builder("one:9092,two:9092").set("linger.ms", 7).set("linger.ms", 8);
        let producer = builder.build().expect("these are settings of a producer");
        assert!(format!("{producer:?}").contains("linger: 8ms"), "{producer:?}");
        let consumer = Consumer::builder("one:9092").set("group.id", "g").set("max.poll.records", 5);
        let consumer = consumer.build().expect("these are settings of a consumer");
        assert_eq!(
            (consumer.config().group_id.as_deref(), consumer.config().max_poll_records),
            (Some("g"), 5)
        );
        let admin = Admin::builder("one:9092").set("request.timeout.ms", 900).build().expect("it is one");
        assert_eq!(admin.client().config().request_timeout, Duration::from_millis(900));
    }

    #[test]
    fn a_wrong_key_is_an_error_and_names_the_right_one() {
        let slip = Producer::builder("one:9092").set("lingr.ms", 7).build();
        let error = slip.expect_err("there is no such key").to_string();
        assert_eq!(error, "producers have no key lingr.ms; did you mean linger.ms?");
        assert!(Admin::builder("without a port").build().is_err());
    }
}
