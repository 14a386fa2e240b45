//! From a command line to a schema registry: its address, and the login that may go there.

mod login;

use std::os::unix::fs::FileTypeExt;
use std::path::Path;

use clap::{Args, ValueHint};
use connection::client_settings;
use registry_client::{Settings, Version};
use terminal::failure::Failure;

pub(crate) use self::login::merged;
pub use self::login::{ReadLogin, Registry, announced};
use crate::arguments::ClusterArguments;
use crate::connect;
use crate::services::{self, Choice, ServiceKind};

const VARIABLE: &str = "MILENA_REGISTRY";

pub(crate) const KIND: ServiceKind = ServiceKind {
    name: connection::services::REGISTRY,
    title: "the schema registry",
    code: "schema-registry",
    option: "--registry",
    topic: "_schemas",
    default_port: login::DEFAULT_PORT,
    cluster_id: ("/v1/metadata/id", &["scope", "clusters", "kafka-cluster"]),
    sign: "/config",
};

/// How to reach a schema registry.
#[derive(Args, Clone, Debug)]
pub struct RegistryArguments {
    /// The schema registry URLs, separated by commas [default: the registry of --context, else schema.registry.url of
    /// --command-config, else MILENA_REGISTRY, else the registry of the current context,
    /// else the one that the cluster knows, else port 8081 at the bootstrap servers].
    #[arg(long, alias = "schema-registry", value_name = "URL", value_hint = ValueHint::Url, help_heading = "Cluster")]
    pub registry: Option<String>,
}

impl RegistryArguments {
    /// The registry that is named, or else that of the cluster. `typed` are the settings of `-X`. The call blocks, and may warn.
    pub fn find(&self, cluster: &ClusterArguments, typed: &[(String, String)]) -> Result<Registry, Failure> {
        let mut settings = self.settings(cluster, typed)?;
        if settings.iter().all(|(key, _)| key != Settings::URL) {
            let choice = services::choose_apart(cluster, typed, &KIND)?;
            settings.extend(choice.registry());
        }
        with_settings(&settings, cluster)
    }

    /// The settings of the registry's client, with its URL if somebody has named one.
    pub fn settings(
        &self,
        cluster: &ClusterArguments,
        typed: &[(String, String)],
    ) -> Result<Vec<(String, String)>, Failure> {
        let of_file = of_file(cluster)?;
        let is_in_file = of_file.iter().any(|(key, _)| key == Settings::URL);
        // What the command line names wins over the shell and the current context.
        let is_file_named = is_in_file && cluster.command_config.is_some();
        let of_context = of_context(cluster)?.filter(|_| cluster.context.is_some() || !is_file_named);
        let is_named = is_file_named || cluster.context.is_some() && (is_in_file || of_context.is_some());
        let of_shell = std::env::var(VARIABLE).ok().filter(|url| !url.is_empty() && !is_named);
        if let Some(urls) = &of_shell
            && self.registry.is_none()
            && typed.iter().all(|(key, _)| key != Settings::URL)
        {
            // They are nodes of one registry.
            let first = Vec::from_iter(urls.split(',').take(1).map(str::to_owned));
            services::apart(cluster, typed, async |admin| {
                services::expect_same_cluster(admin, cluster, &KIND, VARIABLE, &first).await
            })?;
        }
        let later =
            of_shell.map(url).into_iter().chain(typed.iter().cloned()).chain(self.registry.clone().map(url));
        login::merged(of_file, of_context.map(url), later.collect())
    }
}

impl Choice {
    /// The settings that lead to the chosen registry. A guess has none.
    pub(crate) fn registry(&self) -> Vec<(String, String)> {
        match self {
            Self::Announced(groups) => announced(&groups[0]).into(),
            Self::Guess(_) => Vec::new(),
        }
    }
}

pub(crate) fn with_settings(
    settings: &[(String, String)],
    cluster: &ClusterArguments,
) -> Result<Registry, Failure> {
    let mut found =
        Registry::of(&Vec::from_iter(connect::borrowed(settings)), &connect::addresses(cluster)?)?;
    found.settings.answer_timeout = found.settings.answer_timeout.min(cluster.timeout);
    found.settings.connect_timeout = found.settings.connect_timeout.min(cluster.timeout / 2);
    Ok(found)
}

/// The settings for [`Registry::of`], if `named` or the context names a registry. A program with several clusters cannot tell for which
/// of them the URL in a variable or in a shared file is meant.
///
/// # Errors
/// If the context or the file cannot be read.
pub fn settings_if_named(
    cluster: &ClusterArguments,
    named: Option<String>,
) -> Result<Option<Vec<(String, String)>>, Failure> {
    let of_context = of_context(cluster)?;
    if named.is_none() && of_context.is_none() {
        return Ok(None);
    }
    login::merged(of_file(cluster)?, of_context.map(url), Vec::from_iter(named.map(url))).map(Some)
}

pub(crate) fn of_file(cluster: &ClusterArguments) -> Result<Vec<(String, String)>, Failure> {
    Ok(connect::settings_file(cluster)?.as_deref().map(read).transpose()?.unwrap_or_default())
}

fn of_context(cluster: &ClusterArguments) -> Result<Option<String>, Failure> {
    Ok(connect::context(cluster)?.and_then(|context| context.registry))
}

pub(crate) fn url(urls: String) -> (String, String) {
    (Settings::URL.to_owned(), urls)
}

/// Splits `SUBJECT[:VERSION]`. A subject may have colons itself, as in `:.lab:orders-value`.
pub fn subject_and_version(text: &str) -> (&str, Version) {
    let split = text.rsplit_once(':').and_then(|(subject, version)| Some((subject, version.parse().ok()?)));
    split.unwrap_or((text, Version::Latest))
}

/// All settings of a file, including those that Kafka's clients do not have.
fn read(path: &Path) -> Result<Vec<(String, String)>, Failure> {
    if path.metadata().is_ok_and(|facts| facts.file_type().is_fifo()) {
        return Err(client_settings::unreadable(
            path,
            &"they are read for the cluster and again for the schema registry, which a pipe does not allow",
        ));
    }
    client_settings::as_written(path)
}
