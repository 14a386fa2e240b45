//! `milena ctx`: names for clusters, in place of `--bootstrap-server`.

mod delete;
mod list;
mod make_current;
mod set;

use clap::{Args, Subcommand};
use operations::arguments::OutputArguments;
use operations::contexts::Contexts;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum CtxVerb {
    /// List the contexts, and show the current one
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Make a context the current one
    Use(make_current::UseArguments),
    /// Create or change a context, which is a name for a cluster
    Set(set::SetArguments),
    /// Delete contexts
    #[command(visible_alias = "rm")]
    Delete(delete::DeleteArguments),
}

/// Runs the command.
pub fn perform(verb: &CtxVerb) -> Result<(), Failure> {
    match verb {
        CtxVerb::List(arguments) => list::list(arguments),
        CtxVerb::Use(arguments) => make_current::make_current(arguments),
        CtxVerb::Set(arguments) => set::set(arguments),
        CtxVerb::Delete(arguments) => delete::delete(arguments),
    }
}

/// Options of a verb that changes the file of contexts.
#[derive(Args, Clone, Debug)]
pub struct EditArguments {
    /// Only show what the command would do.
    #[arg(long)]
    pub dry_run: bool,

    /// The output format.
    #[command(flatten)]
    pub output: OutputArguments,
}

impl EditArguments {
    /// Changes the contexts, except in a dry run, and reports the result for these names.
    fn change(
        &self,
        names: &[&str],
        participle: &str,
        change: impl FnOnce(&mut Contexts) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let outcome = match self.dry_run {
            true => {
                change(&mut Contexts::load()?)?;
                format!("would be {participle}")
            }
            false => {
                Contexts::change(change)?;
                participle.to_owned()
            }
        };
        let item =
            |name: &&str| Value::object([("name", (*name).into()), ("outcome", outcome.as_str().into())]);
        Report::many(names.iter().map(item).collect(), View::Sentences("context {name} {outcome}"))
            .print(&self.output.output)
    }
}
