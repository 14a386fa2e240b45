//! The pages about transactions: the hanging transactions, the transactional ids, and the reasons why a transaction waits.

use maud::html;
use terminal::failure::Failure;
use terminal::output::Value;

use super::text;
use crate::command::Command;
use crate::html::{Named, Page, Place, Table, form};
use crate::query::Query;
use crate::visit::Visit;

pub(crate) fn list(visit: &Visit) -> Result<Page, Failure> {
    let mut page = Page::new(Place::Transactions, "Transactions");
    let silent = visit.query.get("silent").unwrap_or("15m");
    page.heading("Hanging");
    page.html(html! {
        p.quiet {
            "A transaction hangs if it is open in a partition, its producer is silent, and no coordinator will end it. "
            "It blocks read_committed consumers."
        }
        form.bar action=(visit.href(&visit.path)) {
            label for="silent" { "Silent for" }
            input #silent name="silent" value=(silent) size="6" required;
            button { "Check" }
        }
    });
    let abort = |row: &Value| {
        let given = Query::of("partition", text(row, "name")).with("start", text(row, "start_offset"));
        visit.change("Abort", "abort", &given).into_iter().collect()
    };
    let hanging = visit.run(&Command::new("txn find-hanging").option("silent-for", [silent]));
    page.result(
        visit,
        &hanging,
        Table::new("hanging", Named::Partition, "No transaction hangs.").with(&abort),
    );
    page.heading("Transactional ids");
    page.html(form::find(visit, "Find transactional ids", html! {}));
    let mut listed = visit.run(&Command::new("txn list"));
    let is_found = form::finder(visit);
    listed.retain(|item| is_found(&text(item, "name")));
    page.result(visit, &listed, Table::new("transactions", Named::Transaction, "There are none."));
    Ok(page)
}

pub(crate) fn describe(visit: &Visit) -> Result<Page, Failure> {
    let name = visit.query.text("name");
    let mut page = Page::new(Place::Transactions, name).live();
    let described = visit.run(&Command::new("txn describe").argument(name)).found()?;
    page.result(visit, &described, Table::new("transaction", Named::Nothing, "No transaction is open."));
    page.heading("What it waits for");
    page.why(&visit.run(&Command::new("why txn").argument(name)));
    Ok(page)
}
