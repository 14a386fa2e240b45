//! kcat 1.7.1: its options, its output and its exit codes.
//!
//! | module | |
//! |---|---|
//! | `options`, `getopt` | the command line |
//! | `settings` | the settings of librdkafka, from `-X` and from files, and the clients that they describe |
//! | `list`, `query`, `produce`, `consume` | the modes `-L`, `-Q`, `-P`, and `-C` with `-G` |
//! | `format`, `pack`, `json` | how a record is printed: `-f`, `-s` and `-J` |
//! | `messages`, `error_texts` | the lines that begin with `%` |
//!
//! Messages are part of the interface, because scripts look for them: they are kcat's. The help text is not.
//!
//! *Boundary:* a cluster is reached only through the crate `client`.

mod cluster;
mod consume;
mod error_texts;
mod getopt;
mod list;
mod messages;
mod options;
mod produce;
mod query;
mod settings;
mod signals;

use std::os::unix::ffi::OsStringExt;
use std::path::Path;
use std::process::ExitCode;

use terminal::logging::{self, LogArguments};

use crate::messages::{Outcome, Stop, fatal};
use crate::options::{Mode, Options};

/// The names of the program; the second is that of its earlier releases.
const NAMES: [&str; 2] = ["kcat", "kafkacat"];

/// Runs kcat if the program was called by a link of that name, or as `milena kafka kcat`; `None` otherwise.
pub fn run_if_named() -> Option<ExitCode> {
    let is_name = |word: &std::ffi::OsStr| NAMES.iter().any(|name| word == *name);
    let mut words = std::env::args_os().peekable();
    if !is_name(Path::new(&words.next()?).file_name()?)
        && (words.next()? != "kafka" || !is_name(&words.next()?))
    {
        return None;
    }
    // Instructions for images without an entry point have the name as the first argument.
    words.next_if(|word| is_name(word));
    let words: Vec<Vec<u8>> = words.map(OsStringExt::into_vec).collect();
    Some(run(&words).map_or_else(Stop::report, |()| ExitCode::SUCCESS))
}

fn run(words: &[Vec<u8>]) -> Outcome {
    let options = Options::parse(words)?;
    let level = match options.settings.text("debug") {
        "" if messages::is_quiet() => "off",
        "" => "warn",
        _ => "debug",
    };
    logging::start(&LogArguments::default(), level).map_err(fatal)?;
    options.remarks.iter().chain(&options.settings.remark).for_each(|remark| tracing::warn!("{remark}"));
    let runtime = connection::runtime().map_err(fatal)?;
    let ended = connection::block_on(&runtime, async {
        match options.mode {
            Mode::List => list::run(&options).await,
            Mode::Query => query::run(&options).await,
            Mode::Produce => produce::run(&options).await,
            Mode::Consume | Mode::Group => consume::run(&options).await,
        }
    });
    // The search for the address of a broker may outlast -m.
    runtime.shutdown_background();
    ended
}
