//! From a command line to a cluster: the client for the options, the context and the file of settings.

use std::path::PathBuf;
use std::time::Duration;

use client::admin::Admin;
use client::settings::{ClientKind, SettingError};
use client::{ClientConfig, NetworkClient};
use connection::{block_on, broker_address, client_settings, librdkafka, no_threads};
use terminal::cluster_failure::DEFAULT_SERVER;
use terminal::failure::Failure;
use terminal::logging;

use crate::arguments::{AskArguments, ClusterArguments};
use crate::contexts::{self, Context, Contexts};

/// A client of the cluster that the command line or the context names.
pub fn client(arguments: &ClusterArguments, client_id: &str) -> Result<NetworkClient, Failure> {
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
    Ok(NetworkClient::new(with_timeout(config, arguments)))
}

/// Like [`client`], with settings by Kafka's names; later ones override earlier ones. `parse` reads them, and also returns the
/// settings of a producer or consumer.
pub fn client_with<T>(
    arguments: &ClusterArguments,
    kind: ClientKind,
    client_id: &str,
    settings: &[(&str, &str)],
    parse: impl FnOnce(&[(&str, &str)]) -> Result<(ClientConfig, T), SettingError>,
) -> Result<(NetworkClient, T), Failure> {
    let addresses = addresses(arguments)?.join(",");
    let of_file = client_settings::read(settings_file(arguments)?.as_deref(), kind)?;
    let common = [("bootstrap.servers", addresses.as_str()), ("client.id", client_id)];
    let typed = settings.iter().filter(|(key, _)| !registry_client::Settings::knows(key));
    let typed = typed.map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    let typed = librdkafka::renamed(typed).map_err(|error| Failure::usage("setting", error))?;
    let all: Vec<_> = borrowed(&of_file).chain(common).chain(borrowed(&typed)).collect();
    let (config, own) = parse(&all).map_err(|error| Failure::usage("setting", error))?;
    Ok((NetworkClient::new(with_timeout(config, arguments)), own))
}

pub(crate) fn borrowed(settings: &[(String, String)]) -> impl Iterator<Item = (&str, &str)> {
    settings.iter().map(|(key, value)| (key.as_str(), value.as_str()))
}

fn with_timeout(mut config: ClientConfig, arguments: &ClusterArguments) -> ClientConfig {
    config.metadata_timeout = arguments.timeout;
    config.request_timeout = config.request_timeout.min(arguments.timeout);
    config
}

pub(crate) fn addresses(arguments: &ClusterArguments) -> Result<Vec<String>, Failure> {
    let servers = servers(arguments)?;
    // Like Kafka's clients, ignores empty entries between commas.
    let named = servers.iter().filter(|server| !server.trim().is_empty());
    let addresses = named.map(|server| broker_address::parse(server)).collect::<Result<Vec<_>, _>>();
    addresses.map_err(|text| Failure::usage("bootstrap-server", text))
}

fn servers(arguments: &ClusterArguments) -> Result<Vec<String>, Failure> {
    Ok(named_servers(arguments)?.unwrap_or_else(|| vec![DEFAULT_SERVER.to_owned()]))
}

/// The servers of `-b`, `--context`, the file of `--command-config`, or the current context; `None` if none of them names any.
pub fn named_servers(arguments: &ClusterArguments) -> Result<Option<Vec<String>>, Failure> {
    if !arguments.bootstrap_server.is_empty() {
        return Ok(Some(arguments.bootstrap_server.clone()));
    }
    let of_file = servers_of_file(arguments)?;
    let of_context = context_for(arguments, of_file.as_deref())?.map(|context| context.bootstrap_server);
    Ok(if arguments.context.is_some() { of_context } else { of_file.or(of_context) })
}

fn servers_of_file(arguments: &ClusterArguments) -> Result<Option<Vec<String>>, Failure> {
    Ok(arguments.command_config.as_deref().map(client_settings::servers).transpose()?.flatten())
}

/// The settings of the command line; those of the context if the servers are the context's, too.
pub fn settings_file(arguments: &ClusterArguments) -> Result<Option<PathBuf>, Failure> {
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

/// The context of the command line, the shell or the user; `None` also if an option names another cluster.
pub(crate) fn context(arguments: &ClusterArguments) -> Result<Option<Context>, Failure> {
    if !arguments.bootstrap_server.is_empty() {
        return Ok(None);
    }
    // A pipe can be read only once.
    let is_file = arguments.command_config.as_ref().is_some_and(|path| path.is_file());
    context_for(arguments, if is_file { servers_of_file(arguments)? } else { None }.as_deref())
}

/// `of_file`: the servers in the file of `--command-config`. They are the context's cluster if the two have a broker in common.
fn context_for(arguments: &ClusterArguments, of_file: Option<&[String]>) -> Result<Option<Context>, Failure> {
    let of_shell = || std::env::var(contexts::VARIABLE).ok().filter(|name| !name.is_empty());
    let named = arguments.context.clone().or_else(of_shell);
    let Some(context) = Contexts::load()?.chosen(named.as_deref())?.cloned() else { return Ok(None) };
    let parsed = |servers: &[String]| {
        Vec::from_iter(servers.iter().filter_map(|server| broker_address::parse(server).ok()))
    };
    let own = parsed(&context.bootstrap_server);
    let of_other_cluster =
        of_file.filter(|servers| !parsed(servers).iter().any(|server| own.contains(server)));
    match (of_other_cluster, &arguments.context) {
        (None, _) => Ok(Some(context)),
        (Some(_), None) => Ok(None),
        (Some(servers), Some(name)) => Err(Failure::usage(
            "setting",
            format!(
                "the context {name} has the brokers {}, but the file of --command-config has {}: leave out one of the two \
                 options, or use --bootstrap-server in place of --context",
                context.bootstrap_server.join(","),
                servers.join(",")
            ),
        )),
    }
}

/// A client of the same cluster with short timeouts, for requests to every node: missing nodes must not delay the answer.
pub fn with_short_timeouts(admin: &Admin) -> Admin {
    with_timeouts(admin, Duration::from_millis(500), Duration::from_secs(5))
}

/// A client of the same cluster that waits at most so long for metadata and for each request.
pub(crate) fn with_timeouts(admin: &Admin, metadata: Duration, request: Duration) -> Admin {
    let mut config = admin.client().config().clone();
    config.metadata_timeout = config.metadata_timeout.min(metadata);
    config.request_timeout = config.request_timeout.min(request);
    Admin::new(NetworkClient::new(config))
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
