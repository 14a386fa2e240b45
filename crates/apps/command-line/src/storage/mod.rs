//! `milena storage`: the data directories of a stopped node, which have Kafka's format, and its remote storage.

mod add_scram;
mod check;
pub(crate) mod directory;
mod forget;
pub(crate) mod format;
pub(crate) mod info;
mod initial_controllers;
mod random_uuid;
mod recover;
mod replay;

use std::path::PathBuf;

use clap::{Args, Subcommand};
use config::{KeyFamily, Properties};
use operations::arguments::OutputArguments;
use operations::completion;
use terminal::failure::Failure;
use terminal::failure::with_help;
use terminal::logging::LogArguments;

use crate::settings::{self, NodeSettings, SettingsError};
use crate::start_arguments::StartArguments;
use crate::written_settings::WrittenSettings;

#[derive(Clone, Debug, Subcommand)]
pub enum StorageVerb {
    /// Format empty data directories. A node also does this itself when it starts
    Format(format::FormatArguments),
    /// Show the node, state and content of data directories
    Info(DirectoriesArguments),
    /// Test the bucket or directory configured for tiered storage: write, read, list and delete objects there
    Check(check::CheckArguments),
    /// Abandon the logs in a data directory that is permanently lost
    Forget(forget::ForgetArguments),
    /// Rebuild the metadata log from its intact parts and the partitions' directories, and restore stray
    /// partitions. Or continue with one controller after the loss of the others
    Recover(recover::RecoverArguments),
    /// Write the journal of an uncleanly stopped node into its logs, so that Apache Kafka or an older release can start on them. A node
    /// also does this itself when it starts
    Replay(DirectoriesArguments),
    /// Print a random id, for a cluster or a data directory
    RandomUuid(random_uuid::RandomUuidArguments),
}

pub(crate) fn perform(verb: &StorageVerb) -> Result<(), Failure> {
    match verb {
        StorageVerb::Format(arguments) => format::format(arguments),
        StorageVerb::Info(arguments) => info::info(arguments),
        StorageVerb::Check(arguments) => check::check(arguments),
        StorageVerb::Forget(arguments) => forget::forget(arguments),
        StorageVerb::Recover(arguments) => recover::recover(arguments),
        StorageVerb::Replay(arguments) => replay::replay(arguments),
        StorageVerb::RandomUuid(arguments) => random_uuid::random_uuid(arguments),
    }
}

#[derive(Args, Clone, Debug)]
pub struct DirectoriesArguments {
    /// The directories [default: the node's directories].
    #[arg(value_name = "DIR")]
    pub directories: Vec<PathBuf>,

    /// The node.
    #[command(flatten)]
    pub node: NodeArguments,

    /// The output format.
    #[command(flatten)]
    pub output: OutputArguments,
}

impl DirectoriesArguments {
    fn paths(&self) -> Result<Vec<PathBuf>, Failure> {
        match self.directories.as_slice() {
            [] => Ok(directories(&self.node.settings()?)),
            named => Ok(named.to_vec()),
        }
    }
}

/// The node, by the options of its start.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Node")]
pub struct NodeArguments {
    /// The node's server.properties [default: the embedded defaults].
    #[arg(short = 'c', long, value_name = "FILE")]
    pub config: Option<PathBuf>,

    /// Set a property, overriding the file; may be repeated.
    #[arg(long = "override", value_name = "KEY=VALUE", add = completion::keys(KeyFamily::Broker, "="))]
    pub overrides: Vec<String>,

    /// The node's data directory (log.dirs).
    #[arg(long, value_name = "DIR")]
    pub data_dir: Option<PathBuf>,
}

impl NodeArguments {
    /// The settings of the node.
    pub(crate) fn settings(&self) -> Result<NodeSettings, Failure> {
        settings::resolve(&self.start(), std::env::vars_os()).map_err(wrong)
    }

    /// Its settings as they are written, also those with which it would not start.
    fn written(&self) -> Result<Properties, Failure> {
        WrittenSettings::read(&self.start(), std::env::vars_os())
            .map(|written| written.properties)
            .map_err(wrong)
    }

    fn start(&self) -> StartArguments {
        StartArguments {
            config: self.config.clone(),
            overrides: self.overrides.clone(),
            data_dir: self.data_dir.clone(),
            log: LogArguments::default(),
            ..StartArguments::default()
        }
    }
}

fn wrong(error: SettingsError) -> Failure {
    Failure::usage(error.code(), with_help(error.code(), &error, &error.help()))
}

/// All directories of a node; the one with the metadata log is the first.
pub(crate) fn directories(settings: &NodeSettings) -> Vec<PathBuf> {
    let config = &settings.config;
    let others = config.log_dirs.iter().filter(|path| **path != config.metadata_log_dir);
    std::iter::once(&config.metadata_log_dir).chain(others).cloned().collect()
}
