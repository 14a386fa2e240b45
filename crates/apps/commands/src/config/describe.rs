//! `milena config describe`.

use clap::Args;
use client::admin::ConfigEntry;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};
use types::ColdSort;

use super::resource::{ResourceArgument, entries, unknown_key};
use super::value;
use crate::arguments::AskArguments;
use crate::caller::Caller;
use crate::completion;

const COLUMNS: &[Column] = &[
    column("KEY", "name"),
    column("VALUE", "value"),
    column("FROM", "source"),
    wide("READ-ONLY", "read_only"),
    wide("OTHERWISE", "synonyms"),
];

#[derive(Args, Clone, Debug)]
pub struct DescribeArguments {
    /// The type of the resource.
    pub kind: ResourceArgument,

    /// Its name; for brokers the id, or all for the defaults of all brokers.
    #[arg(add = completion::resources())]
    pub name: String,

    /// Show only these keys [default: those that differ from their defaults].
    #[arg(add = completion::resource_keys())]
    pub keys: Vec<String>,

    /// Show every key.
    #[arg(short, long, conflicts_with = "keys")]
    pub all: bool,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn describe(arguments: &DescribeArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let resource = arguments.kind.named(&arguments.name)?;
    let mut found = caller.ask(&arguments.ask, async |admin| entries(admin, &resource).await)?;
    if arguments.keys.is_empty() {
        found.retain(|entry| arguments.all || entry.source != client::admin::ConfigSource::Default);
    } else {
        if let Some(key) = arguments.keys.iter().find(|key| !found.iter().any(|entry| entry.name == **key)) {
            return Err(unknown_key(&resource, key, found.iter().map(|entry| entry.name.as_str())));
        }
        found.retain(|entry| arguments.keys.contains(&entry.name));
    }
    found.cold_sort_by(|left, right| left.name.cmp(&right.name));
    let items = found.into_iter().map(item).collect();
    caller.show(&arguments.ask, Report::many(items, View::Table(COLUMNS)))
}

fn item(entry: ConfigEntry) -> Value {
    let synonyms = entry.synonyms.iter().map(|synonym| {
        let value = synonym.value.as_deref().unwrap_or_default();
        format!("{}={value} ({})", synonym.name, synonym.source.name())
    });
    let synonyms = Value::list(synonyms);
    let value = value::of_key(&entry.name, entry.value);
    Value::object([
        ("name", entry.name.into()),
        ("value", value),
        ("source", entry.source.name().into()),
        ("read_only", entry.is_read_only.into()),
        ("sensitive", entry.is_sensitive.into()),
        ("synonyms", synonyms),
        ("documentation", entry.documentation.into()),
    ])
}
