//! The rates and latencies of acknowledged records.

use std::collections::BTreeMap;
use std::time::Duration;

use client::ClientError;
use client::producer::Delivery;
use record_formats::sending::UnderWay;
use tokio::time::Instant;

use crate::perf::batches::Batch;

/// What a command reports while it sends.
pub enum Progress<'a> {
    /// An interval has ended at this time.
    Interval(Window, Instant),
    /// The next interval is the first after the warm-up.
    Steady,
    /// This many records were refused.
    Refused(&'a ClientError, usize),
}

/// The results of the records so far.
pub struct Statistics {
    report: fn(Progress<'_>),
    interval: Duration,
    /// The number of the first record after the warm-up.
    warmup: Option<i64>,
    /// All acknowledged records.
    pub all: Series,
    /// The acknowledged records after the warm-up, if there is a warm-up.
    pub steady: Option<Series>,
    /// The number of refused records.
    pub failed: u64,
    /// The record that is being handed to the producer.
    current: Sent,
    under_way: UnderWay<Batch<Sent>>,
}

#[derive(Clone, Copy)]
struct Sent {
    at: Instant,
    bytes: usize,
    is_steady: bool,
}

/// The records since a start.
pub struct Series {
    /// The sums since the start.
    pub total: Window,
    /// Since the last line.
    window: Window,
    /// How many records had each latency, in milliseconds.
    latencies: BTreeMap<u64, u64>,
}

/// The records that were acknowledged in a period.
#[derive(Clone, Copy)]
pub struct Window {
    /// The start of the period.
    pub begun: Instant,
    /// The number of records.
    pub count: u64,
    /// The bytes of their values.
    pub bytes: u64,
    /// The sum of their latencies.
    pub latency_sum: Duration,
    /// The longest latency, rounded.
    pub latency_max_ms: u64,
}

impl Statistics {
    /// Begins now. `warmup` is the number of first records that [`Self::steady`] leaves out.
    pub fn start(interval: Duration, warmup: Option<i64>, report: fn(Progress<'_>)) -> Self {
        let current = Sent { at: Instant::now(), bytes: 0, is_steady: false };
        Self {
            report,
            interval,
            warmup,
            all: Series::start(),
            steady: None,
            failed: 0,
            current,
            under_way: UnderWay::new(),
        }
    }

    /// A record with a value of `bytes` is handed to the producer now.
    pub(super) fn sending(&mut self, number: i64, bytes: usize) {
        if self.warmup == Some(number) {
            self.steady = Some(Series::start());
        }
        self.current = Sent { at: Instant::now(), bytes, is_steady: self.steady.is_some() };
    }

    /// The producer has taken or refused that record.
    pub(super) async fn sent(&mut self, sent: Result<Delivery, ClientError>) {
        let delivery = match sent {
            Ok(delivery) => delivery,
            Err(error) => return self.fail(&error, 1),
        };
        if Batch::add(&mut self.under_way, self.current, delivery) {
            while let Some((batch, _)) = self.under_way.pop_done() {
                self.count(batch).await;
            }
        }
    }

    /// Waits for the results of all records.
    pub(super) async fn drain(&mut self) {
        for (batch, _) in std::mem::take(&mut self.under_way).into_rest() {
            self.count(batch).await;
        }
    }

    fn fail(&mut self, error: &ClientError, count: usize) {
        self.failed += count as u64;
        (self.report)(Progress::Refused(error, count));
    }

    async fn count(&mut self, mut batch: Batch<Sent>) {
        let now = match batch.acknowledged().await {
            Ok(now) => now,
            Err(error) => return self.fail(&error, batch.records.len()),
        };
        for sent in batch.records {
            let progress = self.all.count(sent, now, self.interval);
            match &mut self.steady {
                None => progress.into_iter().for_each(|it| (self.report)(Progress::Interval(it, now))),
                Some(steady) if sent.is_steady => {
                    if let Some(window) = steady.count(sent, now, self.interval) {
                        if window.count == steady.total.count {
                            (self.report)(Progress::Steady);
                        }
                        (self.report)(Progress::Interval(window, now));
                    }
                }
                Some(_) => {}
            }
        }
    }
}

impl Series {
    fn start() -> Self {
        let window = Window::since(Instant::now());
        Self { total: window, window, latencies: BTreeMap::new() }
    }

    /// Counts a record that was acknowledged `now`. Returns the window if this ends it.
    fn count(&mut self, sent: Sent, now: Instant, interval: Duration) -> Option<Window> {
        let latency = now.duration_since(sent.at);
        let latency_ms = (latency + Duration::from_micros(500)).as_millis() as u64;
        for window in [&mut self.total, &mut self.window] {
            window.count += 1;
            window.bytes += sent.bytes as u64;
            window.latency_sum += latency;
            window.latency_max_ms = window.latency_max_ms.max(latency_ms);
        }
        *self.latencies.entry(latency_ms).or_default() += 1;
        (now.duration_since(self.window.begun) >= interval)
            .then(|| std::mem::replace(&mut self.window, Window::since(now)))
    }

    /// The latency in milliseconds that this share of the records did not exceed.
    pub fn percentile(&self, share: f64) -> u64 {
        let (rank, mut seen) = ((share * self.total.count as f64) as u64, 0);
        let reached = self.latencies.iter().find(|(_, count)| {
            seen += **count;
            seen > rank
        });
        reached.map_or(0, |(latency_ms, _)| *latency_ms)
    }
}

impl Window {
    fn since(begun: Instant) -> Self {
        Self { begun, count: 0, bytes: 0, latency_sum: Duration::ZERO, latency_max_ms: 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_window_ends_with_the_first_record_after_the_interval() {
        let mut series = Series::start();
        let begun = series.total.begun;
        let sent = Sent { at: begun, bytes: 1 << 20, is_steady: false };
        let ended = (1..=1500)
            .filter_map(|ms| series.count(sent, begun + Duration::from_millis(ms), Duration::from_secs(1)));
        let windows: Vec<_> =
            ended.map(|it| (it.begun, it.count, it.bytes, it.latency_sum, it.latency_max_ms)).collect();
        assert_eq!(windows, [(begun, 1000, 1000 << 20, Duration::from_millis(500_500), 1000)]);
        assert_eq!([0.5, 0.999].map(|share| series.percentile(share)), [751, 1499]);
    }
}
