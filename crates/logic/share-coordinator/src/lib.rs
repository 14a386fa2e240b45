//! Which records of a share group are delivered (KIP-932). A *share partition* is one partition as one group reads it.
//!
//! ```text
//!   member --ShareFetch, ShareAcknowledge--> leader of the partition --Read, WriteShareGroupState--> share coordinator
//!                                            [`sessions`], [`partition`]                             [`ShareShard`]
//! ```
//!
//! The leader keeps the locks in memory, and writes only the outcome of each delivery. So after a change of leader, the records that were
//! locked are delivered again. The group coordinator, not this crate, manages the members and assigns their partitions.
//!
//! *Invariant:* a record is locked by one member at most.
//! *Invariant:* a record whose acknowledgement is written is not delivered again, until the state is initialized again.

mod key;
pub mod partition;
mod record;
mod request;
pub mod sessions;
mod shard;
#[cfg(test)]
mod shard_test;
mod state;

pub use key::SharePartitionKey;
pub use request::{
    DeleteState, InitializeState, Maintain, Maintained, OfPartition, ReadState, ReadSummary, ShareReply,
    ShareRequest, StateError, WriteState,
};
pub use shard::{ShareSettings, ShareShard};
pub use state::{ShareState, StateBatch};
