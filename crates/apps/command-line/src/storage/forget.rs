//! `milena storage forget`: gives up lost logs, so that the node may create empty ones.

use clap::Args;
use node::{Environment, ForgetError, NodeError};
use operations::arguments::OutputArguments;
use terminal::failure::{Failure, with_help};
use terminal::output::{Report, Value, View};

use super::NodeArguments;

#[derive(Args, Clone, Debug)]
pub struct ForgetArguments {
    /// The lost data directory: its path, or its id if several are missing. The node must not be running.
    #[arg(value_name = "DIR")]
    pub directory: String,

    /// Only show what the command would do.
    #[arg(long)]
    pub dry_run: bool,

    /// The node.
    #[command(flatten)]
    pub node: NodeArguments,

    /// The output format.
    #[command(flatten)]
    pub output: OutputArguments,
}

pub(crate) fn forget(arguments: &ForgetArguments) -> Result<(), Failure> {
    let config = arguments.node.settings()?.config;
    let environment = Environment::real().map_err(|error| failure(&NodeError::from(error).into()))?;
    let (directory, dry_run) = (arguments.directory.as_str(), arguments.dry_run);
    let forgotten = connection::block_on(&connection::runtime()?, async {
        node::forget_directory(&config, &environment, directory, dry_run).await
    });
    let partitions = forgotten.map_err(|error| failure(&error))?.partitions;
    let outcome = if dry_run { "would be abandoned" } else { "abandoned" };
    let item = |partition: &types::TopicPartition| {
        Value::object([
            ("name", partition.to_string().into()),
            ("outcome", outcome.into()),
            ("directory", directory.into()),
        ])
    };
    let sentence = "{name}: its log in {directory} is {outcome}; the next start creates an empty one";
    let sentence = if dry_run { "{name}: its log in {directory} {outcome}" } else { sentence };
    Report::many(partitions.iter().map(item).collect(), View::Sentences(sentence))
        .print(&arguments.output.output)
}

fn failure(error: &ForgetError) -> Failure {
    match error {
        ForgetError::Node(error) => {
            Failure::runtime(error.code(), with_help(error.code(), error, &error.help()))
        }
        error => Failure::runtime("data-directory", error),
    }
}
