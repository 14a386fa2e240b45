//! The latencies of `milena perf`, in constant memory.

use std::time::Duration;

use hdrhistogram::Histogram;

/// The longest latency that is recorded exactly.
const LATENCY_MAX: Duration = Duration::from_secs(600);

/// Latencies with a precision of 0.1 %, from one microsecond.
#[derive(Clone, Debug)]
pub struct Latencies(Histogram<u64>);

impl Default for Latencies {
    fn default() -> Self {
        let max = u64::try_from(LATENCY_MAX.as_micros()).unwrap_or(u64::MAX);
        Self(Histogram::new_with_bounds(1, max, 3).expect("the bounds are in order"))
    }
}

impl Latencies {
    /// Adds the latency of one record.
    pub fn record(&mut self, latency: Duration) {
        self.0.saturating_record(u64::try_from(latency.as_micros()).unwrap_or(u64::MAX));
    }

    /// The arithmetic mean; 0 without records.
    pub fn mean_us(&self) -> f64 {
        self.0.mean()
    }

    /// The latency that this share of the records, from 0 to 1, did not exceed.
    pub fn quantile_us(&self, share: f64) -> u64 {
        self.0.value_at_quantile(share)
    }
}
