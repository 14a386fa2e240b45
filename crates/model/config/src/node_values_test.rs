//! Which settings a node takes, against Apache Kafka 4.4.0: each key with many values, at a start
//! (`conformance/golden/config/NodeValues.java`) and while it runs (`DynamicValues.java`), and keys together that have rules
//! between them (`NodeRules.java`).

use std::collections::BTreeMap;

use crate::{BrokerLayers, ConfigError, DynamicKey, KeyType, NodeConfig, NodeKey, Support};

const VALUES: &str = include_str!("../testdata/node-values.tsv");
const RULES: &str = include_str!("../testdata/node-rules.tsv");
const DYNAMIC: &str = include_str!("../testdata/dynamic-values.tsv");

/// Keys that are judged together with the listeners, by rules of our own: see docs/differences.md.
const OF_LISTENERS: &[&str] = &[
    "controller.listener.names",
    "controller.quorum.bootstrap.servers",
    "inter.broker.listener.name",
    "listeners",
];

/// Whether docs/differences.md has it that this value is refused here.
fn is_meant(name: &str, value: &str) -> bool {
    let is_fraction = NodeKey::of_broker(name).is_some_and(|key| key.key_type == KeyType::Double);
    match name {
        _ if is_fraction => matches!(value, "NaN" | "0x1p-1"),
        // Kafka takes it, and fails when it is to work by it.
        "log.flush.interval.ms" => value.starts_with('-'),
        "max.connections.per.ip.overrides" => value == ":1",
        _ => false,
    }
}

/// Each key of a table with each of its values, and whether Kafka takes it.
fn verdicts(table: &str) -> impl Iterator<Item = (&str, String, bool)> {
    let mut lines = table.lines();
    let values = lines.next().expect("the values come first").split('\t').skip(1);
    let values: Vec<_> =
        values.map(|value| value.replace("\\t", "\t").replace("\\u00a0", "\u{a0}")).collect();
    lines.flat_map(move |line| {
        let (name, verdicts) = line.split_once('\t').expect("a key and its verdicts");
        assert_eq!(verdicts.len(), values.len(), "{name}");
        let verdicts = values.clone().into_iter().zip(verdicts.chars());
        verdicts.map(move |(value, verdict)| (name, value, verdict == '1'))
    })
}

/// The embedded defaults with these settings over them, as a node would start with them.
fn start<'a>(settings: impl Iterator<Item = (&'a str, &'a str)>) -> Result<(), ConfigError> {
    let mut properties = NodeConfig::embedded_defaults();
    settings.for_each(|(key, value)| properties.set(key, value));
    NodeConfig::from_properties(properties, "this.machine").map(|_| ())
}

#[test]
fn each_key_takes_the_values_that_kafka_starts_with() {
    let mut breaches = Vec::new();
    for (name, value, is_taken) in verdicts(VALUES) {
        let key = NodeKey::find(name).expect("the table has it");
        let started = start([(name, value.as_str())].into_iter());
        let is_judged =
            !matches!(key.support, Support::Refused(_) | Support::Only(_)) && !OF_LISTENERS.contains(&name);
        if is_judged && started.is_ok() != is_taken && !is_meant(name, &value) {
            breaches.push(format!("{name}={value:?}: {is_taken} in Kafka, here {started:?}"));
        }
    }
    assert!(breaches.is_empty(), "{} differ:\n{}", breaches.len(), breaches.join("\n"));
}

#[test]
fn each_key_takes_the_values_that_kafka_takes_while_it_runs() {
    let (properties, none) = (NodeConfig::embedded_defaults(), BTreeMap::new());
    let before = BrokerLayers { properties: &properties, dynamic_default: &none, dynamic_broker: &none };
    let mut breaches = Vec::new();
    for (name, value, is_taken) in verdicts(DYNAMIC) {
        let key = DynamicKey::find(name).expect("it is dynamic here, too");
        let after = BTreeMap::from([(name.to_owned(), value.clone())]);
        let layers = BrokerLayers { dynamic_broker: &after, ..before };
        let altered = layers.validate(&BTreeMap::from([(name, value.as_str())]), &before.effective(), false);
        // With eligible leader replicas the controller refuses the first, and the broker checks the paths of the second.
        let is_judged = !key.is_refused() && !["min.insync.replicas", "cordoned.log.dirs"].contains(&name);
        if is_judged && altered.is_ok() != is_taken && !is_meant(name, &value) {
            breaches.push(format!("{name}={value:?}: {is_taken} in Kafka, here {altered:?}"));
        }
    }
    assert!(breaches.is_empty(), "{} differ:\n{}", breaches.len(), breaches.join("\n"));
}

#[test]
fn keys_that_are_set_together_keep_kafkas_rules() {
    let mut breaches = Vec::new();
    for line in RULES.lines() {
        let (verdict, settings) = line.split_once('\t').expect("a verdict and settings");
        let pairs = settings.split('\t').map(|setting| setting.split_once('=').expect("a key and its value"));
        let started = start(pairs.clone());
        if started.is_ok() != (verdict == "1") && !pairs.clone().any(|(name, value)| is_meant(name, value)) {
            breaches.push(format!("{settings}: {verdict} in Kafka, here {started:?}"));
        }
    }
    assert!(breaches.is_empty(), "{} differ:\n{}", breaches.len(), breaches.join("\n"));
}

#[test]
fn settings_from_guides_to_kafka_4_0_and_4_1_give_a_warning() {
    for key in [
        "unstable.api.versions.enable",
        "unstable.feature.versions.enable",
        "group.share.enable",
        "group.coordinator.new.enable",
    ] {
        let mut properties = crate::Properties::default();
        properties.set(key, "true");
        let (_, warnings) = crate::node_values::NodeValues::check(&properties).expect("accepted");
        assert!(matches!(&warnings[..], [only] if format!("{only:?}").contains(key)), "{warnings:?}");
    }
}
