//! Gives the copies the ACLs of their topics. Only the mirror may write to a copy, so no right to write is copied.

use std::collections::BTreeSet;

use client::ErrorCode;
use client::admin::Admin;
use client::admin::acls::{Acl, AclFilter, AclOperation, PatternType, PermissionType, ResourceType};
use connector::Fault;

use super::naming::Naming;

const OF_TOPICS: AclFilter =
    AclFilter { resource_type: ResourceType::Topic, pattern_type: PatternType::Literal, ..AclFilter::EVERY };

/// Fails if ACLs protect the topics of the source, and the target would let everybody read their copies.
pub(super) async fn check_target(source: &Admin, target: &Admin) -> Result<(), Fault> {
    const OF_ANY_TOPIC: AclFilter = AclFilter { resource_type: ResourceType::Topic, ..AclFilter::EVERY };
    match target.describe_acls(&OF_ANY_TOPIC).await {
        Err(error) if error.code() == Some(ErrorCode::SecurityDisabled) => {}
        Err(error) if error.code() != Some(ErrorCode::ClusterAuthorizationFailed) => return Err(error.into()),
        _ => return Ok(()),
    }
    match source.describe_acls(&OF_ANY_TOPIC).await {
        Ok(acls) if acls.is_empty() => Ok(()),
        Err(error) if error.code() == Some(ErrorCode::SecurityDisabled) => Ok(()),
        Err(error) if error.code() != Some(ErrorCode::ClusterAuthorizationFailed) => Err(error.into()),
        _ => Err(Fault::lasting(
            "the source cluster has ACLs, but the target has no authorizer, so everybody could read the copies",
            "enable an authorizer in the target, or set sync.topic.acls.enabled=false",
        )),
    }
}

/// Adds what the copies of `topics` lack. It removes nothing.
pub(super) async fn copy(
    source: &Admin,
    target: &Admin,
    naming: &Naming,
    topics: &BTreeSet<String>,
) -> Result<(), Fault> {
    let acls = match source.describe_acls(&OF_TOPICS).await {
        Err(error) if error.code() == Some(ErrorCode::SecurityDisabled) => return Ok(()),
        acls => acls?,
    };
    let mut wanted = BTreeSet::new();
    for acl in acls.into_iter().filter(|acl| topics.contains(&acl.resource_name)) {
        let operation = match (acl.permission_type, acl.operation) {
            (PermissionType::Allow, AclOperation::Write) => continue,
            (PermissionType::Allow, AclOperation::All) => AclOperation::Read,
            (_, operation) => operation,
        };
        wanted.insert(Acl { resource_name: naming.copy_of(&acl.resource_name), operation, ..acl });
    }
    if wanted.is_empty() {
        return Ok(());
    }
    target.describe_acls(&OF_TOPICS).await?.iter().for_each(|present| _ = wanted.remove(present));
    Ok(target.create_acls(&Vec::from_iter(wanted)).await?.into_values().collect::<Result<(), _>>()?)
}
