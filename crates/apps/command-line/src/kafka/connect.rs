//! `connect-distributed` and `connect-standalone`: `milena connect --config FILE [CONNECTOR-FILE]...`.

use std::path::PathBuf;

use kafka_commands::exception::{Outcome, failed};

use super::server_start::detach;
use crate::worker::{self, ConnectArguments};

/// `log` is the name of the log of a daemon.
pub(super) fn run(script: &str, log: &str, words: &[String]) -> Outcome {
    let is_daemon = words.first().is_some_and(|word| word == "-daemon");
    let files = &words[usize::from(is_daemon)..];
    if files.is_empty() || files.iter().any(|file| file.starts_with('-')) {
        return Err(failed(format!("Usage: {script} [-daemon] worker.properties [CONNECTOR-FILE]...")));
    }
    if is_daemon {
        return worker::program().map_err(failed).and_then(|_| detach(script, log, files));
    }
    let mut paths = files.iter().map(PathBuf::from);
    worker::exec(&ConnectArguments {
        config: paths.next(),
        connectors: paths.collect(),
        ..Default::default()
    })
    .map_err(failed)
}
