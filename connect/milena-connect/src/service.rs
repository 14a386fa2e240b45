//! What the worker and the AMQP server share: options, the order of their settings, and the signals that end them.

use std::io::Write;
use std::path::{Path, PathBuf};

use clap::Args;
use config::Properties;
use connect_model::settings::Config;
use io::BoxFuture;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use terminal::failure::Failure;
use terminal::logging::LogArguments;
use terminal::parent::Parent;
use terminal::stop_signals::StopSignals;

#[derive(Args)]
pub(crate) struct ServiceArguments {
    /// Brokers of the cluster [default: bootstrap.servers of the file, else localhost:9092].
    #[arg(short, long, value_name = "HOST:PORT", value_delimiter = ',', value_parser = connection::broker_address::parse)]
    bootstrap_server: Vec<String>,
    /// Where it listens: PORT, HOST:PORT or a URL [default: from the file, else 127.0.0.1:8083, or 5672 for AMQP].
    #[arg(long, value_name = "ADDRESS")]
    listener: Option<String>,
    /// The settings, such as Kafka's connect-distributed.properties for a worker.
    #[arg(long, value_name = "FILE")]
    pub(crate) config: Option<PathBuf>,
    /// Set a property, overriding the file of --config; may be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE", value_parser = Properties::parse_assignment)]
    overrides: Vec<(String, String)>,
    /// For the child of a node: take defaults from standard input, print the URL when listening and when ready, and end with the parent.
    #[arg(long, hide = true)]
    pub(crate) of_node: bool,
    #[command(flatten)]
    pub(crate) log: LogArguments,
}

/// How the settings of the two differ.
pub(crate) struct Dialect {
    pub(crate) listener_key: &'static str,
    /// Such as `https://`.
    pub(crate) tls_scheme: &'static str,
    /// Adds the settings in the variables of an image.
    pub(crate) apply_variables: fn(&[(String, String)], &mut Config),
}

impl ServiceArguments {
    /// Prepares the process. Returns the node that it has to end with.
    pub(crate) fn begin(&self) -> Result<Option<Parent>, Failure> {
        // As a JVM does, because the usual soft limit is only 1,024. If the system refuses, the limit stays.
        let limit = getrlimit(Resource::Nofile);
        _ = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit });
        self.of_node.then(Parent::of_this_process).transpose().map_err(connection::no_threads)
    }

    /// Each source overrides those before: the node, the file, variables, options.
    pub(crate) fn settings(&self, dialect: &Dialect) -> Result<Config, Failure> {
        let mut file = Properties::default();
        if self.of_node {
            file = parse_file(Path::new("/dev/stdin"), Properties::parse)?;
        }
        if let Some(path) = &self.config {
            file.overlay(parse_file(path, Properties::parse)?);
        }
        let mut config =
            Config::from_iter(file.iter().map(|(key, value)| (key.to_owned(), value.to_owned())));
        if let Some(variables) = terminal::service_variables() {
            (dialect.apply_variables)(&variables, &mut config);
        }
        config.extend(self.overrides.iter().cloned());
        if !self.bootstrap_server.is_empty() {
            config.insert("bootstrap.servers".into(), self.bootstrap_server.join(","));
        }
        if let Some(address) = &self.listener {
            // Another address must not switch TLS off.
            let had_tls = config
                .get(dialect.listener_key)
                .is_some_and(|urls| urls.to_ascii_lowercase().contains(dialect.tls_scheme));
            let scheme = if had_tls && !address.contains("://") { dialect.tls_scheme } else { "" };
            config.insert(dialect.listener_key.into(), format!("{scheme}{address}"));
        }
        Ok(config)
    }

    /// What the service calls with its URL when it listens, and when it is ready.
    pub(crate) fn on_progress(&self) -> fn(&str) {
        fn release_pages(_url: &str) {
            drop(io::Blocking::Threads.spawn(io::release_program_pages));
        }
        match self.of_node {
            false => release_pages,
            true => |url| {
                // A node that is gone ends the service anyway.
                _ = writeln!(std::io::stdout(), "{url}");
                release_pages(url);
            },
        }
    }
}

/// Ready when a signal has come, or the parent has ended. It needs a runtime.
pub(crate) fn stop(parent: Option<Parent>) -> Result<BoxFuture<'static, ()>, Failure> {
    let mut signals = StopSignals::listen().map_err(connection::no_threads)?;
    parent.into_iter().for_each(|parent| signals.stop_with(parent));
    Ok(Box::pin(async move { signals.stop().await }))
}

pub(crate) fn parse_file<T, E: std::fmt::Display>(
    path: &Path,
    parse: fn(&[u8]) -> Result<T, E>,
) -> Result<T, Failure> {
    let content = std::fs::read(path)
        .map_err(|error| Failure::unreadable("config-file", &error).about(path.display()))?;
    parse(&content).map_err(|error| Failure::usage("config-syntax", error).about(path.display()))
}
