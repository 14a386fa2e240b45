//! Topics by a regular expression, as `--topic` takes it.

use client::admin::{Admin, TopicListing};
use regex::Regex;

use crate::connect;
use crate::exception::{Outcome, failed, not_served};

/// A pattern for whole names. Commas separate alternatives; spaces, and quotes around it, are ignored.
pub(crate) struct TopicFilter(Regex);

impl TopicFilter {
    pub(crate) fn new(text: &str) -> Outcome<Self> {
        let pattern = text.trim().replace(',', "|").replace(' ', "");
        let pattern = pattern.trim_matches(['"', '\'']);
        // Within the brackets, `a)(b` would be valid.
        match Regex::new(pattern).and_then(|_| Regex::new(&format!("^(?:{pattern})$"))) {
            Ok(regex) => Ok(Self(regex)),
            Err(_) if ["(?=", "(?!", "(?<=", "(?<!"].iter().any(|look| pattern.contains(look)) => {
                Err(not_served(format!("Look-ahead or look-behind, as in {pattern},")))
            }
            Err(_) => Err(failed(format!("{pattern} is an invalid regex."))),
        }
    }

    pub(crate) fn allows(&self, topic: &str) -> bool {
        self.0.is_match(topic)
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
