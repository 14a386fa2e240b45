//! Sets up the log on standard error.

use std::io::IsTerminal;
use std::sync::Mutex;

use clap::{Args, ValueEnum};
use tracing_subscriber::EnvFilter;

use crate::failure::{Failure, with_help};
use crate::log_format::{LogFormat, LogLines};
use crate::log_output::LogOutput;
use crate::loggers::{self, LogFilter};
use crate::output::suggest::{nearest, or_nearest};

/// The variable with the format, if `--log-format` is omitted.
const VARIABLE: &str = "MILENA_LOG_FORMAT";

/// The levels of `--log-level`.
const LEVELS: [&str; 6] = ["error", "warn", "info", "debug", "trace", "off"];

/// Options of the log on standard error.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Output")]
pub struct LogArguments {
    /// error, warn, info, debug, trace, or a filter such as info,net=debug [default: RUST_LOG, else info].
    #[arg(long, value_name = "LEVEL")]
    pub log_level: Option<String>,

    /// The format of the log [default: MILENA_LOG_FORMAT, else text].
    #[arg(long, value_name = "FORMAT")]
    pub log_format: Option<LogFormat>,
}

impl LogFormat {
    /// The format of the command line, or of the environment.
    pub fn told(arguments: &LogArguments) -> Result<Option<Self>, Failure> {
        let from_environment = || std::env::var(VARIABLE).ok().filter(|value| !value.is_empty());
        match (arguments.log_format, from_environment()) {
            (Some(format), _) => Ok(Some(format)),
            (None, None) => Ok(None),
            (None, Some(word)) => Self::from_str(word.trim(), true).map(Some).map_err(|_| {
                let message = format!("{VARIABLE}={word:?} is not a log format");
                Failure::usage(
                    "log-format",
                    with_help("log-format", &message, "the formats are text and json"),
                )
            }),
        }
    }
}

/// Starts logging for the rest of the process, and returns its levels. `default_level` applies if neither `--log-level` nor
/// `RUST_LOG` is set.
pub fn start(arguments: &LogArguments, default_level: &str) -> Result<LogFilter, Failure> {
    let format = LogFormat::told(arguments)?.unwrap_or_default();
    // Other programs read this variable, too: a value without any of our modules is ignored.
    let is_for_us = |filter: &String| !filter.is_empty() && loggers::unknown_word(filter).is_none();
    let from_environment = std::env::var(EnvFilter::DEFAULT_ENV).ok();
    let from_environment = from_environment.map(|filter| loggers::normalized(&filter)).filter(is_for_us);
    // `EnvFilter` treats a space as part of a name, so "info " would not be a level.
    let from_arguments = arguments.log_level.as_deref().map(loggers::normalized);
    let wanted = from_arguments.or(from_environment).unwrap_or_else(|| default_level.to_owned());
    let refused = |reason: String| {
        let message = format!("the log level {wanted:?} is not a filter ({reason})");
        let help = "milena start --log-level info; levels are error, warn, info, debug, trace and off";
        Failure::usage("log-level", with_help("log-level", &message, help))
    };
    if let Some(word) = loggers::unknown_word(&wanted) {
        let meant = or_nearest(nearest(&word.to_lowercase(), LEVELS));
        return Err(refused(format!("{word} is neither a level nor a component{meant}")));
    }
    let filter = EnvFilter::try_new(&wanted).map_err(|error| refused(error.to_string()))?;
    let subscriber = tracing_subscriber::fmt()
        // These errors would be written to standard error with a macro that panics if this fails.
        .log_internal_errors(false)
        // https://no-color.org
        .with_ansi(
            std::io::stderr().is_terminal() && std::env::var_os("NO_COLOR").is_none_or(|set| set.is_empty()),
        )
        .event_format(LogLines::new(format))
        .with_env_filter(filter)
        .with_writer(Mutex::new(LogOutput::stderr(format)))
        .with_filter_reloading();
    let handle = subscriber.reload_handle();
    subscriber.try_init().map_err(|error| Failure::runtime("logging", error))?;
    let refilter = move |filter: &str| match EnvFilter::try_new(filter) {
        // This fails only if the log does not exist any more.
        Ok(filter) => drop(handle.reload(filter)),
        Err(error) => {
            tracing::error!(code = "program-error", %error, filter, "the log levels were not changed")
        }
    };
    Ok(LogFilter::new(wanted, Box::new(refilter)))
}
