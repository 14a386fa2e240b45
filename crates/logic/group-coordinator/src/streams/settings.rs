//! The settings of a streams group.

use std::collections::BTreeMap;

/// The effective settings of a streams group. A setting that the group does not override comes from the broker's `group.streams.*`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamsGroupSettings {
    /// `streams.session.timeout.ms`.
    pub session_timeout_ms: i32,
    /// `streams.heartbeat.interval.ms`.
    pub heartbeat_interval_ms: i32,
    /// `streams.assignment.interval.ms`.
    pub assignment_interval_ms: i32,
    /// `streams.initial.rebalance.delay.ms`.
    pub initial_rebalance_delay_ms: i32,
    /// `streams.task.offset.interval.ms`.
    pub task_offset_interval_ms: i32,
    /// `streams.acceptable.recovery.lag`, in records.
    pub acceptable_recovery_lag: i64,
    /// `streams.num.standby.replicas`.
    pub standby_replicas: usize,
    /// `streams.num.warmup.replicas`. With 0, tasks move to their new members without a warm-up.
    pub warmup_replicas: usize,
    /// `streams.rack.aware.assignment.tags`.
    pub rack_tags: Vec<String>,
    /// `group.streams.max.size`.
    pub members_max: usize,
}

impl StreamsGroupSettings {
    /// The default settings.
    pub const DEFAULT: Self = Self {
        session_timeout_ms: 45_000,
        heartbeat_interval_ms: 5_000,
        assignment_interval_ms: 1_000,
        initial_rebalance_delay_ms: 3_000,
        task_offset_interval_ms: 60_000,
        acceptable_recovery_lag: 10_000,
        standby_replicas: 0,
        warmup_replicas: 0,
        rack_tags: Vec::new(),
        members_max: i32::MAX as usize,
    };

    /// The settings that affect the assignor, as keys and values for the log.
    ///
    /// Kafka does not know the key for warm-ups. When its coordinator takes over, it therefore finds changed settings and raises the group
    /// epoch, so that each member goes on to its target. Otherwise a member could keep the tasks that a warm-up has held back.
    pub(super) fn assignment_configs(&self) -> BTreeMap<String, String> {
        let standbys = ("num.standby.replicas".to_owned(), self.standby_replicas.to_string());
        let tags = (!self.rack_tags.is_empty())
            .then(|| ("rack.aware.assignment.tags".to_owned(), self.rack_tags.join(",")));
        let warmups = (self.warmup_replicas > 0).then(|| ("milena.warmups".to_owned(), "true".to_owned()));
        [standbys].into_iter().chain(tags).chain(warmups).collect()
    }
}
