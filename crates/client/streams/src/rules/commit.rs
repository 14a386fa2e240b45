//! When a worker commits. It also commits before it closes a task.

use std::time::Duration;

/// What the tasks of a worker have done since the last commit.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Uncommitted {
    /// Whether a task has consumed, written or sent anything.
    pub exists: bool,
    /// Whether a processor has asked for a commit, or a bounded run has nothing else to do.
    pub is_urgent: bool,
    /// The memory of caches and write buffers.
    pub bytes: usize,
    /// The time since the last commit.
    pub age: Duration,
}

impl Uncommitted {
    /// The time until the next commit; `None` if there is nothing to commit.
    pub fn due_in(self, interval: Duration, bytes_max: usize) -> Option<Duration> {
        let is_early = self.is_urgent || self.bytes > bytes_max;
        self.exists.then(|| if is_early { Duration::ZERO } else { interval.saturating_sub(self.age) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);
    const WORK: Uncommitted = Uncommitted { exists: true, is_urgent: false, bytes: 100, age: SECOND };

    fn due_in(work: Uncommitted) -> Option<u64> {
        work.due_in(30 * SECOND, 100).map(|due| due.as_secs())
    }

    #[test]
    fn work_is_committed_after_the_interval() {
        assert_eq!(due_in(WORK), Some(29));
        assert_eq!(due_in(Uncommitted { age: 31 * SECOND, ..WORK }), Some(0));
    }

    #[test]
    fn requests_and_full_buffers_commit_early() {
        assert_eq!(due_in(Uncommitted { is_urgent: true, ..WORK }), Some(0));
        assert_eq!(due_in(Uncommitted { bytes: 101, ..WORK }), Some(0));
    }

    #[test]
    fn an_idle_worker_never_commits() {
        assert_eq!(due_in(Uncommitted { exists: false, is_urgent: true, age: 99 * SECOND, ..WORK }), None);
    }
}
