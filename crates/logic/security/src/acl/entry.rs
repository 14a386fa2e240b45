//! An ACL, and what CreateAcls checks before one is written.

use super::address_range::AddressRange;
use super::words::{AclOperation, CLUSTER_NAME, PatternType, PermissionType, ResourceType};
use crate::Principal;

/// An access control entry: who may or may not do what to which resources, from where.
///
/// Its fields are those of `AccessControlEntryRecord`, and may contain whatever is in the log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Acl {
    /// The type of the resources.
    pub resource_type: ResourceType,
    /// How names are compared with `resource_name`: [`PatternType::Literal`] or [`PatternType::Prefixed`].
    pub pattern_type: PatternType,
    /// The name, or its beginning; the literal name `*` is every resource of the type.
    pub resource_name: String,
    /// Such as `User:alice`; `User:*` is everybody.
    pub principal: String,
    /// An address as Java prints it (`10.0.0.1`, `0:0:0:0:0:0:0:1`), or a range (`10.0.0.0/8`); `*` is every host.
    pub host: String,
    /// What they do.
    pub operation: AclOperation,
    /// Whether they may.
    pub permission_type: PermissionType,
}

/// Why CreateAcls refuses an ACL. All of them are INVALID_REQUEST on the wire.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InvalidAcl {
    /// The resource type is only for filters, or unknown.
    #[error("an ACL is for a type of resource, not for {0}")]
    ResourceType(ResourceType),
    /// The pattern type is only for filters, or unknown.
    #[error("the pattern type of an ACL is LITERAL or PREFIXED, not {0}")]
    PatternType(PatternType),
    /// The operation is only for filters, or unknown.
    #[error("an ACL is for an operation or ALL, not for {0}")]
    Operation(AclOperation),
    /// The permission type is only for filters, or unknown.
    #[error("an ACL says ALLOW or DENY, not {0}")]
    PermissionType(PermissionType),
    /// The cluster has only one name.
    #[error("the name of the CLUSTER resource is {CLUSTER_NAME}, not {0:?}")]
    ClusterName(String),
    /// The name is empty.
    #[error("the name of the resource is empty")]
    EmptyName,
    /// The principal has no type.
    #[error("{0:?} is not a principal: expected TYPE:NAME, such as User:alice")]
    Principal(String),
    /// The host is empty, or has a slash and is not a range.
    #[error("{0:?} is not a host: expected *, an address, or a range such as 10.1.0.0/16")]
    Host(String),
}

impl Acl {
    /// Whether its principal is the wildcard, `User:*`.
    pub fn is_for_everybody(&self) -> bool {
        self.principal.split_once(':') == Some((Principal::EVERYBODY.kind(), Principal::EVERYBODY.name()))
    }

    /// Checks an ACL that is to be created. Older ACLs in the log may not meet these rules, and are kept.
    ///
    /// # Errors
    /// If a field has a value that only filters may have, or a name that can belong to nothing.
    pub fn validate_new(&self) -> Result<(), InvalidAcl> {
        if self.resource_type == ResourceType::Cluster && self.resource_name != CLUSTER_NAME {
            return Err(InvalidAcl::ClusterName(self.resource_name.clone()));
        }
        if self.resource_name.is_empty() {
            return Err(InvalidAcl::EmptyName);
        }
        if matches!(self.resource_type, ResourceType::Unknown | ResourceType::Any) {
            return Err(InvalidAcl::ResourceType(self.resource_type));
        }
        if !matches!(self.pattern_type, PatternType::Literal | PatternType::Prefixed) {
            return Err(InvalidAcl::PatternType(self.pattern_type));
        }
        if matches!(self.operation, AclOperation::Unknown | AclOperation::Any) {
            return Err(InvalidAcl::Operation(self.operation));
        }
        if !matches!(self.permission_type, PermissionType::Deny | PermissionType::Allow) {
            return Err(InvalidAcl::PermissionType(self.permission_type));
        }
        if !self.principal.contains(':') {
            return Err(InvalidAcl::Principal(self.principal.clone()));
        }
        if self.host.is_empty() || (self.is_for_range() && AddressRange::parse(&self.host).is_none()) {
            return Err(InvalidAcl::Host(self.host.clone()));
        }
        Ok(())
    }

    /// Whether it is for a group of users.
    pub fn is_for_group(&self) -> bool {
        self.principal.starts_with("Group:")
    }

    /// Whether its host is written as a range of addresses (KIP-1276).
    pub fn is_for_range(&self) -> bool {
        self.host.contains('/')
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn acl() -> Acl {
        Acl {
            resource_type: ResourceType::Topic,
            pattern_type: PatternType::Literal,
            resource_name: "orders".to_owned(),
            principal: "User:alice".to_owned(),
            host: "*".to_owned(),
            operation: AclOperation::Read,
            permission_type: PermissionType::Allow,
        }
    }

    #[test]
    fn what_belongs_to_nothing_is_not_created() {
        assert_eq!(acl().validate_new(), Ok(()));
        let refused = |change: fn(&mut Acl), expected: InvalidAcl| {
            let mut acl = acl();
            change(&mut acl);
            assert_eq!(acl.validate_new(), Err(expected));
        };
        refused(|acl| acl.resource_type = ResourceType::Any, InvalidAcl::ResourceType(ResourceType::Any));
        refused(|acl| acl.pattern_type = PatternType::Match, InvalidAcl::PatternType(PatternType::Match));
        refused(|acl| acl.operation = AclOperation::Unknown, InvalidAcl::Operation(AclOperation::Unknown));
        refused(
            |acl| acl.permission_type = PermissionType::Any,
            InvalidAcl::PermissionType(PermissionType::Any),
        );
        refused(|acl| acl.resource_name.clear(), InvalidAcl::EmptyName);
        refused(
            |acl| acl.resource_type = ResourceType::Cluster,
            InvalidAcl::ClusterName("orders".to_owned()),
        );
        refused(|acl| acl.principal = "alice".to_owned(), InvalidAcl::Principal("alice".to_owned()));
        refused(|acl| acl.host.clear(), InvalidAcl::Host(String::new()));
        refused(|acl| acl.host = "10.0.0.0/33".to_owned(), InvalidAcl::Host("10.0.0.0/33".to_owned()));
    }
}
