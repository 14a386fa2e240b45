//! `milena topic`: topics and their partitions.

mod alter;
mod create;
mod delete;
mod describe;
mod empty;
mod list;
mod of_services;
pub(crate) mod replication_factor;
mod storage;
pub(crate) mod storage_plan;
mod tier;
mod tier_costs;

use clap::Subcommand;
use operations::caller::Caller;
use terminal::failure::Failure;

pub use self::of_services::is_of_services;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum TopicVerb {
    /// List topics
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Show the partitions, replicas and settings of topics
    #[command(alias = "get")]
    Describe(describe::DescribeArguments),
    /// Create topics
    Create(create::CreateArguments),
    /// Delete topics and all of their records
    #[command(visible_alias = "rm")]
    Delete(delete::DeleteArguments),
    /// Delete all records of topics, but not the topics
    Empty(empty::EmptyArguments),
    /// Change the partitions, replicas or settings of topics
    Alter(alter::AlterArguments),
    /// Show or change where a topic keeps its records: local, tiered or diskless
    Storage(storage::StorageArguments),
    /// Show what topics have in remote storage, what that costs, and which copies wait or fail
    Tier(tier::TierArguments),
}

/// Runs the command.
pub fn perform(verb: &TopicVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        TopicVerb::List(arguments) => list::list(arguments, caller),
        TopicVerb::Describe(arguments) => describe::describe(arguments, caller),
        TopicVerb::Create(arguments) => create::create(arguments, caller),
        TopicVerb::Delete(arguments) => delete::delete(arguments, caller),
        TopicVerb::Empty(arguments) => empty::empty(arguments, caller),
        TopicVerb::Alter(arguments) => alter::alter(arguments, caller),
        TopicVerb::Storage(arguments) => storage::storage(arguments, caller),
        TopicVerb::Tier(arguments) => tier::tier(arguments, caller),
    }
}
