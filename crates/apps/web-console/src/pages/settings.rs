//! The table of a topic's or a broker's settings. Explicitly set values come before the defaults, and each group is sorted by category.

use config::{KeyFamily, KeyType, KnownKey, Valid};
use terminal::failure::Failure;
use terminal::output::{Column, Value, column};

use super::{list, setting_category, text};
use crate::command::{Command, CommandResult};
use crate::html::{Named, Page, Table, form};
use crate::query::Query;
use crate::visit::Visit;

const COLUMNS: &[Column] = &[
    column("setting", "name"),
    column("value", "value"),
    column("from", "source"),
    column("category", "category"),
    column("otherwise", "otherwise"),
];

/// Runs `milena config describe RESOURCE NAME --all`.
pub(super) fn describe(visit: &Visit, resource: &str, name: &str) -> CommandResult {
    visit.run(&Command::new("config describe").arguments([resource, name]).flag("all"))
}

/// Milena's own description of the setting `key` for this kind of resource (topic or broker). Kafka's descriptions are long and in HTML, so
/// the console does not use them.
pub(super) fn known(resource: &str, key: &str) -> Option<KnownKey> {
    KnownKey::named(key)
        .into_iter()
        .find(|it| !resource.is_empty() && (it.family == KeyFamily::Topic) == (resource == "topic"))
}

/// The values that the form suggests for a setting.
pub(super) fn choices(known: &KnownKey) -> &'static [&'static str] {
    match known.key.valid {
        Valid::OneOf(all) | Valid::OneOfAnyCase(all) | Valid::ListOf(all) | Valid::ListOfOrEmpty(all) => all,
        _ if known.key.key_type == KeyType::Boolean => &["true", "false"],
        _ => &[],
    }
}

pub(super) fn add(page: &mut Page, visit: &Visit, resource: &'static str, name: &str) -> Result<(), Failure> {
    let result = describe(visit, resource, name).existing()?;
    let category = |row: &Value| setting_category::of(&text(row, "name"));
    let choice = form::choice_among(visit, "category", "Category", result.items().iter().map(category));
    page.html(form::find(visit, "Find settings by name or meaning", choice));
    if let Some(failure) = &result.failure {
        page.failure(failure);
        return Ok(());
    }
    let is_found = form::finder(visit);
    let is_own = |row: &Value| text(row, "source") == resource;
    let explained = |row: &Value| {
        // Kafka lists the effective value as the first synonym. The second synonym is the value that would apply otherwise.
        let otherwise = list(row, "synonyms").get(1).filter(|_| is_own(row)).cloned();
        super::with(
            row,
            [
                ("meaning", known(resource, &text(row, "name")).map(|it| it.doc).into()),
                ("otherwise", otherwise.into()),
                ("category", category(row).into()),
            ],
        )
    };
    let mut rows: Vec<_> = result.items().iter().map(explained).collect();
    rows.retain(|row| is_found(&text(row, "name")) || is_found(&text(row, "meaning")));
    rows.retain(|row| visit.query.get("category").is_none_or(|wanted| wanted == category(row)));
    rows.sort_by_cached_key(|row| {
        (!is_found(&text(row, "name")), !is_own(row), text(row, "source") == "default", category(row))
    });
    let actions = |row: &Value| {
        let given = Query::of("resource", resource).with("name", name).with("key", text(row, "name"));
        let value = text(row, "value");
        // Secrets and values with line feeds cannot be edited: a form would reveal a secret, and would drop line feeds.
        let is_editable =
            text(row, "read_only") != "true" && text(row, "sensitive") != "true" && !value.contains('\n');
        let unset = visit.change("Reset", "unset", &given).filter(|_| is_own(row));
        unset
            .into_iter()
            .chain(visit.change("Change", "set", &given.with("value", value)).filter(|_| is_editable))
            .collect()
    };
    let table = Table::new("settings", Named::Nothing, "No setting matches.");
    page.table(visit, &table.of(COLUMNS, &rows).with(&actions));
    Ok(())
}
