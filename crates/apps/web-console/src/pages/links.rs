//! The page about links to other clusters.

use operations::checks::{Finding, State};
use terminal::failure::Failure;
use terminal::output::{Column, Value, column};

use super::text;
use crate::command::Command;
use crate::html::{Named, Page, Place, Table, parts};
use crate::visit::Visit;

const TOPICS: &[Column] = &[
    column("topic", "name"),
    column("state", "state"),
    column("partitions", "partition_count"),
    column("lag", "lag"),
    column("behind", "lag_ms"),
    column("waits for", "wait"),
];

pub(crate) fn show(visit: &Visit) -> Result<Page, Failure> {
    let mut page = Page::new(Place::Nodes, "Links").live();
    let links = visit.run(&Command::new("link list"));
    let none = "This cluster has no links to other clusters. Create one with milena link create.";
    page.result(visit, &links, Table::new("links", Named::Nothing, none));
    for (number, link) in links.items().iter().enumerate() {
        let rows = |key| link.at(key).map_or(&[][..], Value::items);
        page.heading(&text(link, "name"));
        rows("findings").iter().for_each(|found| page.html(parts::finding(&finding(found))));
        page.table(
            visit,
            &Table::new(&format!("topics{number}"), Named::Topic, "It has no topics.")
                .of(TOPICS, rows("topics")),
        );
    }
    Ok(page)
}

fn finding(found: &Value) -> Finding {
    let state = if text(found, "is_problem") == "true" { State::Problem } else { State::Warning };
    let words = [text(found, "topic"), text(found, "finding")];
    let finding = Finding::new("links", state, words.join(": ").trim_start_matches(": "));
    Finding { help: Some(text(found, "help")).filter(|it| !it.is_empty()), ..finding }
}
