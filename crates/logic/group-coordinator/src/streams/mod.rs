//! Streams groups (KIP-1071): the members run the tasks of one application of Kafka Streams, and the coordinator assigns them.
//!
//! The first member sends the topology. The topology and the topics of the cluster determine the tasks and the internal topics. A change
//! raises the group epoch, a job computes the target assignment for that epoch, and each member moves towards its target with each
//! heartbeat.
//!
//! | file | what |
//! |---|---|
//! | `task`, `topology`, `member`, `settings`, `request` | the data types |
//! | `group` | the state of a group, and how records change the state |
//! | `layout` | the partitions of internal topics, and the number of tasks |
//! | `admit`, `heartbeat`, `answer`, `leave` | StreamsGroupHeartbeat: checks, changes, the response, and the end of a member |
//! | `target`, `assignor` | the target assignment: its job, and the assignor `sticky` |
//! | `warm_ups` | tasks that stay with their owners while the next owners copy the state |
//! | `reconcile` | one step of a member towards its target |
//! | `describe`, `topology_description`, `why` | what operators see |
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
