//! The pause for which a store asks with `Retry-After`. A broker has requests of clients to answer, and keeps its own short pauses.

use std::sync::Arc;
use std::time::Duration;

use io::Clock;
use object_store::HeaderMap;
use types::Mutex;
use web::client::retry_after;

/// The pause that the answers of one bucket have asked for. Clones share it.
#[derive(Clone, Debug)]
pub struct Pause {
    clock: Clock,
    end_ms: Arc<Mutex<i64>>,
}

impl Pause {
    pub(crate) fn new(clock: &Clock) -> Self {
        Self { clock: clock.clone(), end_ms: Arc::default() }
    }

    /// The time until the store wants the next request; `None` if it takes one now.
    pub fn left(&self) -> Option<Duration> {
        let left_ms = *self.end_ms.lock() - self.clock.now_ms();
        (left_ms > 0).then(|| Duration::from_millis(left_ms.unsigned_abs()))
    }

    /// Returns whether this refusal asks for a pause.
    pub(super) fn note(&self, headers: &HeaderMap) -> bool {
        let now_ms = self.clock.now_ms();
        let Some(pause) = retry_after(headers, now_ms) else { return false };
        let mut end_ms = self.end_ms.lock();
        *end_ms = (now_ms + pause.as_millis() as i64).max(*end_ms);
        true
    }
}
