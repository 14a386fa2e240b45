//! The pages about teams, and about who stores, writes and reads how much.

use maud::html;
use terminal::failure::Failure;

use super::access;
use crate::changes::{Field, Kind};
use crate::command::Command;
use crate::html::{Named, Page, Table, form};
use crate::visit::Visit;

/// Each is an option of `milena usage`.
const OPTIONS: [Field; 3] = [
    Field::new("by", "By", Kind::Choice(&[("team", "Team"), ("topic", "Topic"), ("user", "User")])),
    Field::new("since", "Since", Kind::Text).hint("Such as 30d or 2026-11-01; the default is 24h."),
    Field::new("idle", "Only topics idle for", Kind::Text).hint("Such as 30d."),
];

pub(crate) fn teams(visit: &Visit) -> Result<Page, Failure> {
    let mut page = access::page(visit);
    let none = "This cluster has no teams. Create one with milena team create.";
    page.result(visit, &visit.run(&Command::new("team list")), Table::new("teams", Named::Nothing, none));
    page.heading("Default limits");
    page.result(
        visit,
        &visit.run(&Command::new("team defaults")),
        Table::new("defaults", Named::Nothing, ""),
    );
    Ok(page)
}

pub(crate) fn usage(visit: &Visit) -> Result<Page, Failure> {
    let mut page = access::page(visit);
    page.html(html! {
        form.card action=(visit.href(&visit.path)) {
            div.fields { @for field in &OPTIONS { (form::field(field, &visit.query)) } }
            button.primary { "Show" }
        }
    });
    let options = if visit.query.has("idle") { &OPTIONS[2..] } else { &OPTIONS[..2] };
    let command = options
        .iter()
        .fold(Command::new("usage"), |it, field| it.option(field.name, visit.query.get(field.name)));
    let result = visit.run(&command);
    result.warnings.iter().for_each(|warning| page.partial(&format!("Incomplete: {warning}.")));
    page.result(visit, &result, Table::new("usage", Named::Nothing, "There is nothing to show."));
    Ok(page)
}
