//! `milena cluster`: the cluster as a whole.

mod can_restart;
pub(crate) mod cluster_state;
mod describe;
mod quorum;
pub(crate) mod restart;
mod status;
mod stop_effects;
pub(crate) mod turn;

use clap::Subcommand;
use operations::caller::Caller;
use terminal::failure::Failure;

/// What is done with the cluster.
#[derive(Clone, Debug, Subcommand)]
pub enum ClusterVerb {
    /// Show the cluster's id and its nodes
    #[command(alias = "get")]
    Describe(describe::DescribeArguments),
    /// Show whether the cluster is healthy, and which nodes can be restarted now
    Status(status::StatusArguments),
    /// Show what would be unavailable if a node stopped now; the exit code is 0 if nothing would
    CanRestart(can_restart::CanRestartArguments),
    /// Restart the nodes one at a time, each when clients will not be affected
    Restart(restart::RestartArguments),
    /// Show which nodes store the cluster's metadata, and how far they are behind
    Quorum(quorum::QuorumArguments),
}

/// Runs the command.
pub fn perform(verb: &ClusterVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        ClusterVerb::Describe(arguments) => describe::describe(arguments, caller),
        ClusterVerb::Status(arguments) => status::status(arguments, caller),
        ClusterVerb::CanRestart(arguments) => can_restart::can_restart(arguments, caller),
        ClusterVerb::Restart(arguments) => restart::restart(arguments, caller),
        ClusterVerb::Quorum(arguments) => quorum::quorum(arguments, caller),
    }
}
