//! Server-side assignors (KIP-848): the coordinator assigns partitions, not a member.
//!
//! A [`GroupSpec`] contains the members and topics; [`ServerAssignor::assign`] returns the assignment. The consumer
//! group creates the spec when its epoch has risen, and writes the result into the log as target assignment. Both own
//! what they hold, so that the assignment of a large group is computed outside the coordinator's loop.
//!
//! Results are those of Kafka 4.4.0, which depend on the order in which Java's hash maps are iterated: [`types::java_order`]
//! reproduces it from the orders of the log's records, so that groups that move between the two stay as they are. Two
//! things are not reproduced: bins of eight and more colliding keys, which Java turns into trees, and the order in
//! which Kafka's own map of members returns those that collide: here the order of [`GroupSpec::members`] decides.
//!
//! Racks: Kafka 4.4.0's assignors ignore them. They are part of the hash of a group's topics (KIP-1101), so that a
//! group gets a new assignment when racks change.
//!
//! | file | what |
//! |---|---|
//! | `spec` | the input |
//! | `assignment` | the partitions of one member |
//! | `range` | the assignor `range` |
//! | `homogeneous`, `heterogeneous` | the assignor `uniform`, for members with the same subscription, and with different ones |
//! | `balancer`, `draft` | their data structures |

mod assignment;
mod balancer;
mod draft;
mod heterogeneous;
mod homogeneous;
mod range;
mod spec;

use std::sync::Arc;

pub use assignment::{Assignment, TopicAssignment};
pub use spec::{GroupSpec, MemberSpec, Subscription, TopicSpec};

/// The assignors of the coordinator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ServerAssignor {
    /// All members receive the same number of partitions, and keep as many of theirs as possible.
    Uniform,
    /// Members receive adjacent partitions of each topic, so that equally large topics are co-partitioned.
    Range,
}

/// Why partitions cannot be assigned.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AssignorError {
    /// The previous assignment has partitions with several owners, so that some are left over.
    #[error("Partitions were left unassigned")]
    LeftUnassigned,
}

impl ServerAssignor {
    /// All of them.
    pub const ALL: [Self; 2] = [Self::Uniform, Self::Range];

    /// Its name in requests and settings.
    pub fn name(self) -> &'static str {
        match self {
            Self::Uniform => "uniform",
            Self::Range => "range",
        }
    }

    /// The assignor of this name.
    pub fn by_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|assignor| assignor.name() == name)
    }

    /// The partitions of each member, in the order of [`GroupSpec::members`]. A member whose partitions do not change
    /// gets its own `Arc` back.
    ///
    /// # Errors
    /// See [`AssignorError`].
    pub fn assign(self, group: &GroupSpec) -> Result<Vec<Arc<Assignment>>, AssignorError> {
        let resolved = group.resolve();
        let assigned = match self {
            _ if group.members.is_empty() => Vec::new(),
            Self::Range => range::assign(&resolved),
            Self::Uniform if resolved.is_homogeneous => homogeneous::assign(&resolved)?,
            Self::Uniform => heterogeneous::assign(&resolved),
        };
        let or_same = |(member, assigned): (&MemberSpec, Arc<Assignment>)| {
            if assigned.is_same_as(&member.target) { Arc::clone(&member.target) } else { assigned }
        };
        Ok(group.members.iter().zip(assigned).map(or_same).collect())
    }
}
