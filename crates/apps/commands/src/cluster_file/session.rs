//! The cluster of one export or apply, its services, and the user who runs the command.

use std::cell::RefCell;

use clap::Args;
use client::admin::{Admin, ConfigResource, ResourceType};
use connection::services::{self, Survey};
use operations::arguments::ClusterArguments;
use operations::connect::Connection;
use operations::registry::{Registry, RegistryArguments};
use operations::rights;
use operations::workers::{Worker, WorkerArguments};
use registry_client::Settings;
use security::jaas::JaasConfig;
use terminal::failure::Failure;
use terminal::output::Value;
use tokio::sync::OnceCell;
use types::ErrorCode;

use super::secret::Variables;

/// The addresses of services.
#[derive(Args, Clone, Debug)]
pub struct ServiceArguments {
    #[command(flatten)]
    registry: RegistryArguments,

    #[command(flatten)]
    workers: WorkerArguments,
}

pub(crate) struct Session {
    pub(super) admin: Admin,
    pub(super) cluster: ClusterArguments,
    services: ServiceArguments,
    workers: OnceCell<Vec<Worker>>,
    variables: RefCell<Variables>,
}

/// How the command authenticates.
pub(super) struct Login {
    pub(super) has_sasl: bool,
    /// `None` with a certificate, a token or Kerberos: only the brokers know the principal then.
    pub(super) user: Option<String>,
}

impl Session {
    /// A session with the services that the cluster knows.
    pub(crate) fn new(admin: &Admin, cluster: &ClusterArguments) -> Self {
        let (registry, workers) =
            (RegistryArguments { registry: None }, WorkerArguments { connect: Vec::new() });
        Self::with_services(admin, cluster, &ServiceArguments { registry, workers })
    }

    pub(super) fn with_services(admin: &Admin, cluster: &ClusterArguments, named: &ServiceArguments) -> Self {
        Self {
            admin: admin.clone(),
            cluster: cluster.clone(),
            services: named.clone(),
            workers: OnceCell::new(),
            variables: RefCell::default(),
        }
    }

    /// `None` if nobody has named a registry, and the cluster shows no sign of one.
    pub(super) async fn registry(&self) -> Result<Option<Registry>, Failure> {
        let arguments = &self.services.registry;
        let is_named = arguments.settings(&self.cluster, &[])?.iter().any(|(key, _)| key == Settings::URL);
        let exists = is_named || self.has_service(services::REGISTRY, "_schemas").await?;
        exists.then(|| arguments.find(&self.cluster, &[])).transpose()
    }

    /// One worker of each Connect cluster; none if nobody has named one, and the cluster shows no sign of one.
    pub(super) async fn workers(&self) -> Result<&[Worker], Failure> {
        let find = async || {
            let is_named = !self.services.workers.named(&self.cluster)?.is_empty();
            match is_named || self.has_service(services::CONNECT, "connect-configs").await? {
                true => self.services.workers.find(&self.admin, &self.cluster).await,
                false => Ok(Vec::new()),
            }
        };
        Ok(self.workers.get_or_try_init(find).await?)
    }

    /// A service that is down, or whose topic this user may not see, still counts: its resources must not be taken for absent.
    async fn has_service(&self, kind: &str, topic: &str) -> Result<bool, Failure> {
        let is_announced = Survey::take(&self.admin).await?.services.iter().any(|it| it.listed.kind == kind);
        let described = self.admin.describe_topics(&[topic.to_owned()]).await?;
        let mut errors = described.into_values().filter_map(Result::err);
        Ok(is_announced || !errors.any(|error| error.code() == Some(ErrorCode::UnknownTopicOrPartition)))
    }

    pub(super) fn login(&self) -> Result<Login, Failure> {
        let settings = Connection::of(&self.cluster)?.settings;
        let value = |key: &str| settings.iter().rfind(|it| it.0 == key).map(|it| it.1.as_str());
        let protocol = value("security.protocol").unwrap_or("PLAINTEXT").to_ascii_uppercase();
        let jaas = value("sasl.jaas.config").and_then(|text| text.parse::<JaasConfig>().ok());
        let user = match protocol.trim() {
            "PLAINTEXT" => Some("ANONYMOUS"),
            "SSL" => None,
            _ => jaas.as_ref().and_then(JaasConfig::credentials).map(|(user, _)| user),
        };
        Ok(Login { has_sasl: protocol.contains("SASL"), user: user.map(str::to_owned) })
    }

    /// Fails unless this user sees all topics. Brokers and services silently omit what a user may not describe.
    #[io::boxed]
    pub(super) async fn expect_all_topics(admin: &Admin) -> Result<(), Failure> {
        // Only a permission on all topics covers a name that nobody uses.
        let unused =
            format!("any-topic-{}", connection::secret()?.replace(|it: char| !it.is_alphanumeric(), ""));
        let denied =
            |failure: Failure| failure.with("an export needs DESCRIBE and DESCRIBE_CONFIGS on all topics");
        rights::on_name(admin, &unused, rights::DESCRIBE).await.map_err(|it| denied(it.into()))?;
        // This list also has the topics that an ACL denies. Brokers before Kafka 4.1 do not have it.
        let listed = match admin.list_config_resources(&[ResourceType::Topic]).await.map_err(Failure::from) {
            Err(failure) if failure.is_unsupported() => Vec::new(),
            listed => listed?,
        };
        let visible = admin.list_topics().await?;
        let is_hidden =
            |it: &ConfigResource| visible.binary_search_by(|topic| topic.name.cmp(&it.name)).is_err();
        for hidden in listed.into_iter().filter(is_hidden) {
            rights::on_name(admin, &hidden.name, rights::DESCRIBE).await.map_err(|it| denied(it.into()))?;
        }
        Ok(())
    }

    /// What an export has in place of the secret `what`.
    pub(super) fn reference(&self, what: &str) -> Value {
        self.variables.borrow_mut().reference(what)
    }
}

/// Prints a warning on standard error.
pub(super) fn warn(warning: String) {
    operations::caller::Caller::Shell.warn(warning);
}
