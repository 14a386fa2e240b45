//! The keys of `kafka-rest.properties` that concern the routes. Listeners, TLS and the connection to the cluster are read elsewhere.

mod clients;
mod registry;

use std::time::Duration;

use client::consumer::ConsumerConfig;
use client::producer::ProducerConfig;
use client::settings::ClientKind;
use registry_client::{Part, SchemaSource, SchemaText, SubjectStrategy};

pub(crate) use clients::UNUSED_SERVERS;
use clients::{CONSUMER_DEFAULTS, PRODUCER_DEFAULTS, client_key, of_client};
pub(crate) use registry::Registry;
use registry::{RegistryKeys, registry_key};

/// The settings of the HTTP API.
#[derive(Clone)]
pub struct Settings {
    pub(crate) has_messages: bool,
    pub(crate) has_v2: bool,
    pub(crate) has_v3: bool,
    /// Whether v2 and v3 respell, complete and refuse data as Confluent's server does.
    pub(crate) has_confluent_rules: bool,
    pub(crate) advertised_url: Option<String>,
    pub(crate) name_authority: String,
    pub(crate) producer: ProducerConfig,
    pub(crate) consumer: ConsumerConfig,
    pub(crate) batch_entries_max: usize,
    pub(crate) consumers_max: usize,
    pub(crate) fetchers_max: usize,
    pub(crate) tails_max: usize,
    pub(crate) tail_bytes_max: usize,
    pub(crate) instance_prefix: String,
    pub(crate) instance_idle_time: Duration,
    pub(crate) poll_wait: Duration,
    pub(crate) poll_enough_bytes: usize,
    pub(crate) poll_bytes_max: usize,
    pub(crate) registry: RegistryKeys,
    registers_schemas: bool,
    key_strategy: SubjectStrategy,
    value_strategy: SubjectStrategy,
}

/// Applies the value of a key; `None` if the value cannot be used.
type Apply = fn(&mut Settings, &str) -> Option<()>;

const FLAG: &str = "true or false";
const COUNT: &str = "a number from 1 to 4294967295";
const STRATEGY: &str = "TopicNameStrategy, RecordNameStrategy or TopicRecordNameStrategy";
const NO_RATE_LIMIT: &str = "false (the cluster's quotas limit each user)";

/// Each key with its expected form.
#[rustfmt::skip]
const KEYS: &[(&str, &str, Apply)] = &[
    ("advertised.listeners", "one URL such as https://example.com", |it, text| url(text).map(|url| it.advertised_url = Some(url))),
    ("api.v2.enable", FLAG, |it, text| flag(text).map(|is_on| it.has_v2 = is_on)),
    ("api.v3.enable", FLAG, |it, text| flag(text).map(|is_on| it.has_v3 = is_on)),
    ("api.v3.produce.batch.maximum.entries", COUNT, |it, text| count(text).map(|max| it.batch_entries_max = max)),
    ("api.v3.produce.rate.limit.enabled", NO_RATE_LIMIT, |_, text| (!flag(text)?).then_some(())),
    ("api.v3.produce.request.size.limit.max.bytes", "0 (use milena.body.bytes.max)", |_, text| (text == "0").then_some(())),
    ("auto.register.schemas", FLAG, |it, text| flag(text).map(|is_on| it.registers_schemas = is_on)),
    ("confluent.resource.name.authority", "a text", |it, text| text.parse().ok().map(|text| it.name_authority = text)),
    ("consumer.instance.timeout.ms", COUNT, |it, text| millis(text).map(|time| it.instance_idle_time = time)),
    ("consumer.request.max.bytes", COUNT, |it, text| count(text).map(|max| it.poll_bytes_max = max)),
    ("consumer.request.timeout.ms", COUNT, |it, text| millis(text).map(|time| it.poll_wait = time)),
    ("fetch.min.bytes", "a number, or -1", |it, text| bytes_or_never(text).map(|bytes| it.poll_enough_bytes = bytes)),
    ("id", "a text", |it, text| { it.instance_prefix = format!("rest-consumer-{text}-"); Some(()) }),
    ("key.subject.name.strategy", STRATEGY, |it, text| SubjectStrategy::named(text).map(|named| it.key_strategy = named)),
    ("milena.confluent.rules", FLAG, |it, text| flag(text).map(|is_on| it.has_confluent_rules = is_on)),
    ("milena.consumers.max", COUNT, |it, text| count(text).map(|max| it.consumers_max = max)),
    ("milena.fetchers.max", COUNT, |it, text| count(text).map(|max| it.fetchers_max = max)),
    ("milena.messages.enable", FLAG, |it, text| flag(text).map(|is_on| it.has_messages = is_on)),
    ("milena.shared.bytes.max", COUNT, |it, text| count(text).map(|max| it.tail_bytes_max = max)),
    ("milena.shared.fetchers.max", COUNT, |it, text| count(text).map(|max| it.tails_max = max)),
    ("rate.limit.enable", NO_RATE_LIMIT, |_, text| (!flag(text)?).then_some(())),
    ("value.subject.name.strategy", STRATEGY, |it, text| SubjectStrategy::named(text).map(|named| it.value_strategy = named)),
];

impl Settings {
    /// Reads the keys and values of a file. Of the keys that [`Self::knows`] denies, only those for logins and trust stores have an
    /// effect, on the way to the schema registry.
    ///
    /// # Errors
    /// Names the key whose value cannot be used.
    pub fn read(file: &[(&str, &str)]) -> Result<Self, String> {
        let producer =
            ProducerConfig::from_settings(of_client(file, ClientKind::Producer, PRODUCER_DEFAULTS)?);
        let consumer =
            ConsumerConfig::from_settings(of_client(file, ClientKind::Consumer, CONSUMER_DEFAULTS)?);
        let mut settings = Self {
            has_messages: true,
            has_v2: true,
            has_v3: true,
            has_confluent_rules: true,
            advertised_url: None,
            name_authority: String::new(),
            producer: producer.map_err(|error| format!("producer.*: {error}"))?.1,
            consumer: ConsumerConfig {
                group_id: None,
                ..consumer.map_err(|error| format!("consumer.*: {error}"))?.1
            },
            batch_entries_max: 10,
            consumers_max: 1000,
            fetchers_max: 128,
            tails_max: 1000,
            tail_bytes_max: 256 << 20,
            instance_prefix: "rest-consumer-".to_owned(),
            instance_idle_time: Duration::from_secs(300),
            poll_wait: Duration::from_secs(1),
            poll_enough_bytes: usize::MAX,
            poll_bytes_max: 8 << 20,
            registry: RegistryKeys::read(file)?,
            registers_schemas: true,
            key_strategy: SubjectStrategy::TopicName,
            value_strategy: SubjectStrategy::TopicName,
        };
        for (key, value) in file.iter().filter(|(_, value)| !value.trim().is_empty()) {
            if let Some((_, expected, apply)) = own_key(key) {
                apply(&mut settings, value.trim())
                    .ok_or_else(|| format!("{key}: expected {expected}, not {value:?}"))?;
            }
        }
        Ok(settings)
    }

    /// Whether [`Self::read`] uses this key.
    pub fn knows(key: &str) -> bool {
        let is_of = |kind| client_key(key, kind).is_some();
        own_key(key).is_some()
            || registry_key(key).is_some()
            || is_of(ClientKind::Producer)
            || is_of(ClientKind::Consumer)
    }

    /// Gives links this beginning in place of the header `Host`, unless `advertised.listeners` is set.
    pub fn advertise(&mut self, url: String) {
        self.advertised_url.get_or_insert(url);
    }

    pub(crate) fn strategy(&self, part: Part) -> SubjectStrategy {
        if part == Part::Key { self.key_strategy } else { self.value_strategy }
    }

    /// What happens to a schema that a request brings along.
    pub(crate) fn source(&self, schema: SchemaText) -> SchemaSource {
        if self.registers_schemas { SchemaSource::Register(schema) } else { SchemaSource::LookUp(schema) }
    }
}

/// Confluent's server finds the keys of its serializers under several prefixes.
fn own_key(key: &str) -> Option<&'static (&'static str, &'static str, Apply)> {
    let short =
        ["schema.registry.", "producer.", "client."].iter().find_map(|prefix| key.strip_prefix(prefix));
    let key =
        short.filter(|short| short.ends_with(".schemas") || short.ends_with(".strategy")).unwrap_or(key);
    KEYS.iter().find(|(known, ..)| *known == key)
}

/// A size at which a poll returns early. A negative one is never reached.
pub(crate) fn bytes_or_never(text: &str) -> Option<usize> {
    text.parse::<i64>().ok().map(|bytes| bytes.try_into().unwrap_or(usize::MAX))
}

fn url(text: &str) -> Option<String> {
    let is_url = (text.starts_with("http://") || text.starts_with("https://")) && !text.contains(',');
    is_url.then(|| text.trim_end_matches('/').to_owned())
}

fn flag(text: &str) -> Option<bool> {
    text.to_ascii_lowercase().parse().ok()
}

fn count(text: &str) -> Option<usize> {
    text.parse::<std::num::NonZeroU32>().ok().map(|count| count.get() as usize)
}

fn millis(text: &str) -> Option<Duration> {
    count(text).map(|ms| Duration::from_millis(ms as u64))
}
