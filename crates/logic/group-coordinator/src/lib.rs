//! The group coordinator's rules: groups, their members, the assignment of partitions, and committed offsets. One
//! `GroupShard` is the state of one partition of `__consumer_offsets`.
//!
//! - [`classic`]: groups of the classic protocol (JoinGroup, SyncGroup, Heartbeat, LeaveGroup).
//! - [`consumer`]: groups of the consumer protocol (ConsumerGroupHeartbeat, KIP-848).
//! - [`share`]: groups whose members share partitions (ShareGroupHeartbeat, KIP-932).
//! - [`streams`]: groups that run the tasks of Kafka Streams (StreamsGroupHeartbeat, KIP-1071).
//! - [`assignors`]: the assignment of partitions in groups whose partitions the coordinator assigns (KIP-848).
//! - [`offsets`]: committed offsets, of groups and of clients without one.
//!
//! Record formats are Kafka's: Kafka and Milena read each other's records.

mod activity;
pub mod assignors;
pub mod classic;
mod cluster;
pub mod consumer;
mod error;
mod group;
mod groups;
#[cfg(test)]
mod kinds_test;
mod list;
pub mod offsets;
mod records;
mod request;
mod settings;
mod shard;
pub mod share;
pub mod streams;
mod summary;
mod timers;
mod topic_hash;
pub mod topic_pattern;
mod uncommitted;
#[cfg(test)]
mod uncommitted_test;

pub use activity::{GroupActivity, GroupEvent};
pub use cluster::{Cluster, ClusterView, Topic};
pub use error::GroupError;
pub use groups::{AnyGroup, Groups};
pub use list::GroupFilter;
pub use request::{
    DeleteGroup, DescribeConsumerGroup, DescribeGroup, GroupReply, GroupRequest, ListedGroup, RebalanceGroup,
};
pub use settings::GroupSettings;
pub use shard::GroupShard;
pub use summary::GroupSummary;
pub use topic_hash::{group_hash, topic_hash};
