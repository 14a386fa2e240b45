//! The lists of subjects: all of them, and those of a topic.

use commands::schema::describe;
use maud::html;
use record_formats::registry::failure;
use registry_client::{Deleted, Part, Setting, in_context_of};
use terminal::failure::Failure;
use terminal::output::{Column, Value, column};

use super::{schema, topic};
use crate::changes::schemas::REGISTER;
use crate::command::Command;
use crate::html::{Named, Page, Place, Table, form};
use crate::query::Query;
use crate::visit::Visit;

const COLUMNS: &[Column] = &[
    column("subject", "name"),
    column("version", "version"),
    column("id", "id"),
    column("type", "type"),
    column("compatibility", "compatibility"),
    column("deleted", "deleted"),
];

const DEFAULTS: &[Column] =
    &[column("default compatibility", "compatibility"), column("default mode", "mode")];

pub(crate) fn list(visit: &Visit) -> Result<Page, Failure> {
    let mut page = Page::new(Place::Schemas, "Schemas");
    let deleted = if visit.query.has("deleted") { Deleted::Included } else { Deleted::Hidden };
    let names = names(visit, deleted, &form::finder(visit))?;
    page.actions.extend(visit.change("Register a schema", REGISTER, &Query::default()));
    let defaults = Value::object(offer_settings(&mut page, visit, None)?);
    page.facts(visit, "defaults", DEFAULTS, &defaults);
    let flag = html! { label { input type="checkbox" name="deleted" checked[deleted == Deleted::Included]; "Deleted subjects" } };
    page.html(form::find(visit, "Find subjects by name", flag));
    let empty =
        if visit.query.has("find") { "No subject has this in its name." } else { "There are no subjects." };
    add_table(&mut page, visit, &names, deleted, empty)?;
    Ok(page)
}

pub(crate) fn of_topic(visit: &Visit) -> Result<Page, Failure> {
    let (mut page, topic) = (topic::page(visit)?, visit.topic()?);
    let names = names(visit, Deleted::Hidden, &|subject| topic_in(subject) == Some(topic))?;
    page.actions.extend(visit.change(
        "Register a schema",
        REGISTER,
        &Query::of("subject", Part::Value.subject(topic)),
    ));
    add_table(&mut page, visit, &names, Deleted::Hidden, "No subject is named after this topic.")?;
    for part in [Part::Key, Part::Value].into_iter().filter(|part| names.contains(&part.subject(topic))) {
        let item = schema::item_of(visit, &Command::new("schema get").argument(part.subject(topic)))?;
        page.heading(&format!("The latest schema for {}s", part.name()));
        schema::add(&mut page, visit, part.name(), &item);
    }
    Ok(page)
}

/// Adds the links that change the compatibility and the mode. Returns both settings, with null for one that the user may not read.
pub(super) fn offer_settings(
    page: &mut Page,
    visit: &Visit,
    subject: Option<&str>,
) -> Result<[(&'static str, Value); 2], Failure> {
    let registry = visit.registry()?;
    Ok([Setting::Compatibility, Setting::Mode].map(|setting| {
        let (name, value) = (setting.name(), visit.wait(registry.setting(subject, setting)).map_err(failure));
        value
            .as_ref()
            .err()
            .into_iter()
            .filter(|it| it.is_of_silent_cluster())
            .for_each(|it| page.failure(it));
        let given = Query::of("subject", subject.unwrap_or_default())
            .with(name, value.as_deref().unwrap_or_default());
        page.more_actions.extend(visit.change(&format!("Change the {name}"), &format!("set-{name}"), &given));
        (name, value.ok().into())
    }))
}

/// The initial values of a form. One that changes a setting begins with the value that is in force.
pub(super) fn suggested(visit: &Visit, change: &str) -> Result<Query, Failure> {
    let (field, setting) = match change {
        "set-compatibility" => ("compatibility", Setting::Compatibility),
        "set-policy" => ("policy", Setting::Policy),
        "set-mode" => ("mode", Setting::Mode),
        _ => return Ok(visit.query.clone()),
    };
    if visit.query.has(field) {
        return Ok(visit.query.clone());
    }
    let value =
        visit.wait(visit.registry()?.setting(visit.query.get("subject"), setting)).map_err(failure)?;
    Ok(visit.query.clone().with(field, value))
}

/// The rows of `milena schema list`. A subject that fails has no row, which the page then says.
pub(super) fn rows(
    page: &mut Page,
    visit: &Visit,
    names: &[String],
    deleted: Deleted,
    versions_max: usize,
) -> Result<Vec<Value>, Failure> {
    let (rows, failures) = visit.wait(describe(visit.registry()?, names, deleted, versions_max))?;
    match Failure::of_all(failures) {
        Err(failure) if rows.is_empty() => return Err(failure),
        Err(failure) => {
            page.is_partial = true;
            page.failure(&failure);
        }
        Ok(()) => {}
    }
    Ok(rows)
}

fn names(visit: &Visit, deleted: Deleted, is_wanted: &dyn Fn(&str) -> bool) -> Result<Vec<String>, Failure> {
    let mut names = visit.wait(visit.registry()?.subjects(deleted)).map_err(failure)?;
    names.retain(|name| is_wanted(name));
    names.sort();
    Ok(names)
}

/// Each row takes several requests, so only the rows of this page are asked for, unless the order or a file needs all.
fn add_table(
    page: &mut Page,
    visit: &Visit,
    names: &[String],
    deleted: Deleted,
    empty: &str,
) -> Result<(), Failure> {
    let mut table = Table::new("subjects", Named::Subject, empty);
    let mut asked = names.to_vec();
    if !visit.query.has("csv") && matches!(visit.query.text("subjects-sort"), "" | "name" | "-name") {
        let shown = table.shown(visit, names.len(), &|at, _| Some(names[at].as_str().into()));
        asked = shown.into_iter().map(|at| names[at].clone()).collect();
        table.count = Some(names.len());
    }
    let rows = rows(page, visit, &asked, deleted, 1)?;
    let columns = if deleted == Deleted::Included { COLUMNS } else { &COLUMNS[..COLUMNS.len() - 1] };
    page.table(visit, &table.of(columns, &rows));
    Ok(())
}

/// The topic in `TOPIC-key`, `TOPIC-value` or `TOPIC-RECORD`, in any context. The name of a record has no hyphen.
fn topic_in(subject: &str) -> Option<&str> {
    Some(subject.strip_prefix(&in_context_of(subject, ""))?.rsplit_once('-')?.0)
}

#[test]
fn a_subject_names_its_topic_in_any_context() {
    let topics = ["a-key", ":.lab:a-value", "a-shop.Order", "a-b-value", "a"].map(topic_in);
    assert_eq!(topics, [Some("a"), Some("a"), Some("a"), Some("a-b"), None]);
}
