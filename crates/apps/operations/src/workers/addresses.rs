//! From a command line to workers. Their URLs, TLS and logins follow the rules for a schema registry, with `connect.` in place of
//! `schema.registry.` in the keys.

use std::time::Duration;

use clap::{Args, ValueHint};
use client::admin::Admin;
use connection::services::ListedService;
use registry_client::Settings;
use terminal::failure::Failure;

use super::worker::Worker;
use crate::arguments::ClusterArguments;
use crate::connect;
use crate::registry::{self, ReadLogin, Registry};
use crate::services::{self, Choice, ServiceKind};

const VARIABLE: &str = "MILENA_CONNECT";
pub(crate) const KIND: ServiceKind = ServiceKind {
    name: connection::services::CONNECT,
    title: "Connect",
    code: "connect",
    option: "--connect",
    topic: "connect-configs",
    default_port: 8083,
    cluster_id: ("/", &["kafka_cluster_id"]),
    sign: "/connectors",
};
const PREFIX: &str = "connect.";
const PREFIX_OF_REGISTRY: &str = "schema.registry.";

/// How to reach Connect clusters.
#[derive(Args, Clone, Debug)]
pub struct WorkerArguments {
    /// One worker of each Connect cluster, separated by commas [default: MILENA_CONNECT, else those of the context, else those that the cluster knows].
    #[arg(long, value_name = "URL", value_delimiter = ',', value_hint = ValueHint::Url, help_heading = "Cluster")]
    pub connect: Vec<String>,
}

impl WorkerArguments {
    /// The URLs of the command line, the shell or the context.
    pub fn named(&self, cluster: &ClusterArguments) -> Result<Vec<String>, Failure> {
        let mut sources = [self.connect.clone(), urls_of_shell(), urls_of_context(cluster)?];
        // A context on the command line wins over the shell.
        if cluster.context.is_some() {
            sources.swap(1, 2);
        }
        Ok(sources.into_iter().find(|urls| !urls.is_empty()).unwrap_or_default())
    }

    /// At least one worker: those that are named, or else those of the cluster. The call may warn.
    pub async fn find(&self, admin: &Admin, cluster: &ClusterArguments) -> Result<Vec<Worker>, Failure> {
        let servers = connect::addresses(cluster)?;
        let first = &servers[..servers.len().min(1)];
        let named = self.named(cluster)?;
        if self.connect.is_empty() && named == urls_of_shell() {
            services::expect_same_cluster(Some(admin), cluster, &KIND, VARIABLE, &named).await?;
        }
        let settings = match WorkerSettings::if_named(cluster, &named)? {
            Some(named) => named,
            None => match services::choose(Some(admin), first, &KIND).await? {
                // The client of the cluster has read the file, so only a pipe can fail here.
                Choice::Announced(groups) => {
                    WorkerSettings::announced(&groups, registry::of_file(cluster).unwrap_or_default())
                }
                // Nobody has named this address, so it gets no login.
                Choice::Guess(_) => WorkerSettings::new(KIND.guesses(first).collect(), Vec::new()),
            },
        };
        settings.workers(Registry::of, &servers, cluster.timeout)
    }
}

/// The URLs of workers, with the settings for TLS and logins.
pub struct WorkerSettings {
    urls: Vec<String>,
    client: Vec<(String, String)>,
    /// If the context has URLs, the logins in `client` go to no others.
    of_context: Vec<String>,
    /// The announcement of each URL; empty if the URLs were named.
    announced: Vec<ListedService>,
    kind: &'static ServiceKind,
}

impl WorkerSettings {
    /// `client` has the settings of a client of the Kafka cluster, and the keys `connect.*`.
    pub fn new(urls: Vec<String>, client: Vec<(String, String)>) -> Self {
        Self { urls, client, of_context: Vec::new(), announced: Vec::new(), kind: &KIND }
    }

    /// For the other server of the same program, whose clients have the same settings.
    pub(crate) fn of(self, kind: &'static ServiceKind) -> Self {
        Self { kind, ..self }
    }

    /// The settings for the first worker of each of these groups.
    pub fn announced(groups: &[Vec<ListedService>], client: Vec<(String, String)>) -> Self {
        let announced = Vec::from_iter(groups.iter().filter_map(|workers| workers.first().cloned()));
        Self {
            urls: announced.iter().map(|it| it.url.clone()).collect(),
            client,
            of_context: Vec::new(),
            announced,
            kind: &KIND,
        }
    }

    /// The settings for the URLs `named`, or else for those of the context; `None` if there are neither.
    ///
    /// # Errors
    /// If the context or its file cannot be read.
    pub fn if_named(cluster: &ClusterArguments, named: &[String]) -> Result<Option<Self>, Failure> {
        let of_context = urls_of_context(cluster)?;
        let urls = if named.is_empty() { of_context.clone() } else { named.to_vec() };
        if urls.is_empty() {
            return Ok(None);
        }
        Ok(Some(Self {
            urls,
            client: registry::of_file(cluster).map_err(reworded)?,
            of_context,
            announced: Vec::new(),
            kind: &KIND,
        }))
    }

    /// A client for each URL; nothing connects yet. `servers` are the bootstrap servers, and `timeout` limits each request.
    ///
    /// # Errors
    /// If a URL or a setting cannot be used.
    pub fn workers(
        &self,
        read: ReadLogin,
        servers: &[String],
        timeout: Duration,
    ) -> Result<Vec<Worker>, Failure> {
        let renamed = |(key, value): &(String, String)| match key.strip_prefix(PREFIX) {
            Some(rest) => Some((format!("{PREFIX_OF_REGISTRY}{rest}"), value.clone())),
            // The login for the registry is not meant for a worker.
            None => (!Settings::knows(key)).then(|| (key.clone(), value.clone())),
        };
        let client = Vec::from_iter(self.client.iter().filter_map(renamed));
        let meant = (!self.of_context.is_empty()).then(|| registry::url(self.of_context.join(",")));
        let mut workers: Vec<Worker> = Vec::new();
        for (at, url) in self.urls.iter().enumerate() {
            let mut all = registry::merged(client.clone(), meant.clone(), vec![registry::url(url.clone())])?;
            all.extend(self.announced.get(at..=at).into_iter().flat_map(registry::announced));
            let found = read(&Vec::from_iter(connect::borrowed(&all)), servers);
            let worker = found.and_then(|found| Worker::new(found, self.kind, timeout)).map_err(reworded)?;
            if workers.iter().all(|known| known.url() != worker.url()) {
                workers.push(worker);
            }
        }
        Ok(workers)
    }
}

/// The URLs in the variable `MILENA_CONNECT`.
pub fn urls_of_shell() -> Vec<String> {
    let urls = std::env::var(VARIABLE).unwrap_or_default();
    urls.split(',').filter(|url| !url.trim().is_empty()).map(str::to_owned).collect()
}

fn urls_of_context(cluster: &ClusterArguments) -> Result<Vec<String>, Failure> {
    Ok(connect::context(cluster)?.map(|context| context.connect).unwrap_or_default())
}

/// Names the keys as the user has written them.
fn reworded(failure: Failure) -> Failure {
    let phrases = [
        (Settings::URL, "the URL of a worker"),
        (PREFIX_OF_REGISTRY, PREFIX),
        ("basic.auth.", "connect.basic.auth."),
        ("bearer.auth.", "connect.bearer.auth."),
        ("the schema registry", "Connect"),
        (":8081", ":8083"),
    ];
    let message =
        phrases.iter().fold(failure.each()[0].1.to_owned(), |text, (old, new)| text.replace(old, new));
    Failure::new(failure.class(), failure.code(), message)
}
