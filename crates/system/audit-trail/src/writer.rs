//! The task that brings the lines to one destination, in their order.

use std::sync::Arc;
use std::time::Duration;

use audit::Destination;
use io::BoxFuture;
use tokio::time::sleep;
use types::Backoff;

use crate::trail::Shared;

/// After a small batch, so that a flood does not cause a sync for each event.
const GATHERING: Duration = Duration::from_millis(20);
const SMALL_BATCH_BYTES: usize = 64 << 10;
const BACKOFF: Backoff = Backoff { first: GATHERING, max: Duration::from_secs(1) };

/// The failure in a row that is logged. Earlier ones are usual while a topic is created or gets a new leader.
const LOGGED_FAILURE: u64 = 8;

/// A destination.
pub trait Writer: Send {
    /// Makes the lines durable, in their order: in a topic, each as the value of a record of partition 0. They have no line feeds, and
    /// less than 512 KiB together. It needs a time limit of its own. After an error, it gets the same lines again.
    fn write<'a>(&'a mut self, lines: &'a [String]) -> BoxFuture<'a, Result<(), String>>;
}

/// Returns when the trail has stopped and all is written.
pub(crate) async fn run(shared: Arc<Shared>, destination: Destination, mut writer: Box<dyn Writer>) {
    loop {
        let Some(lines) = shared.journal.lock().batch(destination, shared.clock.now_ms()) else { return };
        if lines.is_empty() {
            shared.lines_added[destination as usize].notified().await;
            continue;
        }
        let (mut pause, mut failures) = (BACKOFF.first, 0);
        while let Err(reason) = writer.write(&lines).await {
            failures += 1;
            if failures == LOGGED_FAILURE {
                tracing::warn!(to = destination.name(), %reason, "the audit trail cannot be written");
            }
            sleep(pause).await;
            pause = BACKOFF.after(pause);
        }
        if failures >= LOGGED_FAILURE {
            tracing::info!(to = destination.name(), "the audit trail is written again");
        }
        shared.journal.lock().written(destination, lines.len());
        if lines.iter().map(String::len).sum::<usize>() < SMALL_BATCH_BYTES {
            sleep(GATHERING).await;
        }
    }
}
