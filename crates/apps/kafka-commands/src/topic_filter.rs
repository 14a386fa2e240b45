//! Topics by a regular expression, as `--topic` takes it.

use client::admin::{Admin, TopicListing};
use fancy_regex::Regex;
use java_pattern::{Compiled, Options};

use crate::connect;
use crate::exception::{Outcome, failed};

/// A pattern for whole names. As in Java, it may look ahead and behind.
pub(crate) struct TopicFilter(Regex);

impl TopicFilter {
    /// Commas separate alternatives; spaces, and quotes around the pattern, are ignored.
    pub(crate) fn new(text: &str) -> Outcome<Self> {
        let pattern = text.trim().replace(',', "|").replace(' ', "");
        Self::verbatim(pattern.trim_matches(['"', '\'']))
    }

    /// Every character is part of the pattern.
    pub(crate) fn verbatim(pattern: &str) -> Outcome<Self> {
        match Compiled::new(pattern, Options::BACKTRACKING, Regex::new) {
            Ok(compiled) => Ok(Self(compiled.whole)),
            Err(_) => Err(failed(format!("{pattern} is an invalid regex."))),
        }
    }

    /// A name for which the pattern needs more than a million steps is not allowed.
    pub(crate) fn allows(&self, topic: &str) -> bool {
        let told =
            |error: &_| tracing::warn!(topic, %error, "the topic is left out: the pattern takes too long");
        self.0.is_match(topic).inspect_err(told).unwrap_or(false)
    }
}

/// Whether the topics of the cluster itself count.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Internal {
    Included,
    Excluded,
}

impl Internal {
    pub(crate) fn excluded_if(is_excluded: bool) -> Self {
        if is_excluded { Self::Excluded } else { Self::Included }
    }
}

/// The topics of a cluster, sorted by name.
pub(crate) async fn listed(admin: &Admin, internal: Internal) -> Outcome<Vec<TopicListing>> {
    connect::reach(admin, "listTopics").await?;
    let mut topics = admin.list_topics().await?;
    topics.retain(|topic| internal == Internal::Included || !topic.is_internal);
    Ok(topics)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::java_verdicts;

    #[test]
    fn patterns_may_look_around_and_end_for_every_name() {
        let allowed = |pattern, name: &str| TopicFilter::new(pattern).unwrap().allows(name);
        assert!(allowed("(?!__).*(?<!-dlq)", "orders"));
        assert!(!allowed("(?!__).*(?<!-dlq)", "orders-dlq"));
        assert!(!allowed("(?!__).*", "__consumer_offsets"));
        assert!(!allowed(r"((?=a)a+)+\1b", &"a".repeat(249)));
    }

    #[test]
    fn patterns_match_as_in_java() {
        java_verdicts::check_whole(Options::BACKTRACKING, |pattern, text| {
            Some(TopicFilter::verbatim(pattern).ok()?.allows(text))
        });
    }
}
