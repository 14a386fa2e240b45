//! Work that no task waits for: purging repartition topics, and deleting unused state.

use std::time::Duration;

use tokio::time::{MissedTickBehavior, interval};

use crate::error::StreamsError;
use crate::shared::{Shared, TICK};

/// Runs until the storage fails.
pub(super) async fn repeat(shared: &Shared) -> StreamsError {
    let every = |period: Duration| {
        let mut timer = interval(period.max(TICK));
        timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
        timer.reset();
        timer
    };
    let settings = &shared.settings;
    let [mut purges, mut cleanups] = [settings.purge_interval, settings.state_cleanup_delay].map(every);
    loop {
        tokio::select! {
            biased;
            // State that waits for the first assignment, or for a recovery, is not unused.
            _ = cleanups.tick() => if shared.is_ready()
                && let Err(error) = shared.states.remove_unused(settings.state_cleanup_delay.max(10 * TICK))
            {
                return error.into();
            },
            _ = purges.tick() => purge(shared).await,
        }
    }
}

/// Deletes the records of repartition topics that are processed and committed (KIP-204).
pub(super) async fn purge(shared: &Shared) {
    let committed = shared.purgeable.lock().clone();
    if committed.is_empty() {
        return;
    }
    let before = committed.iter().map(|(partition, offset)| (partition.clone(), Some(*offset))).collect();
    let outcomes = shared.admin.delete_records(&before).await;
    if let Err(error) = outcomes.and_then(|outcomes| outcomes.into_values().try_for_each(|it| it.map(drop))) {
        tracing::warn!(%error, "a repartition topic is not purged until after its next commit");
    }
    shared.purgeable.lock().retain(|partition, offset| committed.get(partition) != Some(offset));
}
