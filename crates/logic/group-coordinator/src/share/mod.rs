//! Share groups (KIP-932): members share partitions, and the leaders of the partitions hand out their records.
//!
//! The group decides only who reads which partitions. Nothing has to be revoked, so a member gets its target with its next heartbeat.
//! Which records are delivered is kept by the share coordinator: a partition is assigned after its state is initialized there.
//!
//! | file | what |
//! |---|---|
//! | `group` | the state, and how records change it |
//! | `heartbeat` | ShareGroupHeartbeat |
//! | `assignor` | the assignor `simple` |
//! | `state_partitions` | which partitions have state in the share coordinator, and changes of that |
//! | `verbs` | the entry points, for all groups of a shard |

mod as_group;
mod assignor;
mod group;
mod heartbeat;
mod request;
#[cfg(test)]
mod share_test;
mod state_partitions;
mod verbs;

pub(crate) use group::{ShareAssignment, ShareMetadata, StatePartitions};
pub use group::{ShareGroup, by_topic};
pub use request::{
    AlterShareOffsets, DeleteShareOffsets, DescribeShareGroup, InitializedPartitions, Partitions,
    ShareGroupDescription, ShareGroupSettings, ShareHeartbeat, ShareHeartbeatAnswer, ShareMemberDescription,
    StateChanged, StateInitialization,
};
