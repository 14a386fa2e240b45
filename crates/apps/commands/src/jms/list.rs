//! `milena jms list` and `describe`.

use operations::caller::Caller;
use operations::jms::{self, Entry};
use operations::rights::DESCRIBE;
use terminal::failure::Failure;
use terminal::output::{Column, Report, View, column, wide};

use super::{NameArguments, Reading};

const COLUMNS: &[Column] = &[
    column("NAME", "name"),
    column("KIND", "kind"),
    column("TOPIC", "topic"),
    column("BACKLOG", "backlog"),
    column("UNACKNOWLEDGED", "unacknowledged"),
    column("CONSUMERS", "consumer_count"),
    wide("PRODUCERS", "producers"),
    wide("SELECTOR", "selector"),
    wide("SERVER", "amqp"),
];

const FACTS: &[Column] = &[
    column("name", "name"),
    column("kind", "kind"),
    column("topic", "topic"),
    column("finished records are deleted", "is_trimmed"),
    column("selector", "selector"),
    column("backlog", "backlog"),
    column("unacknowledged", "unacknowledged"),
    column("why", "why"),
    column("producers", "producers"),
    column("accepted", "accepted"),
    column("delivered", "delivered"),
    column("acknowledged", "acknowledged"),
    column("expired", "expired"),
    column("dead letters", "dead"),
    column("lost", "lost"),
];

const CONSUMERS: &[Column] = &[
    column("CONSUMER", "address"),
    column("CLIENT ID", "client_id"),
    column("USER", "user"),
    column("SELECTOR", "selector"),
    column("CREDIT", "credit"),
    column("UNACKNOWLEDGED", "unacknowledged"),
];

impl Reading {
    pub(crate) fn entries(&self, caller: &Caller<'_>) -> Result<Vec<Entry>, Failure> {
        caller.ask(&self.ask, async |admin| {
            jms::entries(&self.servers, admin, &self.ask.cluster, caller, DESCRIBE).await
        })
    }
}

pub(super) fn list(how: &Reading, caller: &Caller<'_>) -> Result<(), Failure> {
    caller.show(
        &how.ask,
        Report::many(how.entries(caller)?.iter().map(Entry::item).collect(), View::Table(COLUMNS)),
    )
}

pub(super) fn describe(
    NameArguments { name, how }: &NameArguments,
    caller: &Caller<'_>,
) -> Result<(), Failure> {
    let items = jms::named(how.entries(caller)?, name)?.iter().map(Entry::item).collect();
    caller.show(
        &how.ask,
        Report::many(items, View::Pages { facts: FACTS, tables: &[("consumers", CONSUMERS)] }),
    )
}
