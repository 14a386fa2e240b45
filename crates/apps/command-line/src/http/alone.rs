//! An HTTP service as a command of its own, for any cluster.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueHint};
use config::ConsoleListener;
use connection::own_trail::OwnTrail;
use operations::arguments::ClusterArguments;
use operations::connect::Connection;
use terminal::failure::Failure;
use terminal::logging::{self, LogArguments};
use terminal::stop_signals::StopSignals;
use tokio::runtime::Runtime;

use super::file::{SERVERS, ServiceFile};
use super::kind::Kind;
use super::service::{Prepared, Surroundings};

/// Options of a service that runs alone.
#[derive(Args, Clone, Debug)]
pub struct ServiceArguments {
    /// The bootstrap brokers, separated by commas [default: those of --config, else of the
    /// context, else of --command-config, else 127.0.0.1:9092].
    #[arg(short, long, value_name = "HOST:PORT", value_delimiter = ',', help_heading = "Cluster")]
    bootstrap_server: Vec<String>,

    /// A cluster by its name (see milena ctx).
    #[arg(long, value_name = "NAME", conflicts_with = "bootstrap_server", help_heading = "Cluster")]
    context: Option<String>,

    /// A Kafka client properties file. If it uses SASL, each user authenticates with
    /// their own password or token.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, help_heading = "Cluster")]
    command_config: Option<PathBuf>,

    /// The properties file of the service, in Confluent's format.
    #[arg(short = 'c', long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    config: Option<PathBuf>,

    /// Set a property, overriding the file of --config; may be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE")]
    overrides: Vec<String>,

    /// Where to listen; :PORT for every interface [default: the listeners of --config, else 127.0.0.1
    /// with 8081 for the registry and 8082 for the HTTP API].
    #[arg(long, value_name = "HOST:PORT", value_parser = expecting(ConsoleListener::parse))]
    listener: Option<ConsoleListener>,

    #[command(flatten)]
    log: LogArguments,
}

/// The parser of an option, from a function whose error describes the expected form.
pub(crate) fn expecting<T>(
    parse: fn(&str) -> Result<T, &'static str>,
) -> impl Fn(&str) -> Result<T, String> + Clone {
    move |text| parse(text).map_err(|expected| format!("expected {expected}"))
}

/// Runs a service until a signal comes.
pub(crate) fn serve_alone(kind: &'static Kind, arguments: &ServiceArguments) -> Result<(), Failure> {
    io::use_small_pages();
    logging::start(&arguments.log, &format!("warn,{}=info", kind.logger))?;
    let mut file = ServiceFile::read(kind, arguments.config.as_deref(), &arguments.overrides)
        .map_err(|it| kind.refusal(it))?;
    let is_named = !arguments.bootstrap_server.is_empty() || arguments.context.is_some();
    let Connection { servers, settings } = Connection::of(&ClusterArguments {
        bootstrap_server: if is_named { arguments.bootstrap_server.clone() } else { file.servers.clone() },
        context: arguments.context.clone(),
        command_config: arguments.command_config.clone(),
        timeout: Duration::default(),
    })?;
    file.client.extend(settings);
    let client = [file.client.clone(), vec![(SERVERS.to_owned(), servers.join(","))]].concat();
    let mut own = OwnTrail::start(&file.properties, Some(&client))?;
    let service = Prepared::new(kind, file, arguments.listener.as_ref())?;
    let (runtime, mut signals) = signals()?;
    let around = Surroundings {
        servers: servers.join(","),
        host: io::host_name(),
        host_names: vec![io::host_name()],
        registry_url: None,
        trail: own.trail(),
        is_listed_by_node: false,
    };
    let mut running = service.start(around).map_err(connection::no_threads)?;
    announce(&running.listed.url)?;
    connection::block_on(&runtime, async {
        tokio::select! {
            biased;
            () = signals.stop() => {}
            failure = running.failed() => return Err(failure),
            failure = own.failed() => return Err(failure),
        }
        tokio::select! {
            biased;
            () = running.stop() => Ok(()),
            () = signals.stop_at_once() => Ok(()),
        }
    })
}

/// The signals that stop a server, and a runtime on which this thread can wait for them.
pub(crate) fn signals() -> Result<(Runtime, StopSignals), Failure> {
    let failed = |error| Failure::runtime("threads", format!("cannot wait for signals: {error}"));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(failed)?;
    let signals = connection::block_on(&runtime, async { StopSignals::listen() }).map_err(failed)?;
    Ok((runtime, signals))
}

/// Prints the URL of a server, which is the only line on standard output.
pub(crate) fn announce(url: &str) -> Result<(), Failure> {
    std::io::stdout().write_all(format!("{url}\n").as_bytes()).map_err(|error| Failure::output(&error))
}
