//! `milena why jms`. The server knows the cause; docs/jms.md lists the codes.

use operations::caller::Caller;
use operations::jms::{self, Entry};
use operations::workers::json::{count, is, line};
use operations::workers::{items, text};
use terminal::failure::Failure;
use waits::{Explanation, Report as Waits};

use super::report;
use crate::jms::NameArguments;

pub(super) fn jms(NameArguments { name, how }: &NameArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let (all, mut answer) = (how.entries(caller)?, Waits::default());
    let of_topic = Vec::from_iter(
        all.iter()
            .filter(|it| it.kind == "subscription" && text(&it.destination, "name") == name)
            .flat_map(waits),
    );
    let entry = jms::named(all, name)?.remove(0);
    answer.text("topic", text(&entry.destination, "topic"));
    answer.number("backlog", count(&entry.subscription, "backlog"));
    answer.waits = [waits(&entry), of_topic].concat();
    caller.show(&how.ask, report(entry.kind, name, &answer))
}

fn waits(Entry { subscription, name, kind, .. }: &Entry) -> Vec<Explanation> {
    let consumer = |it| {
        let (address, credit, open) = (text(it, "address"), count(it, "credit"), count(it, "unacknowledged"));
        let selector = Some(text(it, "selector"))
            .filter(|it| !it.is_empty())
            .map(|it| format!(", selector {it}"))
            .unwrap_or_default();
        line(&format!(
            "consumer {address} ({}): credit {credit}, {open} unacknowledged{selector}",
            text(it, "client_id")
        ))
    };
    let explained = |code: &'static str, cause: String, evidence, freed_by: &str| Explanation {
        code: code.into(),
        cause: line(&format!("{kind} {name}: {cause}")),
        evidence,
        freed_by: freed_by.to_owned(),
        left_ms: None,
    };
    let (mut waits, lost) = (Vec::new(), count(subscription, "lost"));
    if is(subscription, "is_full") {
        let cause = "it is full, so its producers wait".to_owned();
        waits.push(explained(
            "jms.full",
            cause,
            Vec::new(),
            "its consumers, milena jms purge, or a higher queue.messages.max",
        ));
    }
    if !text(subscription, "why").is_empty() {
        let consumers = items(subscription, "consumers").iter().take(20).map(consumer).collect();
        waits.push(explained(
            "jms.backlog",
            text(subscription, "why").to_owned(),
            consumers,
            text(subscription, "freed_by"),
        ));
    }
    if lost > 0 {
        let cause = format!("up to {lost} messages were deleted from its topic before anybody received them");
        waits.push(explained(
            "jms.lost",
            cause,
            Vec::new(),
            "nothing; retention.ms=-1 prevents further losses",
        ));
    }
    waits
}
