//! The schema registry of a cluster, and the logins there.
//!
//! *Invariant:* in a cluster with users, a request has the password of its user or no login, and never a password from a file.

use std::time::Duration;

use operations::caller::RegistryLogin;
use operations::registry::ReadLogin;
use registry_client::Credentials;
use terminal::failure::Failure;

/// A page waits for these retries if the registry is away.
const RETRIES_MAX: u32 = 3;

/// How the console reaches a schema registry.
pub struct RegistrySettings {
    /// The settings of a client of the cluster, with `schema.registry.url` and the other keys of Confluent's clients.
    pub client: Vec<(String, String)>,
    /// The URL for other machines, if the registry runs in this process. Such a registry always gets the passwords of users.
    pub own_url: Option<String>,
}

/// The registry of a cluster that the console shows.
#[derive(Clone)]
pub(crate) struct ClusterRegistry {
    /// Without a login if the cluster has users.
    pub(crate) shared: RegistryLogin,
    /// The command-line option that points a `milena` command at this registry, if it needs one.
    pub(crate) option: Option<String>,
}

impl ClusterRegistry {
    /// Nothing connects yet. `servers` are the bootstrap servers, separated by commas.
    pub(crate) fn new(
        settings: &RegistrySettings,
        read: ReadLogin,
        servers: &str,
        timeout: Duration,
    ) -> Result<Self, Failure> {
        let given = Vec::from_iter(settings.client.iter().map(|(key, value)| (key.as_str(), value.as_str())));
        let mut registry = read(&given, &Vec::from_iter(servers.split(',').map(str::to_owned)))?;
        let own = &mut registry.settings;
        own.answer_timeout = own.answer_timeout.min(timeout);
        own.connect_timeout = own.connect_timeout.min(timeout / 2);
        own.retries = own.retries.min(RETRIES_MAX);
        let urls = settings.own_url.clone().unwrap_or_else(|| own.urls().join(","));
        let is_of_cluster = registry.has_cluster_login || settings.own_url.is_some();
        Ok(Self {
            shared: RegistryLogin { client: registry.client()?, is_of_cluster },
            option: Some(format!("--registry={urls}")),
        })
    }

    /// The login of a user whom the cluster has accepted. Users with their own login share no cache of schemas.
    pub(crate) fn login_of(&self, credentials: Option<&Credentials>) -> RegistryLogin {
        let mut login = self.shared.clone();
        if let Some(credentials) = credentials.filter(|_| login.is_of_cluster) {
            login.client = login.client.with_credentials(credentials.clone());
        }
        login
    }
}
