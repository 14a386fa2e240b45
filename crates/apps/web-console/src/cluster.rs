//! A cluster that the console shows, and the logins at this cluster.

use std::collections::VecDeque;
use std::sync::{Arc, OnceLock, Weak};

use client::admin::{Admin, FencedBrokers};
use client::{ClientConfig, NetworkClient, Secret};
use connection::block_in;
use connection::logins::{PlainFallback, verify_password};
use registry_client::Credentials;
use terminal::failure::Failure;
use tokio::runtime::Handle;
use types::Mutex;

use crate::access::{Grant, refused};
use crate::cluster_settings::{ClusterSettings, NodeMetrics};
use crate::services::{ServiceAccess, ServiceDirectory};
use crate::watch::{History, Watch};

/// The maximum number of users for whom the console keeps the sample history between logins.
const USERS_MAX: usize = 8;

/// A cluster that the console shows.
pub(crate) struct Cluster {
    pub(crate) settings: ClusterSettings,
    pub(crate) services: Arc<ServiceDirectory>,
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
    pub(crate) services: Arc<ServiceAccess>,
    pub(crate) watch: Arc<Watch>,
    /// The tokens of a single sign-on.
    pub(crate) grant: Option<Arc<Grant>>,
}

impl Cluster {
    pub(crate) fn new(settings: ClusterSettings) -> Result<Arc<Self>, Failure> {
        settings.check()?;
        let services = Arc::new(ServiceDirectory::new(&settings)?);
        Ok(Arc::new(Self { settings, services, shared: OnceLock::new(), users: Mutex::default() }))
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
            let watch = Watch::begin(
                config.clone(),
                None,
                Arc::default(),
                (self.metrics(), ServiceAccess::new(&self.services, None)),
                runtime,
            )?;
            self.shared.get_or_init(|| (config, watch));
        }
        Ok(())
    }

    /// Creates the login for a session that has presented the console's token; `None` if the cluster requires user logins.
    pub(crate) fn with_token(&self) -> Option<Login> {
        let (config, watch) = self.shared.get()?;
        Some(Login {
            user: None,
            services: ServiceAccess::new(&self.services, None),
            grant: None,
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
            let credentials = Credentials::Password { user: user.to_owned(), password: password.clone() };
            let services = ServiceAccess::new(&self.services, Some(credentials));
            let watch = self.watch_of(user, password, admin.client().config(), &services, runtime)?;
            return Ok(Login { user: Some(user.to_owned()), admin, services, watch, grant: None });
        }
        Err(refused("the cluster does not accept this user and password"))
    }

    /// Logs in at the cluster with the tokens of a single sign-on. The brokers decide who the user is, and in which groups.
    ///
    /// # Errors
    /// If the cluster refuses the token, or does not answer.
    pub(crate) fn sign_on(&self, grant: &Arc<Grant>, runtime: &Handle) -> Result<Login, Failure> {
        let config = self.settings.config()?.with_login(grant.login());
        let admin = Admin::new(NetworkClient::new(config.clone()));
        if let Err(error) = block_in(runtime, admin.describe_cluster(FencedBrokers::Excluded)) {
            let help = "the brokers need OAUTHBEARER with this provider's keys, issuer and audience";
            return Err(if error.is_login_refused() {
                refused(&format!("the cluster does not accept the token: {error}; {help}"))
            } else {
                error.into()
            });
        }
        let services = ServiceAccess::new(&self.services, None);
        grant.serve(&services);
        // The samples belong to this session: another token of the user may have other groups.
        let watch = Watch::begin(
            config,
            Some(connection::secret()?.into()),
            Arc::default(),
            (self.metrics(), services.clone()),
            runtime,
        )?;
        Ok(Login { user: Some(grant.user().to_owned()), admin, services, watch, grant: Some(grant.clone()) })
    }

    fn metrics(&self) -> Option<NodeMetrics> {
        self.settings.node.as_ref().map(|(_, metrics)| metrics.clone())
    }

    fn watch_of(
        &self,
        name: &str,
        password: &Secret,
        config: &ClientConfig,
        services: &Arc<ServiceAccess>,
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
                (self.metrics(), services.clone()),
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
