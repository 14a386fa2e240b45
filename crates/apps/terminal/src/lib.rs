//! What every program at a terminal needs: its failures and exit codes, the formats of its output and of its log, and the signals that stop
//! it.
//!
//! | module | |
//! |---|---|
//! | [`failure`] | errors with a code, and the exit code of each class |
//! | [`cluster_failure`] | the errors of a cluster as such failures |
//! | [`output`] | results as tables, JSON, YAML, names or templates |
//! | [`logging`] | the log on standard error |
//! | [`properties_file`], [`config_providers`], [`settings_error`] | files with settings, values that are kept elsewhere, and their errors |
//!
//! *Boundary:* it knows neither commands nor nodes.

// `eprintln!` panics when standard error is closed or full; `log_output::print` does not.
#![warn(clippy::print_stderr)]

pub mod cluster_failure;
pub mod config_providers;
pub mod failure;
mod journal;
pub mod log_format;
pub mod log_output;
pub mod loggers;
pub mod logging;
pub mod meaning;
pub mod missing_right;
pub mod output;
pub mod parent;
pub mod properties_file;
mod service_variables;
pub mod settings_error;
pub mod stop_signals;

pub use service_variables::service_variables;
