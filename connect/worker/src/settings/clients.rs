//! The settings of Kafka's clients, in layers: the worker's own, those after `producer.`, and a connector's after `producer.override.`.

use std::time::Duration;

use client::ClientConfig;
use client::consumer::ConsumerConfig;
use client::group::MemberConfig;
use client::producer::ProducerConfig;
use client::settings::{ClientKind, ConfigKey};
use connect_model::settings::{Config, Problems, Settings, below};
use connector::Connector;
use connector::clients::{check_own_login, pairs, problem};

const SERVERS: &str = "bootstrap.servers";
/// The keys that say which servers get a login.
const LOGIN_SERVERS: [&str; 2] = [SERVERS, "sasl.oauthbearer.token.endpoint.url"];
/// Larger than a producer's default, so that a busy source sends fewer requests. A batch that a topic refuses as too large is divided.
const BATCH_BYTES: &str = "262144";
/// The default of `buffer.memory`, so that the limit of a copy decides which records it takes.
const COPY_REQUEST_BYTES: &str = "33554432";
/// Another value would break the guarantees of delivery.
const MANAGED: [(&str, &str); 2] = [("transactional.id", ""), ("enable.auto.commit", "false")];

/// What the worker's file says about clients.
#[derive(Clone)]
pub(crate) struct ClientSettings {
    /// Of the client for the group and the three topics.
    pub(crate) own: Config,
    pub(crate) own_config: ClientConfig,
    worker: Settings,
    member: MemberConfig,
    /// The keys that connectors may override; `None`: all.
    overridable: Option<Vec<String>>,
    /// The login of a team, in place of every other one.
    of_team: Option<Config>,
}

/// The clients of a connector.
pub(crate) struct Clients {
    pub(crate) producer: (ClientConfig, ProducerConfig),
    pub(crate) consumer: (ClientConfig, ConsumerConfig),
    pub(crate) admin: ClientConfig,
    /// Whether the user has set `auto.offset.reset`. Otherwise a sink fails when records expire before it reads them.
    pub(crate) may_skip_expired: bool,
}

impl ClientSettings {
    pub(super) fn read(worker: &Settings, mut own: Config, member: &MemberConfig) -> Result<Self, Problems> {
        own.insert(SERVERS.into(), worker.filled(SERVERS)?);
        let named = [("client.id", "milena-connect")].into_iter().chain(pairs(&own));
        let own_config = ClientConfig::from_settings(named).map_err(|error| problem("", error))?;
        own.remove("client.id");
        let overridable = match worker.text("connector.client.config.override.policy") {
            Some("All") => None,
            Some("Principal") => {
                Some(["security.protocol", "sasl.mechanism", "sasl.jaas.config"].map(String::from).into())
            }
            Some("Allowlist") => Some(worker.get("connector.client.config.override.allowlist")?),
            _ => Some(Vec::new()),
        };
        let read = Self {
            own,
            own_config,
            worker: worker.clone(),
            member: member.clone(),
            overridable,
            of_team: None,
        };
        read.of_connector("", &Config::new(), Duration::ZERO, None)?;
        Ok(read)
    }

    /// The settings for the connectors of a team.
    pub(crate) fn with_login(&self, login: &Config) -> Self {
        Self { of_team: Some(login.clone()), ..self.clone() }
    }

    /// The settings with which a connector logs in at the cluster's registry: those of its consumer or its producer.
    pub(crate) fn for_registry(&self, kind: ClientKind, config: &Config) -> Result<Config, Problems> {
        Ok(self.layered(kind, "", config, &[])?.1)
    }

    /// `transaction_time` is how long the connector keeps a transaction open on purpose.
    pub(crate) fn of_connector(
        &self,
        name: &str,
        config: &Config,
        transaction_time: Duration,
        connector: Option<&dyn Connector>,
    ) -> Result<Clients, Problems> {
        let timeout_ms = (transaction_time.as_millis() + 60_000).to_string();
        let mut defaults = vec![("transaction.timeout.ms", &*timeout_ms), ("batch.size", BATCH_BYTES)];
        if connector.is_some_and(Connector::copies_topics) {
            defaults.push(("max.request.size", COPY_REQUEST_BYTES));
        }
        let (prefix, keys) = self.layered(ClientKind::Producer, name, config, &defaults)?;
        let producer =
            ProducerConfig::from_settings(pairs(&keys)).map_err(|error| problem(&prefix, error))?;

        let group = format!("connect-{name}");
        let batch_records =
            connector.and_then(Connector::batch_records).map(|count| count.max(500).to_string());
        let mut defaults = vec![
            ("group.id", &*group),
            ("isolation.level", "read_committed"),
            ("enable.auto.commit", "false"),
            ("allow.auto.create.topics", "false"),
        ];
        defaults.extend(batch_records.as_deref().map(|count| ("max.poll.records", count)));
        let (prefix, mut keys) = self.layered(ClientKind::Consumer, name, config, &defaults)?;
        let may_skip_expired = keys.contains_key("auto.offset.reset");
        keys.entry("auto.offset.reset".into()).or_insert_with(|| "earliest".into());
        let mut consumer =
            ConsumerConfig::from_settings(pairs(&keys)).map_err(|error| problem(&prefix, error))?;
        // With Kafka's 45 seconds, a sink that has moved would wait that long for its partitions.
        if !keys.contains_key("session.timeout.ms") && !keys.contains_key("heartbeat.interval.ms") {
            consumer.1.session_timeout = self.member.session_timeout;
            consumer.1.heartbeat_interval = self.member.heartbeat_interval;
        }

        let (prefix, keys) = self.layered(ClientKind::Admin, name, config, &[])?;
        let admin = ClientConfig::from_settings(pairs(&keys)).map_err(|error| problem(&prefix, error))?;
        Ok(Clients { producer, consumer, admin, may_skip_expired })
    }

    /// The prefix of the uppermost layer, for messages, and the settings of all layers.
    fn layered(
        &self,
        kind: ClientKind,
        name: &str,
        config: &Config,
        defaults: &[(&str, &str)],
    ) -> Result<(String, Config), Problems> {
        let word = if kind == ClientKind::Admin { "admin" } else { kind.name() };
        let overrides = below(config, &format!("{word}.override."));
        let prefix = format!("{word}.{}", if overrides.is_empty() { "" } else { "override." });
        if let Some(key) = overrides
            .keys()
            .find(|key| self.overridable.as_ref().is_some_and(|allowed| !allowed.contains(key)))
        {
            return Err(Problems::of(
                key,
                "the worker's connector.client.config.override.policy forbids this key",
            )
            .prefixed(&prefix));
        }
        let mut upper = self.worker.family(&format!("{word}."));
        upper.retain(|key, _| !key.starts_with("listeners"));
        let is_redirected = LOGIN_SERVERS.iter().any(|key| overrides.contains_key(*key));
        let is_withheld =
            |key: &str| is_redirected && (key.starts_with("sasl.") || key.starts_with("ssl.key"));
        upper.retain(|key, _| !is_withheld(key));
        let chooses_login = overrides
            .keys()
            .any(|key| ["bootstrap.", "security.", "sasl."].iter().any(|it| key.starts_with(it)));
        upper.extend(overrides.clone());
        if let Some((key, _)) =
            MANAGED.iter().find(|(key, value)| upper.get(*key).is_some_and(|given| given != value))
        {
            return Err(Problems::of(key, "is set by the worker").prefixed(&prefix));
        }
        // The worker's login goes to no other cluster, and is not mixed with another login.
        let inherits = !upper.contains_key(SERVERS) && !upper.contains_key("security.protocol");
        let mut keys = self.own.clone();
        keys.retain(|key, _| {
            key == SERVERS || inherits && !is_withheld(key) && ConfigKey::by_name(kind, key).is_some()
        });
        keys.insert("client.id".into(), format!("connector-{word}-{name}"));
        keys.extend(defaults.iter().map(|&(key, value)| (key.into(), value.into())).chain(upper));
        if let Some(login) = &self.of_team {
            // The worker's own listener has SASL, so no certificate and no other listener decides who the client is.
            keys.retain(|key, _| !key.starts_with("sasl.") && !key.starts_with("ssl."));
            let is_of_listener =
                |key: &String| key == SERVERS || key == "security.protocol" || key.starts_with("ssl.");
            keys.extend(
                self.own.clone().into_iter().filter(|(key, _)| is_of_listener(key)).chain(login.clone()),
            );
        }
        if chooses_login {
            check_own_login(&keys, &overrides, &prefix)?;
        }
        Ok((prefix, keys))
    }
}

#[cfg(test)]
mod tests {
    use client::consumer::IsolationLevel::{ReadCommitted, ReadUncommitted};

    use super::*;
    use crate::settings::WorkerSettings;

    #[test]
    fn a_sink_reads_committed_records_unless_the_user_sets_the_isolation_level() {
        let level = |worker: &Config, connector: &Config| {
            let clients = WorkerSettings::read(worker, &[], &mut Vec::new()).unwrap().clients;
            clients.of_connector("a", connector, Duration::ZERO, None).unwrap().consumer.1.isolation_level
        };
        let (none, set) =
            (Config::new(), |key: &str| Config::from([(key.into(), "read_uncommitted".into())]));
        assert_eq!(level(&none, &none), ReadCommitted);
        assert_eq!(level(&set("consumer.isolation.level"), &none), ReadUncommitted);
        assert_eq!(level(&none, &set("consumer.override.isolation.level")), ReadUncommitted);
    }

    #[test]
    fn a_connector_inherits_a_kerberos_login_but_cannot_change_it() {
        let mut clients = WorkerSettings::read(&Config::new(), &[], &mut Vec::new()).unwrap().clients;
        clients.own.insert("security.protocol".into(), "SASL_SSL".into());
        let allows = |key: &str| {
            let config = Config::from([(format!("producer.override.{key}"), "sasl_plaintext".into())]);
            clients.layered(ClientKind::Producer, "a", &config, &[]).is_ok()
        };
        assert!(allows("client.id"));
        assert_eq!(
            ["security.protocol", "sasl.jaas.config", "sasl.kerberos.service.name"].map(allows),
            [false; 3]
        );
    }

    #[test]
    fn a_connector_can_bring_its_own_keytab() {
        let module = |options: &str| {
            format!("com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true {options};")
        };
        let mut clients = WorkerSettings::read(&Config::new(), &[], &mut Vec::new()).unwrap().clients;
        clients.own.insert("security.protocol".into(), "SASL_SSL".into());
        clients.own.insert("sasl.jaas.config".into(), module("keyTab=worker"));
        for (key, value, is_allowed) in [
            ("jaas.config", module("keyTab=own"), true),
            ("jaas.config", module("keyTab=own useTicketCache=TRUE"), false),
            ("jaas.config", module(""), false),
            ("kerberos.service.name", "other".to_owned(), false),
        ] {
            let config = Config::from([(format!("producer.override.sasl.{key}"), value)]);
            assert_eq!(
                clients.layered(ClientKind::Producer, "a", &config, &[]).is_ok(),
                is_allowed,
                "{config:?}"
            );
        }
    }

    #[test]
    fn no_login_of_the_worker_goes_to_a_server_that_a_connector_names() {
        let login =
            "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"a\" password=\"b\";";
        for prefix in ["", "producer."] {
            let file = [
                ("security.protocol", "SASL_PLAINTEXT"),
                ("sasl.mechanism", "PLAIN"),
                ("sasl.jaas.config", login),
            ];
            let mut file = Config::from(file.map(|(key, value)| (format!("{prefix}{key}"), value.into())));
            file.insert("milena.logins".into(), "never".into());
            let clients = WorkerSettings::read(&file, &[], &mut Vec::new()).unwrap().clients;
            let keeps_login = |key: &str| {
                let mut config = Config::from([(format!("producer.override.{key}"), "other".into())]);
                config.insert("producer.override.sasl.mechanism".into(), "PLAIN".into());
                clients
                    .layered(ClientKind::Producer, "a", &config, &[])
                    .unwrap()
                    .1
                    .contains_key("sasl.jaas.config")
            };
            assert!(keeps_login("client.id"));
            assert_eq!(LOGIN_SERVERS.map(keeps_login), [false; 2]);
        }
    }
}
