//! Every key of a subscription to clients' metrics (KIP-714) of Apache Kafka 4.4.0, and what subscriptions may say.

use std::collections::BTreeMap;

use java_pattern::is_valid_in_java;
use types::spelling::{nearest, or_nearest};

use crate::described_config::DescribedConfig;
use crate::node_error::ConfigError;
use crate::node_key::KeyType::{Int, List};
use crate::node_key::Valid::{Between, Distinct};
use crate::node_key::{NodeKey, Value, implemented};
use crate::topic_key::shown;
use crate::topic_layers::{ConfigSource, ConfigSynonym};

/// A setting of a subscription to clients' metrics.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ClientMetricsKey {
    /// Name, type, default and valid values.
    pub key: NodeKey,
    /// What it means, in a sentence.
    pub doc: &'static str,
}

pub(crate) const INTERVAL: &str = "interval.ms";
pub(crate) const MATCH: &str = "match";
pub(crate) const METRICS: &str = "metrics";

#[rustfmt::skip]
const KEYS: &[ClientMetricsKey] = &[
    ClientMetricsKey {
        key: implemented(INTERVAL, Int, Some("300000"), Between(100, 3_600_000)),
        doc: "The time between two reports of metrics by the matching clients.",
    },
    ClientMetricsKey {
        key: implemented(MATCH, List, Some(""), Distinct),
        doc: "The clients that send metrics, as name=pattern for their properties. An empty value means all clients.",
    },
    ClientMetricsKey {
        key: implemented(METRICS, List, Some(""), Distinct),
        doc: "The metrics that are sent, as prefixes of their names; * means all metrics.",
    },
];

/// What a client tells of itself, or is known by.
const TRAITS: &[&str] = &[
    "client_id",
    "client_instance_id",
    "client_software_name",
    "client_software_version",
    "client_source_address",
    "client_source_port",
];

/// Why a subscription cannot have these settings.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ClientMetricsError {
    /// No key of subscriptions has this name.
    #[error("there is no client metrics key {name}{}", or_nearest(*nearest))]
    UnknownKey {
        /// As given.
        name: String,
        /// What it may have meant.
        nearest: Option<&'static str>,
    },
    /// A number out of its bounds.
    #[error("{0}")]
    Bounds(ConfigError),
    /// A value that its key does not take.
    #[error("{0}")]
    Value(ConfigError),
}

impl ClientMetricsKey {
    /// Every key, by name.
    pub fn all() -> &'static [ClientMetricsKey] {
        KEYS
    }

    /// The key of this name.
    pub fn find(name: &str) -> Option<&'static ClientMetricsKey> {
        KEYS.iter().find(|key| key.key.name == name)
    }

    /// Checks all that a subscription would set.
    ///
    /// # Errors
    /// In this order: an unknown key, a value that is not of its key's type, an interval out of bounds, something else than
    /// `name=pattern` to match.
    pub fn validate(settings: &BTreeMap<String, String>) -> Result<(), ClientMetricsError> {
        if let Some(name) = settings.keys().find(|name| Self::find(name).is_none()) {
            let nearest = nearest(name, KEYS.iter().map(|key| key.key.name));
            return Err(ClientMetricsError::UnknownKey { name: name.clone(), nearest });
        }
        let (mut out_of_bounds, mut matches) = (None, Vec::new());
        for key in KEYS {
            let Some(text) = settings.get(key.key.name) else { continue };
            match key.key.parse(text) {
                Err(error) if text.trim().parse::<i32>().is_ok() => out_of_bounds = Some(error),
                Err(error) => return Err(ClientMetricsError::Value(error)),
                Ok(Value::List(entries)) if key.key.name == MATCH => matches = entries,
                Ok(_) => {}
            }
        }
        if let Some(error) = out_of_bounds {
            return Err(ClientMetricsError::Bounds(error));
        }
        match matches.into_iter().find(|entry| !is_match(entry)) {
            None => Ok(()),
            Some(value) => Err(ClientMetricsError::Value(ConfigError::Invalid {
                key: MATCH.to_owned(),
                value,
                expected: format!(
                    "name=pattern, with a Java regular expression and one of the names {}",
                    TRAITS.join(", ")
                ),
            })),
        }
    }

    /// Every effective setting of a subscription, by name. Values that their keys do not take are passed over.
    pub fn entries(settings: &BTreeMap<String, String>) -> Vec<DescribedConfig> {
        KEYS.iter().map(|key| key.entry(settings)).collect()
    }

    fn entry(&self, settings: &BTreeMap<String, String>) -> DescribedConfig {
        let name = self.key.name;
        let own = settings.get(name).and_then(|text| self.key.parse(text).ok()).map(|value| shown(&value));
        let synonym = own.clone().map(|value| ConfigSynonym {
            name: name.to_owned(),
            value: Some(value),
            source: ConfigSource::ClientMetrics,
        });
        DescribedConfig {
            name: name.to_owned(),
            value: own.or(self.key.default.map(str::to_owned)),
            source: synonym.as_ref().map_or(ConfigSource::Default, |own| own.source),
            // The default is no synonym of its own, unlike those of other resources.
            synonyms: synonym.into_iter().collect(),
            key_type: Some(self.key.key_type),
            is_sensitive: false,
            is_read_only: false,
            doc: Some(self.doc),
        }
    }
}

/// Whether an entry is `name=pattern`. Any number of `=` may stand at its end.
fn is_match(entry: &str) -> bool {
    let Some((name, pattern)) = entry.trim_end_matches('=').split_once('=') else { return false };
    TRAITS.contains(&name.trim()) && !pattern.contains('=') && is_valid_in_java(pattern.trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What Apache Kafka says of settings (`conformance/golden/config/ClientMetricsValues.java`).
    const VERDICTS: &str = include_str!("../testdata/client-metrics-values.tsv");

    /// What is refused though Kafka may take it (docs/differences.md).
    const RARE: &[&str] = &["(?x", "(?<!", r"\p{I", r"\p{j", "&&]", "&&&"];

    #[test]
    fn subscriptions_are_taken_and_refused_as_kafka_does() {
        for line in VERDICTS.lines() {
            let (expected, setting) = line.split_once('\t').expect("a verdict and a setting");
            let (name, value) = setting.split_once('=').expect("a name and a value");
            let settings = BTreeMap::from([(name.to_owned(), value.to_owned())]);
            let found = match ClientMetricsKey::validate(&settings) {
                Ok(()) => "NONE",
                Err(ClientMetricsError::Value(_)) => "INVALID_CONFIG",
                Err(_) => "INVALID_REQUEST",
            };
            let is_rare = found == "INVALID_CONFIG" && RARE.iter().any(|part| setting.contains(part));
            assert!(found == expected || is_rare, "{setting}: {found}, of Kafka {expected}");
        }
    }

    #[test]
    fn a_pattern_costs_no_more_stack_than_its_limit() {
        for part in ["(", "[", "(?:a|[", "(?<!"] {
            assert!(!is_valid_in_java(&part.repeat(16_000)), "{part}");
        }
        assert!(is_valid_in_java(&format!("{}a{}", "(".repeat(250), ")".repeat(250))));
    }

    #[test]
    fn an_entry_tells_where_its_value_comes_from() {
        let settings = BTreeMap::from([(MATCH.to_owned(), " client_id=a , client_id=b ".to_owned())]);
        let told: Vec<_> = ClientMetricsKey::entries(&settings)
            .into_iter()
            .map(|entry| (entry.name, entry.value.unwrap_or_default(), entry.source, entry.synonyms.len()))
            .collect();
        let expected =
            |name: &str, value: &str, source, synonyms| (name.to_owned(), value.to_owned(), source, synonyms);
        assert_eq!(
            told,
            [
                expected(INTERVAL, "300000", ConfigSource::Default, 0),
                expected(MATCH, "client_id=a,client_id=b", ConfigSource::ClientMetrics, 1),
                expected("metrics", "", ConfigSource::Default, 0),
            ]
        );
    }
}
