//! The sizes of batches, and the pauses of a task.

use std::time::Duration;

use connect_model::settings::{Problems, Settings};

const BATCH_BYTES_MAX: usize = 4 << 20;
/// The worker holds so many batches.
const QUEUE_BATCHES: usize = 2;

pub(crate) struct Pace {
    pub(crate) batch_records: usize,
    pub(crate) batch_bytes: usize,
    pub(crate) snapshot_rows: usize,
    /// The least time between batches that are not full.
    pub(crate) linger: Duration,
    pub(crate) retry_delay: Option<Duration>,
}

impl Pace {
    pub(super) fn read(settings: &Settings) -> Result<Self, Problems> {
        let limit =
            |key| settings.optional::<usize>(key).map(|max| max.filter(|max| *max > 0).unwrap_or(usize::MAX));
        Ok(Self {
            batch_records: limit("max.batch.size")?.min(limit("max.queue.size")? / QUEUE_BATCHES),
            batch_bytes: BATCH_BYTES_MAX.min(limit("max.queue.size.in.bytes")?.div_ceil(QUEUE_BATCHES)),
            snapshot_rows: limit("snapshot.fetch.size")?,
            linger: Duration::from_millis(settings.get("poll.interval.ms")?),
            retry_delay: settings.optional("retriable.restart.connector.wait.ms")?.map(Duration::from_millis),
        })
    }
}

#[cfg(test)]
mod tests {
    use crate::settings::tests::options;

    #[test]
    fn the_queue_limits_the_batches() {
        for (queue, expected) in [(["8192", "0"], (2048, 4 << 20)), (["100", "1000"], (50, 500))] {
            let pace =
                options(&[("max.queue.size", queue[0]), ("max.queue.size.in.bytes", queue[1])]).unwrap().pace;
            assert_eq!((pace.batch_records, pace.batch_bytes), expected);
        }
    }
}
