//! `milena config diff`.

use std::collections::{BTreeMap, BTreeSet};

use clap::Args;
use client::admin::{ConfigEntry, ConfigResource};
use operations::arguments::resource::ResourceArgument;
use operations::arguments::{AskArguments, value};
use operations::caller::Caller;
use operations::completion;
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};

use super::resource::entries;

const COLUMNS: &[Column] = &[column("KEY", "name"), column("LEFT", "left"), column("RIGHT", "right")];

/// Keys that identify a broker or its place. They always differ, so they are left out: brokers with the same settings have no
/// differences.
const OF_EACH_BROKER: &[&str] = &[
    "advertised.listeners",
    "broker.id",
    "broker.rack",
    "listeners",
    "log.dir",
    "log.dirs",
    "metadata.log.dir",
    "node.id",
];

#[derive(Args, Clone, Debug)]
pub struct DiffArguments {
    /// The type of the resource.
    pub kind: ResourceArgument,

    /// The name of the first one; for brokers the id, or all for the defaults of all brokers.
    #[arg(add = completion::resources())]
    pub left: String,

    /// The name of the second one.
    #[arg(add = completion::resources())]
    pub right: String,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn diff(arguments: &DiffArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let resources = [arguments.kind.named(&arguments.left)?, arguments.kind.named(&arguments.right)?];
    let [left, right] = caller.ask(&arguments.ask, async |admin| {
        let [left, right] = &resources;
        Ok([values(entries(admin, left).await?, right), values(entries(admin, right).await?, left)])
    })?;
    let keys: BTreeSet<&String> = left.keys().chain(right.keys()).collect();
    let items = keys.into_iter().filter(|key| left.get(*key) != right.get(*key)).map(|key| {
        let value = |side: &Values| value::of_key(key, side.get(key).cloned().flatten());
        Value::object([("name", key.as_str().into()), ("left", value(&left)), ("right", value(&right))])
    });
    caller.show(&arguments.ask, Report::many(items.collect(), View::Table(COLUMNS)))
}

type Values = BTreeMap<String, Option<String>>;

/// The values that can be compared with those of `other`.
fn values(entries: Vec<ConfigEntry>, other: &ConfigResource) -> Values {
    // The defaults of all brokers contain only dynamic settings. The static settings of a single broker have no counterpart
    // there.
    let has_counterpart = |entry: &ConfigEntry| !other.name.is_empty() || entry.source.is_dynamic();
    let compared = entries
        .into_iter()
        .filter(|entry| has_counterpart(entry) && !OF_EACH_BROKER.contains(&entry.name.as_str()));
    compared.map(|entry| (entry.name, entry.value)).collect()
}

#[cfg(test)]
mod tests {
    use client::admin::{ConfigSource, ResourceType};

    use super::*;

    #[test]
    fn keys_that_identify_a_broker_are_no_difference() {
        let entry = |name: &str, source| ConfigEntry {
            name: name.to_owned(),
            value: Some("1".to_owned()),
            source,
            is_read_only: false,
            is_sensitive: false,
            synonyms: Vec::new(),
            documentation: None,
        };
        let entries = vec![
            entry("node.id", ConfigSource::StaticBroker),
            entry("num.partitions", ConfigSource::StaticBroker),
            entry("log.retention.ms", ConfigSource::DynamicBroker),
        ];
        let check = |other: &str, expected: &[&str]| {
            let compared = values(entries.clone(), &ConfigResource::new(ResourceType::Broker, other));
            assert_eq!(compared.keys().collect::<Vec<_>>(), expected, "beside {other:?}");
        };
        check("2", &["log.retention.ms", "num.partitions"]);
        check("", &["log.retention.ms"]);
    }
}
