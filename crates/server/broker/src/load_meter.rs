//! The recent load of this broker, for balancing: the rates of its partitions, and its CPU time.
//!
//! Counters are read every few seconds. A rate is their mean, in which older times count less and less.

use std::collections::BTreeMap;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use tokio::time::{MissedTickBehavior, interval};
use types::load::Rates;
use types::{Mutex, TopicPartition};

use crate::partitions::Partitions;

/// The time between two readings.
const INTERVAL: Duration = Duration::from_secs(10);
/// What a reading counts after the next one: about a third after a minute.
const DECAY: f64 = 0.85;

/// See the module's text.
#[derive(Debug, Default)]
pub struct LoadMeter(Mutex<Means>);

#[derive(Debug, Default)]
struct Means {
    cpu: Mean,
    /// Bytes in and out; partitions without any traffic are omitted.
    partitions: BTreeMap<TopicPartition, [Mean; 2]>,
}

/// How fast a counter grows.
#[derive(Clone, Copy, Debug, Default)]
struct Mean {
    last: Option<f64>,
    growth: f64,
    seconds: f64,
}

impl Mean {
    /// That of a counter that was zero at the last reading.
    const UNUSED: Self = Self { last: Some(0.0), growth: 0.0, seconds: 0.0 };

    /// Takes the next reading; `None` if what has happened since the last one, or until the next one, does not count.
    fn read(&mut self, counter: Option<f64>, seconds: f64) {
        if let Some((last, counter)) = std::mem::replace(&mut self.last, counter).zip(counter) {
            self.growth = self.growth * DECAY + (counter - last).max(0.0);
            self.seconds = self.seconds * DECAY + seconds;
        }
    }

    fn per_second(&self) -> f64 {
        if self.seconds > 0.0 { self.growth / self.seconds } else { 0.0 }
    }
}

/// The means of a partition before its first traffic. What a replica has fetched by then may be old records, and does not count.
fn first_means(has_fetched: bool) -> [Mean; 2] {
    [if has_fetched { Mean::default() } else { Mean::UNUSED }, Mean::UNUSED]
}

impl LoadMeter {
    /// Seconds of CPU time for each second.
    pub fn cpu(&self) -> f64 {
        self.lock().cpu.per_second()
    }

    /// The rates of a partition; zero in its first seconds.
    pub fn rates(&self, partition: &TopicPartition) -> Rates {
        let means = self.lock().partitions.get(partition).copied().unwrap_or_default();
        let [bytes_in, bytes_out] = means.map(|mean| mean.per_second() as u64);
        Rates { bytes_in, bytes_out }
    }

    fn read(&self, partitions: &Partitions, seconds: f64) {
        let mut means = self.lock();
        means.cpu.read(partitions.clock().cpu_time().map(|time| time.as_secs_f64()), seconds);
        let mut before = std::mem::take(&mut means.partitions);
        for partition in partitions.all() {
            let counts = partition.traffic().counts();
            let bytes_in = counts.bytes_in + counts.replication_bytes_in;
            if bytes_in + counts.bytes_out > 0 {
                // A replica that catches up gets more than producers write.
                let is_in_sync = partition.leadership().isr().contains(&partitions.metadata().node_id());
                let mut both = before
                    .remove(partition.name())
                    .unwrap_or_else(|| first_means(counts.replication_bytes_in > 0));
                both[0].read(is_in_sync.then_some(bytes_in as f64), seconds);
                both[1].read(Some(counts.bytes_out as f64), seconds);
                means.partitions.insert(partition.name().clone(), both);
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, Means> {
        self.0.lock()
    }
}

/// Reads the counters until dropped.
#[io::boxed]
pub async fn run(meter: Arc<LoadMeter>, partitions: Arc<Partitions>) {
    let mut ticks = interval(INTERVAL);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut last = ticks.tick().await;
    loop {
        let now = ticks.tick().await;
        meter.read(&partitions, (now - std::mem::replace(&mut last, now)).as_secs_f64());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_burst_counts_unless_it_was_fetched_from_a_leader() {
        for (has_fetched, expected) in [(false, [100.0, 100.0]), (true, [0.0, 100.0])] {
            let rates = first_means(has_fetched).map(|mut mean| {
                mean.read(Some(1000.0), 10.0);
                mean.per_second()
            });
            assert_eq!(rates, expected);
        }
    }

    #[test]
    fn a_rate_is_right_from_its_second_reading_and_follows_a_change_within_minutes() {
        let mut mean = Mean::default();
        for counter in [Some(5e6), None, Some(9e6), Some(9e6 + 1000.0)] {
            mean.read(counter, 10.0);
        }
        assert_eq!(mean.per_second(), 100.0);
        (0..30).for_each(|_| mean.read(Some(9e6 + 1000.0), 10.0));
        assert!(mean.per_second() < 1.0);
    }
}
