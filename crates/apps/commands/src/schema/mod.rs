//! `milena schema`: the subjects of any schema registry with Confluent's API.
//!
//! | file beside the verbs | content |
//! |---|---|
//! | `session` | the registry of one command, and what a dry run asks it |
//! | `file`, `folders`, `imports` | one schema file; where its imports are; all files in the order of their registration |
//! | `plan`, `verdict` | what a registration would do to each subject; the reasons against it |
//! | `layout`, `changes` | a schema as lines for people; the difference of two such texts |

mod changes;
mod check;
mod delete;
mod diff;
pub(crate) mod file;
mod folders;
mod get;
mod imports;
mod layout;
mod list;
mod plan;
mod register;
mod session;
mod set;
pub(crate) mod verdict;

use clap::Subcommand;
use operations::caller::Caller;
use terminal::failure::Failure;

pub use self::layout::lines;
pub use self::list::describe;
use self::session::run;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum SchemaVerb {
    /// List subjects, or their versions
    #[command(visible_alias = "ls")]
    List(list::ListArguments),
    /// Print a schema
    #[command(alias = "describe")]
    Get(get::GetArguments),
    /// Add the schema in a file to a subject, with the files that it imports
    #[command(alias = "create")]
    Register(register::RegisterArguments),
    /// Check whether the schema in a file is compatible with a subject, and why not
    Check(check::CheckArguments),
    /// Compare two versions, or a version and a file
    Diff(diff::DiffArguments),
    /// Delete a subject, or one of its versions
    #[command(visible_alias = "rm")]
    Delete(delete::DeleteArguments),
    /// Change the compatibility or the mode of a subject, or of the registry
    Set(set::SetArguments),
}

/// Runs the command.
pub fn perform(verb: &SchemaVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        SchemaVerb::List(it) => {
            run(caller, &it.ask, &it.registry, &|session| Box::pin(list::list(it, session)))
        }
        SchemaVerb::Get(it) => run(caller, &it.ask, &it.registry, &|session| Box::pin(get::get(it, session))),
        SchemaVerb::Register(it) => {
            run(caller, &it.change.ask, &it.registry, &|session| Box::pin(register::register(it, session)))
        }
        SchemaVerb::Check(it) => {
            run(caller, &it.ask, &it.registry, &|session| Box::pin(check::check(it, session)))
        }
        SchemaVerb::Diff(it) => {
            run(caller, &it.ask, &it.registry, &|session| Box::pin(diff::diff(it, session)))
        }
        SchemaVerb::Delete(it) => {
            run(caller, &it.change.ask, &it.registry, &|session| Box::pin(delete::delete(it, session)))
        }
        SchemaVerb::Set(it) => {
            run(caller, &it.change.ask, &it.registry, &|session| Box::pin(set::set(it, session)))
        }
    }
}
