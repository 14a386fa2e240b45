//! Apache Kafka's commands: by a link with the name of one, or as `milena kafka NAME`. Those that are clients of a cluster are
//! in the crate [`kafka_commands`]; those that read the files of a node or stop it are in [`kafka_node_commands`]. Those that
//! start a worker, or start and format a node, are here, beside the verbs of Milena that they call.

mod connect;
mod server_start;
mod storage;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;
use kafka_commands::complain;
use kafka_commands::exception::{Outcome, Stop, failed};
use kafka_commands::scripts::{SCRIPTS, Script, Served};
use kafka_node_commands::{dump_log, metadata_shell, server_stop};
use terminal::failure::Failure;
use terminal::logging::{self, LogArguments};
use terminal::output::suggest::{nearest, or_nearest};
use terminal::output::{Report, Value, View};

/// What the names of the scripts begin with; `milena kafka` takes them without it.
const PREFIX: &str = "kafka-";

#[derive(Args, Clone, Debug)]
pub struct KafkaArguments {
    /// The command, such as topics; its own options follow it [default: list the commands].
    #[arg(value_name = "COMMAND")]
    pub command: Option<String>,

    /// Create links to this binary in a directory, with the names of all commands, with and without .sh.
    #[arg(long, value_name = "DIR", conflicts_with = "command")]
    pub link: Option<PathBuf>,

    /// The output format.
    #[command(flatten)]
    pub output: operations::arguments::OutputArguments,
}

/// Runs the command of Kafka that the command line names; `None` if it names none. Its options are not read as Milena's.
pub(crate) fn run_if_named() -> Option<ExitCode> {
    let mut words = std::env::args_os();
    let text = |word: OsString| word.to_string_lossy().into_owned();
    let script = match Script::named(Path::new(&words.next()?).file_name()?.to_str()?) {
        Some(linked) => linked,
        None if words.next()? == "kafka" => {
            let name = text(words.next()?);
            Script::named(&format!("{PREFIX}{name}")).or_else(|| Script::named(&name))?
        }
        None => return None,
    };
    Some(match run(script, &words.map(text).collect::<Vec<_>>()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(Stop::Exit(code)) => ExitCode::from(code),
        Err(Stop::Thrown(exception)) => {
            complain!("{}", exception.message);
            ExitCode::FAILURE
        }
    })
}

fn run(script: &Script, words: &[String]) -> Outcome {
    match script.served {
        Served::Client(run) => {
            logging::start(&LogArguments::default(), "warn").map_err(failed)?;
            run(words)
        }
        Served::ServerStart => server_start::run(words),
        Served::ServerStop => server_stop::run(words),
        Served::DumpLog => dump_log::run(words),
        Served::MetadataShell => metadata_shell::run(words),
        Served::Storage => storage::run(words),
        Served::Worker(log) => connect::run(script.name, log, words),
        Served::RunClass => run_class(words),
        Served::No(reason) => Err(failed(format!("{} is not part of Milena: {reason}.", script.name))),
    }
}

/// `kafka-run-class`. Options for Java are ignored.
fn run_class(mut words: &[String]) -> Outcome {
    loop {
        match words {
            [] => return Err(failed("Usage: kafka-run-class CLASS [OPTIONS]")),
            [option, _, rest @ ..] if option == "-name" => words = rest,
            [option, ..] if option == "-daemon" => {
                return Err(kafka_commands::exception::not_served("kafka-run-class -daemon"));
            }
            [option, rest @ ..] if option.starts_with('-') => words = rest,
            [class, rest @ ..] => {
                let unknown = || {
                    failed(format!(
                        "Error: Could not find or load main class {class}: Milena has only those of Kafka's commands."
                    ))
                };
                return run(Script::of_class(class).ok_or_else(unknown)?, rest);
            }
        }
    }
}

/// `milena kafka` without a known command.
pub(crate) fn perform(arguments: &KafkaArguments) -> Result<(), Failure> {
    let short = |script: &Script| script.name.strip_prefix(PREFIX).unwrap_or(script.name);
    if let Some(unknown) = &arguments.command {
        let meant = or_nearest(nearest(unknown, SCRIPTS.iter().map(short)));
        return Err(Failure::usage("command", format!("Kafka has no command {unknown}{meant}")));
    }
    if let Some(directory) = &arguments.link {
        return link(directory).map_err(|error| Failure::runtime("output", error).about(directory.display()));
    }
    let item = |script: &Script| {
        let state = match script.served {
            Served::No(reason) => format!("not available: {reason}"),
            _ => "available".to_owned(),
        };
        Value::object([("name", script.name.into()), ("state", state.into())])
    };
    Report::many(SCRIPTS.iter().map(item).collect(), View::Sentences("{name}: {state}"))
        .print(&arguments.output.output)
}

/// Creates the links. If another file has one of their names, none is created.
fn link(directory: &Path) -> std::io::Result<()> {
    let program = std::env::current_exe()?;
    let paths = SCRIPTS
        .iter()
        .flat_map(|script| [script.name.to_owned(), format!("{}.sh", script.name)])
        .map(|name| directory.join(name));
    let missing: Vec<PathBuf> =
        paths.filter(|path| path.canonicalize().ok() != program.canonicalize().ok()).collect();
    if let Some(taken) = missing.iter().find(|path| path.symlink_metadata().is_ok()) {
        return Err(std::io::Error::other(format!(
            "{} exists, and is not this binary; nothing was changed",
            taken.display()
        )));
    }
    std::fs::create_dir_all(directory)?;
    missing.iter().try_for_each(|path| std::os::unix::fs::symlink(&program, path))
}
