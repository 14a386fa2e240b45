//! The command line: settings, start and stop of a node, and all verbs.
//!
//! `main` → [`run`] → the verb of the command line: `start` (no verb) resolves settings and runs a [`node`]; the verbs of the crate [`commands`]
//! are clients of a cluster, and the others read files. Called by the name of one of Kafka's commands, or of kcat, the program is that command.

// `eprintln!` panics when standard error is closed or full; `log_output::print` does not.
#![warn(clippy::print_stderr)]

mod announcement;
pub mod command_line;
mod completions;
mod console;
mod controlled;
mod demo;
mod doctor;
mod ephemeral;
mod error_names;
mod explain;
mod help;
mod http;
mod image_variables;
mod installed_node;
mod join;
mod joined_directory;
mod kafka;
mod librdkafka_errors;
mod licenses;
mod log;
mod man;
mod membership;
mod node_failure;
mod open_listeners;
mod open_secrets;
mod ready_file;
mod remedy;
mod run;
mod same_node;
pub mod settings;
pub mod start;
pub mod start_arguments;
mod storage;
mod supervisor;
mod verbs;
mod worker;
mod written_settings;

use std::process::ExitCode;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{CommandFactory, Parser};
use clap_complete::CompleteEnv;
use terminal::failure::Failure;

use crate::command_line::CommandLine;

/// Runs the command line, and returns the exit code: 0 on success, otherwise the class of the error (docs/commands.md).
pub fn run() -> ExitCode {
    if let Some(ended) = kcat::run_if_named().or_else(kafka::run_if_named) {
        return ended;
    }
    demo::end_with_demo();
    // A shell that requests completions gets its answer here, and the process ends.
    CompleteEnv::with_factory(CommandLine::command).complete();
    let done = match help::is_asked_for() {
        Some(is_long) => help::print(is_long).map_err(|error| Failure::output(&error)),
        None => parse().and_then(|command_line| verbs::perform(command_line.into_command())),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        // With `milena ... | head`, a closed pipe is not an error.
        Err(failure) if failure.is_of_gone_reader() => ExitCode::SUCCESS,
        Err(failure) => {
            terminal::log_output::print_error(&failure);
            failure.exit_code()
        }
    }
}

/// Parses the command line. Errors get a code, like all other errors.
fn parse() -> Result<CommandLine, Failure> {
    CommandLine::try_parse().map_err(|error| {
        let error = with_hint(error);
        match error.render().to_string().strip_prefix("error: ") {
            Some(reason) => Failure::unparsed(reason.trim_end()),
            // For the parser, help and version are errors, too.
            None => error.exit(),
        }
    })
}

/// Users of kafka-server-start may pass the settings file without an option.
fn with_hint(mut error: clap::Error) -> clap::Error {
    let is_start = std::env::args_os().nth(1).is_some_and(|verb| verb == "start");
    if is_start
        && error.kind() == ErrorKind::UnknownArgument
        && let Some(ContextValue::String(word)) = error.get(ContextKind::InvalidArg)
        && !word.starts_with('-')
    {
        let hint = format!("a file with settings follows --config: milena start --config {word}");
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![hint.into()]));
    }
    error
}

#[cfg(test)]
mod settings_test;
