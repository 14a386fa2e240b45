//! The sizes of batches, and the pauses of a task.

use std::time::Duration;

use connect_model::settings::{Problems, Settings};

const BATCH_BYTES_MAX: usize = 4 << 20;
/// The worker holds so many batches.
const QUEUE_BATCHES: usize = 2;
/// The records of such batches are still in the processor's cache when they are converted and freed.
const CACHED_RECORDS: usize = 128;
/// Limits a task with little load to 50 transactions a second.
const TRANSACTION_LINGER: Duration = Duration::from_millis(20);
const PLAIN_LINGER: Duration = Duration::from_millis(1);

#[derive(Clone, Copy)]
pub struct Pace {
    pub batch_records: usize,
    pub batch_bytes: usize,
    pub snapshot_rows: usize,
    linger: Option<Duration>,
    pub retry_delay: Option<Duration>,
}

impl Pace {
    pub fn read(settings: &Settings) -> Result<Self, Problems> {
        let limit =
            |key| settings.optional::<usize>(key).map(|max| max.filter(|max| *max > 0).unwrap_or(usize::MAX));
        Ok(Self {
            batch_records: limit("max.batch.size")?.min(limit("max.queue.size")? / QUEUE_BATCHES),
            batch_bytes: BATCH_BYTES_MAX.min(limit("max.queue.size.in.bytes")?.div_ceil(QUEUE_BATCHES)),
            snapshot_rows: limit("snapshot.fetch.size")?,
            linger: settings.optional("poll.interval.ms")?.map(Duration::from_millis),
            retry_delay: settings.optional("retriable.restart.connector.wait.ms")?.map(Duration::from_millis),
        })
    }

    /// Batches that cost no commit are small and early. The producer joins their records again.
    pub fn without_transactions(self) -> Self {
        let batch_records = self.batch_records.min(CACHED_RECORDS);
        Self { batch_records, linger: self.linger.or(Some(PLAIN_LINGER)), ..self }
    }

    /// The least time between batches that are not full.
    pub fn linger(&self) -> Duration {
        self.linger.unwrap_or(TRANSACTION_LINGER)
    }
}

#[cfg(test)]
mod tests {
    use crate::settings::tests::options;

    #[test]
    fn without_transactions_batches_are_small_and_early_within_the_settings() {
        let both = |settings: &[(&str, &str)]| {
            let pace = options(settings).pace;
            [pace, pace.without_transactions()].map(|it| (it.batch_records, it.linger().as_millis()))
        };
        assert_eq!(both(&[]), [(2048, 20), (128, 1)]);
        assert_eq!(both(&[("max.batch.size", "3"), ("poll.interval.ms", "500")]), [(3, 500); 2]);
    }

    #[test]
    fn the_queue_limits_the_batches() {
        for (queue, expected) in [(["8192", "0"], (2048, 4 << 20)), (["100", "1000"], (50, 500))] {
            let pace = options(&[("max.queue.size", queue[0]), ("max.queue.size.in.bytes", queue[1])]).pace;
            assert_eq!((pace.batch_records, pace.batch_bytes), expected);
        }
    }
}
