//! From a command line to a cluster: the client and the runtime.

use std::path::PathBuf;
use std::pin::Pin;
use std::time::Duration;

use client::admin::Admin;
use client::settings::{ClientKind, SettingError};
use client::{ClientConfig, NetworkClient};
use terminal::cluster_failure::DEFAULT_SERVER;
use terminal::failure::Failure;
use terminal::logging;
use tokio::runtime::{Handle, Runtime};

use super::arguments::{AskArguments, ClusterArguments};
use super::broker_address;
use super::client_settings;
use super::ctx::contexts::{self, Context, Contexts};
use super::librdkafka;

/// A client of the cluster that the command line or the context names.
pub(crate) fn client(arguments: &ClusterArguments, client_id: &str) -> Result<NetworkClient, Failure> {
    let addresses = addresses(arguments)?;
    let config = match client_settings::read(settings_file(arguments)?.as_deref(), ClientKind::Admin)? {
        settings if settings.is_empty() => ClientConfig::new(addresses, client_id),
        settings => {
            let addresses = addresses.join(",");
            let named = [("bootstrap.servers", addresses.as_str()), ("client.id", client_id)];
            let settings = settings.iter().map(|(key, value)| (key.as_str(), value.as_str()));
            ClientConfig::from_settings(settings.chain(named))
                .map_err(|error| Failure::usage("setting", error))?
        }
    };
    Ok(NetworkClient::new(patient(config, arguments)))
}

/// Like [`client`], with settings by Kafka's names; later ones override earlier ones. `parse` reads them, and also returns the
/// settings of a producer or consumer.
pub(crate) fn client_with<T>(
    arguments: &ClusterArguments,
    kind: ClientKind,
    client_id: &str,
    settings: &[(&str, &str)],
    parse: impl FnOnce(&[(&str, &str)]) -> Result<(ClientConfig, T), SettingError>,
) -> Result<(NetworkClient, T), Failure> {
    let addresses = addresses(arguments)?.join(",");
    let of_file = client_settings::read(settings_file(arguments)?.as_deref(), kind)?;
    let common = [("bootstrap.servers", addresses.as_str()), ("client.id", client_id)];
    let typed = settings.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    let typed = librdkafka::renamed(typed).map_err(|error| Failure::usage("setting", error))?;
    let all: Vec<_> = borrowed(&of_file).chain(common).chain(borrowed(&typed)).collect();
    let (config, own) = parse(&all).map_err(|error| Failure::usage("setting", error))?;
    Ok((NetworkClient::new(patient(config, arguments)), own))
}

fn borrowed(settings: &[(String, String)]) -> impl Iterator<Item = (&str, &str)> {
    settings.iter().map(|(key, value)| (key.as_str(), value.as_str()))
}

fn patient(mut config: ClientConfig, arguments: &ClusterArguments) -> ClientConfig {
    config.metadata_timeout = arguments.timeout;
    config.request_timeout = config.request_timeout.min(arguments.timeout);
    config
}

fn addresses(arguments: &ClusterArguments) -> Result<Vec<String>, Failure> {
    let servers = servers(arguments)?;
    // Like Kafka's clients, ignores empty entries between commas.
    let named = servers.iter().filter(|server| !server.trim().is_empty());
    let addresses = named.map(|server| broker_address::parse(server)).collect::<Result<Vec<_>, _>>();
    addresses.map_err(|text| Failure::usage("bootstrap-server", text))
}

fn servers(arguments: &ClusterArguments) -> Result<Vec<String>, Failure> {
    Ok(named_servers(arguments)?.unwrap_or_else(|| vec![DEFAULT_SERVER.to_owned()]))
}

/// The servers of the command line, the context or the file of `--command-config`; `None` if none of them names any.
pub fn named_servers(arguments: &ClusterArguments) -> Result<Option<Vec<String>>, Failure> {
    if !arguments.bootstrap_server.is_empty() {
        return Ok(Some(arguments.bootstrap_server.clone()));
    }
    let of_file = arguments.command_config.as_deref().map(client_settings::servers).transpose()?.flatten();
    let Some(context) = context(arguments)? else { return Ok(of_file) };
    let parsed = |servers: &[String]| {
        servers.iter().map(|server| broker_address::parse(server).ok()).collect::<Vec<_>>()
    };
    if let Some(of_file) = of_file.filter(|of_file| parsed(of_file) != parsed(&context.bootstrap_server)) {
        let (asked, left_out) = (context.bootstrap_server.join(","), of_file.join(","));
        tracing::warn!(
            asked,
            left_out,
            "the context and the file of --command-config name different brokers"
        );
    }
    Ok(Some(context.bootstrap_server))
}

/// The settings of the command line; those of the context if the servers are the context's, too.
fn settings_file(arguments: &ClusterArguments) -> Result<Option<PathBuf>, Failure> {
    match &arguments.command_config {
        None if arguments.bootstrap_server.is_empty() => {
            Ok(context(arguments)?.and_then(|context| context.command_config))
        }
        named => Ok(named.clone()),
    }
}

/// How a command connects.
pub struct Connection {
    /// Where: host:port.
    pub servers: Vec<String>,
    /// The settings of `--command-config`, or of the context.
    pub settings: Vec<(String, String)>,
}

impl Connection {
    /// That of the command line or the context.
    pub fn of(arguments: &ClusterArguments) -> Result<Self, Failure> {
        let file = settings_file(arguments)?;
        let settings = client_settings::read(file.as_deref(), ClientKind::Admin)?;
        Ok(Self { servers: addresses(arguments)?, settings })
    }
}

/// The context of the command line, the shell or the user.
fn context(arguments: &ClusterArguments) -> Result<Option<Context>, Failure> {
    let of_shell = || std::env::var(contexts::VARIABLE).ok().filter(|name| !name.is_empty());
    let named = arguments.context.clone().or_else(of_shell);
    Ok(Contexts::load()?.chosen(named.as_deref())?.cloned())
}

/// Random numbers of the system.
pub fn entropy() -> Result<io::Entropy, Failure> {
    io::Entropy::from_system().map_err(no_randomness)
}

/// A password or a token that nobody can guess.
pub fn secret() -> Result<String, Failure> {
    io::random_secret().map_err(no_randomness)
}

fn no_randomness(error: std::io::Error) -> Failure {
    Failure::runtime("randomness", format!("no random numbers: {error}"))
}

/// Threads for the network; the calling thread reads the input or prints.
pub fn runtime() -> Result<Runtime, Failure> {
    tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .thread_name("client")
        .enable_all()
        .build()
        .map_err(no_threads)
}

/// Runs a command's work to its end. The future is boxed, so that the program contains the code of the runtime once, and not once
/// for each command.
pub fn block_on<T>(runtime: &Runtime, work: impl Future<Output = T>) -> T {
    boxed(work, |work| runtime.block_on(work))
}

/// The same as [`block_on`], for a runtime that another thread drives.
pub fn block_in<T>(runtime: &Handle, work: impl Future<Output = T>) -> T {
    boxed(work, |work| runtime.block_on(work))
}

fn boxed<T>(work: impl Future<Output = T>, run: impl FnOnce(Pin<Box<dyn Future<Output = ()> + '_>>)) -> T {
    let mut done = None;
    run(Box::pin(async { done = Some(work.await) }));
    done.expect("a runtime returns when the work is done")
}

/// A client of the same cluster with short timeouts, for requests to every node: missing nodes must not delay the answer.
pub fn impatient(admin: &Admin) -> Admin {
    const PATIENCE: Duration = Duration::from_millis(500);
    const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
    let mut config = admin.client().config().clone();
    config.metadata_timeout = config.metadata_timeout.min(PATIENCE);
    config.request_timeout = config.request_timeout.min(REQUEST_TIMEOUT);
    Admin::new(NetworkClient::new(config))
}

pub(crate) fn no_threads(error: std::io::Error) -> Failure {
    Failure::runtime("threads", format!("cannot start threads: {error}"))
}

impl AskArguments {
    /// Sends requests to the cluster from this thread: starting a thread pool would take longer than an answer.
    pub fn ask<T>(&self, question: impl AsyncFnOnce(&Admin) -> Result<T, Failure>) -> Result<T, Failure> {
        logging::start(&self.log, "warn")?;
        let runtime =
            tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(no_threads)?;
        block_on(&runtime, async {
            let admin = Admin::new(client(&self.cluster, "milena")?);
            question(&admin).await
        })
    }
}
