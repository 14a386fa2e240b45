//! Groups of the consumer protocol (KIP-848): the coordinator assigns, and members learn it from the answers to their
//! heartbeats.
//!
//! A handler sends a [`ConsumerHeartbeat`], and receives a [`ConsumerHeartbeatReply`]; long work is returned as a job
//! for the caller (see `job`). The broker gives each shard its view of the cluster ([`crate::ClusterView`]).
//!
//! | request | reply |
//! |---|---|
//! | `ConsumerHeartbeat(ConsumerHeartbeat)` | `ConsumerHeartbeat(ConsumerHeartbeatReply)`, or `Assign(AssignmentJob)` |
//! | `Join(JoinGroup)` of a classic member | `Join(Joined)`, or `Assign(AssignmentJob)` |
//! | `Assigned(Assigned)` | the reply to the request before the job |
//! | `TopicsResolved(TopicsResolved)` | `TopicsResolved` |
//! | `ConsumerDescribe(DescribeConsumerGroup)` | `ConsumerDescribe(Result<ConsumerGroupDescription, GroupError>)` |
//! | `ClusterChanged { cluster, changed, has_new_topics }` | `ClusterChanged` |

mod alarms;
mod as_group;
mod classic_join;
#[cfg(test)]
mod classic_join_test;
mod classic_member;
mod commit;
#[cfg(test)]
mod commit_test;
mod describe;
mod downgrade;
mod draft;
mod end;
mod epochs;
#[cfg(test)]
pub(crate) mod fixture;
mod group;
mod heartbeat;
mod job;
#[cfg(test)]
mod job_test;
mod known_topics;
mod leave;
#[cfg(test)]
mod loading_test;
mod member;
#[cfg(test)]
mod pattern_test;
mod paused;
mod protocol;
mod rebalance;
mod reconcile;
#[cfg(test)]
mod reconcile_test;
mod regex;
mod request;
mod settings;
#[cfg(test)]
mod static_member_test;
mod subscribe;
mod subscriptions;
mod target;
#[cfg(test)]
mod too_large_test;
mod upgrade;
mod verbs;
mod why;
#[cfg(test)]
mod why_test;

pub(crate) use group::{Applied, TargetEpoch};
pub(crate) use known_topics::KnownTopics;
pub(crate) use leave::GroupAfterLeave;
pub(crate) use member::{ClassicProtocolMetadata, CurrentAssignment, MemberMetadata, MemberState, Owned};
pub(crate) use subscriptions::ResolvedRegex;
pub(crate) use why::first_partitions;

pub use group::ConsumerGroup;

pub use job::{Assigned, AssignmentJob, JOB_TIMEOUT_MS, JobNumber, ResolveTopics, TopicsResolved};
pub use request::{
    ConsumerGroupDescription, ConsumerHeartbeat, ConsumerHeartbeatReply, ConsumerMemberDescription,
    HeartbeatAnswer, LEAVE_EPOCH, LEAVE_STATIC_EPOCH, NamedPartitions,
};
pub use settings::{ConsumerGroupSettings, ConsumerSettings, MigrationPolicy};
