//! A subscription to the metrics of clients, as `kafka-client-metrics` makes it.

use config::ClientMetricsSubscription;
use java_pattern::LinearPattern;
use types::Uuid;

use crate::ClientTraits;
use crate::java_order::sort_as_copied_set;

/// What clients report that match its patterns.
#[derive(Clone, Debug)]
pub struct Subscription {
    /// Prefixes of names, in the order of Java's sets.
    pub(crate) metrics: Vec<String>,
    pub(crate) interval_ms: i32,
    /// By the name of a property. `None` for a pattern that cannot be used: no client matches it.
    patterns: Vec<(String, Option<LinearPattern>)>,
}

/// A pattern that Java has and this program does not: it needs a lookahead, a look-behind or a back reference.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{property}={pattern} cannot be used: {reason}")]
pub struct UnusablePattern {
    property: String,
    pattern: String,
    reason: String,
}

impl Subscription {
    /// The subscription with these settings, and its patterns that cannot be used.
    pub fn new(settings: ClientMetricsSubscription) -> (Self, Vec<UnusablePattern>) {
        let mut unusable = Vec::new();
        let patterns = settings.matches.into_iter().map(|(property, pattern)| {
            let compiled = LinearPattern::new(&pattern).map_err(|error| {
                let reason = error.to_string();
                unusable.push(UnusablePattern { property: property.clone(), pattern, reason });
            });
            (property, compiled.ok())
        });
        let patterns = patterns.collect();
        let mut metrics = settings.metrics;
        sort_as_copied_set(&mut metrics);
        (Self { metrics, interval_ms: settings.interval_ms, patterns }, unusable)
    }

    /// Whether the client matches all patterns.
    pub(crate) fn applies_to(&self, id: Uuid, client: &ClientTraits) -> bool {
        self.patterns.iter().all(|(property, pattern)| {
            let value = client.by_name(property, id);
            value.zip(pattern.as_ref()).is_some_and(|(value, pattern)| pattern.matches(&value))
        })
    }
}

#[cfg(test)]
#[path = "../../../model/java-pattern/tests/java_verdicts.rs"]
mod java_verdicts;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_that_cannot_be_used_matches_nobody_and_is_reported() {
        let settings = [("match".to_owned(), "client_id=(?!a).*".to_owned())].into();
        let (subscription, unusable) = Subscription::new(ClientMetricsSubscription::new(&settings));
        let client = ClientTraits { client_id: Some("b".to_owned()), ..Default::default() };
        assert!(!subscription.applies_to(Uuid::ZERO, &client));
        assert!(unusable[0].to_string().starts_with("client_id=(?!a).* cannot be used"), "{unusable:?}");
    }

    #[test]
    fn patterns_match_as_in_java() {
        java_verdicts::check_whole(java_pattern::Options::LINEAR, |pattern, text| {
            let mut settings = ClientMetricsSubscription::new(&Default::default());
            settings.matches = [("client_id".to_owned(), pattern.to_owned())].into();
            let (subscription, unusable) = Subscription::new(settings);
            let client = ClientTraits { client_id: Some(text.to_owned()), ..Default::default() };
            unusable.is_empty().then(|| subscription.applies_to(Uuid::ZERO, &client))
        });
    }
}
