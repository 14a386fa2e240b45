//! `milena bus`: the event buses of `milena-connect`. The worker decides everything; docs/event-bus-reference.md has its routes.
//!
//! | file beside the verbs | content |
//! |---|---|
//! | `client` | which worker has a bus, and requests to it |
//! | `definition` | the options for patterns, conditions and transforms |
//! | `events` | from the text of a file to CloudEvents: pure |
//! | `progress` | how far a replay is, and what it lacks |

pub(crate) mod client;
mod create;
pub(crate) mod definition;
mod delete;
mod events;
mod list;
pub(crate) mod progress;
mod publish;
mod replay;
mod sources;

use clap::{Args, Subcommand};
use operations::arguments::{AskArguments, ChangeArguments};
use operations::caller::Caller;
use operations::workers::WorkerArguments;
use terminal::failure::Failure;

use self::client::parse_name;
use crate::connector::session::{self, Verb};

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum BusVerb {
    /// List buses with the states of their routers, and their backlogs
    #[command(visible_alias = "ls")]
    List(Reading),
    /// Show the router of a bus, and its backlog
    #[command(alias = "get")]
    Describe(BusArguments),
    /// Create a bus, and its topic if that is missing
    Create(create::CreateArguments),
    /// Delete a bus; its topic stays
    #[command(visible_alias = "rm")]
    Delete(delete::DeleteArguments),
    /// Send the events of standard input, or of files, to a bus
    Publish(publish::PublishArguments),
    /// List the URLs at which a bus accepts signed webhooks
    Sources(BusArguments),
    /// Let a bus accept signed webhooks from another service
    CreateSource(sources::CreateArguments),
    /// Delete a source and its secret
    DeleteSource(PartArguments),
    /// Replay earlier events through the current rules, and show the progress
    Replay(replay::ReplayArguments),
    /// List the replays of a bus
    Replays(BusArguments),
    /// Stop a replay
    CancelReplay(PartArguments),
}

/// Options of every verb that reads buses or rules.
#[derive(Args, Clone, Debug)]
pub struct Reading {
    #[command(flatten)]
    workers: WorkerArguments,

    #[command(flatten)]
    pub(crate) ask: AskArguments,
}

/// Options of every verb that changes them.
#[derive(Args, Clone, Debug)]
pub struct Changing {
    #[command(flatten)]
    workers: WorkerArguments,

    #[command(flatten)]
    pub(crate) change: ChangeArguments,
}

/// Options of a verb that reads one bus.
#[derive(Args, Clone, Debug)]
pub struct BusArguments {
    /// The bus.
    #[arg(value_parser = parse_name)]
    pub(crate) bus: String,

    #[command(flatten)]
    pub(crate) how: Reading,
}

/// Options of a verb that changes a source or a replay.
#[derive(Args, Clone, Debug)]
pub struct PartArguments {
    /// The bus.
    #[arg(value_parser = parse_name)]
    bus: String,

    /// The name within the bus.
    #[arg(value_parser = parse_name)]
    name: String,

    #[command(flatten)]
    how: Changing,
}

impl Reading {
    pub(crate) fn run<'a>(&'a self, caller: &'a Caller<'a>, verb: Verb<'a, '_>) -> Result<(), Failure> {
        session::read(caller, &self.ask, &self.workers, verb)
    }
}

impl Changing {
    pub(crate) fn run<'a>(&'a self, caller: &'a Caller<'a>, verb: Verb<'a, '_>) -> Result<(), Failure> {
        session::change(caller, &self.change.ask, &self.workers, verb)
    }
}

/// Runs the command.
pub fn perform(verb: &BusVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        BusVerb::List(how) => how.run(caller, &|at| Box::pin(list::list(at))),
        BusVerb::Describe(it) => it.how.run(caller, &|at| Box::pin(list::describe(it, at))),
        BusVerb::Create(it) => it.how.run(caller, &|at| Box::pin(create::create(it, at))),
        BusVerb::Delete(it) => it.how.run(caller, &|at| Box::pin(delete::delete(it, at))),
        BusVerb::Publish(it) => it.how.run(caller, &|at| Box::pin(publish::publish(it, at))),
        BusVerb::Sources(it) => it.how.run(caller, &|at| Box::pin(sources::list(it, at))),
        BusVerb::CreateSource(it) => it.which.how.run(caller, &|at| Box::pin(sources::create(it, at))),
        BusVerb::DeleteSource(it) => it.how.run(caller, &|at| Box::pin(sources::delete(it, at))),
        BusVerb::Replay(it) => it.how.run(caller, &|at| Box::pin(replay::start(it, at))),
        BusVerb::Replays(it) => it.how.run(caller, &|at| Box::pin(replay::list(it, at))),
        BusVerb::CancelReplay(it) => it.how.run(caller, &|at| Box::pin(replay::cancel(it, at))),
    }
}
