//! Limits for the whole cluster, which each broker enforces alone (`docs/decisions/0056-teams.md`).
//!
//! ```text
//!  broker                                     active controller
//!  Shares, Lessee ---- report: what it holds, ----> Lessor
//!       ^              used and stores                |
//!       +------------- lease: its share of each rate, +
//!                      and bytes that it may store
//! ```
//!
//! A lease lasts until the next one replaces it, so requests never depend on the controller being there. The controller keeps its state
//! only in memory. It hands out more only after every unfenced broker has reported what it holds.
//!
//! *Invariant:* the controller counts a broker's lease as the larger of what it has reported and what it was last granted. So the leases
//! of unfenced brokers stay within the limit even if responses are lost.
//!
//! Times are monotonic, since an origin that the caller chooses.

mod lessee;
mod lessor;
mod rate_pool;
mod rate_share;
#[cfg(test)]
mod simulation_test;
mod storage_pool;
mod storage_share;

use std::time::Duration;

pub use lessee::{Lessee, Shares};
pub use lessor::{Cluster, Lessor};
pub use protocol::private_messages::lease_limits_request::{
    LeaseLimitsRequest as Report, PartitionSize, TeamReport,
};
pub use protocol::private_messages::lease_limits_response::LeaseLimitsResponse as Leases;
pub use rate_share::{RateShare, Ticket};
pub use storage_share::{Admission, StorageShare};

/// The time between two reports of a broker.
pub const REPORT_INTERVAL: Duration = Duration::from_millis(250);

/// Whether a request writes or reads; the index into [`crate::Limit::RATES`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub enum Direction {
    Write = 0,
    Read = 1,
}

/// A number from another node, within the range in which no sum overflows.
fn bounded(number: i64) -> i64 {
    number.clamp(0, crate::Limit::MAX)
}

fn sum(numbers: impl Iterator<Item = i64>) -> i64 {
    numbers.fold(0, |sum, number| bounded(sum + number))
}
