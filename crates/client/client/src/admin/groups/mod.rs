//! Groups: lists, describes and deletes them; removes members; lists, changes and deletes their committed offsets.

mod alter_offsets;
mod coordinator;
mod delete;
mod delete_offsets;
mod describe;
mod list;
mod list_offsets;
mod remove_members;
mod share_groups;

pub use alter_offsets::OffsetToCommit;
pub use describe::{GroupDescription, GroupEpochs, GroupMember, MemberTarget};
pub use list::{GroupListing, GroupsFilter};
pub use list_offsets::{CommittedOffset, CommittedOffsets};
pub use share_groups::ShareOffset;
