//! From a parsed command line to its command.

use clap::CommandFactory;
use commands::{
    acl, cluster, config, consume, ctx, feature, group, node, partition, perf, produce, quota, security, top,
    topic, txn, user, why,
};
use terminal::failure::Failure;

use crate::command_line::{Command, CommandLine};
use crate::{completions, doctor, explain, kafka, licenses, log, man, start, storage};

/// Runs a command.
pub(crate) fn perform(command: Command) -> Result<(), Failure> {
    match command {
        Command::Start(arguments) => start::start(&arguments),
        Command::Produce(arguments) => produce::produce(&arguments),
        Command::Consume(arguments) => consume::consume(&arguments),
        Command::Why { verb } => why::perform(&verb),
        Command::Topic { verb } => topic::perform(&verb),
        Command::Group { verb } => group::perform(&verb),
        Command::Txn { verb } => txn::perform(&verb),
        Command::Config { verb } => config::perform(&verb),
        Command::Partition { verb } => partition::perform(&verb),
        Command::Feature { verb } => feature::perform(&verb),
        Command::Quota { verb } => quota::perform(&verb),
        Command::User { verb } => user::perform(&verb),
        Command::Acl { verb } => acl::perform(&verb),
        Command::Security { verb } => security::perform(&verb),
        Command::Node { verb } => node::perform(&verb),
        Command::Storage { verb } => storage::perform(&verb),
        Command::Log { verb } => log::perform(&verb),
        Command::Cluster { verb } => cluster::perform(&verb),
        Command::Doctor(arguments) => doctor::doctor(&arguments),
        Command::Top(arguments) => top::top(&arguments),
        Command::Perf { verb } => perf::perform(&verb),
        Command::Kafka(arguments) => kafka::perform(&arguments),
        Command::Ctx { verb } => ctx::perform(&verb),
        Command::Explain(arguments) => explain::explain(&arguments),
        Command::Licenses => licenses::licenses(),
        Command::Completions(arguments) => completions::completions(&arguments),
        Command::Man(arguments) => man::man(&arguments, CommandLine::command()),
    }
}
