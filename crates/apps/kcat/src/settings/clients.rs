//! From librdkafka's settings to the configurations of Milena's clients.

use std::time::Duration;

use client::consumer::{ConsumerConfig, IsolationLevel};
use client::producer::ProducerConfig;
use client::settings::ClientKind;
use client::{AutoCreate, ClientConfig};
use config::Properties;
use connection::librdkafka::Key;

use super::{BROKERS, Settings};
use crate::error_texts::INVALID;
use crate::messages::{Outcome, Stop, fatal};

/// Stands for the time limit 0, which is none.
const FOR_EVER: Duration = Duration::from_secs(10 * 365 * 86_400);

/// More than the header of a batch, which `message.max.bytes` does not count.
const BATCH_OVERHEAD: usize = 1024;

const IN_FLIGHT: &str = "max.in.flight.requests.per.connection";

impl Settings {
    /// For `-L` and `-Q`, which kcat does with a producer.
    pub(crate) fn admin(&self) -> Outcome<ClientConfig> {
        let settings = self.of_kind(ClientKind::Admin, Properties::default()).map_err(no_producer)?;
        ClientConfig::from_settings(borrowed(&settings)).map_err(|error| no_producer(error.to_string()))
    }

    pub(crate) fn producer(&self, topic: &str) -> Outcome<(ClientConfig, ProducerConfig)> {
        let id = Some(self.text("transactional.id")).filter(|id| !id.is_empty());
        let is_idempotent = self.is_on("enable.idempotence") || id.is_some();
        if is_idempotent && self.is_set("enable.idempotence") && !self.is_on("enable.idempotence") {
            return Err(no_producer("`transactional.id` requires `enable.idempotence=true`".to_owned()));
        }
        if is_idempotent && self.text("request.required.acks") != "-1" {
            tracing::warn!("idempotence and transactions need acks=all");
            return Err(fatal(format!("Failed to create topic {topic}: {INVALID}")));
        }
        let mut own = Properties::default();
        own.set("enable.idempotence", is_idempotent.to_string());
        own.set("linger.ms", self.text("queue.buffering.max.ms"));
        // Unless it is set, a batch that is sent again does not change the order of records.
        own.set(
            IN_FLIGHT,
            if self.is_set(IN_FLIGHT) {
                self.text(IN_FLIGHT)
            } else if is_idempotent {
                "5"
            } else {
                "1"
            },
        );
        match (self.text("compression.codec"), self.size("compression.level")) {
            ("none" | "snappy", _) | (_, 0) => {}
            ("gzip", level) => own.set("compression.gzip.level", level.min(9).to_string()),
            (codec, level) => own.set(format!("compression.{codec}.level"), level.to_string()),
        }
        let settings = self.of_kind(ClientKind::Producer, own).map_err(no_producer)?;
        let (mut client, mut config) = ProducerConfig::from_settings(borrowed(&settings))
            .map_err(|error| no_producer(error.to_string()))?;
        config.transactional_id = id.map(str::to_owned);
        config.delivery_timeout =
            Some(self.millis("message.timeout.ms")).filter(|limit| !limit.is_zero()).unwrap_or(FOR_EVER);
        if id.is_some() {
            config.delivery_timeout = config.delivery_timeout.min(config.transaction_timeout);
        }
        config.max_block = config.delivery_timeout;
        config.batch_size = config.batch_size.min(self.size("message.max.bytes"));
        config.max_request_size = self.size("message.max.bytes") + BATCH_OVERHEAD;
        if self.is_set("queue.buffering.max.kbytes") {
            config.buffer_memory = self.size("queue.buffering.max.kbytes").saturating_mul(1024);
        }
        config.buffer_memory = config.buffer_memory.max(config.max_request_size);
        client.metadata_timeout = self.millis("topic.metadata.propagation.max.ms");
        Ok((client, config))
    }

    /// The consumer does not commit by itself: it would also commit the positions of partitions of which nothing was printed.
    pub(crate) fn consumer(&self, group: Option<&str>) -> Outcome<(ClientConfig, ConsumerConfig)> {
        let refused = |reason: String| fatal(format!("Failed to create consumer: {reason}"));
        self.check_group().map_err(refused)?;
        let mut own = Properties::default();
        own.set("group.id", group.unwrap_or_default());
        own.set("enable.auto.commit", "false");
        own.set("allow.auto.create.topics", self.text("allow.auto.create.topics"));
        let reset = match self.text("auto.offset.reset") {
            "smallest" | "earliest" | "beginning" => "earliest",
            "error" => "none",
            _ => "latest",
        };
        own.set("auto.offset.reset", reset);
        let settings = self.of_kind(ClientKind::Consumer, own).map_err(refused)?;
        ConsumerConfig::from_settings(borrowed(&settings)).map_err(|error| refused(error.to_string()))
    }

    pub(crate) fn isolation_level(&self) -> IsolationLevel {
        match self.text("isolation.level") {
            "read_committed" => IsolationLevel::ReadCommitted,
            _ => IsolationLevel::ReadUncommitted,
        }
    }

    /// `allow.auto.create.topics`, whose default differs between producers and consumers.
    pub(crate) fn auto_create(&self, default: AutoCreate) -> AutoCreate {
        match self.values.get("allow.auto.create.topics").map(String::as_str) {
            None => default,
            Some("true") => AutoCreate::Allowed,
            Some(_) => AutoCreate::Forbidden,
        }
    }

    /// Whether members keep their partitions during a rebalance.
    pub(crate) fn is_cooperative(&self) -> bool {
        self.assignors().any(|name| name == "cooperative-sticky")
    }

    fn assignors(&self) -> impl Iterator<Item = &str> {
        self.text("partition.assignment.strategy").split(',').map(str::trim).filter(|name| !name.is_empty())
    }

    fn check_group(&self) -> Result<(), String> {
        if self.size("max.poll.interval.ms") < self.size("session.timeout.ms") {
            return Err("`max.poll.interval.ms`must be >= `session.timeout.ms`".to_owned());
        }
        if let Some(name) =
            self.assignors().find(|name| !["range", "roundrobin", "cooperative-sticky"].contains(name))
        {
            return Err(format!("Unsupported partition.assignment.strategy: {name}"));
        }
        if self.is_cooperative() && self.assignors().any(|name| name != "cooperative-sticky") {
            return Err(format!(
                "All partition.assignment.strategy ({}) assignors must have the same protocol type, online migration between \
                 assignors with different protocol types is not supported",
                self.text("partition.assignment.strategy")
            ));
        }
        Ok(())
    }

    /// The settings for a client of this kind, by Kafka's names: `properties`, and those that the table passes on.
    fn of_kind(&self, kind: ClientKind, mut properties: Properties) -> Result<Vec<(String, String)>, String> {
        let protocol = self.text("security.protocol");
        let (has_tls, has_sasl) = (protocol.ends_with("ssl"), protocol.starts_with("sasl"));
        let is_in_use =
            |key: &Key| (has_tls || !key.name.contains("ssl.")) && (has_sasl || !key.name.contains("sasl."));
        for key in Key::all().filter(is_in_use) {
            let value = self.text(key.name);
            let name = match (key.support, key.name, value) {
                ("refused", ..) if value != key.default => {
                    return Err(format!(
                        "{} is not supported by Milena's kcat; -X list shows what is",
                        key.name
                    ));
                }
                ("served" | "no effect" | "refused", ..) | (_, _, "") => continue,
                (_, "ssl.ca.location", "probe") | (_, "sasl.oauthbearer.method", "default") => continue,
                ("passed", name, _) | (name, ..) => name,
            };
            // Two keys may have one name in the client.
            if self.is_set(key.name) || properties.get(name).is_none() {
                properties.set(name, value);
            }
        }
        if has_sasl {
            self.check_login()?;
        }
        if properties.get("ssl.keystore.location").is_some() {
            properties.set("ssl.keystore.type", "PKCS12");
        }
        let or_never = |name, never| if self.size(name) > 0 { self.text(name) } else { never };
        properties.set("metadata.max.age.ms", or_never("topic.metadata.refresh.interval.ms", "2147483647"));
        properties.set("connections.max.idle.ms", or_never("connections.max.idle.ms", "-1"));
        properties.set("bootstrap.servers", self.brokers()?.join(","));
        connection::client_settings::of_kind(properties, kind)
    }

    fn check_login(&self) -> Result<(), String> {
        match self.text("sasl.mechanisms") {
            "GSSAPI" => Ok(()),
            "OAUTHBEARER" if self.text("sasl.oauthbearer.method") == "oidc" => Ok(()),
            "OAUTHBEARER" => {
                Err("Milena's kcat gets tokens only with sasl.oauthbearer.method=oidc".to_owned())
            }
            "PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512" => {
                match self.is_set("sasl.username") && self.is_set("sasl.password") {
                    true => Ok(()),
                    false => Err("sasl.username and sasl.password must be set".to_owned()),
                }
            }
            other => Err(format!("Unsupported SASL mechanism: {other}")),
        }
    }

    fn brokers(&self) -> Result<Vec<String>, String> {
        let protocol = self.text("security.protocol");
        let typed = self.text(BROKERS).split([',', ' ']).filter(|broker| !broker.is_empty());
        let parsed = typed.map(|broker| match broker.split_once("://") {
            // An address with ssl:// must not be reached without TLS.
            Some((named, _)) if !named.eq_ignore_ascii_case(protocol) => {
                Err(format!("the broker {broker} does not match security.protocol={protocol}"))
            }
            None if broker.starts_with(':') && !broker.starts_with("::") => {
                connection::broker_address::parse(&format!("localhost{broker}"))
            }
            _ => connection::broker_address::parse(broker),
        });
        parsed.collect()
    }
}

fn borrowed(settings: &[(String, String)]) -> impl Iterator<Item = (&str, &str)> {
    settings.iter().map(|(key, value)| (key.as_str(), value.as_str()))
}

fn no_producer(reason: String) -> Stop {
    fatal(format!("Failed to create producer: {reason}"))
}

#[cfg(test)]
mod tests {
    use client::consumer::OffsetReset;

    use super::*;

    fn settings(pairs: &[(&str, &str)]) -> Settings {
        let mut settings = Settings::default();
        for (name, value) in [(BROKERS, "a, b:1")].iter().chain(pairs) {
            settings.set(name, value).expect("a valid setting");
        }
        settings
    }

    #[test]
    fn clients_have_the_defaults_of_librdkafka() {
        let (client, consumer) = settings(&[]).consumer(None).expect("valid");
        assert_eq!(
            (client.bootstrap_servers.join(" ").as_str(), client.client_id.as_str()),
            ("a:9092 b:1", "rdkafka")
        );
        assert_eq!(
            (consumer.isolation_level, consumer.offset_reset),
            (IsolationLevel::ReadCommitted, OffsetReset::Latest)
        );
        let (_, producer) = settings(&[]).producer("t").expect("valid");
        assert_eq!(
            (producer.enable_idempotence, producer.batch_size, producer.delivery_timeout.as_secs()),
            (false, 1_000_000, 300)
        );
    }

    #[test]
    fn what_protects_a_connection_is_never_left_out() {
        let refusal = |pairs| format!("{:?}", settings(pairs).admin().expect_err("refused"));
        assert!(
            refusal(&[("security.protocol", "ssl"), ("ssl.crl.location", "list")])
                .contains("ssl.crl.location")
        );
        assert!(refusal(&[(BROKERS, "ssl://a")]).contains("security.protocol"));
    }
}
