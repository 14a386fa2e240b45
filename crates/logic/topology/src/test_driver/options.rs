//! The options of the test driver.

use crate::engine::TaskSettings;

/// How a [`TestDriver`](super::TestDriver) differs from Java's.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct TestOptions {
    pub(super) partitions: Option<i32>,
    pub(super) has_manual_commits: bool,
    pub(super) start_ms: i64,
    pub(super) settings: TaskSettings,
}

impl TestOptions {
    /// The options of [`TestDriver::new`](super::TestDriver::new).
    pub fn new() -> Self {
        Self::default()
    }

    /// Gives every topic this many partitions, and runs a task for each subtopology and partition, as production does.
    ///
    /// # Panics
    /// If `count` is less than 1.
    #[track_caller]
    pub fn partitions(self, count: i32) -> Self {
        assert!(count > 0, "a topic has at least one partition");
        Self { partitions: Some(count), ..self }
    }

    /// Commits only when the test or a processor asks for it, so that caches merge updates and crashes lose work.
    pub fn manual_commits(self) -> Self {
        Self { has_manual_commits: true, ..self }
    }

    /// Sets the size of each task's caches. With 0, no store has a cache. The default is 10 MiB.
    pub fn cache_bytes_max(mut self, bytes: usize) -> Self {
        self.settings.cache_bytes_max = bytes;
        self
    }

    /// Starts the wall clock at this time, in milliseconds since 1970.
    pub fn start_at(self, start_ms: i64) -> Self {
        Self { start_ms, ..self }
    }
}
