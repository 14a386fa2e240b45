//! `milena backup`.
//!
//! | file | what |
//! |---|---|
//! | `save`, `check` | has the brokers save records and the catalog; looks whether the store has them |
//! | `seen`, `report` | the state of a partition; the report and the exit code |
//! | `restored` | what a restore, or `--verify`, finds in each partition |
//! | `verify` | `--verify` |
//! | `change` | `--erase` and `--take-over` |

mod change;
mod check;
mod report;
pub(crate) mod restored;
mod save;
mod seen;
mod verify;

use std::time::Duration;

use clap::Args;
use client::ClientError;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use record_formats::duration;
use terminal::failure::Failure;
use terminal::log_output;
use types::{ErrorCode, Mutex, Uuid};

const PAUSE: Duration = Duration::from_millis(250);

/// The command after which backups have the records of all topics.
const ARCHIVING_COMMAND: &str = "milena config set broker all 'milena.backup.topics=*'";

/// The options.
#[derive(Args, Clone, Debug)]
pub struct BackupArguments {
    /// Stop waiting for copies if none has finished for this long. The catalog is written anyway.
    #[arg(long, value_name = "DURATION", default_value = "2m", value_parser = duration::parse)]
    #[arg(conflicts_with_all = ["verify", "change", "yes", "dry_run"])]
    pub wait: Duration,

    /// Exit with 1 if anything is omitted, such as the records of local topics.
    #[arg(long, conflicts_with_all = ["verify", "change", "yes", "dry_run"])]
    pub require_all: bool,

    /// Save nothing, but read the whole backup. Exit with 1 if an object is missing or corrupt.
    #[arg(long, conflicts_with_all = ["change", "yes", "dry_run"])]
    pub verify: bool,

    /// Erase a topic from the backup permanently. It has to be deleted, or no longer in milena.backup.topics.
    #[arg(long, value_name = "TOPIC", group = "change")]
    pub erase: Option<String>,

    /// Erase what another cluster has saved in this object storage. Rejected while that cluster runs.
    #[arg(long, value_name = "ID", requires = "erase")]
    #[arg(conflicts_with_all = ["wait", "require_all", "verify", "take_over"])]
    pub source: Option<Uuid>,

    /// Make this cluster the owner of its objects in object storage again, after a start from an older disk.
    #[arg(long, group = "change")]
    pub take_over: bool,

    /// Confirm --erase or --take-over.
    #[arg(long, requires = "change")]
    pub yes: bool,

    /// Only show what --erase or --take-over would do.
    #[arg(long, requires = "change")]
    pub dry_run: bool,

    /// The cluster, and the format of the report.
    #[command(flatten)]
    pub ask: AskArguments,
}

/// Runs the command.
pub fn backup(arguments: &BackupArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    caller.ask(&arguments.ask, async |admin| match &arguments.erase {
        Some(topic) => change::erase(admin, topic, arguments, caller).await,
        None if arguments.take_over => change::take_over(admin, arguments, caller).await,
        None if arguments.verify => verify::verify(admin, &arguments.ask, caller).await,
        None => report::show(save::save(admin, caller, arguments.wait).await?, arguments, caller),
    })
}

/// The latest step of a broker's job.
#[derive(Debug, Default)]
pub(crate) struct Steps(Mutex<String>);

impl Steps {
    /// Prints a step, unless it is the same as before.
    pub(crate) fn tell(&self, step: &str) {
        if std::mem::replace(&mut *self.0.lock(), step.to_owned()) != step {
            log_output::print(step);
        }
    }

    pub(crate) fn has_begun(&self) -> bool {
        !self.0.lock().is_empty()
    }
}

/// The command after which backups have the records of a local topic.
fn tiering_command(topic: &str) -> String {
    format!("milena topic storage {topic} tiered")
}

/// A broker words its reasons against a backup or a restore itself.
pub(crate) fn failure(error: ClientError, of_reason: fn(String) -> Failure) -> Failure {
    match error {
        ClientError::Topic {
            code: ErrorCode::UnknownServerError | ErrorCode::InvalidConfig | ErrorCode::OperationNotAttempted,
            message: Some(reason),
            ..
        } => of_reason(reason),
        error => error.into(),
    }
}

fn backup_failure(error: ClientError) -> Failure {
    failure(error, |reason| Failure::runtime("backup", reason))
}
