//! Partitions: offsets, deletion of records, producers, replicas, leader elections and reassignments.

mod ask_leaders;
mod delete_records;
mod elect_leaders;
mod list_offsets;
mod producers;
mod reassignments;
mod replica_batches;

pub use elect_leaders::ElectionType;
pub use list_offsets::{ListedOffset, OffsetSpec};
pub use producers::ProducerDescription;
pub use reassignments::Reassignment;
pub use replica_batches::ReplicaBatches;
