//! Options of many verbs, and the parsers of their values.

pub mod delivery;
pub mod key_value;
pub mod password;
pub mod past_time;
pub mod patterns;
pub mod resource;
pub mod separator;
pub mod topic_partition;
pub mod value;

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueHint};
use record_formats::duration;
use terminal::logging::LogArguments;
use terminal::output::Format;

use crate::fixed_completion;

/// How to reach a cluster.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Cluster")]
pub struct ClusterArguments {
    /// The bootstrap brokers, separated by commas [default: the brokers of --context or
    /// --command-config, else of the current context, else 127.0.0.1:9092].
    #[arg(short, long, value_name = "HOST:PORT", value_delimiter = ',')]
    pub bootstrap_server: Vec<String>,

    /// The context, which is a name for a cluster (see milena ctx) [default: MILENA_CONTEXT, else the current
    /// one].
    #[arg(long, value_name = "NAME", conflicts_with = "bootstrap_server", add = fixed_completion::contexts())]
    pub context: Option<String>,

    /// A Kafka client properties file, for example with TLS and authentication settings.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub command_config: Option<PathBuf>,

    /// How long to keep retrying before failing, such as 500ms, 15s or 2m.
    #[arg(long, value_name = "DURATION", default_value = "15s", value_parser = duration::parse)]
    pub timeout: Duration,
}

/// The output format.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Output")]
pub struct OutputArguments {
    /// table, wide, json, yaml, name, or template=TEXT in which {field} stands for a field of the JSON.
    #[arg(short, long, value_name = "FORMAT", default_value = "table", add = fixed_completion::words(&Format::WORDS, ""))]
    pub output: Format,
}

/// Options of a verb that only reads.
#[derive(Args, Clone, Debug)]
pub struct AskArguments {
    /// How to reach the cluster.
    #[command(flatten)]
    pub cluster: ClusterArguments,

    /// The output format.
    #[command(flatten)]
    pub output: OutputArguments,

    /// The log level.
    #[command(flatten)]
    pub log: LogArguments,
}

/// Options of a verb that changes something.
#[derive(Args, Clone, Debug)]
pub struct ChangeArguments {
    /// Only show what the command would do.
    // Without this, it is in the group of the options before it.
    #[arg(long, help_heading = None::<&'static str>)]
    pub dry_run: bool,

    /// The options of every verb.
    #[command(flatten)]
    pub ask: AskArguments,
}

impl ChangeArguments {
    /// Whether the change is applied or only validated.
    pub fn effect(&self) -> client::admin::Effect {
        match self.dry_run {
            true => client::admin::Effect::ValidateOnly,
            false => client::admin::Effect::Apply,
        }
    }

    /// `created`, or `would be created` with `--dry-run`.
    pub fn done(&self, participle: &str) -> String {
        if self.dry_run { format!("would be {participle}") } else { participle.to_owned() }
    }
}
