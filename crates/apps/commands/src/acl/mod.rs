//! `milena acl`: who may do what (KIP-11, KIP-290).

mod add;
pub(crate) mod authorizer_settings;
mod delete;
mod list;
mod report;
mod resource;
mod why;

use clap::Subcommand;
use client::admin::acls::PermissionType;
use operations::caller::Caller;
use terminal::failure::Failure;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum AclVerb {
    /// List ACLs
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Allow operations for a user or a group of users
    Allow(add::AddArguments),
    /// Deny operations to a user or a group of users, even if other ACLs allow them
    Deny(add::AddArguments),
    /// Delete ACLs of a user
    #[command(visible_alias = "rm")]
    Delete(delete::DeleteArguments),
    /// Show which ACL decides whether a user may do something
    Why(why::WhyArguments),
}

/// Runs the command.
pub fn perform(verb: &AclVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        AclVerb::List(arguments) => list::list(arguments, caller),
        AclVerb::Allow(arguments) => add::add(arguments, caller, PermissionType::Allow),
        AclVerb::Deny(arguments) => add::add(arguments, caller, PermissionType::Deny),
        AclVerb::Delete(arguments) => delete::delete(arguments, caller),
        AclVerb::Why(arguments) => why::why(arguments, caller),
    }
}
