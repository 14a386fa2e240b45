//! `milena feature`: the finalized features of a cluster, such as metadata.version (KIP-584).

mod list;
mod set;

use clap::Subcommand;
use operations::caller::Caller;
use terminal::failure::Failure;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum FeatureVerb {
    /// List features with their possible levels and the current one
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Change feature levels; either all of them change or none
    Set(set::SetArguments),
}

/// Runs the command.
pub fn perform(verb: &FeatureVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        FeatureVerb::List(arguments) => list::list(arguments, caller),
        FeatureVerb::Set(arguments) => set::set(arguments, caller),
    }
}
