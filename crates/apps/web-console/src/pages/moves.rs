//! The page that shows the running replica moves, between brokers and between disks, and the brokers' data directories.

use terminal::failure::Failure;
use terminal::output::Value;

use super::text;
use crate::command::Command;
use crate::html::{Named, Page, Place, Table};
use crate::query::Query;
use crate::visit::Visit;

pub(crate) fn show(visit: &Visit) -> Result<Page, Failure> {
    let mut page = Page::new(Place::Nodes, "Moves").live();
    for (text, change) in [("Balance", "balance"), ("Stop all moves", "stop-moves"), ("Undo", "undo-moves")] {
        page.actions.extend(visit.change(text, change, &Query::default()));
    }
    let status = visit.run(&Command::new("balance").flag("status"));
    page.result(visit, &status, Table::new("moves", Named::Nothing, "Nothing moves."));
    page.heading("Data directories");
    let action = |directory: &Value| {
        let node = Query::of("node", text(directory, "node"));
        let link = match text(directory, "state").as_str() {
            "online" => visit.change("Empty", "empty-disk", &node.with("directory", text(directory, "name"))),
            "cordoned" => visit.change("Use again", "use-disks", &node),
            _ => None,
        };
        link.into_iter().collect()
    };
    let disks = visit.run(&Command::new("node disks"));
    page.result(
        visit,
        &disks,
        Table::new("directories", Named::Nothing, "No broker has responded.").with(&action),
    );
    Ok(page)
}
