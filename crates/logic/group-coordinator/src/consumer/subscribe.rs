//! The effects of a changed subscription on the group.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::draft::Draft;
use super::group::MetadataRefresh;
use super::member::{Member, MemberMetadata};
use super::subscriptions::Subscriptions;
use super::{ConsumerGroup, JOB_TIMEOUT_MS};
use crate::classic::EventContext;
use crate::records::{ConsumerRecord, GroupEpoch};
use crate::{GroupError, GroupEvent};

/// Patterns are not resolved again before this time has passed, in milliseconds. Not configurable in Kafka either.
const REGEX_REFRESH_INTERVAL_MS_MIN: i64 = 10_000;
/// The interval at which the topics of a group are checked without other events, in milliseconds: 24 days, as in Kafka.
const TOPICS_LOOK_INTERVAL_MS: i64 = i32::MAX as i64;

/// The difference between two subscriptions of a member.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct SubscriptionChange {
    /// It has changed.
    pub(super) has_changed: bool,
    /// The partitions must be assigned again. False for an unresolved pattern: this would have to be repeated
    /// afterwards.
    pub(super) raises_epoch: bool,
    /// Patterns to resolve.
    pub(super) resolve: Option<BTreeSet<Arc<str>>>,
}

impl ConsumerGroup {
    /// Adds the new metadata of `member` to `draft`; `is_regex_valid` is about its pattern.
    ///
    /// # Errors
    /// `InvalidRegularExpression` for a pattern that is new to the group and cannot be compiled.
    pub(super) fn change_subscription(
        &self,
        member: &Member,
        metadata: &MemberMetadata,
        is_regex_valid: bool,
        draft: &mut Draft,
        context: &EventContext<'_>,
    ) -> Result<SubscriptionChange, GroupError> {
        let before = &*member.metadata;
        if metadata != before {
            draft.push(ConsumerRecord::Member(member.id.clone(), Some(Arc::new(metadata.clone()))));
        }
        let has_new_names = metadata.subscription.names != before.subscription.names;
        let has_new_regex = metadata.subscription.pattern != before.subscription.pattern;
        let (mut is_unknown, mut is_resolved) = (false, false);
        if has_new_regex {
            if let Some(regex) = before.regex().filter(|regex| self.subscriptions.members_with(regex) == 1) {
                draft.push(ConsumerRecord::Regex(regex.clone(), None));
            }
            match metadata.regex() {
                Some(regex) if self.subscriptions.members_with(regex) == 0 => {
                    if !is_regex_valid {
                        return Err(GroupError::InvalidRegularExpression);
                    }
                    is_unknown = true;
                }
                Some(regex) => is_resolved = self.subscriptions.resolved(regex).is_some(),
                None => is_resolved = before.regex().is_some(),
            }
        }
        Ok(SubscriptionChange {
            has_changed: has_new_names || has_new_regex,
            raises_epoch: has_new_names || is_resolved,
            resolve: self.regexes_to_resolve(before, metadata, is_unknown, context),
        })
    }

    /// The patterns of the group, if it is time to resolve them.
    fn regexes_to_resolve(
        &self,
        before: &MemberMetadata,
        metadata: &MemberMetadata,
        has_unknown: bool,
        context: &EventContext<'_>,
    ) -> Option<BTreeSet<Arc<str>>> {
        if !has_unknown && self.subscriptions.regexes().len() == 0 {
            return None;
        }
        let is_in_progress =
            |job: &super::group::JobInProgress| context.now.uptime_ms < job.since_ms + JOB_TIMEOUT_MS;
        if self.resolving.as_ref().is_some_and(is_in_progress) {
            return None;
        }
        let now_ms = context.now.clock_ms;
        let resolved = self.subscriptions.all_resolved();
        let last = resolved.values().next();
        if last.is_some_and(|last| now_ms <= last.at_ms.saturating_add(REGEX_REFRESH_INTERVAL_MS_MIN)) {
            return None;
        }
        let mut after = self.subscriptions.clone();
        after.change(Some(before), Some(metadata));
        let regexes: BTreeSet<Arc<str>> = after.regexes().cloned().collect();
        let interval_ms = context.settings.consumer.regex_refresh_interval_ms;
        let is_old = last.is_none_or(|last| now_ms > last.at_ms.saturating_add(interval_ms));
        let is_due = has_unknown
            || regexes.len() != resolved.len()
            || last.map_or(0, |last| last.version) < context.topics.new_topics_version()
            || is_old;
        (is_due && !regexes.is_empty()).then_some(regexes)
    }

    /// The group's subscriptions with this metadata of `member`.
    fn subscriptions_with(&self, member: &Member, metadata: &MemberMetadata) -> Subscriptions {
        let mut after = self.subscriptions.clone();
        after.change(Some(&*member.metadata), Some(metadata));
        if let Some(regex) = member.metadata.regex()
            && metadata.regex() != Some(regex)
            && self.subscriptions.members_with(regex) == 1
        {
            after.resolve(regex, None);
        }
        after
    }

    /// Whether the topics of the group must be checked now.
    fn is_metadata_refresh_due(&self, context: &EventContext<'_>) -> bool {
        match self.metadata_refresh {
            MetadataRefresh::Due => true,
            MetadataRefresh::NotBefore(at_ms) => context.now.clock_ms >= at_ms,
        }
    }

    /// Raises the group epoch if `is_news`, or if the topics of the group have changed. True if they were checked: see
    /// [`Self::metadata_refreshed`].
    pub(super) fn maybe_raise_epoch(
        &self,
        member: &Member,
        metadata: &MemberMetadata,
        is_news: bool,
        draft: &mut Draft,
        context: &mut EventContext<'_>,
    ) -> bool {
        if !is_news && !self.is_metadata_refresh_due(context) {
            return false;
        }
        let metadata_hash = context.topics.hash(self.subscriptions_with(member, metadata).topics());
        if is_news || metadata_hash != self.metadata_hash {
            self.raise_epoch(metadata_hash, draft);
            context.note(GroupEvent::ConsumerRebalance);
        }
        if self.has_topics_record {
            draft.push(ConsumerRecord::Topics { are_there: false });
        }
        true
    }

    /// Starts the next epoch.
    pub(super) fn raise_epoch(&self, metadata_hash: i64, draft: &mut Draft) {
        let epoch = self.epoch.wrapping_add(1);
        draft.push(ConsumerRecord::Group(Some(GroupEpoch { epoch, metadata_hash })));
    }

    /// The topics were checked, and the result is written.
    pub(super) fn metadata_refreshed(&mut self, context: &EventContext<'_>) {
        let at_ms = context.now.clock_ms.saturating_add(TOPICS_LOOK_INTERVAL_MS);
        self.metadata_refresh = MetadataRefresh::NotBefore(at_ms);
    }

    /// Topics have changed: if the group subscribes to one of them, it checks them with the next heartbeat.
    pub(crate) fn topics_changed(&mut self, changed: &BTreeSet<types::TopicName>) {
        if changed.iter().any(|topic| self.subscriptions.has_topic(topic)) {
            self.metadata_refresh = MetadataRefresh::Due;
        }
    }
}
