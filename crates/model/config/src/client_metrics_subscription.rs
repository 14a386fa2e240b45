//! What a subscription to clients' metrics (KIP-714) asks for, with the defaults of the keys that it does not set.

use std::collections::BTreeMap;

use crate::client_metrics_keys::{ClientMetricsKey, INTERVAL, MATCH, METRICS};
use crate::node_key::Value;

/// A subscription to the metrics of clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientMetricsSubscription {
    /// Prefixes of the names of metrics; `*` means all.
    pub metrics: Vec<String>,
    /// The time between two reports of a client.
    pub interval_ms: i32,
    /// Patterns of Java, by the property of clients that each of them has to match. Empty: all clients match.
    pub matches: BTreeMap<String, String>,
}

impl ClientMetricsSubscription {
    /// The subscription with these settings. Values that their keys do not take are passed over: the controller has refused them, so
    /// they come from other programs.
    pub fn new(settings: &BTreeMap<String, String>) -> Self {
        let value = |name: &str| {
            let key = &ClientMetricsKey::find(name)?.key;
            let own = settings.get(name).and_then(|text| key.parse(text).ok());
            own.or_else(|| key.parse(key.default?).ok())
        };
        let list = |name: &str| match value(name) {
            Some(Value::List(entries)) => entries,
            _ => Vec::new(),
        };
        let interval_ms = match value(INTERVAL) {
            Some(Value::Number(ms)) => i32::try_from(ms).unwrap_or(i32::MAX),
            _ => i32::MAX,
        };
        let pair = |entry: String| {
            let (name, pattern) = entry.trim_end_matches('=').split_once('=')?;
            Some((name.trim().to_owned(), pattern.trim().to_owned()))
        };
        Self {
            metrics: list(METRICS),
            interval_ms,
            matches: list(MATCH).into_iter().filter_map(pair).collect(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_subscription_has_the_defaults_of_what_it_does_not_set() {
        let settings = |pairs: &[(&str, &str)]| {
            pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
        };
        let read = ClientMetricsSubscription::new(&settings(&[("metrics", "a.,b")]));
        assert_eq!((read.metrics, read.interval_ms), (vec!["a.".to_owned(), "b".to_owned()], 300_000));
        assert!(read.matches.is_empty());
        let matching = "client_id = a.* , client_software_version=4";
        let read = ClientMetricsSubscription::new(&settings(&[("interval.ms", "100"), ("match", matching)]));
        assert_eq!((read.metrics, read.interval_ms), (Vec::new(), 100));
        let matches = [("client_id", "a.*"), ("client_software_version", "4")];
        assert_eq!(read.matches, settings(&matches));
    }
}
