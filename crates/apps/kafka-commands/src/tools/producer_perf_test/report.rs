//! The lines with the rates and latencies of acknowledged records.

use record_loops::perf::kafka::{Progress, Series, Statistics, Window};
use tokio::time::Instant;

use crate::exception::Exception;
use crate::java::fixed;
use crate::{complain, say};

pub(super) fn progress(progress: Progress<'_>) {
    match progress {
        Progress::Interval(window, now) => say!("{}", interval(&window, now)),
        Progress::Steady => say!("In steady state."),
        Progress::Refused(error, count) => {
            let exception = Exception::from(error);
            (0..count).for_each(|_| complain!("{exception}"));
        }
    }
}

pub(super) fn totals(statistics: &Statistics) {
    say!("{}", summary(&statistics.all, ""));
    if let Some(steady) = &statistics.steady {
        say!("{}", summary(steady, " steady state"));
    }
}

fn interval(window: &Window, now: Instant) -> String {
    figures(window, "", now, [1, 1]) + "."
}

fn summary(series: &Series, kind: &str) -> String {
    let [p50, p95, p99, p999] = [0.5, 0.95, 0.99, 0.999].map(|share| series.percentile(share));
    let figures = figures(&series.total, kind, Instant::now(), [6, 2]);
    format!("{figures}, {p50} ms 50th, {p95} ms 95th, {p99} ms 99th, {p999} ms 99.9th.")
}

/// With this many decimals of the rate and of latencies.
fn figures(window: &Window, kind: &str, now: Instant, [of_rate, of_latency]: [usize; 2]) -> String {
    let count = window.count as f64;
    let seconds = now.duration_since(window.begun).as_secs_f64();
    format!(
        "{count}{kind} records sent, {} records/sec ({} MB/sec), {} ms avg latency, {} ms max latency",
        fixed(count / seconds, of_rate),
        fixed(window.bytes as f64 / seconds / f64::from(1 << 20), 2),
        fixed(window.latency_sum.as_secs_f64() * 1000.0 / count, of_latency),
        fixed(window.latency_max_ms as f64, of_latency),
    )
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn the_line_of_an_interval_has_rates_and_latencies() {
        let begun = Instant::now();
        let latency_sum = Duration::from_millis(500_500);
        let window = Window { begun, count: 1000, bytes: 1000 << 20, latency_sum, latency_max_ms: 1000 };
        assert_eq!(
            interval(&window, begun + Duration::from_secs(1)),
            "1000 records sent, 1000.0 records/sec (1000.00 MB/sec), 500.5 ms avg latency, 1000.0 ms max latency."
        );
    }
}
