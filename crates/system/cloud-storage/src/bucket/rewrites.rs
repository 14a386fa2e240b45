//! GCS allows one write a second for each object name. Only markers are written twice, but often in quick succession.

use std::collections::VecDeque;
use std::time::Duration;

use tokio::time::Instant;

const INTERVAL: Duration = Duration::from_secs(1);

/// The paths that were written during the last interval, with the end of their intervals, oldest first.
#[derive(Debug, Default)]
pub(super) struct Rewrites(VecDeque<(String, Instant)>);

impl Rewrites {
    /// The earliest time for the next write, if the path was written recently.
    pub(super) fn due(&self, path: &str) -> Option<Instant> {
        self.0.iter().rfind(|(written, _)| written == path).map(|(_, due)| *due)
    }

    /// Notes that this process has written the path, or was throttled because another one has.
    pub(super) fn note(&mut self, path: &str, now: Instant) {
        while self.0.pop_front_if(|(_, due)| *due <= now).is_some() {}
        self.0.push_back((path.to_owned(), now + INTERVAL));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_waits_a_second_after_its_last_write_and_is_then_forgotten() {
        let (mut rewrites, now) = (Rewrites::default(), Instant::now());
        rewrites.note("owner", now);
        rewrites.note("owner", now + INTERVAL / 2);
        assert_eq!((rewrites.due("owner"), rewrites.due("claim")), (Some(now + INTERVAL * 3 / 2), None));
        rewrites.note("claim", now + INTERVAL * 2);
        assert_eq!((rewrites.due("owner"), rewrites.0.len()), (None, 1));
    }
}
