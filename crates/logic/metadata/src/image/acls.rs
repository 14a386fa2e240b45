//! Access control entries: kept as their records, and given to the authorizer of `security`.

use std::sync::Arc;

use protocol::records::access_control_entry_record::AccessControlEntryRecord;
use protocol::records::remove_access_control_entry_record::RemoveAccessControlEntryRecord;
use security::acl::{
    Acl, AclFilter, AclOperation, PatternType, PermissionType, ResourceType, StandardAuthorizer,
};
use types::{Uuid, murmur2};

use crate::chunked_map::ChunkedMap;
use crate::{MetadataRecord, ReplayError};

/// Access control entries by their ids.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct AclsImage {
    entries: ChunkedMap<Uuid, Arc<AccessControlEntryRecord>>,
    /// The ids by the hashes of resource name, principal and host.
    by_texts: ChunkedMap<([u32; 3], Uuid), ()>,
    /// The number of entries for groups of users.
    for_groups: usize,
}

impl AclsImage {
    /// Every entry with its id.
    pub fn iter(&self) -> impl Iterator<Item = (Uuid, Acl)> {
        self.entries.iter().map(|(id, entry)| (*id, acl_of_record(entry)))
    }

    /// The entries that a filter matches, in the order of their ids. Only those for its resource name are read, if it has one.
    pub fn matching(&self, filter: &AclFilter) -> Vec<(Uuid, Acl)> {
        let name = filter.resource_name.as_deref().filter(|_| filter.pattern_type != PatternType::Match);
        let texts = [name, filter.principal.as_deref(), filter.host.as_deref()];
        let texts = Vec::from_iter(texts.into_iter().map_while(|text| text));
        let mut found = Vec::from_iter(self.with_texts(&texts).filter(|(_, acl)| filter.matches(acl)));
        found.sort_unstable_by_key(|(id, _)| *id);
        found
    }

    /// Whether an entry equals this ACL.
    pub fn has(&self, acl: &Acl) -> bool {
        self.ids_of(acl).next().is_some()
    }

    /// The ids of the entries that equal this ACL.
    pub fn ids_of<'a>(&'a self, acl: &'a Acl) -> impl Iterator<Item = Uuid> + 'a {
        let similar = self.with_texts(&[&acl.resource_name, &acl.principal, &acl.host]);
        similar.filter(move |(_, known)| known == acl).map(|(id, _)| id)
    }

    /// The entries whose resource name, principal and host begin with these texts, and rarely others.
    fn with_texts(&self, texts: &[&str]) -> impl Iterator<Item = (Uuid, Acl)> + use<'_> {
        let (first, given) = ((hashes(texts), Uuid::ZERO), texts.len());
        let keys = self.by_texts.iter_from(&first).map(|(key, ())| key);
        let keys = keys.take_while(move |(hashes, _)| hashes[..given] == first.0[..given]);
        keys.filter_map(|(_, id)| Some((*id, acl_of_record(self.entries.get(id)?))))
    }

    /// Whether an entry is for a group of users.
    pub fn has_groups(&self) -> bool {
        self.for_groups > 0
    }

    /// The entry with this id.
    pub fn get(&self, id: Uuid) -> Option<Acl> {
        self.entries.get(&id).map(|entry| acl_of_record(entry))
    }

    /// Whether an entry has this id.
    pub fn contains(&self, id: Uuid) -> bool {
        self.entries.contains_key(&id)
    }

    /// Gives an authorizer that has the ACLs of `older` those of this image, in a time that depends on what has changed.
    /// A new authorizer gets all of them if `older` is empty.
    pub fn update(&self, older: &Self, authorizer: &mut StandardAuthorizer) {
        for (id, entry) in self.entries.changes_since(&older.entries) {
            match entry {
                Some(entry) => authorizer.insert(*id, acl_of_record(entry)),
                None => _ = authorizer.remove(*id),
            }
        }
    }

    pub(super) fn insert(&mut self, record: &AccessControlEntryRecord) {
        self.take(record.id);
        self.entries.insert(record.id, Arc::new(record.clone()));
        self.by_texts.insert(text_key(record), ());
        self.for_groups += usize::from(acl_of_record(record).is_for_group());
    }

    pub(super) fn remove(&mut self, record: &RemoveAccessControlEntryRecord) -> Result<(), ReplayError> {
        self.take(record.id).map(drop).ok_or(ReplayError::UnknownAcl { id: record.id })
    }

    fn take(&mut self, id: Uuid) -> Option<Arc<AccessControlEntryRecord>> {
        let entry = self.entries.remove(&id)?;
        self.by_texts.remove(&text_key(&entry));
        self.for_groups -= usize::from(acl_of_record(&entry).is_for_group());
        Some(entry)
    }

    pub(super) fn records(&self) -> impl Iterator<Item = MetadataRecord> {
        self.entries.iter().map(|(_, entry)| entry.as_ref().clone().into())
    }
}

fn text_key(record: &AccessControlEntryRecord) -> ([u32; 3], Uuid) {
    (hashes(&[&record.resource_name, &record.principal, &record.host]), record.id)
}

/// A missing text has the lowest hash.
fn hashes(texts: &[&str]) -> [u32; 3] {
    std::array::from_fn(|at| texts.get(at).map_or(0, |text| murmur2(text.as_bytes())))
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
    use proptest::prelude::*;
    use security::acl::IfNoAcl;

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
    fn a_filter_with_a_resource_name_reads_only_the_entries_for_that_name() {
        let image = image(0..2000, "*");
        assert_eq!(image.with_texts(&["topic-7"]).count(), 1);
        assert_eq!(image.with_texts(&["topic-7", "User:bob", "*"]).count(), 0);
    }

    fn any_acl() -> impl Strategy<Value = Acl> {
        (0..3_usize, 0..2_usize, 0..2_usize, 0..2_usize).prop_map(|(name, pattern, principal, host)| Acl {
            resource_name: ["a", "ab", "*"][name].to_owned(),
            pattern_type: [PatternType::Literal, PatternType::Prefixed][pattern],
            principal: ["User:ann", "Group:ops"][principal].to_owned(),
            ..acl_of_record(&record(0, ["*", "10.0.0.1"][host]))
        })
    }

    proptest! {
        #[test]
        fn the_index_finds_what_a_scan_finds(
            steps in prop::collection::vec((0..20_u64, prop::option::of(any_acl())), 0..40),
            wanted in any_acl(),
            given in any::<[bool; 3]>(),
            pattern_type in prop::sample::select(vec![PatternType::Any, PatternType::Match, PatternType::Literal]),
        ) {
            let mut image = AclsImage::default();
            for (id, acl) in steps {
                let id = Uuid::from_halves(0, id);
                match acl {
                    Some(acl) => image.insert(&acl_record(id, &acl)),
                    None => _ = image.take(id),
                }
            }
            let filter = AclFilter {
                resource_name: given[0].then(|| wanted.resource_name.clone()),
                principal: given[1].then(|| wanted.principal.clone()),
                host: given[2].then(|| wanted.host.clone()),
                pattern_type,
                ..AclFilter::EVERY
            };
            prop_assert_eq!(image.matching(&filter), Vec::from_iter(image.iter().filter(|it| filter.matches(&it.1))));
            prop_assert_eq!(image.has(&wanted), image.iter().any(|it| it.1 == wanted));
            prop_assert_eq!(image.has_groups(), image.iter().any(|it| it.1.is_for_group()));
        }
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
