//! The parts of pages that show one schema: its text, its difference to another, and the verdict on a draft.

use commands::schema::lines;
use maud::html;
use terminal::failure::Failure;
use terminal::output::{Column, Value, column};

use super::{list, text};
use crate::changes::schemas::of_draft;
use crate::command::{Command, CommandResult};
use crate::html::{Named, Page, Table};
use crate::query::Query;
use crate::visit::Visit;

const REFERENCES: &[Column] =
    &[column("reference", "name"), column("subject", "subject"), column("version", "version")];

const DIRECTIONS: [(&str, &str); 2] = [
    ("backward_problems", "The new schema reads old records (BACKWARD): "),
    ("forward_problems", "The old schema reads new records (FORWARD): "),
];

/// The item of `milena schema get`. The version may be deleted.
pub(super) fn version(visit: &Visit, subject: &str, version: &str) -> Result<Value, Failure> {
    item_of(visit, &Command::new("schema get").argument(subject).option("version", [version]).flag("deleted"))
}

pub(super) fn item_of(visit: &Visit, command: &Command) -> Result<Value, Failure> {
    Ok(visit.run(command).found()?.items().first().cloned().unwrap_or(Value::Null))
}

/// Adds the text and the references in an item of `milena schema get`.
pub(super) fn add(page: &mut Page, visit: &Visit, key: &str, item: &Value) {
    let qualified = |it: &Value| {
        let subject = registry_client::in_context_of(&text(item, "name"), &text(it, "subject"));
        super::with(it, [("subject", subject.into())])
    };
    let references = Vec::from_iter(list(item, "references").iter().map(qualified));
    page.html(html! { pre data-copy { "\n" (laid_out(item)) } });
    page.table(
        visit,
        &Table::new(&format!("{key}_references"), Named::Nothing, "").of(REFERENCES, &references).fixed(),
    );
    page.data(key, item.clone());
}

fn laid_out(item: &Value) -> String {
    lines(&text(item, "schema")).join("\n")
}

/// Adds the result of `milena schema diff`.
pub(super) fn add_difference(page: &mut Page, result: &CommandResult) {
    page.failure_of(result);
    let [item] = result.items() else { return };
    page.heading(&format!("Changes from {}", text(item, "old")));
    page.html(html! {
        @if list(item, "lines").is_empty() { p.empty { "The schemas are the same." } } @else {
            pre {
                @for line in list(item, "lines").iter().map(Value::plain) {
                    @if line.starts_with('+') { ins { (line) } }
                    @else if line.starts_with('-') { del { (line) } }
                    @else { (line) "\n" }
                }
            }
            @for (key, question) in DIRECTIONS {
                @let problems = list(item, key);
                div.finding.good[problems.is_empty()] {
                    p { (question) strong { @if problems.is_empty() { "yes" } @else { "no" } } }
                    @if !problems.is_empty() {
                        ul { @for it in problems { li { (text(it, "reason")) small.meaning { (text(it, "hint")) } } } }
                    }
                }
            }
        }
    });
    page.data("difference", item.clone());
}

/// The initial values of the form for a new version. The URL parameter `like=VERSION` copies that version of the subject.
pub(super) fn suggested(visit: &Visit) -> Result<Query, Failure> {
    let values = visit.query.clone();
    let Some(like) = visit.query.get("like") else { return Ok(values) };
    let item = version(visit, values.text("subject"), like)?;
    let line = |it: &Value| format!("{}={}:{}", text(it, "name"), text(it, "subject"), text(it, "version"));
    let references = Vec::from_iter(list(&item, "references").iter().map(line)).join("\n");
    Ok(values.with("type", text(&item, "type")).with("schema", laid_out(&item)).with("reference", references))
}

/// Adds to the preview of a new version why the registry accepts it, and what changes. The dry run has refused any other schema.
pub(super) fn add_verdict(page: &mut Page, visit: &Visit, values: &Query) {
    page.result(
        visit,
        &visit.run(&of_draft("schema check", values)),
        Table::new("verdict", Named::Nothing, ""),
    );
    // A new subject has nothing to compare with.
    if let Ok(result) = visit.run(&of_draft("schema diff", values)).existing() {
        add_difference(page, &result);
    }
}
