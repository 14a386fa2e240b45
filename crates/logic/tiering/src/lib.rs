//! The rules of tiered storage (KIP-405): which segments are in remote storage, which of them belong to a log, and which have to go.
//!
//! The *ledger* is the list of these segments with their states. Brokers write its changes to the topic `__remote_log_metadata`.
//!
//! | file | content |
//! |---|---|
//! | `segment` | a segment in remote storage, and its states |
//! | `records` | the records of the topic, and their partitions |
//! | `ledger` | what results from them |
//! | `lineage` | the segments that have the records of a log, by its leader epochs |
//! | `copy_lag` | when a segment is copied |
//! | `expiry` | when one is deleted |
//! | `usage` | what remote storage is used for, and what that costs |
//!
//! *Invariant:* only records of the types 0 and 1 are written, as brokers of Apache Kafka need it.

mod copy_lag;
mod expiry;
mod ledger;
mod lineage;
mod records;
mod segment;
#[cfg(test)]
mod tiering_test;
mod usage;

pub use copy_lag::is_copy_due;
pub use expiry::{Expiry, LeaderLog};
pub use ledger::{Entry, Ledger, Tier};
pub use lineage::{Lineage, Span};
pub use records::{Change, Event, UnknownRecord, ledger_partition};
pub use segment::{RemoteSegment, SegmentId, SegmentState};
pub use usage::Requests;
