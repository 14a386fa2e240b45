//! Groups of the classic protocol: members join, the leader assigns, all sync and send heartbeats.
//!
//! ```text
//!            JoinGroup                everybody joined, or time is up         leader's SyncGroup
//!   Empty ------------> PreparingRebalance ------------> CompletingRebalance ------------> Stable
//!     ^                     |   ^    ^                            |                          |
//!     +---------------------+   |    +----------------------------+                          |
//!         nobody is left        +------------------------------------------------------------+
//!                                  a member joins, leaves, falls silent or changes its mind
//! ```
//!
//! One file for each request; `group` has the state (members, parked requests), `rebalance` the transitions between
//! states, `timeout` the expiry of sessions.
//!
//! *Invariant:* a rebalance costs time in proportion to the members, a heartbeat takes constant time.

mod as_group;
mod assignment;
#[cfg(test)]
mod classic_test;
mod commit;
mod delete;
mod describe;
mod event_context;
#[cfg(test)]
pub(crate) mod fixture;
mod group;
mod heartbeat;
mod join;
mod leave;
mod loading;
mod member;
mod migration;
mod rebalance;
mod request;
mod static_member;
mod subscription;
mod sync;
mod timeout;
#[cfg(test)]
mod too_large_test;
mod why;

pub use commit::OffsetExpiry;
pub(crate) use event_context::EventContext;
pub use group::{ClassicGroup, ClassicState};
pub(crate) use migration::MigratedMember;
pub use request::{
    ClassicGroupDescription, Heartbeat, JoinGroup, Joined, JoinedMember, LeaveGroup, LeavingMember,
    MemberDescription, MemberLeft, Protocol, SyncGroup, Synced,
};
pub use why::{AssignedMember, GroupWhy};
