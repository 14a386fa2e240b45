//! `milena config`: the keys of topics, brokers, groups and client metrics subscriptions.

mod all_brokers;
mod describe;
mod diff;
mod explain;
pub(crate) mod resource;
mod set;
mod unset;

use clap::Subcommand;
use operations::caller::Caller;
use terminal::failure::Failure;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum ConfigVerb {
    /// Show the configuration properties of a resource, and the sources of their values
    #[command(alias = "get")]
    Describe(describe::DescribeArguments),
    /// Set configuration properties
    Set(set::SetArguments),
    /// Reset configuration properties to their defaults
    Unset(unset::UnsetArguments),
    /// Show which properties of two resources have different values
    ///
    /// Keys that identify a broker are left out: ids, listeners, racks and directories.
    Diff(diff::DiffArguments),
    /// Describe a configuration property, without a cluster
    Explain(explain::ExplainArguments),
}

/// Runs the command.
pub fn perform(verb: &ConfigVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        ConfigVerb::Describe(arguments) => describe::describe(arguments, caller),
        ConfigVerb::Set(arguments) => set::set(arguments, caller),
        ConfigVerb::Unset(arguments) => unset::unset(arguments, caller),
        ConfigVerb::Diff(arguments) => diff::diff(arguments, caller),
        ConfigVerb::Explain(arguments) => explain::explain(arguments),
    }
}
