//! A cluster that the console shows, and the logins at this cluster.

use std::collections::VecDeque;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use client::admin::Admin;
use client::{ClientConfig, NetworkClient, Secret};
use commands::caller::RegistryLogin;
use commands::registry::Registry;
use commands::workers::{Worker, WorkerSettings};
use connection::block_in;
use connection::logins::{PlainFallback, takes_password, verify_password, without_login};
use registry_client::Credentials;
use terminal::failure::Failure;
use tokio::runtime::Handle;
use types::{Mutex, SecurityProtocol};

use crate::access::refused;
use crate::registry::{ClusterRegistry, RegistrySettings};
use crate::watch::{History, Watch};

/// The maximum number of users for whom the console keeps the sample history between logins.
const USERS_MAX: usize = 8;

/// How long a page waits for a worker. A change may take two rebalances.
const WORKER_TIMEOUT: Duration = Duration::from_secs(20);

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
    /// The schema registry of the cluster, if it has one.
    pub registry: Option<RegistrySettings>,
    /// The Connect clusters that use the cluster.
    pub workers: Option<WorkerSettings>,
}

/// A cluster that the console shows.
pub(crate) struct Cluster {
    pub(crate) settings: ClusterSettings,
    pub(crate) registry: Option<ClusterRegistry>,
    /// One for each Connect cluster; without logins if the cluster has users.
    pub(crate) workers: Vec<Worker>,
    /// If the cluster has no user logins, all sessions share these client settings and samples. Sampling begins when the console starts.
    shared: OnceLock<(ClientConfig, Arc<Watch>)>,
    /// The users who have logged in, each with a history of samples. The user with the latest login comes last.
    users: Mutex<VecDeque<User>>,
}

/// A user who has logged in at this cluster.
struct User {
    name: String,
    history: Arc<Mutex<History>>,
    /// The samples that all sessions of this user share.
    watch: Weak<Watch>,
}

/// One session's login at one cluster: the user, the admin client and the samples.
pub(crate) struct Login {
    /// The name of the user; `None` after a login with the token.
    pub(crate) user: Option<String>,
    pub(crate) admin: Admin,
    pub(crate) registry: Option<RegistryLogin>,
    pub(crate) workers: Vec<Worker>,
    pub(crate) watch: Arc<Watch>,
}

impl ClusterSettings {
    /// Validates the settings without connecting to the cluster.
    ///
    /// # Errors
    /// If a setting cannot be used. The failure names the setting.
    pub fn check(&self) -> Result<(), Failure> {
        self.config().map(drop)
    }

    fn get(&self, key: &str) -> Option<&str> {
        self.client.iter().rfind(|(name, _)| name == key).map(|(_, value)| value.as_str())
    }

    fn protocol(&self) -> Option<SecurityProtocol> {
        self.get("security.protocol").and_then(SecurityProtocol::find)
    }

    /// Whether users log in with their own passwords.
    fn has_users(&self) -> bool {
        self.protocol().is_some_and(SecurityProtocol::uses_sasl)
            && self.get("sasl.mechanism").is_none_or(takes_password)
    }

    /// If users log in with their own passwords, the result has no login yet.
    fn config(&self) -> Result<ClientConfig, Failure> {
        let own = if self.has_users() { without_login(&self.client) } else { self.client.clone() };
        let all = own.iter().map(|(key, value)| (key.as_str(), value.as_str()));
        let mut config = ClientConfig::from_settings(all.chain([("client.id", "milena-console")]))
            .map_err(|error| Failure::usage("setting", error))?;
        config.metadata_timeout = self.timeout;
        config.request_timeout = config.request_timeout.min(self.timeout);
        Ok(config)
    }
}

impl Cluster {
    pub(crate) fn new(settings: ClusterSettings) -> Result<Arc<Self>, Failure> {
        settings.check()?;
        let read = if settings.has_users() { Registry::for_users } else { Registry::of };
        let servers = settings.get("bootstrap.servers").unwrap_or_default();
        let registry = settings
            .registry
            .as_ref()
            .map(|it| ClusterRegistry::new(it, read, servers, settings.timeout))
            .transpose()?;
        if settings.has_users() && registry.as_ref().is_some_and(|it| !it.shared.is_of_cluster) {
            tracing::warn!(
                cluster = settings.name,
                "the schema registry is asked without a login: to send it the passwords of users, use https:// and set \
                 basic.auth.credentials.source=SASL_INHERIT"
            );
        }
        let servers = Vec::from_iter(servers.split(',').map(str::to_owned));
        let workers = settings.workers.as_ref().map(|it| it.workers(read, &servers, WORKER_TIMEOUT));
        let workers = workers.transpose()?.unwrap_or_default();
        Ok(Arc::new(Self { settings, registry, workers, shared: OnceLock::new(), users: Mutex::default() }))
    }

    pub(crate) fn name(&self) -> &str {
        &self.settings.name
    }

    /// Whether users log in with their own passwords, and not with the console's token.
    pub(crate) fn has_users(&self) -> bool {
        self.settings.has_users()
    }

    /// Whether the console may retry a password with PLAIN, without asking the user, after the cluster has refused it with SCRAM.
    pub(crate) fn may_try_plain(&self) -> bool {
        PlainFallback::of(&self.settings.client) == PlainFallback::Allowed
    }

    /// Starts to sample the cluster, unless users log in with their own passwords.
    pub(crate) fn begin_watch(&self, runtime: &Handle) -> Result<(), Failure> {
        if !self.has_users() {
            let config = self.settings.config()?;
            let watch = Watch::begin(config.clone(), None, Arc::default(), self.metrics(), runtime)?;
            self.shared.get_or_init(|| (config, watch));
        }
        Ok(())
    }

    /// Creates the login for a session that has presented the console's token; `None` if the cluster requires user logins.
    pub(crate) fn with_token(&self) -> Option<Login> {
        let (config, watch) = self.shared.get()?;
        Some(Login {
            user: None,
            registry: self.registry.as_ref().map(|it| it.shared.clone()),
            workers: self.workers.clone(),
            admin: Admin::new(NetworkClient::new(config.clone())),
            watch: watch.clone(),
        })
    }

    /// Logs in at the cluster, trying SCRAM first and PLAIN last. PLAIN without TLS exposes the password on the network. So if the cluster
    /// has refused the password with SCRAM, PLAIN is tried in only three cases: the connection uses TLS, the settings choose PLAIN, or
    /// `allows_plain` is true.
    ///
    /// # Errors
    /// If the cluster refuses all mechanisms, or does not answer. A refusal does not tell whether the user exists.
    pub(crate) fn log_in(
        &self,
        user: &str,
        password: &Secret,
        allows_plain: bool,
        runtime: &Handle,
    ) -> Result<Login, Failure> {
        let plain =
            if allows_plain { PlainFallback::Allowed } else { PlainFallback::of(&self.settings.client) };
        let config = self.settings.config()?;
        if self.has_users()
            && let Some(admin) = block_in(runtime, verify_password(&config, user, password, plain))?
        {
            let watch = self.watch_of(user, password, admin.client().config(), runtime)?;
            let registry = self.registry.as_ref().map(|it| it.login_of(user, password));
            let credentials = Credentials::Password { user: user.to_owned(), password: password.clone() };
            let workers = self.workers.iter().map(|it| it.for_user(&credentials)).collect();
            return Ok(Login { user: Some(user.to_owned()), admin, registry, workers, watch });
        }
        Err(refused("the cluster does not accept this user and password"))
    }

    fn metrics(&self) -> Option<NodeMetrics> {
        self.settings.node.as_ref().map(|(_, metrics)| metrics.clone())
    }

    fn watch_of(
        &self,
        name: &str,
        password: &Secret,
        config: &ClientConfig,
        runtime: &Handle,
    ) -> Result<Arc<Watch>, Failure> {
        let mut users = self.users.lock();
        let known = users.iter().position(|user| user.name == name).and_then(|at| users.remove(at));
        let (history, watch) = known.map(|user| (user.history, user.watch)).unwrap_or_default();
        let watch = match watch.upgrade().filter(|watch| watch.is_with(password) && !watch.is_refused()) {
            Some(watch) => watch,
            None => Watch::begin(
                config.clone(),
                Some(password.clone()),
                history.clone(),
                self.metrics(),
                runtime,
            )?,
        };
        if users.len() == USERS_MAX {
            users.pop_front();
        }
        users.push_back(User { name: name.to_owned(), history, watch: Arc::downgrade(&watch) });
        Ok(watch)
    }
}
