//! Queues of JMS that are full, that have lost messages or will, or that have dead letters.

use client::admin::Admin;
use connection::retention;
use terminal::output::words;

use super::{Finding, State};
use crate::first_few::named;
use crate::jms::{self, Entry};
use crate::workers::json::{count, is};
use crate::workers::{Worker, text};

const CHECK: &str = "jms";

/// How bad it is, its words, and who has it.
type Trouble<'a> = (State, &'a str, &'a dyn Fn(&Entry) -> bool);

pub(super) async fn check(servers: &[Worker], admin: &Admin) -> Vec<Finding> {
    let entries = match jms::ask(servers, admin).await {
        Ok(entries) => entries,
        Err(failure) => return vec![Finding::unasked(CHECK, "the queues of JMS", &failure)],
    };
    let backlog = |it: &Entry| count(&it.subscription, "backlog");
    let troubles: [Trouble<'_>; 4] = [
        (State::Warning, "that several groups of servers deliver, each by itself", &|it| {
            it.kind == "queue"
                && entries.iter().any(|other| other.name == it.name && other.server.url() < it.server.url())
        }),
        (State::Problem, "whose producers wait, because it is full", &|it| is(&it.subscription, "is_full")),
        (State::Problem, "with messages that were deleted before anybody received them", &|it| {
            count(&it.subscription, "lost") > 0
        }),
        (State::Warning, "with dead letters", &|it| {
            it.kind == "queue" && it.name.starts_with("dlq.") && backlog(it) > 0
        }),
    ];
    let mut findings = Vec::new();
    for (state, what, has_it) in troubles {
        let names = Vec::from_iter(
            entries.iter().filter(|it| has_it(it)).map(|it| it.name.escape_debug().to_string()),
        );
        if !names.is_empty() {
            let text = format!("JMS has {} {what}", words::counted(names.len(), "queue"));
            findings.push(Finding::new(CHECK, state, text).seen(named(&names)).help("milena why jms NAME"));
        }
    }
    findings.extend(retention(&entries, admin).await);
    if findings.is_empty() {
        let count = words::counted(entries.iter().filter(|it| it.kind == "queue").count(), "queue");
        findings.push(Finding::new(CHECK, State::Fine, format!("JMS has {count}, and no trouble")));
    }
    findings
}

/// Of the topics that others have created, those in which messages wait, or to which producers of JMS send.
async fn retention(entries: &[Entry], admin: &Admin) -> Vec<Finding> {
    let is_at_risk = |it: &&Entry| {
        !is(&it.destination, "is_trimmed")
            && (count(&it.subscription, "backlog") > 0
                || it.kind != "topic" && count(&it.destination, "accepted") > 0)
    };
    let mut topics =
        Vec::from_iter(entries.iter().filter(is_at_risk).map(|it| text(&it.destination, "topic")));
    topics.dedup();
    let found = retention::deleting(admin, &topics).await;
    let seen = Vec::from_iter(found.iter().flatten().map(|it| format!("{} ({})", it.topic, it.settings)));
    let text = "JMS uses topics whose retention also deletes messages that nobody has received";
    let deleting = found.iter().flatten().next();
    let deleting =
        deleting.map(|it| Finding::new(CHECK, State::Warning, text).seen(named(&seen)).help(&it.remedy));
    let unknown = found.into_iter().find_map(Result::err);
    let unknown =
        unknown.map(|error| Finding::unasked(CHECK, "the retention of JMS's topics", &error.into()));
    deleting.into_iter().chain(unknown).collect()
}
