//! Access control entries: kept as their records, and given to the authorizer of `security`.

use std::sync::Arc;

use protocol::records::access_control_entry_record::AccessControlEntryRecord;
use protocol::records::remove_access_control_entry_record::RemoveAccessControlEntryRecord;
use security::acl::{Acl, AclOperation, PatternType, PermissionType, ResourceType, StandardAuthorizer};
use types::Uuid;

use crate::chunked_map::ChunkedMap;
use crate::{MetadataRecord, ReplayError};

/// Access control entries by their ids.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct AclsImage {
    entries: ChunkedMap<Uuid, Arc<AccessControlEntryRecord>>,
}

impl AclsImage {
    /// Every entry with its id.
    pub fn iter(&self) -> impl Iterator<Item = (Uuid, Acl)> {
        self.entries.iter().map(|(id, entry)| (*id, acl_of_record(entry)))
    }

    /// Whether an entry is for a group of users.
    pub fn has_groups(&self) -> bool {
        self.iter().any(|(_, acl)| acl.is_for_group())
    }

    /// Whether an entry has this id.
    pub fn contains(&self, id: Uuid) -> bool {
        self.entries.contains_key(&id)
    }

    /// Gives an authorizer that has the ACLs of `older` those of this image, in a time that depends on what has changed.
    /// A new authorizer gets all of them if `older` is empty.
    pub fn update(&self, older: &Self, authorizer: &mut StandardAuthorizer) {
        for (id, _) in older.entries.iter_unshared(&self.entries) {
            if !self.entries.contains_key(id) {
                authorizer.remove(*id);
            }
        }
        for (id, entry) in self.entries.iter_unshared(&older.entries) {
            if older.entries.get(id) != Some(entry) {
                authorizer.insert(*id, acl_of_record(entry));
            }
        }
    }

    pub(super) fn insert(&mut self, record: &AccessControlEntryRecord) {
        self.entries.insert(record.id, Arc::new(record.clone()));
    }

    pub(super) fn remove(&mut self, record: &RemoveAccessControlEntryRecord) -> Result<(), ReplayError> {
        self.entries.remove(&record.id).map(|_| ()).ok_or(ReplayError::UnknownAcl { id: record.id })
    }

    pub(super) fn records(&self) -> impl Iterator<Item = MetadataRecord> {
        self.entries.iter().map(|(_, entry)| entry.as_ref().clone().into())
    }
}

/// An ACL with words for its numbers.
pub fn acl_of_record(record: &AccessControlEntryRecord) -> Acl {
    Acl {
        resource_type: ResourceType::from_code(record.resource_type),
        pattern_type: PatternType::from_code(record.pattern_type),
        resource_name: record.resource_name.clone(),
        principal: record.principal.clone(),
        host: record.host.clone(),
        operation: AclOperation::from_code(record.operation),
        permission_type: PermissionType::from_code(record.permission_type),
    }
}

/// The record that adds an ACL.
pub fn acl_record(id: Uuid, acl: &Acl) -> AccessControlEntryRecord {
    AccessControlEntryRecord {
        id,
        resource_type: acl.resource_type.code(),
        resource_name: acl.resource_name.clone(),
        pattern_type: acl.pattern_type.code(),
        principal: acl.principal.clone(),
        host: acl.host.clone(),
        operation: acl.operation.code(),
        permission_type: acl.permission_type.code(),
        ..Default::default()
    }
}

#[cfg(test)]
mod tests {
    use security::acl::{AclFilter, IfNoAcl};

    use super::*;

    fn image(ids: impl IntoIterator<Item = u64>, host: &str) -> AclsImage {
        let mut image = AclsImage::default();
        for id in ids {
            image.insert(&record(id, host));
        }
        image
    }

    fn record(id: u64, host: &str) -> AccessControlEntryRecord {
        let acl = Acl {
            resource_type: ResourceType::Topic,
            pattern_type: PatternType::Literal,
            resource_name: format!("topic-{id}"),
            principal: "User:ann".to_owned(),
            host: host.to_owned(),
            operation: AclOperation::Read,
            permission_type: PermissionType::Allow,
        };
        acl_record(Uuid::from_halves(0, id), &acl)
    }

    fn check(authorizer: &StandardAuthorizer, image: &AclsImage) {
        let found: Vec<Acl> = authorizer.matching(&AclFilter::EVERY).map(|(_, acl)| acl.clone()).collect();
        assert_eq!(found, image.iter().map(|(_, acl)| acl).collect::<Vec<_>>());
    }

    #[test]
    fn an_authorizer_follows_the_image() {
        let mut authorizer = StandardAuthorizer::new([], IfNoAcl::Deny);
        let first = image(0..1000, "*");
        first.update(&AclsImage::default(), &mut authorizer);
        check(&authorizer, &first);

        let mut second = first.clone();
        for id in [3, 999] {
            let removed =
                RemoveAccessControlEntryRecord { id: Uuid::from_halves(0, id), ..Default::default() };
            second.remove(&removed).expect("there is one");
        }
        second.insert(&record(5, "10.0.0.1"));
        second.insert(&record(1000, "*"));
        second.update(&first, &mut authorizer);
        check(&authorizer, &second);

        // A snapshot shares nothing with the image before it.
        let third = image(500..600, "*");
        third.update(&second, &mut authorizer);
        check(&authorizer, &third);
    }
}
