//! The pages that only share groups have: records in flight, and dead letters.

use maud::html;
use terminal::failure::Failure;
use terminal::output::{Column, Value, column};

use super::{groups, text};
use crate::command::{Command, CommandResult};
use crate::html::parts::grouped;
use crate::html::{Named, Page, Table};
use crate::query::Query;
use crate::visit::{Link, Visit, topic_path};

/// The maximum number of dead letters that a page shows.
const LETTERS_MAX: usize = 1_000;

const LETTERS: &[Column] = &[
    column("letter", "name"),
    column("state", "state"),
    column("topic", "topic"),
    column("partition", "partition"),
    column("offset", "offset"),
    column("deliveries", "delivery_count"),
    column("time", "timestamp"),
    column("cause", "cause"),
];

pub(crate) fn in_flight(visit: &Visit) -> Result<Page, Failure> {
    let mut page = groups::page_of_type(visit, "share")?.0;
    let mut result = visit.run(&Command::new("group in-flight").argument(visit.query.text("name")));
    let is_of_kafka = |failure: &mut Failure| failure.each().iter().all(|(code, _)| *code == "not-milena");
    page.is_partial = result.failure.is_some() || !result.warnings.is_empty();
    if let (None, Some(warning)) = (&result.failure, result.warnings.first()) {
        page.html(html! { p.finding.bad { strong { "Warning: " } (warning) "." } });
    }
    if result.failure.take_if(is_of_kafka).is_some() {
        page.html(html! {
            p.finding {
                "Apache Kafka brokers do not report which records are locked, by whom, and how often they were delivered. "
                @if result.items().is_empty() { "The lag in the overview includes these records." }
                @else { "The partitions that they lead are missing here." }
            }
        });
    }
    let empty = "No record is in flight. Delivery counts are known only while the group has members.";
    let actions = |row: &Value| Vec::from_iter(record(visit, "First record", row));
    page.result(visit, &result, Table::new("totals", Named::Nothing, empty).with(&actions));
    // Brokers of Apache Kafka close the connection whenever they are asked for the records in flight, so the page should not keep asking
    // them. If only such brokers were asked, `result` has no items, and its failure was removed above. In that case the page does not
    // reload itself.
    Ok(if result.items().is_empty() && result.failure.is_none() { page } else { page.live() })
}

/// The page of dead letters. The page does not reload itself, because each request for the page reads the dead-letter topic.
pub(crate) fn dead_letters(visit: &Visit) -> Result<Page, Failure> {
    let mut page = groups::page_of_type(visit, "share")?.0;
    let name = visit.query.text("name");
    let result = list_letters(visit, Command::new("group dead-letters").argument(name));
    match &result.failure {
        Some(failure) if matches!(failure.each()[..], [("dead-letters", _)]) => {
            page.html(html! {
                p.empty { "There are no dead letters: the group has no dead-letter topic (" code { "errors.deadletterqueue.topic.name" } ")." }
            });
        }
        Some(failure) => page.failure(failure),
        None => letters(&mut page, visit, result.items(), LETTERS, "send-back", &Query::of("group", name)),
    }
    Ok(page)
}

/// Runs a command that lists dead letters, for [`letters`].
pub(super) fn list_letters(visit: &Visit, list: Command) -> CommandResult {
    let list = list.flag_if("all", visit.query.has("all"));
    visit.run(&list.option("limit", [(LETTERS_MAX + 1).to_string().as_str()]))
}

/// Adds the table of dead letters. `change` sends them back, and `own` names their group or connector in its form.
pub(super) fn letters(
    page: &mut Page,
    visit: &Visit,
    rows: &[Value],
    columns: &[Column],
    change: &str,
    own: &Query,
) {
    let is_waiting = |row: &Value| text(row, "state") == "waiting";
    if rows.iter().any(is_waiting) {
        page.actions.extend(visit.change("Send all back", change, own));
    }
    let (other, query, empty) = match visit.query.has("all") {
        true => (
            "Hide those that were sent back",
            visit.query.clone().without("all"),
            "There are no dead letters.",
        ),
        false => (
            "Also show those that were sent back",
            visit.query.clone().with("all", "on"),
            "There are no pending dead letters.",
        ),
    };
    page.html(html! { p { a href=(visit.here(&query)) { (other) } } });
    if rows.len() > LETTERS_MAX {
        page.partial(&format!(
            "These are the first {} letters. “Send all back” also sends the others.",
            grouped(LETTERS_MAX)
        ));
    }
    let actions = |row: &Value| {
        let name = text(row, "name");
        let letter = visit
            .link("Letter", format!("{}/records/{}", topic_path(&text(row, "from")), name.replace(':', "/")));
        let send =
            visit.change("Send back", change, &own.clone().with("letters", name)).filter(|_| is_waiting(row));
        [Some(letter), record(visit, "Original", row), send].into_iter().flatten().collect()
    };
    let shown = &rows[..rows.len().min(LETTERS_MAX)];
    page.table(visit, &Table::new("letters", Named::Nothing, empty).of(columns, shown).with(&actions));
}

/// The link to the record that a row names.
fn record(visit: &Visit, title: &str, row: &Value) -> Option<Link> {
    let [topic, partition, offset] = ["topic", "partition", "offset"].map(|key| text(row, key));
    (!topic.is_empty())
        .then(|| visit.link(title, format!("{}/records/{partition}/{offset}", topic_path(&topic))))
}
