//! Streams groups (KIP-1071): the members run the tasks of one Kafka Streams application, and the coordinator assigns the tasks.
//!
//! The first member sends the topology. The topology and the topics of the cluster determine the tasks and the internal topics. A change of
//! members, topics or settings raises the group epoch. A job then computes the target assignment for the new epoch. With each heartbeat, a
//! member moves towards its target assignment.
//!
//! | file | what |
//! |---|---|
//! | `task`, `topology`, `member`, `settings`, `request` | the data types |
//! | `group` | the state of a group, and how records change the state |
//! | `layout` | the partitions of internal topics, and the number of tasks |
//! | `admit`, `heartbeat`, `answer`, `leave` | StreamsGroupHeartbeat: checks, changes, the response, and the removal of a member |
//! | `target`, `assignor` | the job that computes the target assignment, and the assignor `sticky` |
//! | `warm_ups` | tasks that stay with their owners while the next owners copy the state |
//! | `reconcile` | moves a member one step towards its target assignment |
//! | `describe`, `topology_description`, `why` | descriptions of a group and its topology, and why a group is not stable |
//! | `verbs`, `as_group` | the entry points |

mod admit;
mod answer;
mod as_group;
mod assignor;
mod describe;
mod group;
mod heartbeat;
mod layout;
mod leave;
mod member;
mod reconcile;
mod request;
mod settings;
mod target;
mod task;
mod topology;
mod topology_description;
mod verbs;
mod warm_ups;
mod why;

pub use describe::{DescribeStreamsGroup, StreamsGroupDescription, StreamsMemberDescription};
pub(crate) use group::StreamsEpoch;
pub use group::StreamsGroup;
pub use member::{Endpoint, StreamsMember};
pub(crate) use member::{HeldTasks, TaskAssignment, TaskState};
pub use request::{
    EndpointPartitions, Refusal, Status, StatusCode, StreamsHeartbeat, StreamsHeartbeatAnswer,
    TopicsNotCreated,
};
pub use settings::StreamsGroupSettings;
pub use target::{TaskJob, TasksAssigned};
pub use task::{Role, Task, TaskOffsets, Tasks, by_subtopology, tasks_of};
pub use topology::{CopartitionGroup, InternalTopic, Subtopology, Topology};
pub use topology_description::UpdateTopologyDescription;
