//! `kafka-server-start`: `milena start --config FILE`.

use std::fs::OpenOptions;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use kafka_commands::exception::{Outcome, Stop, failed};
use kafka_commands::{KAFKA_VERSION, say};

use crate::start;
use crate::start_arguments::StartArguments;

const USAGE: &str = "Usage: kafka-server-start [-daemon] server.properties [--override KEY=VALUE]...";

pub(super) fn run(words: &[String]) -> Outcome {
    if words.iter().any(|word| word == "--version") {
        say!("{KAFKA_VERSION}");
        return Ok(());
    }
    match words {
        [daemon, rest @ ..] if daemon == "-daemon" => {
            arguments(rest).and_then(|_| detach("kafka-server-start", "kafkaServer.out", rest))
        }
        _ => start::start(&arguments(words)?).map_err(|failure| {
            terminal::log_output::print_error(&failure);
            Stop::Exit(1)
        }),
    }
}

fn arguments(words: &[String]) -> Outcome<StartArguments> {
    let mut words = words.iter();
    let file = words.next().filter(|file| !file.starts_with('-')).ok_or_else(|| failed(USAGE))?;
    let mut overrides = Vec::new();
    while let Some(word) = words.next() {
        let assignment = word
            .strip_prefix("--override=")
            .or_else(|| words.next().filter(|_| word == "--override").map(String::as_str));
        overrides.push(
            assignment.ok_or_else(|| failed(format!("{word} is not expected here.\n{USAGE}")))?.to_owned(),
        );
    }
    Ok(StartArguments { config: Some(file.into()), overrides, ..StartArguments::default() })
}

/// Starts a script as another process, which continues after the end of the session. Its log is `log_name` in the
/// directory `LOG_DIR`, or in `logs`.
pub(super) fn detach(script: &str, log_name: &str, words: &[String]) -> Outcome {
    let directory = std::env::var_os("LOG_DIR")
        .filter(|path| !path.is_empty())
        .map_or_else(|| "logs".into(), PathBuf::from);
    let path = directory.join(log_name);
    let started = || {
        std::fs::create_dir_all(&directory)?;
        let log = OpenOptions::new().create(true).append(true).open(&path)?;
        let mut daemon = Command::new(std::env::current_exe()?);
        // Outside the process group of the shell, it gets no signals of the terminal.
        daemon.arg0(script).args(words).process_group(0);
        daemon.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).spawn()
    };
    started().map(drop).map_err(|error| {
        failed(format!("{script} cannot be started with its log in {}: {error}", path.display()))
    })
}
