//! Gives the copies the ACLs of their topics. Only the mirror may write to a copy, so no permission to write is copied.

use std::collections::BTreeSet;

use client::admin::Admin;
use client::admin::acls::{Acl, AclFilter, AclOperation, PatternType, PermissionType, ResourceType};
use client::{ClientError, ErrorCode};
use connector::Fault;

const OF_TOPICS: AclFilter = AclFilter { resource_type: ResourceType::Topic, ..AclFilter::EVERY };

/// What the user can do about a topic whose ACLs cannot be copied.
pub(super) const REMEDY: &str = "the mirror needs Describe on the source cluster, and an authorizer and Alter on the target \
    cluster; sync.topic.acls.enabled=false copies the records without their ACLs";

/// The ACLs for topics in both clusters.
pub(super) struct Acls {
    source: Vec<Acl>,
    /// The error is that of a target that does not show its ACLs, which matters only for topics that have some.
    target: Result<BTreeSet<Acl>, Fault>,
}

impl Acls {
    /// Fails if no topic may be copied.
    pub(super) async fn read(source: &Admin, target: &Admin) -> Result<Self, Fault> {
        let is_open = |error: &ClientError| error.code() == Some(ErrorCode::SecurityDisabled);
        let source = match source.describe_acls(&OF_TOPICS).await {
            Err(error) if is_open(&error) => Vec::new(),
            acls => acls.map_err(|error| Fault::from(error).about("the source cluster"))?,
        };
        if source.is_empty() {
            return Ok(Self { source, target: Ok(BTreeSet::new()) });
        }
        match target.describe_acls(&OF_TOPICS).await {
            Err(error) if is_open(&error) => {
                Err(Fault::lasting("the target has no authorizer, so everybody could read the copy", REMEDY))
            }
            Err(error) if error.code() != Some(ErrorCode::ClusterAuthorizationFailed) => Err(error.into()),
            acls => Ok(Self { source, target: acls.map(BTreeSet::from_iter).map_err(Fault::from) }),
        }
    }

    /// Adds the ACLs that the copy of a topic lacks. It removes none.
    pub(super) async fn copy(&self, target: &Admin, topic: &str, copy: &str) -> Result<(), Fault> {
        let wanted = BTreeSet::from_iter(self.source.iter().filter_map(|acl| of_copy(acl, topic, copy)));
        if wanted.is_empty() {
            return Ok(());
        }
        let missing = Vec::from_iter(wanted.difference(self.target.as_ref().map_err(Fault::clone)?).cloned());
        if missing.is_empty() {
            return Ok(());
        }
        Ok(target.create_acls(&missing).await?.into_values().collect::<Result<(), _>>()?)
    }
}

/// What an ACL of the source becomes for one copy. Of those for a prefix or for all topics, only denials are copied.
fn of_copy(acl: &Acl, topic: &str, copy: &str) -> Option<Acl> {
    let is_prefixed = acl.pattern_type == PatternType::Prefixed;
    let names_topic = !is_prefixed && acl.resource_name == topic;
    let covers_topic =
        if is_prefixed { topic.starts_with(&acl.resource_name) } else { acl.resource_name == "*" };
    let operation = match (acl.permission_type, acl.operation) {
        (PermissionType::Deny, operation) if covers_topic => operation,
        _ if !names_topic => return None,
        (PermissionType::Allow, AclOperation::Write) => return None,
        (PermissionType::Allow, AclOperation::All) => AclOperation::Read,
        (_, operation) => operation,
    };
    Some(Acl { pattern_type: PatternType::Literal, resource_name: copy.to_owned(), operation, ..acl.clone() })
}

#[cfg(test)]
mod tests {
    use AclOperation::{All, Read, Write};
    use PatternType::{Literal, Prefixed};
    use PermissionType::{Allow, Deny};

    use super::*;

    #[test]
    fn a_copy_gets_every_denial_that_covers_its_topic_and_no_permission_to_write() {
        let acl = |permission_type, operation, pattern_type, name: &str| Acl {
            resource_type: ResourceType::Topic,
            pattern_type,
            resource_name: name.into(),
            principal: "User:ann".into(),
            host: "*".into(),
            operation,
            permission_type,
        };
        for (source, expected) in [
            (acl(Allow, All, Literal, "orders"), Some(Read)),
            (acl(Allow, Write, Literal, "orders"), None),
            (acl(Allow, Read, Prefixed, "ord"), None),
            (acl(Deny, All, Literal, "orders"), Some(All)),
            (acl(Deny, Read, Prefixed, "ord"), Some(Read)),
            (acl(Deny, Read, Literal, "*"), Some(Read)),
            (acl(Deny, Read, Literal, "ord"), None),
            (acl(Deny, Read, Prefixed, "other"), None),
        ] {
            let expected =
                expected.map(|operation| acl(source.permission_type, operation, Literal, "a.orders"));
            assert_eq!(of_copy(&source, "orders", "a.orders"), expected, "{source:?}");
        }
    }
}
