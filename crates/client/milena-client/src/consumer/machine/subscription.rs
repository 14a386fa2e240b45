//! The subscription of a consumer.

use std::collections::BTreeSet;
use std::sync::Arc;

use types::{TopicName, TopicPartition};

use super::ConsumerMachine;
use crate::error::ClientError;

/// Tells by its name whether a topic is subscribed to.
#[derive(Clone)]
pub(super) struct Pattern(Arc<dyn Fn(&str) -> bool + Send + Sync>);

impl std::fmt::Debug for Pattern {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Pattern")
    }
}

/// What a consumer reads.
#[derive(Clone, Debug)]
pub(super) enum Subscription {
    Nothing,
    /// Topics. The group assigns their partitions.
    Topics(BTreeSet<TopicName>),
    /// Topics whose whole name matches the pattern. `topics` are the matching ones that are known so far.
    Pattern {
        pattern: Pattern,
        topics: BTreeSet<TopicName>,
    },
    /// Topics that match a pattern in the syntax of RE2. The group coordinator evaluates it (KIP-848).
    PatternForBrokers(String),
    /// Partitions that the application has assigned manually.
    Partitions,
}

impl Subscription {
    /// The topics of the subscription that are known to the client.
    pub(super) fn topics(&self) -> impl Iterator<Item = &TopicName> {
        let topics = match self {
            Self::Topics(topics) | Self::Pattern { topics, .. } => Some(topics),
            Self::Nothing | Self::PatternForBrokers(_) | Self::Partitions => None,
        };
        topics.into_iter().flatten()
    }

    /// Whether a group assigns the partitions.
    pub(super) const fn is_of_group(&self) -> bool {
        matches!(self, Self::Topics(_) | Self::Pattern { .. } | Self::PatternForBrokers(_))
    }

    pub(super) fn pattern_for_brokers(&self) -> Option<&str> {
        match self {
            Self::PatternForBrokers(pattern) => Some(pattern),
            _ => None,
        }
    }

    /// Whether the client must request all topics, to match them with the pattern.
    pub(super) const fn has_pattern(&self) -> bool {
        matches!(self, Self::Pattern { .. })
    }

    /// Sets the matching topics from a list of all topics.
    pub(super) fn match_pattern(&mut self, all: &[TopicName]) {
        if let Self::Pattern { pattern, topics } = self {
            *topics = all.iter().filter(|name| pattern.0(name)).cloned().collect();
        }
    }
}

impl ConsumerMachine {
    pub(crate) fn subscribe(&mut self, topics: BTreeSet<TopicName>) -> Result<(), ClientError> {
        self.may_subscribe()?;
        self.subscription = Subscription::Topics(topics);
        Ok(())
    }

    pub(crate) fn subscribe_pattern(
        &mut self,
        matches: impl Fn(&str) -> bool + Send + Sync + 'static,
    ) -> Result<(), ClientError> {
        self.may_subscribe()?;
        self.subscription =
            Subscription::Pattern { pattern: Pattern(Arc::new(matches)), topics: BTreeSet::new() };
        // Causes a request for the names of all topics.
        self.metadata.forget_answer();
        Ok(())
    }

    pub(crate) fn subscribe_pattern_for_brokers(&mut self, pattern: String) -> Result<(), ClientError> {
        self.may_subscribe()?;
        self.subscription = Subscription::PatternForBrokers(pattern);
        Ok(())
    }

    fn may_subscribe(&self) -> Result<(), ClientError> {
        match self.subscription {
            _ if self.config.group_id.is_none() => Err(ClientError::NoGroup),
            Subscription::Partitions => Err(ClientError::OtherSubscription),
            _ => Ok(()),
        }
    }

    pub(crate) fn assign(&mut self, partitions: &[TopicPartition]) -> Result<(), ClientError> {
        if self.subscription.is_of_group() {
            return Err(ClientError::OtherSubscription);
        }
        self.subscription = Subscription::Partitions;
        self.positions.assign(partitions);
        Ok(())
    }

    pub(crate) fn subscribed_topics(&self) -> BTreeSet<TopicName> {
        self.subscription.topics().cloned().collect()
    }
}
