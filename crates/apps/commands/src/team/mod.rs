//! `milena team`: owners of prefixes, their members and their limits.

mod alter;
mod create;
mod defaults;
mod delete;
mod describe;
mod limits;
mod list;
mod set;
mod share;

use clap::Subcommand;
use operations::caller::Caller;
use terminal::failure::Failure;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum TeamVerb {
    /// Create a team that owns a prefix of topics, groups, transactional ids, subjects and connectors
    Create(create::CreateArguments),
    /// List teams with their sizes and limits
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Show a team's members, limits and shared topics
    #[command(alias = "get")]
    Describe(describe::DescribeArguments),
    /// Change a team's members, limits or prefix
    Set(set::SetArguments),
    /// Let another team read or write a topic
    Share(share::ShareArguments),
    /// End another team's access to a topic
    Unshare(share::UnshareArguments),
    /// Show or change the default limits, which apply to each team and to the topics without a team
    Defaults(defaults::DefaultsArguments),
    /// Delete a team with its ACLs and limits; its topics stay
    #[command(visible_alias = "rm")]
    Delete(delete::DeleteArguments),
}

/// Runs the command.
pub fn perform(verb: &TeamVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        TeamVerb::Create(arguments) => create::create(arguments, caller),
        TeamVerb::List(arguments) => list::list(arguments, caller),
        TeamVerb::Describe(arguments) => describe::describe(arguments, caller),
        TeamVerb::Set(arguments) => set::set(arguments, caller),
        TeamVerb::Share(arguments) => share::share(arguments, caller),
        TeamVerb::Unshare(arguments) => share::unshare(arguments, caller),
        TeamVerb::Defaults(arguments) => defaults::defaults(arguments, caller),
        TeamVerb::Delete(arguments) => delete::delete(arguments, caller),
    }
}
