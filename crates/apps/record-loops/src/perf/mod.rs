//! Sends and counts the records of measurements.

mod batches;
mod count;
pub mod kafka;
mod latencies;
mod payload;
mod produce;

pub use count::{Amount, count, count_shared};
pub use latencies::Latencies;
pub use payload::Payloads;
pub use produce::Load;
