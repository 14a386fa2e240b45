//! The rules of diskless topics. A diskless topic is a tiered topic whose newest segments have pointers: a broker, the *entry*, puts
//! the batches of many partitions into one *shared object*, and the leaders append and replicate only their places.
//!
//! | file | content |
//! |---|---|
//! | `queue` | the order in which an entry sends batches to leaders, and which batches fail together |
//! | `zones` | the replica that serves the clients of a zone, and the broker that downloads an object for its zone |
//! | `floors` | which shared objects no replica needs, and when a switch of the storage mode is complete |
//! | `scratch` | which scratch files a broker gives up |
//!
//! *Invariant:* no clock decides about a deletion.

#[cfg(test)]
mod diskless_test;
mod floors;
mod queue;
mod scratch;
mod zones;

pub use floors::{Floors, ReplicaReport, Reports, Straggler, generation, oldest_accepted, storage_modes};
pub use queue::{Queue, Sent, Stream, Ticket};
pub use scratch::{Relief, ScratchBudget, ScratchOwner};
pub use zones::{ZoneRules, holder, stand_in};
