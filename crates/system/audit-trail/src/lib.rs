//! Takes the events of the audit trail, and writes them to a file and a topic.
//!
//! *Invariant:* no request waits for a destination, and no destination for the other. Without events, no timer runs.
//!
//! *Boundary:* the rules are in `audit`. The caller knows how to reach the topic.

mod file;
mod noted_cache;
mod trail;
mod trail_driver;
#[cfg(test)]
mod trail_test;
mod writer;

pub use trail::Trail;
pub use trail_driver::{Setup, TrailDriver};
pub use writer::Writer;
