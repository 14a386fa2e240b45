//! The rates and latencies of acknowledged records, and the lines with them.

use std::collections::BTreeMap;
use std::time::Duration;

use client::ClientError;
use client::producer::Delivery;
use record_formats::sending::UnderWay;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::exception::{Exception, Outcome, failed};
use crate::java::fixed;
use crate::{complain, say};

pub(super) struct Statistics {
    interval: Duration,
    /// The number of the first record after the warm-up.
    warmup: Option<i64>,
    all: Series,
    steady: Option<Series>,
    failed: u64,
    /// The record that is being handed to the producer.
    current: Sent,
    under_way: UnderWay<Batch>,
}

pub(super) struct Totals {
    pub(super) acknowledged: u64,
    pub(super) failed: u64,
    pub(super) elapsed: Duration,
}

#[derive(Clone, Copy)]
struct Sent {
    at: Instant,
    bytes: usize,
    is_steady: bool,
}

struct Batch {
    records: Vec<Sent>,
    /// A task of its own reads the clock: delays of the sender do not count as latency.
    acknowledged: JoinHandle<Result<Instant, ClientError>>,
}

/// The records since a start.
struct Series {
    total: Window,
    /// Since the last line.
    window: Window,
    /// How many records had each latency, in milliseconds.
    latencies: BTreeMap<u64, u64>,
}

#[derive(Clone, Copy)]
struct Window {
    begun: Instant,
    count: u64,
    bytes: u64,
    latency_sum: Duration,
    latency_max_ms: u64,
}

impl Statistics {
    pub(super) fn start(interval: Duration, warmup: Option<i64>) -> Self {
        let current = Sent { at: Instant::now(), bytes: 0, is_steady: false };
        Self {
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
    pub(super) async fn sent(&mut self, sent: Result<Delivery, ClientError>) -> Outcome {
        match sent.map(|delivery| (self.under_way.batch_of(&delivery), delivery)) {
            Err(error) => self.fail(&error, 1),
            Ok((Some(batch), _)) => batch.records.push(self.current),
            Ok((None, delivery)) => {
                let result = delivery.clone().wait_for_batch();
                let acknowledged = tokio::spawn(async { result.await.map(|()| Instant::now()) });
                self.under_way.push(Batch { records: vec![self.current], acknowledged }, delivery);
                while let Some((batch, _)) = self.under_way.pop_done() {
                    self.count(batch).await?;
                }
            }
        }
        Ok(())
    }

    /// Waits for the results of all records.
    pub(super) async fn drain(&mut self) -> Outcome {
        for (batch, _) in std::mem::take(&mut self.under_way).into_rest() {
            self.count(batch).await?;
        }
        Ok(())
    }

    /// Prints the totals.
    pub(super) async fn finish(mut self) -> Outcome<Totals> {
        self.drain().await?;
        say!("{}", self.all.summary(""));
        self.steady.inspect(|steady| say!("{}", steady.summary(" steady state")));
        let total = self.all.total;
        Ok(Totals { acknowledged: total.count, failed: self.failed, elapsed: total.begun.elapsed() })
    }

    fn fail(&mut self, error: &ClientError, count: usize) {
        self.failed += count as u64;
        let exception = Exception::from(error);
        (0..count).for_each(|_| complain!("{exception}"));
    }

    async fn count(&mut self, batch: Batch) -> Outcome {
        let now = match batch.acknowledged.await.map_err(failed)? {
            Ok(now) => now,
            Err(error) => {
                self.fail(&error, batch.records.len());
                return Ok(());
            }
        };
        for sent in batch.records {
            let progress = self.all.count(sent, now, self.interval);
            match &mut self.steady {
                None => progress.iter().for_each(|window| say!("{}", window.progress(now))),
                Some(steady) if sent.is_steady => {
                    if let Some(window) = steady.count(sent, now, self.interval) {
                        let heading =
                            if window.count == steady.total.count { "In steady state.\n" } else { "" };
                        say!("{heading}{}", window.progress(now));
                    }
                }
                Some(_) => {}
            }
        }
        Ok(())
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
    fn percentile(&self, share: f64) -> u64 {
        let (rank, mut seen) = ((share * self.total.count as f64) as u64, 0);
        let reached = self.latencies.iter().find(|(_, count)| {
            seen += **count;
            seen > rank
        });
        reached.map_or(0, |(latency_ms, _)| *latency_ms)
    }

    fn summary(&self, kind: &str) -> String {
        let [p50, p95, p99, p999] = [0.5, 0.95, 0.99, 0.999].map(|share| self.percentile(share));
        let figures = self.total.figures(kind, Instant::now(), [6, 2]);
        format!("{figures}, {p50} ms 50th, {p95} ms 95th, {p99} ms 99th, {p999} ms 99.9th.")
    }
}

impl Window {
    fn since(begun: Instant) -> Self {
        Self { begun, count: 0, bytes: 0, latency_sum: Duration::ZERO, latency_max_ms: 0 }
    }

    fn progress(&self, now: Instant) -> String {
        self.figures("", now, [1, 1]) + "."
    }

    /// With this many decimals of the rate and of latencies.
    fn figures(&self, kind: &str, now: Instant, [of_rate, of_latency]: [usize; 2]) -> String {
        let (count, seconds) = (self.count as f64, now.duration_since(self.begun).as_secs_f64());
        format!(
            "{count}{kind} records sent, {} records/sec ({} MB/sec), {} ms avg latency, {} ms max latency",
            fixed(count / seconds, of_rate),
            fixed(self.bytes as f64 / seconds / f64::from(1 << 20), 2),
            fixed(self.latency_sum.as_secs_f64() * 1000.0 / count, of_latency),
            fixed(self.latency_max_ms as f64, of_latency),
        )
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
        let lines: Vec<_> = ended.map(|window| window.progress(begun + Duration::from_secs(1))).collect();
        assert_eq!(
            lines,
            [
                "1000 records sent, 1000.0 records/sec (1000.00 MB/sec), 500.5 ms avg latency, 1000.0 ms max latency."
            ]
        );
        assert_eq!([0.5, 0.999].map(|share| series.percentile(share)), [751, 1499]);
    }
}
