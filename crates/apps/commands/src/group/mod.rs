//! `milena group`: classic, consumer, share and streams groups, their offsets, and dead letters.

pub(crate) mod dead_letters;
mod delete;
mod delete_offsets;
mod describe;
mod in_flight;
mod list;
mod reset;
mod tasks;

use clap::Subcommand;
use operations::caller::Caller;
use terminal::failure::Failure;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum GroupVerb {
    /// List groups
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Show the committed offsets, the lag and the members of groups, and the tasks of streams groups
    #[command(alias = "get")]
    Describe(describe::DescribeArguments),
    /// Change the committed offsets of groups without members
    Reset(reset::ResetArguments),
    /// Delete groups without members, and their offsets
    #[command(visible_alias = "rm")]
    Delete(delete::DeleteArguments),
    /// Delete the offsets that a group has committed for topics
    DeleteOffsets(delete_offsets::DeleteOffsetsArguments),
    /// Show which records of a share group are locked or wait for another delivery
    InFlight(in_flight::InFlightArguments),
    /// List the records that a share group has dead-lettered
    DeadLetters(dead_letters::list::DeadLettersArguments),
    /// Send a share group's dead letters back to their partitions
    SendBack(dead_letters::send_back::SendBackArguments),
}

/// Runs the command.
pub fn perform(verb: &GroupVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        GroupVerb::List(arguments) => list::list(arguments, caller),
        GroupVerb::Describe(arguments) => describe::describe(arguments, caller),
        GroupVerb::Reset(arguments) => reset::reset(arguments, caller),
        GroupVerb::Delete(arguments) => delete::delete(arguments, caller),
        GroupVerb::DeleteOffsets(arguments) => delete_offsets::delete_offsets(arguments, caller),
        GroupVerb::InFlight(arguments) => in_flight::in_flight(arguments, caller),
        GroupVerb::DeadLetters(arguments) => dead_letters::list::list(arguments, caller),
        GroupVerb::SendBack(arguments) => dead_letters::send_back::send_back(arguments, caller),
    }
}
