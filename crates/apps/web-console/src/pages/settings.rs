//! The settings of a topic or a broker: first those that are set, then the defaults.

use maud::html;
use terminal::output::{Column, Value, column};

use super::text;
use crate::command::Command;
use crate::html::{Named, Page, Table, form};
use crate::query::Query;
use crate::visit::Visit;

const COLUMNS: &[Column] = &[column("setting", "name"), column("value", "value"), column("from", "source")];

/// `resource` and `name` are those of `milena config describe`.
pub(super) fn add(page: &mut Page, visit: &Visit, resource: &'static str, name: &str) {
    page.html(form::find(visit, "Find settings by name", html! {}));
    let ran = visit.run(&Command::new("config describe").arguments([resource, name]).flag("all"));
    if let Some(failure) = &ran.failure {
        return page.failure(failure);
    }
    let is_found = form::finder(visit);
    let is_own = |row: &Value| text(row, "source") == resource;
    let mut rows: Vec<_> = ran.items().iter().filter(|row| is_found(&text(row, "name"))).cloned().collect();
    rows.sort_by_cached_key(|row| (!is_own(row), text(row, "source") == "default"));
    let actions = |row: &Value| {
        let given = Query::of("resource", resource).with("name", name).with("key", text(row, "name"));
        let unset = visit.change("Reset", "unset", &given).filter(|_| is_own(row));
        let set = visit.change("Change", "set", &given.with("value", text(row, "value")));
        unset.into_iter().chain(set.filter(|_| text(row, "read_only") != "true")).collect()
    };
    let table = Table::new("settings", Named::Nothing, "No setting has this in its name.");
    page.table(visit, &table.of(COLUMNS, &rows).with(&actions));
}
