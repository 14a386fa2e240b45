//! `milena node`: the brokers of a cluster.

mod default_factor;
mod describe;
mod disks;
mod drain;
mod facts;
mod list;
mod only_replicas;
mod unregister;
mod votes;

use clap::Subcommand;
use operations::caller::Caller;
use terminal::failure::Failure;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum NodeVerb {
    /// List brokers, with their versions
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Show a broker's data directories and their content
    #[command(alias = "get")]
    Describe(describe::DescribeArguments),
    /// Show the data directories of brokers, or empty one
    Disks(disks::DisksArguments),
    /// Move all replicas and leaderships away from brokers
    Drain(drain::DrainArguments),
    /// Remove a broker or a controller that will not return
    Unregister(unregister::UnregisterArguments),
}

/// Runs the command.
pub fn perform(verb: &NodeVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        NodeVerb::List(arguments) => list::list(arguments, caller),
        NodeVerb::Describe(arguments) => describe::describe(arguments, caller),
        NodeVerb::Disks(arguments) => disks::disks(arguments, caller),
        NodeVerb::Drain(arguments) => drain::drain(arguments, caller),
        NodeVerb::Unregister(arguments) => unregister::unregister(arguments, caller),
    }
}
