//! `milena audit`: the latest events of the audit trail, from its topic or from a file.

mod report;
mod selection;
mod source;

use std::path::PathBuf;

use ::audit::Kinds;
use clap::{Args, ValueHint};
use operations::acls::principal;
use operations::arguments::{AskArguments, past_time};
use operations::caller::Caller;
use operations::completion;
use terminal::failure::Failure;

use self::selection::Selection;

/// Options of `milena audit`.
#[derive(Args, Clone, Debug)]
pub struct AuditArguments {
    /// Only the events of this user.
    #[arg(long, value_name = "USER", value_parser = principal::parse, add = completion::scram_users())]
    principal: Option<String>,

    /// Only those about the topic, group or other resource with this name.
    #[arg(long, value_name = "NAME")]
    resource: Option<String>,

    /// Only these kinds, separated by commas: login, admin, describe, produce, consume, cluster, http.
    #[arg(long, value_name = "KINDS", value_parser = Kinds::parse)]
    kind: Option<Kinds>,

    /// Only denied requests and failed authentications.
    #[arg(long)]
    refused: bool,

    /// Not before this time, such as 2026-11-21T15:00:00Z, or 2h for two hours ago.
    #[arg(long, value_name = "TIME", value_parser = past_time::parse)]
    since: Option<i64>,

    /// Before this time.
    #[arg(long, value_name = "TIME", value_parser = past_time::parse)]
    until: Option<i64>,

    /// Show at most this many events: the last that match.
    #[arg(long, value_name = "NUMBER", default_value_t = 100)]
    last: usize,

    /// Search only this many lines at the end of the topic [default: all].
    #[arg(long, value_name = "NUMBER")]
    within: Option<u32>,

    /// Keep running, and print each new event; with -o json, as its line in the trail.
    #[arg(short, long, conflicts_with = "until")]
    follow: bool,

    /// The topic of the trail [default: milena.audit.topic of a broker, else __milena_audit].
    #[arg(long, value_name = "TOPIC", add = completion::topics())]
    topic: Option<String>,

    /// Read this file of milena.audit.file, without contacting a cluster.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath, conflicts_with_all = ["topic", "follow", "within"])]
    file: Option<PathBuf>,

    #[command(flatten)]
    ask: AskArguments,
}

/// Runs the command.
pub fn audit(arguments: &AuditArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let Some(path) = &arguments.file else {
        return caller.ask(&arguments.ask, async |admin| source::show_topic(admin, arguments, caller).await);
    };
    let mut selection = Selection::default();
    source::read_file(path, &mut |line| selection.add(line, arguments))
        .map_err(|error| Failure::unreadable("input", &error).about(path.display()))?;
    report::show(&mut selection, arguments, caller)
}
