//! `milena user`: users and their passwords (KIP-554).

mod delete;
mod disconnect;
mod list;
mod set;

use clap::Subcommand;
use operations::caller::Caller;
use terminal::failure::Failure;

use self::set::IfExists;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum UserVerb {
    /// List users and their credentials, without the secrets
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Create a user; fails if the user exists
    Create(set::SetArguments),
    /// Create a user, or change its password, which closes connections that used the old one
    Set(set::SetArguments),
    /// Delete users, close their connections, and revoke their delegation tokens
    #[command(visible_alias = "rm")]
    Delete(delete::DeleteArguments),
    /// Close the open connections of a user to all brokers
    Disconnect(disconnect::DisconnectArguments),
}

/// Runs the command.
pub fn perform(verb: &UserVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        UserVerb::List(arguments) => list::list(arguments, caller),
        UserVerb::Create(arguments) => set::set(arguments, caller, IfExists::Fail),
        UserVerb::Set(arguments) => set::set(arguments, caller, IfExists::Replace),
        UserVerb::Delete(arguments) => delete::delete(arguments, caller),
        UserVerb::Disconnect(arguments) => disconnect::disconnect(arguments, caller),
    }
}
