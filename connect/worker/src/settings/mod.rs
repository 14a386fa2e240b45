//! The settings of a worker, read from Kafka's `connect-distributed.properties`.

mod clients;
mod keys;
mod listeners;
mod providers;
mod teams;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use audit_trail::Trail;
use bus::{BusSettings, RegistryFinder};
use client::admin::NewTopic;
use client::group::MemberConfig;
use client::settings::{ClientKind, ConfigKey};
use config::Properties;
use connect_model::converters::Role;
use connect_model::settings::{Config, FromSetting, Problems, Remark, Settings, leniently};
use connection::own_trail::OwnTrail;
use connector::Directories;
use connector::clients::topic_template;
use terminal::failure::Failure;

use crate::conversion::{Conversion, RegistryChoice};
pub(crate) use clients::{ClientSettings, Clients};
use keys::STRICT;
pub use keys::WORKER_KEYS;
pub(crate) use listeners::{Listeners, Scope};
pub(crate) use providers::{Providers, Secrets};
pub(crate) use teams::{Team, Teams};

/// The checked settings of a worker.
pub struct WorkerSettings {
    /// The directories of `plugin.path`, which need not exist.
    pub plugin_path: Vec<PathBuf>,
    /// Gets the URL of the worker when it listens, and again when it is ready and has announced itself. It must not block.
    pub on_progress: fn(&str),
    /// Whether connectors are refused for the keys that would get a remark.
    pub(crate) is_strict: bool,
    pub(crate) teams: Teams,
    /// The keys `milena.audit.*`.
    audit: Properties,
    pub(crate) trail: Trail,
    pub(crate) clients: ClientSettings,
    pub(crate) member: MemberConfig,
    pub(crate) listeners: Listeners,
    pub(crate) buses: Arc<BusSettings>,
    pub(crate) registry: Arc<RegistryFinder>,
    pub(crate) config_topic: NewTopic,
    pub(crate) offset_topic: NewTopic,
    pub(crate) status_topic: NewTopic,
    /// The classes of the three converters, with their settings.
    pub(crate) converters: Config,
    pub(crate) providers: Providers,
    pub(crate) directories: Directories,
    /// `exactly.once.source.support` is `preparing` or `enabled`.
    pub(crate) fences: bool,
    /// It is `enabled`.
    pub(crate) is_exactly_once: bool,
    pub(crate) flush_interval: Duration,
    pub(crate) stop_time: Duration,
    pub(crate) creates_topics: bool,
    pub(crate) tracks_topics: bool,
    pub(crate) resets_topics: bool,
}

impl WorkerSettings {
    /// Reads the settings and the files that they name. Nothing listens or connects yet. `own_files` are those of the command line,
    /// which no connector may use. `remarks` gets those for keys that are not read as written.
    ///
    /// # Errors
    /// The keys that are refused.
    pub fn read(
        written: &Config,
        own_files: &[&PathBuf],
        remarks: &mut Vec<Remark>,
    ) -> Result<Self, Problems> {
        let all = Providers::new(written)?.resolve(written)?.0;
        let read = &mut |all: &Config| Self::of_resolved(all, Providers::new(written)?, own_files);
        match all.get(STRICT).is_some_and(|text| bool::from_setting(text.trim()) == Ok(true)) {
            true => read(&all),
            false => leniently(all, remarks, read),
        }
    }

    fn of_resolved(all: &Config, providers: Providers, own_files: &[&PathBuf]) -> Result<Self, Problems> {
        let mut own = all.clone();
        let mut take =
            |is_taken: &dyn Fn(&str) -> bool| Config::from_iter(own.extract_if(.., |key, _| is_taken(key)));
        let is_own = |key: &str| WORKER_KEYS.iter().any(|known| known.name == key);
        let of_client = take(&|key| ConfigKey::by_name(ClientKind::Admin, key).is_some() && !is_own(key));
        take(&|key| key == "ssl.client.auth" || web_api::Settings::knows(key) && !key.starts_with("ssl."));
        let settings = Settings::read(WORKER_KEYS, &own)?;
        listeners::refuse_former_keys(&settings)?;

        let millis = |key| settings.get(key).map(Duration::from_millis);
        let member = MemberConfig {
            session_timeout: millis("session.timeout.ms")?,
            heartbeat_interval: millis("heartbeat.interval.ms")?,
            rebalance_timeout: millis("rebalance.timeout.ms")?,
            ..MemberConfig::new(settings.filled::<String>("group.id")?, "connect")
        };
        if member.heartbeat_interval >= member.session_timeout {
            return Err(Problems::of("heartbeat.interval.ms", "must be less than session.timeout.ms"));
        }
        own.retain(|key, _| key.contains(".converter."));
        for role in [Role::Key, Role::Value, Role::Header] {
            own.insert(role.key().to_owned(), settings.get(role.key())?);
        }
        Conversion::new(&Config::new(), &own, &RegistryChoice::Later)?;
        let clients = ClientSettings::read(&settings, of_client, &member)?;
        // The example in Kafka's file ends with a comma.
        let entries = settings.text("plugin.path").unwrap_or_default().split(',').map(str::trim);
        let plugin_path = Vec::from_iter(entries.filter(|entry| !entry.is_empty()).map(PathBuf::from));
        let own_paths = own_files.iter().copied().chain(&plugin_path);
        let withheld = own_paths.filter_map(|file| file.canonicalize().ok()).collect();
        let directories = Directories { roots: directories(&settings)?, withheld };
        let topic = |prefix: &str| {
            let mut keys = settings.family(prefix);
            keys.remove("topic");
            if keys.entry("cleanup.policy".into()).or_insert_with(|| "compact".into()) != "compact" {
                return Err(Problems::of("cleanup.policy", "must be compact").prefixed(prefix));
            }
            Ok::<_, Problems>(NewTopic {
                name: settings.filled(&format!("{prefix}topic"))?,
                ..topic_template(prefix, keys)?
            })
        };
        // Its records need one order, whatever the brokers' default is.
        let config_topic = NewTopic { partitions: Some(1), ..topic("config.storage.")? };
        let (offset_topic, status_topic) = (topic("offset.storage.")?, topic("status.storage.")?);
        if config_topic.name == offset_topic.name
            || [&config_topic.name, &offset_topic.name].contains(&&status_topic.name)
        {
            return Err(Problems::of("*.storage.topic", "must be three different topics"));
        }
        let listeners = Listeners::read(&settings, all, &clients.own)?;
        let is_local = listeners.logins.is_none() && !listeners.is_exposed;
        let registry = Arc::new(RegistryFinder::new(clients.own_config.clone(), clients.own.clone()));
        let mut audit = Properties::default();
        for (key, value) in all.iter().filter(|(key, _)| key.starts_with("milena.audit.")) {
            if !audit::Settings::KEYS.contains(&key.as_str()) {
                return Err(Problems::of(key, "this key is not supported"));
            }
            audit.set(key, value);
        }
        Ok(Self {
            on_progress: |_| {},
            is_strict: settings.get(STRICT)?,
            teams: Teams::read(&settings, &directories, listeners.logins.is_some())?,
            audit,
            trail: Trail::default(),
            buses: Arc::new(BusSettings::read(&settings, is_local)?.finding_registry(registry.clone())),
            registry,
            listeners,
            providers: providers.confined_to(&directories),
            converters: own,
            fences: settings.text("exactly.once.source.support") != Some("disabled"),
            is_exactly_once: settings.text("exactly.once.source.support") == Some("enabled"),
            flush_interval: millis("offset.flush.interval.ms")?,
            stop_time: millis("task.shutdown.graceful.timeout.ms")?,
            creates_topics: settings.get("topic.creation.enable")?,
            tracks_topics: settings.get("topic.tracking.enable")?,
            resets_topics: settings.get("topic.tracking.allow.reset")?,
            plugin_path,
            clients,
            member,
            config_topic,
            offset_topic,
            status_topic,
            directories,
        })
    }

    /// Starts the audit trail of these settings. The result must outlive the worker, and be dropped outside a runtime.
    ///
    /// # Errors
    /// If a key `milena.audit.*` cannot be used.
    pub fn start_trail(&mut self) -> Result<OwnTrail, Failure> {
        let own = OwnTrail::start(&self.audit, Some(&Vec::from_iter(self.clients.own.clone())))?;
        self.trail = own.trail();
        Ok(own)
    }

    pub(crate) fn topic_names(&self) -> [String; 3] {
        [&self.config_topic, &self.offset_topic, &self.status_topic].map(|topic| topic.name.clone())
    }

    /// The id of a source task's producer, as in Java's workers.
    pub(crate) fn transactional_id(&self, connector: &str, task: u32) -> String {
        format!("{}-{connector}-{task}", self.member.group_id)
    }
}

fn directories(settings: &Settings) -> Result<Vec<PathBuf>, Problems> {
    const KEY: &str = "milena.files.directories";
    let Some(list) = settings.text(KEY) else {
        // Services and containers start in the root directory.
        return Ok(Path::new(".")
            .canonicalize()
            .into_iter()
            .filter(|here| here.parent().is_some())
            .collect());
    };
    canonical_paths(KEY, list)
}

fn canonical_paths(key: &str, list: &str) -> Result<Vec<PathBuf>, Problems> {
    let canonical =
        |path: String| Path::new(&path).canonicalize().map_err(|error| format!("{path}: {error}"));
    let paths = Vec::from_setting(list).and_then(|paths| paths.into_iter().map(canonical).collect());
    paths.map_err(|reason| Problems::of(key, reason))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(lines: &[(&str, &str)]) -> Result<WorkerSettings, String> {
        WorkerSettings::read(
            &lines.iter().map(|&(key, value)| (key.into(), value.into())).collect(),
            &[],
            &mut Vec::new(),
        )
        .map_err(|found| found.to_string())
    }

    #[test]
    fn no_setting_is_needed_and_a_mistake_is_refused_by_name() {
        assert_eq!(read(&[]).unwrap().transactional_id("shop", 2), "connect-cluster-shop-2");
        assert!(
            read(&[("plugin.path", "plugins"), ("request.timeout.ms", "900"), ("admin.listeners", "")])
                .is_ok()
        );
        for line in [
            ("milena.login", "always"),
            ("listeners.https.ssl.client.aut", "required"),
            ("producer.security.protocoll", "SSL"),
            ("ssl.truststore.locaton", "a"),
            ("offset.storage.partitions", "0"),
        ] {
            assert!(read(&[line]).err().unwrap().starts_with(line.0), "{line:?}");
        }
    }

    #[test]
    fn the_topic_for_configs_gets_one_partition() {
        for lines in [&[][..], &[("config.storage.partitions", "5")]] {
            assert_eq!(read(lines).unwrap().config_topic.partitions, Some(1));
        }
    }

    #[test]
    fn the_usual_lines_of_files_for_java_pass_unless_the_reading_is_strict() {
        for line in [
            ("grop.id", "a"),
            ("producer.lingr.ms", "1"),
            ("internal.key.converter", "org.apache.kafka.connect.json.JsonConverter"),
            ("value.converter.schema.registry.url", "http://registry"),
            ("consumer.interceptor.classes", "io.confluent.monitoring.A"),
            ("rest.port", "8084"),
        ] {
            assert_eq!(read(&[line]).err(), None);
            assert!(read(&[line, (STRICT, "true")]).err().unwrap().starts_with(line.0), "{line:?}");
        }
        assert_eq!(read(&[("rest.port", "8084")]).unwrap().listeners.advertised, "http://127.0.0.1:8084");
    }

    #[test]
    fn a_worker_with_credentials_authenticates_callers_on_loopback_or_does_not_start() {
        let jaas =
            "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"a\" password=\"b\";";
        let read_with = |prefix: &str| {
            let keys = ["security.protocol", "sasl.mechanism", "sasl.jaas.config"]
                .map(|key| format!("{prefix}{key}"));
            read(&Vec::from_iter(keys.iter().map(String::as_str).zip(["SASL_PLAINTEXT", "PLAIN", jaas])))
        };
        assert!(read(&[]).unwrap().listeners.logins.is_none());
        assert!(read_with("").unwrap().listeners.logins.is_some());
        assert!(read_with("consumer.").err().unwrap().contains("needs authentication"));
    }

    #[test]
    fn a_worker_that_needs_logins_does_not_start_without_them() {
        let lines = [
            ("listeners", "http://:8083"),
            ("admin.listeners", "http://0.0.0.0:8084"),
            ("milena.logins", "always"),
        ];
        for line in lines.into_iter().chain([("rest.extension.classes", "BasicAuthSecurityRestExtension")]) {
            assert!(read(&[line]).err().unwrap().contains("needs authentication"), "{line:?}");
        }
    }
}
