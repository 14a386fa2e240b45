//! What an operation may use besides its group.

use coordinator::{CoordinatorRecord, Now, Step, Token, Uncommitted, fit_into_batch};

use super::{Joined, Synced};
use crate::consumer::{ConsumerGroupSettings, KnownTopics};
use crate::share::ShareGroupSettings;
use crate::streams::StreamsGroupSettings;
use crate::timers::Timers;
use crate::uncommitted::Previous;
use crate::{GroupActivity, GroupError, GroupEvent, GroupReply, GroupSettings};

/// The context of one event: the settings, the time, the alarms, and the step that results.
pub(crate) struct EventContext<'a> {
    pub(crate) settings: &'a GroupSettings,
    pub(crate) timers: &'a mut Timers,
    /// What is known about the cluster.
    pub(crate) topics: &'a mut KnownTopics,
    /// The state of groups before uncommitted changes.
    pub(crate) previous: &'a mut Uncommitted<Previous>,
    /// Counts events.
    pub(crate) activity: &'a GroupActivity,
    /// How large a batch of the internal topic may be.
    pub(crate) batch_bytes_max: usize,
    pub(crate) now: Now,
    pub(crate) step: &'a mut Step<GroupReply>,
}

impl EventContext<'_> {
    pub(crate) fn joined(&mut self, token: Token, joined: Joined) {
        self.step.replies.push((token, GroupReply::Join(joined)));
    }

    pub(crate) fn synced(&mut self, token: Token, synced: Result<Synced, GroupError>) {
        self.step.replies.push((token, GroupReply::Sync(synced)));
    }

    /// Counts an event.
    pub(crate) fn note(&self, event: GroupEvent) {
        self.activity.note(event, 1, self.now);
    }

    /// Whether this record still fits into the batch of this step.
    pub(crate) fn has_space_for(&self, record: &CoordinatorRecord) -> bool {
        fit_into_batch(self.step.records.iter().chain([record]), self.batch_bytes_max)
    }

    /// The settings that a group of the consumer protocol can override.
    pub(crate) fn group_settings(&self, group_id: &str) -> ConsumerGroupSettings {
        self.topics.cluster().consumer_group_settings(group_id)
    }

    pub(crate) fn share_settings(&self, group_id: &str) -> ShareGroupSettings {
        self.topics.cluster().share_group_settings(group_id)
    }

    pub(crate) fn streams_settings(&self, group_id: &str) -> StreamsGroupSettings {
        self.topics.cluster().streams_group_settings(group_id)
    }

    /// The time `timeout_ms` from now, in `uptime_ms`.
    pub(crate) fn after_ms(&self, timeout_ms: i32) -> i64 {
        self.now.uptime_ms.saturating_add(i64::from(timeout_ms))
    }
}

/// JoinGroup requests of new members are answered with an error after this time, so that requests of clients that are
/// gone do not accumulate in a long rebalance; a live client joins again. Not configurable in Kafka either.
pub(crate) const NEW_MEMBER_JOIN_TIMEOUT_MS: i32 = 5 * 60 * 1_000;
