//! Jobs of consumer groups that run outside the coordinator's loop, because their cost grows with the cluster.
//!
//! ```text
//!   caller                            shard
//!     | ConsumerHeartbeat, Join ------> |  the group epoch is ahead of the target assignment
//!     | <--- GroupReply::Assign(job)    |  the request pauses, and its state is in the job
//!     | job.run(), on another thread    |  meanwhile, others get the old target assignment
//!     | GroupRequest::Assigned(..) ---> |
//!     | <--- reply to the first request|
//! ```
//!
//! [`ResolveTopics`] accompanies the answer to a heartbeat, and no request waits for it.
//!
//! A job should be finished even if the client has disconnected. A job without a result is considered lost after
//! [`JOB_TIMEOUT_MS`], and is handed out again with the next heartbeat.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use types::TopicName;

use super::paused::Paused;
use crate::assignors::{Assignment, AssignorError, GroupSpec, MemberSpec, ServerAssignor};
use crate::cluster::ClusterView;

/// After this time, a job is considered lost, in milliseconds.
pub const JOB_TIMEOUT_MS: i64 = 30_000;

/// The number of a group's job: only the result of the latest is accepted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct JobNumber(pub(crate) u64);

/// The computation of a target assignment.
#[derive(Clone, Debug)]
pub struct AssignmentJob {
    pub(crate) group_id: String,
    pub(crate) number: JobNumber,
    /// The group epoch of this input.
    pub(crate) group_epoch: i32,
    pub(crate) assignor: ServerAssignor,
    pub(crate) spec: GroupSpec,
    /// The request that waits for it.
    pub(crate) paused: Paused,
}

impl AssignmentJob {
    /// The group.
    pub fn group_id(&self) -> &str {
        &self.group_id
    }

    /// Computes the assignment; this may take long.
    pub fn run(self) -> Assigned {
        let Self { group_id, number, group_epoch, assignor, spec, paused } = self;
        let targets = assignor.assign(&spec).map(|targets| {
            let members = spec.members.into_iter().zip(targets);
            let target = |(MemberSpec { member_id, instance_id, .. }, target)| MemberTarget {
                member_id,
                instance_id,
                target,
            };
            members.map(target).collect()
        });
        Assigned { group_id, number, group_epoch, targets, paused }
    }
}

/// Jobs are equal if they are identical.
impl PartialEq for AssignmentJob {
    fn eq(&self, other: &Self) -> bool {
        (&self.group_id, self.number, &self.paused) == (&other.group_id, other.number, &other.paused)
    }
}

impl Eq for AssignmentJob {}

/// A target assignment: the result of an [`AssignmentJob`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assigned {
    pub(crate) group_id: String,
    pub(crate) number: JobNumber,
    pub(crate) group_epoch: i32,
    /// The target of each member.
    pub(crate) targets: Result<Vec<MemberTarget>, AssignorError>,
    pub(crate) paused: Paused,
}

impl Assigned {
    /// The group.
    pub fn group_id(&self) -> &str {
        &self.group_id
    }
}

/// The target of one member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MemberTarget {
    pub(crate) member_id: Arc<str>,
    /// A static member may have returned under another id in the meantime.
    pub(crate) instance_id: Option<Arc<str>>,
    pub(crate) target: Arc<Assignment>,
}

/// Patterns to match against the names of all topics.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResolveTopics {
    /// The group.
    pub group_id: String,
    /// The patterns, each of which can be compiled.
    pub regexes: BTreeSet<Arc<str>>,
    /// The topics.
    pub cluster: ClusterView,
    pub(crate) number: JobNumber,
    /// When it was handed out, wall clock.
    pub(crate) at_ms: i64,
}

impl ResolveTopics {
    /// Creates the result: for each pattern, the matching topics that the member's principal may describe. A pattern
    /// that is omitted keeps its topics.
    pub fn resolved(self, topics: BTreeMap<Arc<str>, BTreeSet<TopicName>>) -> TopicsResolved {
        let Self { group_id, cluster, number, at_ms, .. } = self;
        TopicsResolved { group_id, topics, version: cluster.version(), number, at_ms }
    }
}

/// The topics that match patterns: the result of a [`ResolveTopics`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicsResolved {
    pub(crate) group_id: String,
    pub(crate) topics: BTreeMap<Arc<str>, BTreeSet<TopicName>>,
    /// The version of the view of the cluster that was used.
    pub(crate) version: i64,
    pub(crate) number: JobNumber,
    pub(crate) at_ms: i64,
}

impl TopicsResolved {
    /// The group.
    pub fn group_id(&self) -> &str {
        &self.group_id
    }
}
