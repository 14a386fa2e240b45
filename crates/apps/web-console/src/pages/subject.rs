//! The page of a subject, with its versions and their differences; and the page of a schema id.

use record_formats::registry::failure;
use registry_client::Deleted;
use terminal::failure::Failure;
use terminal::output::{Column, Value, column};

use super::{schema, subjects, text};
use crate::changes::schemas::REGISTER;
use crate::command::Command;
use crate::html::{Named, Page, Place, Table};
use crate::query::Query;
use crate::visit::{Visit, subject_path};

/// The most versions in the table. Each takes a request.
const VERSIONS_MAX: usize = 100;

const FACTS: &[Column] = &[
    column("version", "version"),
    column("id", "id"),
    column("type", "type"),
    column("compatibility", "compatibility"),
    column("mode", "mode"),
];

const VERSIONS: &[Column] =
    &[column("version", "version"), column("id", "id"), column("type", "type"), column("deleted", "deleted")];

const OF_ID: &[Column] =
    &[column("type", "type"), column("subject", "subject"), column("version", "version")];

pub(crate) fn show(visit: &Visit) -> Result<Page, Failure> {
    let registry = visit.registry()?;
    let name = visit.query.get("name").ok_or_else(|| Failure::unparsed("name is missing"))?;
    let mut page = Page::new(Place::Schemas, name);
    let numbers = visit.wait(registry.versions(name, Deleted::Included)).map_err(failure)?;
    let mut rows = subjects::rows(&mut page, visit, &[name.to_owned()], Deleted::Included, VERSIONS_MAX)?;
    rows.reverse();
    let live =
        rows.iter().filter(|row| !is_deleted(row)).filter_map(|row| text(row, "version").parse::<i32>().ok());
    // The newest version up to `max`. A deleted version counts only if there is no other.
    let newest = |max: i32| live.clone().chain(numbers.iter().rev().copied()).find(|number| *number <= max);
    let number = visit.query.number("version")?.or(newest(i32::MAX)).unwrap_or(1);
    let item = schema::version(visit, name, &number.to_string())?;

    let own = Query::of("subject", name);
    page.actions.extend(visit.change("Register a new version", REGISTER, &own.clone().with("like", number)));
    let [compatibility, mode] = subjects::offer_settings(&mut page, visit, Some(name))?;
    if text(&item, "type") == "JSON" {
        page.more_actions.extend(visit.change("Change the compatibility policy", "set-policy", &own));
    }
    if name.trim() != name {
        // These changes would apply to the subject without the whitespace.
        page.actions.clear();
        page.more_actions.clear();
        page.html(maud::html! { p.finding { "The name of this subject starts or ends with whitespace." } });
    }
    page.more_actions.extend(visit.change("Delete the subject", "delete-schemas", &own));
    let [version, id, schema_type] = ["version", "id", "type"].map(|key| (key, item.at(key).cloned().into()));
    page.facts(
        visit,
        "subject",
        FACTS,
        &Value::object([("name", name.into()), version, id, schema_type, compatibility, mode]),
    );
    if rows.iter().any(|row| is_deleted(row) && row.at("version") == item.at("version")) {
        page.html(maud::html! { p.finding { "This version is deleted. Its records can still be decoded." } });
    }
    schema::add(&mut page, visit, "schema", &item);
    if let Some(old) = visit.query.number("old")?.or(newest(number.saturating_sub(1))) {
        if !numbers.contains(&old) {
            return Err(Failure::not_found("no-schema", format!("subject {name} has no version {old}")));
        }
        let diff =
            Command::new("schema diff").argument(name).arguments([old.to_string(), number.to_string()]);
        schema::add_difference(&mut page, &visit.run(&diff));
    }
    page.heading("Versions");
    if numbers.len() > VERSIONS_MAX {
        page.partial(&format!("These are the newest {VERSIONS_MAX} of {} versions.", numbers.len()));
    }
    add_versions(&mut page, visit, name, number, &rows);
    Ok(page)
}

/// `shown` is the version whose schema is on the page.
fn add_versions(page: &mut Page, visit: &Visit, name: &str, shown: i32, rows: &[Value]) {
    let actions = |row: &Value| {
        let (number, path) = (text(row, "version").parse().unwrap_or(shown), subject_path(name));
        let both = format!("{path}&version={}&old={}", number.max(shown), number.min(shown));
        let links = [
            visit.link("Show", format!("{path}&version={number}")),
            visit.link(format!("Compare with {shown}"), both),
        ];
        let given = Query::of("subject", name).with("version", number);
        let delete = match is_deleted(row) {
            true => visit.change("Delete permanently", "delete-schemas", &given.with("permanent", "on")),
            false => visit.change("Delete", "delete-schemas", &given),
        };
        links.into_iter().filter(|_| number != shown).chain(delete).collect()
    };
    page.table(visit, &Table::new("versions", Named::Nothing, "").of(VERSIONS, rows).with(&actions));
}

fn is_deleted(row: &Value) -> bool {
    row.at("deleted") == Some(&Value::Bool(true))
}

pub(crate) fn by_id(visit: &Visit) -> Result<Page, Failure> {
    let id = visit.parts.number::<i32>("id")?.unwrap_or(0).to_string();
    let get = Command::new("schema get").arguments(visit.query.get("subject")).option("id", [id.as_str()]);
    let item = schema::item_of(visit, &get)?;
    let mut page = Page::new(Place::Schemas, format!("Schema {id}"));
    let facts = super::with(&item, [("subject", item.at("name").cloned().into())]);
    page.html(crate::html::parts::facts(Some(visit), OF_ID, &facts));
    schema::add(&mut page, visit, "schema", &item);
    Ok(page)
}
