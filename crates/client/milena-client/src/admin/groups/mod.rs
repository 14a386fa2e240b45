//! Groups: lists, describes and deletes them; removes members; lists, changes and deletes their committed offsets.

mod alter_offsets;
mod authorized;
mod coordinator;
mod delete;
mod delete_offsets;
mod describe;
mod list;
mod list_offsets;
mod remove_members;
mod share_groups;
mod streams_groups;
mod streams_members;
mod streams_topology;
mod topology_description;

pub use alter_offsets::OffsetToCommit;
pub use describe::{GroupDescription, GroupEpochs, GroupMember, MemberTarget};
pub use list::{GroupListing, GroupsFilter};
pub use list_offsets::{CommittedOffset, CommittedOffsets};
pub use share_groups::ShareOffset;
pub use streams_groups::{StreamsGroupDescription, StreamsGroupDetails};
pub use streams_members::{StreamsAssignment, StreamsMember, StreamsTask};
pub use streams_topology::{StreamsInternalTopic, StreamsTopology, Subtopology};
pub use topology_description::{
    StoredTopologyDescription, TopologyDescription, TopologyNode, TopologyNodeKind,
};
