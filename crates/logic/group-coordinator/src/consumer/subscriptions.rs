//! The subscriptions of a group's members: topics by name, and by pattern.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use types::TopicName;

use super::member::MemberMetadata;

/// The topics that match a pattern.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ResolvedRegex {
    pub(crate) topics: BTreeSet<TopicName>,
    /// The version of the view of the cluster that was used.
    pub(crate) version: i64,
    /// When it was resolved, wall clock.
    pub(crate) at_ms: i64,
}

/// The number of subscriptions to a topic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct SubscriberCount {
    /// Members that subscribe to it by name.
    names: usize,
    /// Patterns that match it.
    patterns: usize,
}

/// All subscriptions of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Subscriptions {
    topics: BTreeMap<TopicName, SubscriberCount>,
    /// How many members have each pattern.
    regexes: BTreeMap<Arc<str>, usize>,
    /// The resolved patterns.
    resolved: BTreeMap<Arc<str>, ResolvedRegex>,
}

impl Subscriptions {
    /// Replaces the subscription of a member; `None` if it joins or leaves.
    pub(crate) fn change(&mut self, before: Option<&MemberMetadata>, after: Option<&MemberMetadata>) {
        if let (Some(before), Some(after)) = (before, after)
            && before.subscription == after.subscription
        {
            return;
        }
        for topic in before.into_iter().flat_map(|metadata| &metadata.subscription.names) {
            self.less(topic, |readers| &mut readers.names);
        }
        for topic in after.into_iter().flat_map(|metadata| &metadata.subscription.names) {
            self.topics.entry(topic.clone()).or_default().names += 1;
        }
        if let Some(regex) = before.and_then(MemberMetadata::regex)
            && let Some(count) = self.regexes.get_mut(regex)
        {
            *count -= 1;
            if *count == 0 {
                self.regexes.remove(regex);
            }
        }
        if let Some(regex) = after.and_then(MemberMetadata::regex) {
            *self.regexes.entry(regex.clone()).or_default() += 1;
        }
    }

    /// Sets the topics of a pattern; `None`: it is unresolved.
    pub(crate) fn resolve(&mut self, regex: &Arc<str>, resolved: Option<ResolvedRegex>) {
        if let Some(before) = self.resolved.remove(regex) {
            for topic in &before.topics {
                self.less(topic, |readers| &mut readers.patterns);
            }
        }
        if let Some(resolved) = resolved {
            for topic in &resolved.topics {
                self.topics.entry(topic.clone()).or_default().patterns += 1;
            }
            self.resolved.insert(regex.clone(), resolved);
        }
    }

    /// Removes one subscription to the topic; a topic without subscriptions is removed.
    fn less(&mut self, topic: &TopicName, which: impl FnOnce(&mut SubscriberCount) -> &mut usize) {
        if let Some(readers) = self.topics.get_mut(topic) {
            let count = which(readers);
            *count = count.saturating_sub(1);
            if *readers == SubscriberCount::default() {
                self.topics.remove(topic);
            }
        }
    }

    pub(crate) fn has_topic(&self, topic: &str) -> bool {
        self.topics.contains_key(topic)
    }

    /// In order.
    pub(crate) fn topics(&self) -> impl Iterator<Item = &TopicName> {
        self.topics.keys()
    }

    /// How many members have the pattern.
    pub(crate) fn members_with(&self, regex: &str) -> usize {
        self.regexes.get(regex).copied().unwrap_or(0)
    }

    /// The patterns that members have.
    pub(crate) fn regexes(&self) -> impl ExactSizeIterator<Item = &Arc<str>> {
        self.regexes.keys()
    }

    /// The result for a pattern, if it is resolved.
    pub(crate) fn resolved(&self, regex: &str) -> Option<&ResolvedRegex> {
        self.resolved.get(regex)
    }

    /// All resolved patterns.
    pub(crate) fn all_resolved(&self) -> &BTreeMap<Arc<str>, ResolvedRegex> {
        &self.resolved
    }

    /// Whether a member with this metadata subscribes to the topic. The names are sorted.
    pub(crate) fn is_read_by(&self, metadata: &MemberMetadata, topic: &str) -> bool {
        let is_named = metadata.subscription.names.binary_search_by(|name| (**name).cmp(topic)).is_ok();
        let is_meant = || {
            let resolved = metadata.regex().and_then(|regex| self.resolved(regex));
            resolved.is_some_and(|resolved| resolved.topics.contains(topic))
        };
        is_named || is_meant()
    }
}
