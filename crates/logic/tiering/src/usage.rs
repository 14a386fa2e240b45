//! The requests to remote storage, and their cost.

use std::ops::AddAssign;
use std::time::Duration;

use config::Prices;

pub(crate) const GIB: f64 = (1 << 30) as f64;
pub(crate) const MONTH: Duration = Duration::from_secs(30 * 24 * 3600);
/// Requests are averaged over at least this time, so that a burst after a start is not mistaken for a steady rate.
const OBSERVED_MIN: Duration = Duration::from_secs(3600);

/// Counts of the requests to a store, in the categories of a provider's bill. Deletions are free.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Requests {
    /// Requests that write or list objects.
    pub writes: u64,
    /// Requests that read objects.
    pub reads: u64,
    /// Bytes that were written.
    pub uploaded_bytes: u64,
    /// Bytes that were read.
    pub downloaded_bytes: u64,
}

impl AddAssign for Requests {
    fn add_assign(&mut self, other: Self) {
        self.writes += other.writes;
        self.reads += other.reads;
        self.uploaded_bytes += other.uploaded_bytes;
        self.downloaded_bytes += other.downloaded_bytes;
    }
}

impl Requests {
    /// The cost of 30 days with `stored_bytes` in the store, if requests continue at the rate of the time `observed`.
    pub fn monthly_cost(&self, observed: Duration, stored_bytes: u64, prices: Prices) -> f64 {
        let requests = (self.writes as f64 * prices.writes + self.reads as f64 * prices.reads) / 1000.0;
        let so_far = requests + self.downloaded_bytes as f64 / GIB * prices.download;
        stored_bytes as f64 / GIB * prices.storage
            + so_far * MONTH.div_duration_f64(observed.max(OBSERVED_MIN))
    }
}
