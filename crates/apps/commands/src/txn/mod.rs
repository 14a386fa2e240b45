//! `milena txn`: transactional ids, their transactions, and hanging transactions.

mod abort;
mod describe;
mod find_hanging;
mod list;

use clap::Subcommand;
use operations::caller::Caller;
use terminal::failure::Failure;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum TxnVerb {
    /// List transactional ids and their states
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Show the producers of transactional ids, and the partitions in their transactions
    #[command(alias = "get")]
    Describe(describe::DescribeArguments),
    /// Find transactions that are open in partitions, but that no coordinator will end
    FindHanging(find_hanging::FindHangingArguments),
    /// Abort a hanging transaction in a partition
    Abort(abort::AbortArguments),
}

/// Runs the command.
pub fn perform(verb: &TxnVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        TxnVerb::List(arguments) => list::list(arguments, caller),
        TxnVerb::Describe(arguments) => describe::describe(arguments, caller),
        TxnVerb::FindHanging(arguments) => find_hanging::find_hanging(arguments, caller),
        TxnVerb::Abort(arguments) => abort::abort(arguments, caller),
    }
}
