//! `milena token`: delegation tokens (KIP-48, KIP-373).

mod create;
mod expiry;
mod list;

use std::time::Duration;

use clap::Subcommand;
use operations::caller::Caller;
use record_formats::duration;
use terminal::failure::Failure;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum TokenVerb {
    /// List the tokens that you may see
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Create a token, with which a client authenticates as its owner
    Create(create::CreateArguments),
    /// Renew a token, up to its maximum lifetime
    Renew(expiry::RenewArguments),
    /// Expire a token, now or later
    Expire(expiry::ExpireArguments),
}

/// Runs the command.
pub fn perform(verb: &TokenVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        TokenVerb::List(arguments) => list::list(arguments, caller),
        TokenVerb::Create(arguments) => create::create(arguments, caller),
        TokenVerb::Renew(arguments) => expiry::renew(arguments, caller),
        TokenVerb::Expire(arguments) => expiry::expire(arguments, caller),
    }
}

/// Refuses zero, which a cluster takes for the longest period that it allows.
fn period(text: &str) -> Result<Duration, String> {
    match duration::parse(text)? {
        period if period.as_millis() == 0 => Err("expected a duration of 1ms or more".to_owned()),
        period => Ok(period),
    }
}
