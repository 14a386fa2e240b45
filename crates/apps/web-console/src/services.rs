//! The schema registry and the workers of a cluster: those that the console's settings name, or else those that the cluster knows.

use std::sync::Arc;
use std::time::Duration;

use client::admin::Admin;
use connection::services::{AMQP, CONNECT, REGISTRY, Survey};
use operations::caller::RegistryLogin;
use operations::checks::Services;
use operations::outages::Outages;
use operations::registry::{ReadLogin, Registry, announced};
use operations::workers::{Worker, WorkerSettings};
use registry_client::Credentials;
use terminal::failure::Failure;
use types::Mutex;

use crate::cluster_settings::ClusterSettings;
use crate::registry::{ClusterRegistry, RegistrySettings};

/// How long a page waits for a worker. A change may take two rebalances.
const WORKER_TIMEOUT: Duration = Duration::from_secs(20);

/// The services of one cluster, for all of its users.
pub(crate) struct ServiceDirectory {
    read: ReadLogin,
    servers: String,
    timeout: Duration,
    /// The settings for services that nobody has named: those of the cluster's client.
    client: Vec<(String, String)>,
    named: Arc<Clients>,
    /// `None` until the cluster has been asked.
    surveyed: Mutex<Option<(Survey, Arc<Clients>)>>,
    outages: Mutex<Outages>,
}

/// Without logins if the cluster has users.
#[derive(Default)]
struct Clients {
    registry: Option<ClusterRegistry>,
    workers: Vec<Worker>,
    amqp: Vec<Worker>,
}

/// The services as one user reaches them.
#[derive(Default)]
pub(crate) struct UserServices {
    pub(crate) registry: Option<RegistryLogin>,
    /// The command-line option that points a `milena` command at the registry, if it needs one.
    pub(crate) registry_option: Option<String>,
    /// One for each Connect cluster.
    pub(crate) workers: Vec<Worker>,
    /// Every server for JMS.
    pub(crate) amqp: Vec<Worker>,
}

/// Keeps the clients of one user, and with them the schemas that they have read.
pub(crate) struct ServiceAccess {
    directory: Arc<ServiceDirectory>,
    credentials: Mutex<Option<Credentials>>,
    kept: Mutex<Option<(Arc<Clients>, Arc<UserServices>)>>,
}

impl ServiceDirectory {
    /// Nothing connects yet.
    pub(crate) fn new(settings: &ClusterSettings) -> Result<Self, Failure> {
        let mut directory = Self {
            read: if settings.has_users() { Registry::for_users } else { Registry::of },
            servers: settings.get("bootstrap.servers").unwrap_or_default().to_owned(),
            timeout: settings.timeout,
            client: settings.client.clone(),
            named: Arc::default(),
            surveyed: Mutex::default(),
            outages: Mutex::default(),
        };
        directory.named =
            Arc::new(directory.clients_of(settings.registry.as_ref(), settings.workers.as_ref())?);
        if settings.has_users()
            && directory.named.registry.as_ref().is_some_and(|it| !it.shared.is_of_cluster)
        {
            tracing::warn!(
                cluster = settings.name,
                "the schema registry is queried without credentials: to send it the passwords of users, use https:// and set \
                 basic.auth.credentials.source=SASL_INHERIT"
            );
        }
        Ok(directory)
    }

    fn clients_of(
        &self,
        registry: Option<&RegistrySettings>,
        workers: Option<&WorkerSettings>,
    ) -> Result<Clients, Failure> {
        let servers = Vec::from_iter(self.servers.split(',').map(str::to_owned));
        Ok(Clients {
            registry: registry
                .map(|it| ClusterRegistry::new(it, self.read, &self.servers, self.timeout))
                .transpose()?,
            workers: workers
                .map(|it| it.workers(self.read, &servers, WORKER_TIMEOUT))
                .transpose()?
                .unwrap_or_default(),
            amqp: Vec::new(),
        })
    }

    /// Asks the cluster for its services. Every user gets the same answer. If there is none, the last one stays.
    pub(crate) async fn refresh(&self, admin: Option<&Admin>, has_topic: &dyn Fn(&str) -> bool) {
        let survey = match admin {
            Some(admin) => Survey::take(admin).await.ok(),
            None => None,
        };
        let mut surveyed = self.surveyed.lock();
        let (before, clients) = surveyed.get_or_insert_with(|| (Survey::default(), self.named.clone()));
        let Some(survey) = survey else { return };
        self.outages.lock().update(&survey, has_topic);
        let addresses = |survey: &Survey| {
            let groups =
                survey.groups(CONNECT).into_iter().chain([survey.registry(), survey.groups(AMQP).concat()]);
            Vec::from_iter(groups.map(|nodes| announced(&nodes)))
        };
        if addresses(&survey) != addresses(before) {
            *clients = Arc::new(self.with_announced(&survey));
        }
        *before = survey;
    }

    fn with_announced(&self, survey: &Survey) -> Clients {
        let nodes = survey.registry();
        let client = [&self.client[..], &announced(&nodes)].concat();
        let registry = (!nodes.is_empty()).then_some(RegistrySettings { client, own_url: None });
        let workers = WorkerSettings::announced(&survey.groups(CONNECT), self.client.clone());
        let found = self.clients_of(registry.as_ref(), Some(&workers));
        let found = found
            .inspect_err(|failure| tracing::warn!(%failure, "a service of the cluster cannot be used"))
            .unwrap_or_default();
        Clients {
            registry: self
                .named
                .registry
                .clone()
                .or(found.registry.map(|it| ClusterRegistry { option: None, ..it })),
            workers: if self.named.workers.is_empty() { found.workers } else { self.named.workers.clone() },
            amqp: self
                .clients_of(None, Some(&operations::jms::announced(survey, self.client.clone())))
                .unwrap_or_default()
                .workers,
        }
    }

    /// The services of this kind that are down. If the console's settings name the service, only a request to it shows that.
    pub(crate) fn outages(&self, kind: &str) -> Vec<Failure> {
        match kind {
            REGISTRY if self.named.registry.is_some() => Vec::new(),
            CONNECT if !self.named.workers.is_empty() => Vec::new(),
            _ => self.outages.lock().of(kind),
        }
    }

    pub(crate) fn is_surveyed(&self) -> bool {
        self.surveyed.lock().is_some()
    }

    pub(crate) fn has_registry(&self) -> bool {
        self.clients().registry.is_some()
    }

    pub(crate) fn has_workers(&self) -> bool {
        !self.clients().workers.is_empty()
    }

    pub(crate) fn has_amqp(&self) -> bool {
        !self.clients().amqp.is_empty()
    }

    fn clients(&self) -> Arc<Clients> {
        self.surveyed.lock().as_ref().map_or(&self.named, |(_, clients)| clients).clone()
    }
}

impl ServiceAccess {
    /// `credentials` are `None` in a cluster without users.
    pub(crate) fn new(directory: &Arc<ServiceDirectory>, credentials: Option<Credentials>) -> Arc<Self> {
        Arc::new(Self {
            directory: directory.clone(),
            credentials: Mutex::new(credentials),
            kept: Mutex::default(),
        })
    }

    pub(crate) fn directory(&self) -> &ServiceDirectory {
        &self.directory
    }

    /// The user has a new token.
    pub(crate) fn renew(&self, credentials: Credentials) {
        *self.credentials.lock() = Some(credentials);
        *self.kept.lock() = None;
    }

    pub(crate) fn current(&self) -> Arc<UserServices> {
        let (clients, mut kept) = (self.directory.clients(), self.kept.lock());
        if let Some((_, own)) = kept.as_ref().filter(|(known, _)| Arc::ptr_eq(known, &clients)) {
            return own.clone();
        }
        let credentials = self.credentials.lock().clone();
        let worker =
            |shared: &Worker| credentials.as_ref().map_or_else(|| shared.clone(), |own| shared.for_user(own));
        let own = Arc::new(UserServices {
            registry: clients.registry.as_ref().map(|it| it.login_of(credentials.as_ref())),
            registry_option: clients.registry.as_ref().and_then(|it| it.option.clone()),
            workers: clients.workers.iter().map(worker).collect(),
            amqp: clients.amqp.iter().map(worker).collect(),
        });
        kept.insert((clients, own)).1.clone()
    }

    /// The services in the form for the checks of `milena doctor`.
    pub(crate) fn for_checks(&self) -> Services {
        let own = self.current();
        Services {
            survey: self
                .directory
                .surveyed
                .lock()
                .as_ref()
                .map(|(survey, _)| survey.clone())
                .unwrap_or_default(),
            registry: own.registry.as_ref().map(|it| it.client.clone()),
            workers: own.workers.clone(),
            amqp: own.amqp.clone(),
            are_lent: true,
            unusable: Vec::new(),
        }
    }
}
