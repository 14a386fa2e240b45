//! `milena rule`: the rules of [`crate::bus`], which select events, transform them, and send them to targets.
//!
//! | file beside the verbs | content |
//! |---|---|
//! | `saved` | which bus has a rule, and what the worker says about it |
//! | `definition`, `webhook` | the options for patterns and transforms, and those for webhooks |
//! | `options` | all options that define a rule |
//! | `edit` | what these options do to a rule: pure |

pub(crate) mod authored;
mod edit;
#[cfg(test)]
mod edit_test;
mod letters;
mod list;
mod options;
mod preview;
mod save;
pub(crate) mod saved;
mod secrets;
mod state;
mod test;
mod webhook;

use clap::{Args, Subcommand};
use operations::caller::Caller;
use terminal::failure::Failure;

use self::letters::Fate;
use self::saved::NameArguments;
use crate::bus::Reading;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum RuleVerb {
    /// List rules with their targets and backlogs
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Show a rule, and the state, lag and dead letters of each target
    #[command(alias = "get")]
    Describe(RuleArguments),
    /// Create a rule, and print the secrets of its webhooks
    Create(Box<save::CreateArguments>),
    /// Change a rule; anything not specified stays unchanged
    Set(Box<save::SetArguments>),
    /// Enable a rule for new events, and resume its paused webhooks
    Enable(state::StateArguments),
    /// Disable a rule for new events
    Disable(state::StateArguments),
    /// Delete a rule
    #[command(visible_alias = "rm")]
    Delete(state::DeleteArguments),
    /// Check whether an event matches a rule or a pattern, and why not; show the transformed event
    Test(Box<test::TestArguments>),
    /// Try a rule on the latest events of a bus; nothing is saved or sent
    Preview(Box<preview::PreviewArguments>),
    /// Give a webhook a new secret; the old secret also signs for one more day
    RotateSecret(state::RotateArguments),
    /// List the events that could not be delivered to their targets
    DeadLetters(letters::ListArguments),
    /// Redeliver dead letters to their targets
    SendBack(letters::SettleArguments),
    /// Discard dead letters
    Discard(letters::SettleArguments),
}

/// Options of a verb that reads one rule.
#[derive(Args, Clone, Debug)]
pub struct RuleArguments {
    #[command(flatten)]
    pub(crate) which: NameArguments,

    #[command(flatten)]
    pub(crate) how: Reading,
}

/// Runs the command.
pub fn perform(verb: &RuleVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        RuleVerb::List(it) => it.how.run(caller, &|at| Box::pin(list::list(it, at))),
        RuleVerb::Describe(it) => it.how.run(caller, &|at| Box::pin(list::describe(it, at))),
        RuleVerb::Create(it) => {
            let edit = &it.definition.read(&[], caller)?;
            it.how.run(caller, &|at| Box::pin(save::create(it, edit, at)))
        }
        RuleVerb::Set(it) => {
            let edit = &it.changes.read(caller)?;
            it.how.run(caller, &|at| Box::pin(save::set(it, edit, at)))
        }
        RuleVerb::Enable(it) => it.how.run(caller, &|at| Box::pin(state::switch(it, "enable", at))),
        RuleVerb::Disable(it) => it.how.run(caller, &|at| Box::pin(state::switch(it, "disable", at))),
        RuleVerb::Delete(it) => it.rule.how.run(caller, &|at| Box::pin(state::delete(it, at))),
        RuleVerb::Test(it) => test::test(it, caller),
        RuleVerb::Preview(it) => {
            let edit = &it.changes.read(caller)?;
            it.how.run(caller, &|at| Box::pin(preview::preview(it, edit, at)))
        }
        RuleVerb::RotateSecret(it) => it.rule.how.run(caller, &|at| Box::pin(state::rotate(it, at))),
        RuleVerb::DeadLetters(it) => it.how.run(caller, &|at| Box::pin(letters::list(it, at))),
        RuleVerb::SendBack(it) => it.how.run(caller, &|at| Box::pin(letters::settle(it, Fate::SendBack, at))),
        RuleVerb::Discard(it) => it.how.run(caller, &|at| Box::pin(letters::settle(it, Fate::Discard, at))),
    }
}
