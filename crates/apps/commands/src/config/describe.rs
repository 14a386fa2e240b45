//! `milena config describe`.

use clap::Args;
use client::admin::ConfigEntry;
use operations::arguments::resource::ResourceArgument;
use operations::arguments::{AskArguments, value};
use operations::caller::Caller;
use operations::completion;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};

use super::all_brokers;
use super::resource::{entries, unknown_key};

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

    /// Show only these properties [default: those that differ from their defaults].
    #[arg(add = completion::resource_keys())]
    pub keys: Vec<String>,

    /// Show every property.
    #[arg(short, long, conflicts_with = "keys")]
    pub all: bool,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn describe(arguments: &DescribeArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let resource = arguments.kind.named(&arguments.name)?;
    let mut varying = Vec::new();
    let mut found = caller.ask(&arguments.ask, async |admin| {
        let mut found = entries(admin, &resource).await?;
        if arguments.all && all_brokers::is_all(&resource) {
            for (entry, is_uniform) in all_brokers::unset_entries(admin, &found).await? {
                varying.extend((!is_uniform).then(|| entry.name.clone()));
                found.push(entry);
            }
        }
        Ok(found)
    })?;
    if arguments.keys.is_empty() {
        found.retain(|entry| arguments.all || entry.source != client::admin::ConfigSource::Default);
    } else {
        if let Some(key) = arguments.keys.iter().find(|key| !found.iter().any(|entry| entry.name == **key)) {
            return Err(unknown_key(&resource, key, found.iter().map(|entry| entry.name.as_str())));
        }
        found.retain(|entry| arguments.keys.contains(&entry.name));
    }
    found.sort_by(|left, right| left.name.cmp(&right.name));
    let items = found.into_iter().map(|entry| item(entry, &varying)).collect();
    caller.show(&arguments.ask, Report::many(items, View::Table(COLUMNS)))
}

/// `varying` lists the keys whose values differ between brokers.
fn item(mut entry: ConfigEntry, varying: &[String]) -> Value {
    let (mut value, mut source) = (value::of_key(&entry.name, entry.value), entry.source.name());
    if varying.contains(&entry.name) {
        (value, source) = (Value::Null.in_words("differs between brokers".to_owned()), "each broker");
        entry.synonyms.clear();
    }
    let synonyms = entry.synonyms.iter().map(|synonym| {
        let value = synonym.value.as_deref().unwrap_or_default();
        format!("{}={value} ({})", synonym.name, synonym.source.name())
    });
    let synonyms = Value::list(synonyms);
    Value::object([
        ("name", entry.name.into()),
        ("value", value),
        ("source", source.into()),
        ("read_only", entry.is_read_only.into()),
        ("sensitive", entry.is_sensitive.into()),
        ("synonyms", synonyms),
        ("documentation", entry.documentation.into()),
    ])
}
