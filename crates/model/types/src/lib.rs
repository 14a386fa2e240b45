//! Types for all crates: numbers that must not be confused, ids, error codes.
//!
//! *Invariant:* no IO, no clock, no randomness; this crate depends on no other crate of the project.

mod append;
mod backoff;
pub mod base64;
pub mod calendar;
mod durability;
mod error_code;
mod iso_duration;
pub mod java_dates;
pub mod java_numbers;
pub mod java_order;
pub mod load;
mod lock;
pub mod measures;
mod murmur;
mod numbers;
mod recent;
pub mod rfc3339;
mod samples;
mod security_protocol;
pub mod shell;
pub mod spelling;
mod subject;
pub mod text;
mod topic;
mod transaction_version;
mod uuid;

pub use append::{AppendOrigin, TimestampType};
pub use backoff::Backoff;
pub use durability::ReplicaDurability;
pub use error_code::ErrorCode;
pub use iso_duration::parse_iso_duration;
pub use lock::{Condvar, Mutex, RwLock};
pub use murmur::murmur2;
pub use numbers::{
    BrokerEpoch, LeaderEpoch, NodeId, Offset, PartitionIndex, ProducerEpoch, ProducerId, Sequence,
};
pub use recent::Recent;
pub use samples::{Sample, SampleWindows, Samples};
pub use security_protocol::SecurityProtocol;
pub use subject::topic_of_subject;
pub use topic::{REMOTE_LOG_METADATA_TOPIC, TopicIdPartition, TopicName, TopicPartition, USAGE_TOPIC};
pub use transaction_version::TransactionVersion;
pub use uuid::{ParseUuidError, Uuid};
