//! What remote storage is used for, and what that costs.

use std::ops::AddAssign;
use std::time::Duration;

use config::Prices;

const GIB: f64 = (1 << 30) as f64;
const MONTH: Duration = Duration::from_secs(30 * 24 * 3600);
/// Requests count as those of at least this time: a burst after a start is no rate.
const OBSERVED_MIN: Duration = Duration::from_secs(3600);

/// Requests to a store, as a bill tells them apart. Deletions are free.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Requests {
    /// Those that write or list.
    pub writes: u64,
    /// Those that read.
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
    /// The cost of 30 days with `stored_bytes`, if requests go on as they have during the time that was `observed`.
    pub fn monthly_cost(&self, observed: Duration, stored_bytes: u64, prices: Prices) -> f64 {
        let requests = (self.writes as f64 * prices.writes + self.reads as f64 * prices.reads) / 1000.0;
        let so_far = requests + self.downloaded_bytes as f64 / GIB * prices.download;
        stored_bytes as f64 / GIB * prices.storage
            + so_far * MONTH.div_duration_f64(observed.max(OBSERVED_MIN))
    }
}
