//! The table of a topic's or a broker's settings. The common settings come first, then those that are set, then the others by category.

use config::{KeyFamily, KeyType, KnownKey, TopicKey, Valid};
use terminal::failure::Failure;
use terminal::output::{Column, Value, column};

use super::{list, setting_category, setting_value, text};
use crate::command::{Command, CommandResult};
use crate::html::{Named, Page, Table, form};
use crate::query::Query;
use crate::visit::Visit;

const COLUMNS: &[Column] = &[
    column("setting", "name"),
    column("value", "value"),
    column("source", "source"),
    column("category", "category"),
    column("default", "otherwise"),
];

/// The settings of topics and of brokers that are changed most often.
const COMMON: &[&str] = &[
    "retention.ms",
    "retention.bytes",
    "cleanup.policy",
    "log.retention.ms",
    "log.retention.hours",
    "log.retention.bytes",
    "num.partitions",
    "default.replication.factor",
    "auto.create.topics.enable",
    "min.insync.replicas",
    "max.message.bytes",
    "message.max.bytes",
    "compression.type",
    "segment.bytes",
    "segment.ms",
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
    page.html(form::find(visit, "Find settings by name or description", choice));
    if let Some(failure) = &result.failure {
        page.failure(failure);
        return Ok(());
    }
    let is_found = form::finder(visit);
    let own_source = if (resource, name) == ("broker", "all") { "all brokers" } else { resource };
    let is_own = |row: &Value| text(row, "source") == own_source;
    let explained = |row: &Value| {
        // Kafka lists the effective value as the first synonym. The second synonym is the value that would apply otherwise.
        let otherwise = list(row, "synonyms").get(1).filter(|_| is_own(row)).map(synonym);
        let value = setting_value::of(&text(row, "name"), row.at("value").unwrap_or(&Value::Null));
        let otherwise = otherwise.or_else(|| {
            let words =
                if is_own(row) { default_of_broker(visit, &text(row, "name"))? } else { value.cell() };
            Some(Value::Null.in_words(words))
        });
        super::with(
            row,
            [
                ("value", value),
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
        let name = text(row, "name");
        let rank = COMMON.iter().position(|common| *common == name).unwrap_or(COMMON.len());
        (!is_found(&name), rank, !is_own(row), text(row, "source") == "default", category(row))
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

/// Shortens a synonym for display: `log.retention.hours=168 (SOURCE)` is shown as `7 days`. JSON keeps the whole text.
fn synonym(synonym: &Value) -> Value {
    let plain = synonym.plain();
    let Some((key, value)) = plain.rsplit_once(" (").and_then(|(setting, _)| setting.split_once('=')) else {
        return synonym.clone();
    };
    synonym.clone().in_words(setting_value::in_words(key, value).unwrap_or_else(|| value.to_owned()))
}

/// The default of a topic setting, if the matching broker setting is given in minutes or hours. Brokers omit such broker settings from the
/// list of synonyms.
fn default_of_broker(visit: &Visit, key: &str) -> Option<String> {
    let synonyms = TopicKey::find(key).filter(|it| it.broker_synonyms.len() > 1)?.broker_synonyms;
    let figures = visit.sample().ok()?.figures.clone().ok()?;
    let (id, _) = figures.nodes.iter().find(|(_, (state, _))| *state == "in service")?;
    let settings = describe(visit, "broker", &id.to_string());
    synonyms.iter().map(|synonym| synonym.name).find_map(|key| {
        let row = settings.items().iter().find(|row| text(row, "name") == key)?;
        setting_value::in_words(key, &text(row, "value"))
    })
}
