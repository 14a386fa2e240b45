//! Finds the schema registry that the cluster knows, for rules and converters that name none.

use std::sync::Arc;
use std::time::Duration;

use client::admin::Admin;
use client::{ClientConfig, NetworkClient};
use connect_model::settings::Config;
use connection::services::{ListedService, Presence, REGISTRY, Survey, has_topic};
use connector::clients::pairs;
use registry_client::{Login, RegistryClient, Settings};
use tokio::sync::Mutex;
use tokio::time::Instant;

/// How long an answer is used again.
const KEPT: Duration = Duration::from_secs(10);
const KEPT_WHILE_AWAITED: Duration = Duration::from_millis(500);
/// After a start of all machines, a registry may take this long to announce itself.
const START_TIME: Duration = Duration::from_secs(30);

/// A registry that has announced itself.
pub struct AnnouncedRegistry {
    keys: Config,
    takes_logins: bool,
    /// With the login of the worker.
    pub(crate) client: RegistryClient,
}

/// What the cluster says about its registry.
#[derive(Clone)]
pub enum Sighting {
    /// It can be used.
    Found(Arc<AnnouncedRegistry>),
    /// It is expected back; with the reason.
    Awaited(String),
    /// There is none; with the reason.
    Missing(String),
}

/// Asks the cluster for its registry.
pub struct RegistryFinder {
    config: ClientConfig,
    /// The settings of the worker's own client.
    own: Config,
    created_at: Instant,
    last: Mutex<Option<(Instant, Sighting)>>,
}

impl AnnouncedRegistry {
    fn new(nodes: &[ListedService], own: &Config) -> Result<Self, String> {
        let trust = own.iter().filter(|(key, _)| key.starts_with("ssl.truststore."));
        let mut keys =
            Config::from_iter(trust.map(|(key, value)| (format!("schema.registry.{key}"), value.clone())));
        keys.insert(Settings::URL.into(), Vec::from_iter(nodes.iter().map(|node| &*node.url)).join(","));
        let takes_logins = nodes.iter().all(|node| node.takes_logins);
        let mut settings =
            Settings::read(&Vec::from_iter(pairs(&keys))).map_err(|error| error.to_string())?;
        settings.login = settings.login_of_cluster(&Vec::from_iter(pairs(own))).ok().filter(|_| takes_logins);
        Ok(Self {
            keys,
            takes_logins,
            client: RegistryClient::with_settings(settings).map_err(|error| error.to_string())?,
        })
    }

    /// The URLs and the trust store, as keys of a registry's client.
    pub fn keys(&self) -> &Config {
        &self.keys
    }

    /// The login in these settings of a Kafka client, if it may go to the registry.
    pub fn login(&self, client: &Config) -> Option<Login> {
        self.client
            .settings()
            .login_of_cluster(&Vec::from_iter(pairs(client)))
            .ok()
            .filter(|_| self.takes_logins)
    }
}

impl RegistryFinder {
    /// `own` has the settings from which `config` was read.
    pub fn new(config: ClientConfig, own: Config) -> Self {
        Self { config, own, created_at: Instant::now(), last: Mutex::default() }
    }

    /// Asks the cluster, unless the last answer is recent.
    #[io::boxed]
    pub async fn find(&self) -> Sighting {
        let mut last = self.last.lock().await;
        let before = match &*last {
            Some((until, sighting)) if Instant::now() < *until => return sighting.clone(),
            known => known.as_ref().map(|(_, sighting)| sighting),
        };
        let sighting = match (self.ask().await, before) {
            // The client has the schemas that it has read.
            (Sighting::Found(new), Some(Sighting::Found(old)))
                if (&new.keys, new.takes_logins) == (&old.keys, old.takes_logins) =>
            {
                Sighting::Found(old.clone())
            }
            // A registry that has stopped, and brokers that have just started, must not make rules pass over events.
            (Sighting::Awaited(_) | Sighting::Missing(_), Some(Sighting::Found(old))) => {
                Sighting::Found(old.clone())
            }
            (sighting, _) => sighting,
        };
        let kept = if matches!(sighting, Sighting::Awaited(_)) { KEPT_WHILE_AWAITED } else { KEPT };
        *last = Some((Instant::now() + kept, sighting.clone()));
        sighting
    }

    async fn ask(&self) -> Sighting {
        let admin = Admin::new(NetworkClient::new(self.config.clone()));
        let survey = match Survey::take(&admin).await {
            Ok(survey) => survey,
            Err(error) => {
                return Sighting::Awaited(format!(
                    "the brokers cannot be asked for the schema registry: {error}"
                ));
            }
        };
        let nodes = survey.registry();
        if !nodes.is_empty() {
            return AnnouncedRegistry::new(&nodes, &self.own)
                .map_or_else(Sighting::Missing, |it| Sighting::Found(Arc::new(it)));
        }
        if let Some(other) = survey.services.iter().find(|it| it.listed.kind == REGISTRY) {
            let url = &other.listed.url;
            return match &other.presence {
                Presence::Silent => Sighting::Awaited(format!("the schema registry at {url} is down")),
                Presence::Unreached(reason) => {
                    Sighting::Missing(format!("the schema registry at {url}: {reason}"))
                }
                Presence::Found => Sighting::Missing("the cluster has several schema registries".into()),
            };
        }
        let reason = "the cluster knows no schema registry".to_owned();
        if self.created_at.elapsed() < START_TIME && has_topic(&admin, "_schemas").await {
            Sighting::Awaited(reason)
        } else {
            Sighting::Missing(reason)
        }
    }
}
