//! `milena`, `milena start`: starts a node, and runs it until a signal stops it.

use std::sync::Arc;
use std::time::Duration;

use clap::ValueEnum;
use config::{ConfigWarning, NodeConfig, TakenId};
use io::Disk;
use node::NodeError;
use storage::log_dirs::{DataDirectory, DataDirectoryError};
use terminal::failure::{Failure, with_help};
use terminal::log_format::LogFormat;
use terminal::loggers::LogFilter;
use terminal::logging;
use terminal::logging::LogArguments;
use terminal::settings_error::Origin;
use terminal::stop_signals::StopSignals;

use crate::console::NodeConsole;
use crate::http::NodeServices;
use crate::node_failure::failure;
use crate::settings::{self, NodeSettings, SettingsError};
use crate::start_arguments::StartArguments;
use crate::{controlled, join, open_listeners, open_secrets, ready_file, run};

/// How long a node that did not get its id may take to let go of its directory.
const RELEASE: Duration = Duration::from_secs(10);

/// The setting with the format of the log, if the command line and the environment have none.
const LOG_FORMAT: &str = "milena.log.format";

/// Stands for `--all` where the command line is fixed, as in a unit of systemd.
const ALL_VARIABLE: &str = "MILENA_ALL";

/// Every code with which a node's start, run or end may fail; docs/errors.md has a page for each.
pub fn codes() -> impl Iterator<Item = &'static str> {
    SettingsError::CODES
        .iter()
        .chain(NodeError::CODES)
        .chain(join::CODES)
        .chain(&["log-level", "log-format"])
        .copied()
}

pub(crate) fn start(arguments: &StartArguments) -> Result<(), Failure> {
    let all = arguments.all || std::env::var_os(ALL_VARIABLE).is_some_and(|value| value == "true");
    let arguments = &StartArguments { all, ..arguments.clone() };
    let format = log_format(arguments)?;
    start_in(format, arguments).map_err(|failure| failure.in_format(format))
}

fn start_in(format: LogFormat, arguments: &StartArguments) -> Result<(), Failure> {
    io::use_small_pages();
    let log = Arc::new(logging::start(
        &LogArguments { log_format: Some(format), ..arguments.log.clone() },
        "info",
    )?);
    if arguments.control {
        return controlled::serve(arguments);
    }
    let Some(address) = &arguments.join else {
        return serve(format, arguments, log, TakenId::Await, &mut None)?.map_err(|it| failure(&it));
    };
    let newcomer = join::join(address, arguments)?;
    let taken_id = if newcomer.is_some() { TakenId::GiveUp } else { TakenId::Await };
    // They outlast each attempt, so that a signal between two attempts is not lost.
    let mut signals = None;
    loop {
        match (serve(format, arguments, log.clone(), taken_id, &mut signals)?, &newcomer) {
            (Err(error), Some(newcomer)) if error.is_id_taken() => {
                newcomer.take_another_id(address, arguments)?
            }
            (ended, _) => return ended.map_err(|error| failure(&error)),
        }
    }
}

/// The format of the command line, of the environment, or of the node's settings.
fn log_format(arguments: &StartArguments) -> Result<LogFormat, Failure> {
    let written = || {
        let word = settings::written(arguments, LOG_FORMAT)?;
        // The start refuses any other word, and says so as text.
        LogFormat::from_str(word.trim(), false).ok()
    };
    Ok(LogFormat::told(&arguments.log)?.or_else(written).unwrap_or_default())
}

/// Runs the node until it ends.
fn serve(
    format: LogFormat,
    arguments: &StartArguments,
    log: Arc<LogFilter>,
    taken_id: TakenId,
    signals: &mut Option<StopSignals>,
) -> Result<Result<(), NodeError>, Failure> {
    let NodeSettings { mut config, options, warnings } = settings::resolve(arguments, std::env::vars_os())
        .map_err(|error| Failure::usage(error.code(), with_help(error.code(), &error, &error.help())))?;
    warn(&warnings);
    open_listeners::warn(&config);
    open_secrets::warn(&config);
    let console =
        NodeConsole::prepare(&config, arguments).map_err(|it| running_node(&config).unwrap_or(it))?;
    let mut services = NodeServices::prepare(&config, arguments, format)
        .map_err(|it| running_node(&config).unwrap_or(it))?;
    config.lifecycle.taken_id = taken_id;
    if let Some(path) = &options.ready_file {
        ready_file::clear(path)
            .map_err(|source| failure(&NodeError::ReadyFile { path: path.clone(), source }))?;
    }
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .thread_name("milena")
        .build()
        .map_err(|error| failure(&error.into()))?;
    let ended = runtime.block_on(run::run(config, options, console, &mut services, signals, format, log));
    match &ended {
        // The next attempt needs the directory and the port.
        Err(error) if taken_id == TakenId::GiveUp && error.is_id_taken() => {
            runtime.shutdown_timeout(RELEASE);
        }
        // What had to be done is done. What is left, such as the look-up of a name, would only hold the process up.
        _ => runtime.shutdown_background(),
    }
    services.outcome().map(|()| ended)
}

/// A node that has one of the directories. It also has the ports of the services, which are opened first.
fn running_node(config: &NodeConfig) -> Option<Failure> {
    let locked = config.log_dirs.iter().find(|path| DataDirectory::is_locked(&Disk::Real, path))?;
    Some(failure(&DataDirectoryError::Locked(locked.clone()).into()))
}

/// Logs a line for each unknown key, and one line for all keys of features that do not exist yet.
fn warn(warnings: &[(ConfigWarning, Origin)]) {
    let mut not_yet = Vec::new();
    for (warning, origin) in warnings {
        match warning {
            ConfigWarning::Unknown { key, nearest: Some(nearest) } => {
                tracing::warn!(%key, written = %origin, "unknown key, ignored; did you mean {nearest}?");
            }
            ConfigWarning::Unknown { key, nearest: None } => {
                tracing::warn!(%key, written = %origin, "unknown key, ignored");
            }
            ConfigWarning::NotYet { key, part } => not_yet.push(format!("{key} ({part})")),
            ConfigWarning::NoEffect { key, reason } => tracing::debug!(%key, reason, "key without effect"),
        }
    }
    if !not_yet.is_empty() {
        tracing::warn!(
            keys = not_yet.join(", "),
            "keys of features that are not supported yet have no effect"
        );
    }
}
