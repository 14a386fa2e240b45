//! The rules of tiered storage (KIP-405): which segments are in remote storage, which of them belong to a log, and which have to go.
//!
//! The *ledger* is the list of the remote segments with their states. Brokers write each change of the ledger to the topic
//! `__remote_log_metadata`.
//!
//! | file | content |
//! |---|---|
//! | `segment` | a segment in remote storage, and its states |
//! | `records` | the records of `__remote_log_metadata`, and the partition that each record goes to |
//! | `ledger` | the list of segments that results from the records |
//! | `lineage` | which segments have the records of a log, judged by leader epochs |
//! | `copy_lag` | when a segment is copied |
//! | `expiry` | when a segment is deleted |
//! | `repair` | how a segment that the store has lost is replaced |
//! | `compaction` | which segments are cleaned, and when |
//! | `restatement` | what is written again before the first records of the ledger are deleted |
//! | `invariants` | what debug builds check after each event and each expiry |
//! | `usage` | the requests to remote storage, and their cost |
//! | `bill` | what a topic would cost in each storage mode |
//!
//! *Invariant:* only records of type 0 (a copy begins) and type 1 (a state changes) are written, as brokers of Apache Kafka require.

mod bill;
mod compaction;
mod copy_lag;
mod expiry;
mod invariants;
mod ledger;
mod lineage;
mod records;
mod repair;
mod restatement;
mod segment;
#[cfg(test)]
mod tiering_test;
mod usage;

pub use bill::{Bill, Workload};
pub use compaction::CleaningPlan;
pub use copy_lag::is_copy_due;
pub use expiry::{Expiry, LeaderLog};
pub use ledger::{Entry, Ledger, Tier};
pub use lineage::{Lineage, Span};
pub use records::{Change, Event, Remark, UnknownRecord, ledger_partition};
pub use repair::Repair;
pub use segment::{Cleaned, RemoteSegment, SegmentId, SegmentState};
pub use usage::Requests;
