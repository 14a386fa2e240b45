//! Runs a node until a signal stops it.

use std::io::IsTerminal;
use std::sync::Arc;
use std::time::Duration;

use config::{Loggers, NodeConfig};
use indicatif::{ProgressBar, ProgressStyle};
use io::Blocking;
use node::assembly::Progress;
use node::{Environment, NodeError, ServedNode};
use terminal::log_format::LogFormat;
use terminal::log_output;
use terminal::parent::Parent;
use terminal::stop_signals::StopSignals;
use tokio::time::Instant;

use crate::announcement::{Announcement, print_addresses};
use crate::console::NodeConsole;
use crate::http::NodeServices;
use crate::settings::NodeOptions;
use crate::supervisor::{NOTIFY_SOCKET, Supervisor};
use crate::{ephemeral, ready_file, same_node};

/// How long the current requests may take after the signal.
const GRACE: Duration = Duration::from_secs(5);

/// The variable with a text that is also printed when the node is ready. The image with a shell sets it to lines of Kafka's log, for
/// which other programs wait.
const READY_MESSAGE: &str = "MILENA_READY_MESSAGE";

/// Runs the node until a signal asks it to stop, or one of its `services` ends. It announces itself in `format`.
/// Clients may change the levels of `loggers`.
///
/// # Errors
/// If it cannot start, cannot continue or does not stop cleanly, or if a signal comes before it has started, or a second one
/// before it has stopped.
pub(crate) async fn run(
    config: NodeConfig,
    options: NodeOptions,
    console: Option<NodeConsole>,
    services: &mut NodeServices,
    signals: &mut Option<StopSignals>,
    format: LogFormat,
    loggers: Arc<dyn Loggers>,
) -> Result<(), NodeError> {
    let started_at = Instant::now();
    let signals = match signals {
        Some(earlier) => earlier,
        None => signals.insert(StopSignals::listen()?),
    };
    if options.ends_with_parent {
        signals.stop_with(Parent::of_this_process()?);
    }
    node::raise_limit()?;
    let environment =
        if options.ephemeral.is_some() { Environment::ephemeral() } else { Environment::real() };
    same_node::warn(&config).await;
    let start = ServedNode::start(config.clone(), environment?, Box::new(RecoveryBar::new()), loggers);
    // The recovery of logs may take a long time, and a signal has to end it.
    let mut node = tokio::select! {
        biased;
        () = signals.stop() => return Err(NodeError::EndedAtOnce),
        started = start => started?,
    };
    let bootstrap = node.bootstrap();
    let callers = if config.roles.broker { "clients" } else { "brokers" };
    let Some(service_urls) = services.start(&node).await? else {
        services.stop().await;
        return node.stop(GRACE).await;
    };
    // Clients are served already, so the node goes on without it.
    let console = console.and_then(|console| {
        let served = tokio::task::block_in_place(|| console.serve(&config, &node, services.registry()));
        served.inspect_err(|failure| tracing::warn!(%failure, "there is no console")).ok()
    });
    let (link, console) = console.unzip();
    let announcement = Announcement {
        cluster_id: node.cluster_id().to_owned(),
        is_cluster_new: node.is_cluster_new(),
        node_id: config.node_id.0,
        callers,
        bootstrap: bootstrap.clone(),
        monitoring: node.monitoring_address().map(str::to_owned),
        console: link,
        services: service_urls,
        log_dirs: config.log_dirs.clone(),
        time_to_ready: started_at.elapsed(),
    };
    let ready_file = match &options.ready_file {
        None => None,
        Some(path) => match ready_file::write(path, &bootstrap) {
            Ok(file) => Some(file),
            Err(source) => {
                tokio::select! {
                    biased;
                    _ = node.stop(GRACE) => {}
                    () = signals.stop() => {}
                }
                return Err(NodeError::ReadyFile { path: path.clone(), source });
            }
        },
    };
    let supervisor = supervisor();
    supervisor.ready(callers, &bootstrap);
    log_output::print(announcement.line(format));
    if options.prints_addresses
        && let Err(error) = print_addresses(announcement.addresses())
    {
        tracing::warn!(%error, "the addresses cannot be printed");
    }
    options.on_ready.inspect(|on_ready| on_ready(&bootstrap));
    if let Ok(message) = std::env::var(READY_MESSAGE) {
        log_output::print(message);
    }
    if let Some(directory) = options.ephemeral.as_ref().map(|own| own.path().to_owned()) {
        // Nobody waits for this.
        drop(Blocking::Threads.spawn(move || ephemeral::remove_left(&directory)));
    }
    let names = io::spawn(node::warn_of_unknown_names(node.listeners().to_vec()));
    drop(Blocking::Threads.spawn(io::release_program_pages));
    let failure = tokio::select! {
        biased;
        () = signals.stop() => None,
        failure = node.failed() => Some(failure),
        () = services.failed() => None,
    };
    supervisor.stopping();
    drop(ready_file);
    if let Some(failure) = failure {
        node.hang_up().await;
        return Err(failure);
    }
    tracing::info!("stopping; another signal, a second from now or later, stops the node immediately");
    names.abort();
    // The console and the services need the node for their last requests.
    drop(console);
    let stop = async {
        services.stop().await;
        node.stop(GRACE).await
    };
    tokio::select! {
        biased;
        stopped = stop => {
            stopped?;
            tracing::info!("stopped cleanly");
            Ok(())
        }
        () = signals.stop_at_once() => Err(NodeError::EndedAtOnce),
    }
}

/// The service manager in the environment. If its socket cannot be used, the node starts without it.
fn supervisor() -> Supervisor {
    Supervisor::at(std::env::var_os(NOTIFY_SOCKET).as_deref()).unwrap_or_else(|error| {
        tracing::warn!(%error, "{NOTIFY_SOCKET} cannot be used, so the service manager is not notified");
        Supervisor::default()
    })
}

/// A progress bar for the opening of logs, on a terminal. A short start does not show it.
struct RecoveryBar {
    bar: ProgressBar,
}

impl RecoveryBar {
    fn new() -> Self {
        let bar = if std::io::stderr().is_terminal() { ProgressBar::new(0) } else { ProgressBar::hidden() };
        let style = ProgressStyle::with_template("opening logs {wide_bar} {pos}/{len} {eta}");
        if let Ok(style) = style {
            bar.set_style(style);
        }
        Self { bar }
    }
}

impl Progress for RecoveryBar {
    fn logs_opened(&self, opened: usize, total: usize) {
        self.bar.set_length(total as u64);
        self.bar.set_position(opened as u64);
        if opened == total {
            self.bar.finish_and_clear();
        }
    }
}
