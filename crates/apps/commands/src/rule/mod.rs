//! `milena rule`: rules that select events and transform them.

mod definition;
mod test;

use clap::Subcommand;
use terminal::failure::Failure;

pub(crate) use definition::SelectionArguments;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum RuleVerb {
    /// Tell whether an event matches a pattern, and why not; show what a transform makes of it
    Test(test::TestArguments),
}

/// Runs the command.
pub fn perform(verb: &RuleVerb) -> Result<(), Failure> {
    match verb {
        RuleVerb::Test(arguments) => test::test(arguments),
    }
}
