//! `milena console`: the console for any clusters, without a node.
//!
//! | file | content |
//! |---|---|
//! | `file` | its settings for TLS and single sign-on |
//! | `listener` | its sockets |
//! | `of_node` | the console of `milena start --console` |

mod file;
mod listener;
mod of_node;

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Args, ValueHint};
use config::{ConsoleListener, ConsoleUrl, Properties};
use connection::own_trail::OwnTrail;
use operations::arguments::ClusterArguments;
use operations::connect::Connection;
use operations::workers::WorkerSettings;
use terminal::failure::Failure;
use terminal::logging::{self, LogArguments};
use web_console::{ClusterSettings, RegistrySettings, Settings, TrustedProxy};

use self::file::ConsoleFile;
pub(crate) use self::of_node::NodeConsole;
use crate::http::alone::{self, expecting};

/// How long a page waits for a cluster.
const TIMEOUT: Duration = Duration::from_secs(8);

/// Options of `milena console`.
#[derive(Args, Clone, Debug)]
pub struct ConsoleArguments {
    /// The brokers of a cluster, separated by commas; repeat it for more clusters [default: those of the
    /// context, else of --command-config, else 127.0.0.1:9092].
    #[arg(short, long, value_name = "HOST:PORT", help_heading = "Cluster")]
    bootstrap_server: Vec<String>,

    /// A cluster by its name (see milena ctx); may be repeated.
    #[arg(long, value_name = "NAME", help_heading = "Cluster")]
    context: Vec<String>,

    /// A Kafka client properties file. If it uses SCRAM or PLAIN, each user logs in with
    /// their own password.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, help_heading = "Cluster")]
    command_config: Option<PathBuf>,

    /// The schema registry URLs for a single cluster, separated by commas [default: the registry of each context, else of the cluster].
    #[arg(long, value_name = "URL", value_hint = ValueHint::Url, help_heading = "Cluster")]
    registry: Option<String>,

    /// One worker of each Connect cluster of the only cluster, separated by commas [default: those of each context, else of the cluster].
    #[arg(long, value_name = "URL", value_delimiter = ',', value_hint = ValueHint::Url, help_heading = "Cluster")]
    connect: Vec<String>,

    /// Where the console listens; :PORT for every interface [default: 127.0.0.1:9080, or a free port].
    #[arg(long, value_name = "HOST:PORT", value_parser = expecting(ConsoleListener::parse))]
    listener: Option<ConsoleListener>,

    /// Its public URL, if it is behind a proxy, such as `https://example.com/kafka`.
    #[arg(long, value_parser = expecting(ConsoleUrl::parse))]
    url: Option<ConsoleUrl>,

    /// The IP addresses of proxies whose X-Forwarded-For header identifies the client, or ranges such as 10.0.0.0/8.
    #[arg(long, value_name = "ADDRESSES", value_delimiter = ',', value_parser = expecting(TrustedProxy::parse))]
    trusted_proxies: Vec<TrustedProxy>,

    /// A properties file with the properties ssl.* for TLS, and oidc.* for single sign-on.
    #[arg(short = 'c', long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    config: Option<PathBuf>,

    /// Reject all changes.
    #[arg(long)]
    read_only: bool,

    /// A properties file with the settings milena.audit.*, which record authentications, changes and requests.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    audit_config: Option<PathBuf>,

    #[command(flatten)]
    log: LogArguments,
}

/// Serves the console until a signal comes. Its link is the only line on standard output.
pub(crate) fn console(arguments: &ConsoleArguments) -> Result<(), Failure> {
    io::use_small_pages();
    logging::start(&arguments.log, "warn,web_console=info")?;
    let ConsoleFile { listener: of_file, host_names, tls, sign_on } =
        ConsoleFile::read(arguments.config.as_deref())?;
    let clusters = clusters(arguments, sign_on.is_some())?;
    let sockets = listener::bind(
        arguments.listener.as_ref().or(of_file.as_ref()),
        arguments.url.as_ref(),
        tls.is_some(),
    )?;
    let (runtime, mut signals) = alone::signals()?;
    let client = (clusters.len() == 1).then(|| clusters[0].client.as_slice());
    let mut own = OwnTrail::start(&audit_settings(arguments.audit_config.as_deref())?, client)?;
    let settings = Settings {
        clusters,
        host_names: [vec![io::host_name()], host_names].concat(),
        url: arguments.url.clone(),
        trusted_proxies: arguments.trusted_proxies.clone(),
        tls,
        sign_on,
        is_read_only: arguments.read_only,
        trail: own.trail(),
    };
    let (link, _serving) = web_console::serve(sockets, settings)?;
    alone::announce(&link)?;
    connection::block_on(&runtime, async {
        tokio::select! {
            biased;
            () = signals.stop() => Ok(()),
            failure = own.failed() => Err(failure),
        }
    })
}

/// The settings in a file that has no others.
fn audit_settings(path: Option<&Path>) -> Result<Properties, Failure> {
    let properties = path
        .map(crate::http::file::parse)
        .transpose()
        .map_err(|it| Failure::usage("config-file", it))?
        .unwrap_or_default();
    let keys = audit::Settings::KEYS;
    if let Some((key, _)) = properties.iter().find(|(key, _)| !keys.contains(key)) {
        return Err(Failure::usage("config-value", format!("{key} is none of {}", keys.join(", "))));
    }
    Ok(properties)
}

fn clusters(arguments: &ConsoleArguments, has_sign_on: bool) -> Result<Vec<ClusterSettings>, Failure> {
    let by_servers = arguments.bootstrap_server.iter().map(|servers| (Some(servers), None));
    let mut named: Vec<_> =
        by_servers.chain(arguments.context.iter().map(|name| (None, Some(name)))).collect();
    if named.is_empty() {
        named.push((None, None));
    }
    if named.len() > 1 && arguments.registry.is_some() {
        return Err(Failure::unparsed(
            "--registry is for one cluster: use contexts, and milena ctx set --registry",
        ));
    }
    if named.len() > 1 && !arguments.connect.is_empty() {
        return Err(Failure::unparsed(
            "--connect is for one cluster: use contexts, and milena ctx set --connect",
        ));
    }
    let mut clusters: Vec<ClusterSettings> = Vec::new();
    for (servers, context) in named {
        let cluster = ClusterArguments {
            bootstrap_server: servers
                .iter()
                .flat_map(|servers| servers.split(','))
                .map(str::to_owned)
                .collect(),
            context: context.cloned(),
            command_config: arguments.command_config.clone(),
            timeout: TIMEOUT,
        };
        let Connection { servers, mut settings } = Connection::of(&cluster)?;
        let registry = operations::registry::settings_if_named(&cluster, arguments.registry.clone())?;
        let registry = registry.map(|client| RegistrySettings { client, own_url: None });
        let name = context.or(servers.first()).cloned().unwrap_or_default();
        if clusters.iter().any(|cluster| cluster.name == name) {
            return Err(Failure::unparsed(format!("the cluster {name} is named twice")));
        }
        let mut options = match context {
            Some(context) => vec![format!("--context={context}")],
            None => vec!["-b".to_owned(), servers.join(",")],
        };
        if arguments.command_config.is_some() || context.is_none() && !settings.is_empty() {
            options.push(OWN_FILE.to_owned());
        }
        settings.push(("bootstrap.servers".to_owned(), servers.join(",")));
        clusters.push(ClusterSettings {
            name,
            client: settings,
            options,
            timeout: TIMEOUT,
            node: None,
            has_sign_on,
            registry,
            workers: WorkerSettings::if_named(&cluster, &arguments.connect)?,
        });
    }
    Ok(clusters)
}

/// In the commands that the console shows: each user needs their own file.
const OWN_FILE: &str = "--command-config=client.properties";
