//! What the examples that time a shard have in common.

use std::time::{Duration, Instant};

use group_coordinator::GroupSettings;
use group_coordinator::consumer::ConsumerSettings;

pub const SETTINGS: GroupSettings = GroupSettings {
    session_timeout_ms_min: 6_000,
    session_timeout_ms_max: 1_800_000,
    initial_rebalance_delay_ms: 3_000,
    members_max: i32::MAX as usize,
    offset_metadata_bytes_max: 4_096,
    offsets_retention_ms: 604_800_000,
    offsets_retention_check_interval_ms: 600_000,
    consumer: ConsumerSettings::DEFAULT,
};

/// The maximum durations.
#[derive(Default)]
pub struct Longest {
    pub heartbeat: Duration,
    pub job: Duration,
    pub result: Duration,
}

impl Longest {
    pub fn print(&self) {
        let ms = |took: Duration| took.as_secs_f64() * 1e3;
        println!("{:>8.2} ms  a heartbeat, at most", ms(self.heartbeat));
        println!("{:>8.2} ms  a target assignment, beside the shard, at most", ms(self.job));
        println!("{:>8.2} ms  taking it over, at most", ms(self.result));
    }
}

#[allow(clippy::disallowed_methods, reason = "what it takes on this machine is the question")]
pub fn timed<T>(longest: &mut Duration, what: impl FnOnce() -> T) -> T {
    let started = Instant::now();
    let done = what();
    *longest = (*longest).max(started.elapsed());
    done
}
