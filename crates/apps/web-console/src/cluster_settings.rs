//! The settings with which the console reaches one cluster.

use std::sync::Arc;
use std::time::Duration;

use client::ClientConfig;
use connection::logins::{takes_password, without_login};
use operations::workers::WorkerSettings;
use terminal::failure::Failure;
use types::SecurityProtocol;

use crate::registry::RegistrySettings;

/// Returns metrics of the node in which the console runs, in Prometheus' text format. A call may block.
pub type NodeMetrics = Arc<dyn Fn() -> String + Send + Sync>;

/// How the console reaches a cluster.
pub struct ClusterSettings {
    /// The name of the cluster in pages and URLs.
    pub name: String,
    /// The Kafka client settings, including `bootstrap.servers`. If the settings choose a SASL mechanism with passwords, each user logs in
    /// with their own password. The console then ignores any credentials in the settings.
    pub client: Vec<(String, String)>,
    /// The command-line options that point a `milena` command at this cluster.
    pub options: Vec<String>,
    /// How long a request to the cluster may take.
    pub timeout: Duration,
    /// The id and the metrics of the node in which the console runs, if the console runs in a node.
    pub node: Option<(i32, NodeMetrics)>,
    /// Whether users may log in by single sign-on, if the cluster has SASL.
    pub has_sign_on: bool,
    /// The schema registry; `None`: the one that the cluster knows.
    pub registry: Option<RegistrySettings>,
    /// The Connect clusters; without any, those that the cluster knows.
    pub workers: Option<WorkerSettings>,
}

impl ClusterSettings {
    /// Validates the settings without connecting to the cluster.
    ///
    /// # Errors
    /// If a setting cannot be used. The failure names the setting.
    pub fn check(&self) -> Result<(), Failure> {
        self.config().map(drop)
    }

    pub(crate) fn get(&self, key: &str) -> Option<&str> {
        self.client.iter().rfind(|(name, _)| name == key).map(|(_, value)| value.as_str())
    }

    pub(crate) fn protocol(&self) -> Option<SecurityProtocol> {
        self.get("security.protocol").and_then(SecurityProtocol::find)
    }

    /// Whether users log in with their own passwords or tokens.
    pub(crate) fn has_users(&self) -> bool {
        self.protocol().is_some_and(SecurityProtocol::uses_sasl)
            && (self.has_sign_on || self.takes_passwords())
    }

    pub(crate) fn takes_passwords(&self) -> bool {
        self.get("sasl.mechanism").is_none_or(takes_password)
    }

    /// If users log in with their own passwords, the result has no login yet.
    pub(crate) fn config(&self) -> Result<ClientConfig, Failure> {
        let own = if self.has_users() { without_login(&self.client) } else { self.client.clone() };
        let all = own.iter().map(|(key, value)| (key.as_str(), value.as_str()));
        let mut config = ClientConfig::from_settings(all.chain([("client.id", "milena-console")]))
            .map_err(|error| Failure::usage("setting", error))?;
        config.metadata_timeout = self.timeout;
        config.request_timeout = config.request_timeout.min(self.timeout);
        Ok(config)
    }
}
