//! `milena partition`: single partitions: replicas, leaders, records and producers.

mod delete_records;
mod elect;
mod forecast;
mod known;
mod list;
mod list_moves;
mod producers;
mod reassign;

use clap::Subcommand;
use operations::caller::Caller;
use terminal::failure::Failure;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum PartitionVerb {
    /// Show leaders and replicas, and which replicas are missing
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Move partitions to other brokers, or cancel a move
    Reassign(reassign::ReassignArguments),
    /// List the current moves
    ListMoves(list_moves::ListMovesArguments),
    /// Elect leaders: the preferred replicas, or any replica
    Elect(elect::ElectArguments),
    /// Delete the records before an offset
    DeleteRecords(delete_records::DeleteRecordsArguments),
    /// Show the idempotent producers of partitions, and their open transactions
    Producers(producers::ProducersArguments),
}

/// Runs the command.
pub fn perform(verb: &PartitionVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        PartitionVerb::List(arguments) => list::list(arguments, caller),
        PartitionVerb::Reassign(arguments) => reassign::reassign(arguments, caller),
        PartitionVerb::ListMoves(arguments) => list_moves::list_moves(arguments, caller),
        PartitionVerb::Elect(arguments) => elect::elect(arguments, caller),
        PartitionVerb::DeleteRecords(arguments) => delete_records::delete_records(arguments, caller),
        PartitionVerb::Producers(arguments) => producers::producers(arguments, caller),
    }
}
