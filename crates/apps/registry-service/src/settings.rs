//! The settings of a registry, and their keys in a file. Keys without the prefix `milena.` are those of Confluent's registry.

use std::time::Duration;

use client::group::MemberConfig;
use net::tls::TlsSettings;
use registry::leader::{Election, PROTOCOL_TYPE};
use registry::{Level, RegistrySettings};

/// The settings of a node of a registry.
#[derive(Clone, Debug)]
pub struct Settings {
    pub(crate) rules: RegistrySettings,
    pub(crate) topic: String,
    /// The replicas of the topic, if there are so many brokers.
    pub(crate) replicas: i16,
    /// Whether the topic is used although records may have been deleted from it.
    pub(crate) skips_validation: bool,
    pub(crate) group: MemberConfig,
    pub(crate) election: Election,
    pub(crate) is_eligible: bool,
    /// The port for other nodes, if it is not that of the listener.
    pub(crate) advertised_port: Option<u16>,
    /// How long a request waits for the topic, the leader and the brokers together.
    pub(crate) request_time: Duration,
    /// How long a node tries to reach the end of the topic before it answers from what it has. Clients must be able to start while the
    /// topic is unavailable.
    pub(crate) catch_up_time: Duration,
    /// For connections to a leader with TLS: the certificate and the trust of the listener.
    pub(crate) leader_tls: TlsSettings,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            rules: RegistrySettings::default(),
            topic: "_schemas".to_owned(),
            replicas: 3,
            skips_validation: false,
            group: MemberConfig::new("schema-registry", PROTOCOL_TYPE),
            election: Election::SmallestUrl,
            is_eligible: true,
            advertised_port: None,
            request_time: Duration::from_secs(30),
            catch_up_time: Duration::from_secs(1),
            leader_tls: TlsSettings::read(|_| None).expect("the defaults of TLS are valid"),
        }
    }
}

/// Applies the value of a key. The error describes the expected form.
type Apply = fn(&mut Settings, &str) -> Result<(), &'static str>;

/// A deprecated key stands before its successor, which wins.
#[rustfmt::skip]
const KEYS: [(&str, Apply); 17] = [
    ("avro.compatibility.level", |it, text| level(text).map(|level| it.rules.level = level)),
    ("schema.compatibility.level", |it, text| level(text).map(|level| it.rules.level = level)),
    ("schema.validate.fields", |it, text| flag(text).map(|on| it.rules.validate_fields = on)),
    ("schema.validate.new.schemas", |it, text| flag(text).map(|on| it.rules.validate_new_schemas = on)),
    ("mode.mutability", |it, text| flag(text).map(|on| it.rules.mode_mutability = on)),
    ("kafkastore.topic", |it, text| name(text).map(|name| it.topic = name)),
    ("kafkastore.topic.replication.factor", |it, text| positive(text).map(|count| it.replicas = count)),
    ("kafkastore.topic.skip.validation", |it, text| flag(text).map(|on| it.skips_validation = on)),
    ("schema.registry.group.id", |it, text| name(text).map(|name| it.group.group_id = name)),
    ("kafkagroup.session.timeout.ms", |it, text| millis(text).map(|time| it.group.session_timeout = time)),
    ("kafkagroup.heartbeat.interval.ms", |it, text| millis(text).map(|time| it.group.heartbeat_interval = time)),
    ("kafkagroup.rebalance.timeout.ms", |it, text| millis(text).map(|time| it.group.rebalance_timeout = time)),
    ("master.eligibility", |it, text| flag(text).map(|on| it.is_eligible = on)),
    ("leader.eligibility", |it, text| flag(text).map(|on| it.is_eligible = on)),
    ("leader.election.sticky", |it, text| election(text).map(|election| it.election = election)),
    ("host.port", |it, text| positive(text).map(|port| it.advertised_port = Some(port))),
    ("milena.request.timeout.ms", |it, text| millis(text).map(|time| it.request_time = time)),
];

/// Keys that tune parts of Confluent's registry which do not exist here. Nodes reach each other with the scheme of their listeners.
const WITHOUT_EFFECT: [&str; 10] = [
    "inter.instance.protocol",
    "kafkastore.group.id",
    "kafkastore.init.timeout.ms",
    "kafkastore.timeout.ms",
    "kafkastore.write.max.retries",
    "leader.connect.timeout.ms",
    "leader.read.timeout.ms",
    "schema.cache.expiry.secs",
    "schema.cache.size",
    "schema.registry.inter.instance.protocol",
];

/// Ignoring this key would connect the registry to the default broker, which may belong to another cluster.
const ZOOKEEPER: &str = "kafkastore.connection.url";

impl Settings {
    /// Reads the keys of a file, whose values `get` returns.
    ///
    /// # Errors
    /// Names the key whose value cannot be used, and the expected form.
    pub fn read(get: &dyn Fn(&str) -> Option<String>) -> Result<Self, String> {
        let given = |key: &str| get(key).filter(|text| !text.trim().is_empty());
        // Confluent's servers have other values for this key, and a client does not need it.
        let leader_tls = TlsSettings::read(|key| given(key).filter(|_| key != "ssl.client.auth"));
        let mut settings =
            Self { leader_tls: leader_tls.map_err(|error| error.to_string())?, ..Self::default() };
        for (key, apply) in KEYS {
            if let Some(text) = given(key) {
                apply(&mut settings, text.trim())
                    .map_err(|expected| format!("{key}: expected {expected}, not {text:?}"))?;
            }
        }
        if given(ZOOKEEPER).is_some() && given("kafkastore.bootstrap.servers").is_none() {
            return Err(format!("{ZOOKEEPER} names ZooKeeper: name brokers in kafkastore.bootstrap.servers"));
        }
        if settings.group.heartbeat_interval >= settings.group.session_timeout {
            return Err(
                "kafkagroup.heartbeat.interval.ms must be below kafkagroup.session.timeout.ms".to_owned()
            );
        }
        Ok(settings)
    }

    /// Whether this key belongs to [`Self::read`].
    pub fn knows(key: &str) -> bool {
        key == ZOOKEEPER || WITHOUT_EFFECT.contains(&key) || KEYS.iter().any(|(known, _)| *known == key)
    }
}

fn level(text: &str) -> Result<Level, &'static str> {
    Level::named(text).map_err(|_| "NONE, or BACKWARD, FORWARD or FULL with or without _TRANSITIVE")
}

fn election(text: &str) -> Result<Election, &'static str> {
    Ok(if flag(text)? { Election::Sticky } else { Election::SmallestUrl })
}

fn name(text: &str) -> Result<String, &'static str> {
    if text.len() < 250 { Ok(text.to_owned()) } else { Err("at most 249 characters") }
}

fn flag(text: &str) -> Result<bool, &'static str> {
    text.to_ascii_lowercase().parse().map_err(|_| "true or false")
}

fn positive<T: TryFrom<i32>>(text: &str) -> Result<T, &'static str> {
    let number =
        text.parse().ok().filter(|number: &i32| *number > 0).ok_or("a positive number of 32 bits")?;
    number.try_into().map_err(|_| "a smaller number")
}

fn millis(text: &str) -> Result<Duration, &'static str> {
    positive(text).map(Duration::from_millis)
}
