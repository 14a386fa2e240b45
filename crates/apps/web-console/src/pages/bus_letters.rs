//! The dead letters of a bus, or of one of its rules.

use maud::html;
use terminal::failure::Failure;
use terminal::output::{Column, Value, column, words};

use super::{bus, list, rule, text};
use crate::changes::rules::of_letters;
use crate::html::{Page, parts};
use crate::query::Query;
use crate::visit::Visit;

const FACTS: &[Column] = &[
    column("letter", "letter"),
    column("attempts", "attempts"),
    column("partition", "partition"),
    column("offset", "offset"),
    column("webhook id", "webhook_id"),
];

pub(crate) fn of_bus(visit: &Visit) -> Result<Page, Failure> {
    bus::page(visit).and_then(|(page, _, own)| with_letters(page, visit, &own))
}

pub(crate) fn of_rule(visit: &Visit) -> Result<Page, Failure> {
    rule::page(visit).and_then(|(page, _, own)| with_letters(page, visit, &own))
}

fn with_letters(mut page: Page, visit: &Visit, own: &Query) -> Result<Page, Failure> {
    let result =
        visit.run(&of_letters("rule dead-letters", own).option("from", visit.query.get("from"))).found()?;
    let answer = result.items().first().unwrap_or(&Value::Null);
    let (letters, total, next) = (list(answer, "letters"), text(answer, "total"), text(answer, "next"));
    for key in ["total", "next", "letters"] {
        page.data(key, answer.at(key).cloned());
    }
    if total == "0" {
        page.html(html! { p.empty { "There are no pending dead letters." } });
        return Ok(page);
    }
    page.actions.extend(visit.change("Send all back", "send-back-to-target", own));
    page.actions.extend(visit.change("Discard all", "discard-letters", own));
    if letters.len().to_string() != total {
        let rest = if next.is_empty() && !visit.query.has("from") { " The others have expired." } else { "" };
        page.partial(&format!(
            "This page has {} of {}.{rest}",
            letters.len(),
            words::counted(total, "dead letter")
        ));
    }
    page.html(html! {
        @for letter in letters {
            details.card.event {
                summary {
                    (parts::time(text(letter, "time_ms").parse().unwrap_or(-1)))
                    strong { (text(letter, "rule")) @if !text(letter, "target").is_empty() { ", target " (text(letter, "target")) } }
                    span { (text(letter, "error")) }
                }
                (parts::facts(None, FACTS, letter))
                @if text(letter, "event").is_empty() { p { "The dead letter has only the position of its event." } }
                @else { pre { (text(letter, "event")) } }
            }
        }
        @if !next.is_empty() { p { a.button href=(visit.here(&own.clone().with("from", &next))) rel="next" { "Next" } } }
    });
    Ok(page)
}
