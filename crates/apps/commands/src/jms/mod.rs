//! `milena jms`: the queues, topics and subscriptions of `milena amqp`. The verbs ask the HTTP API of its active server.

mod change;
mod list;

use clap::{Args, Subcommand};
use operations::arguments::{AskArguments, ChangeArguments};
use operations::caller::Caller;
use operations::jms::ServerArguments;
use terminal::failure::Failure;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum JmsVerb {
    /// List queues, topics and subscriptions, with their backlogs
    #[command(visible_alias = "ls")]
    List(Reading),
    /// Show the counts and the consumers of a queue, topic or subscription
    #[command(alias = "get")]
    Describe(NameArguments),
    /// Drop the waiting messages of a queue or a subscription; their records stay for Kafka consumers
    Purge(ChangingArguments),
    /// Delete a durable subscription; or a queue or topic, with its records and subscriptions
    #[command(visible_alias = "rm")]
    Delete(ChangingArguments),
}

/// Options of a verb that changes nothing.
#[derive(Args, Clone, Debug)]
pub struct Reading {
    #[command(flatten)]
    pub(crate) servers: ServerArguments,

    #[command(flatten)]
    pub(crate) ask: AskArguments,
}

/// Options of a verb that reads one queue, topic or subscription.
#[derive(Args, Clone, Debug)]
pub struct NameArguments {
    /// The queue, topic or subscription, as milena jms list names it.
    pub(crate) name: String,

    #[command(flatten)]
    pub(crate) how: Reading,
}

/// Options of a verb that changes one.
#[derive(Args, Clone, Debug)]
pub struct ChangingArguments {
    /// The queue, topic or subscription, as milena jms list names it.
    name: String,

    #[command(flatten)]
    servers: ServerArguments,

    #[command(flatten)]
    change: ChangeArguments,
}

/// Runs the command.
pub fn perform(verb: &JmsVerb, caller: &Caller<'_>) -> Result<(), Failure> {
    match verb {
        JmsVerb::List(how) => list::list(how, caller),
        JmsVerb::Describe(arguments) => list::describe(arguments, caller),
        JmsVerb::Purge(arguments) => change::purge(arguments, caller),
        JmsVerb::Delete(arguments) => change::delete(arguments, caller),
    }
}
