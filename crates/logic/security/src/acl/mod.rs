//! ACLs: who may do what to which resources (KIP-11, KIP-290), as Kafka's `StandardAuthorizer` decides it.

mod address_range;
mod authorizer;
mod entry;
mod filter;
mod patterns;
mod words;

#[cfg(test)]
mod golden_test;
#[cfg(test)]
mod groups_test;
#[cfg(test)]
mod model_test;

pub use address_range::AddressRange;
pub use authorizer::{Client, Decision, IfNoAcl, StandardAuthorizer, parse_super_users};
pub use entry::{Acl, InvalidAcl};
pub use filter::AclFilter;
pub use words::{AclOperation, CLUSTER_NAME, PatternType, PermissionType, ResourceType, WILDCARD};
