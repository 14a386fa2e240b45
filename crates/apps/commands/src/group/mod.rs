//! `milena group`: consumer groups and share groups, and their offsets.

mod delete;
mod delete_offsets;
mod describe;
mod list;
mod reset;

use clap::Subcommand;
use terminal::failure::Failure;

use crate::caller::Caller;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum GroupVerb {
    /// List groups
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Show the committed offsets, the lag and the members of groups
    #[command(alias = "get")]
    Describe(describe::DescribeArguments),
    /// Change the committed offsets of groups without members
    Reset(reset::ResetArguments),
    /// Delete groups without members, and their offsets
    #[command(visible_alias = "rm")]
    Delete(delete::DeleteArguments),
    /// Delete the offsets that a group has committed for topics
    DeleteOffsets(delete_offsets::DeleteOffsetsArguments),
}

/// Runs the command.
pub fn perform(verb: &GroupVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        GroupVerb::List(arguments) => list::list(arguments, caller),
        GroupVerb::Describe(arguments) => describe::describe(arguments, caller),
        GroupVerb::Reset(arguments) => reset::reset(arguments, caller),
        GroupVerb::Delete(arguments) => delete::delete(arguments, caller),
        GroupVerb::DeleteOffsets(arguments) => delete_offsets::delete_offsets(arguments, caller),
    }
}
