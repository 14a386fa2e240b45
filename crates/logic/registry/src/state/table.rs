//! All versions, with indexes. Nothing here depends on the order of insertions, which compaction changes.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Included};
use std::sync::Arc;

use schemas::payload::SchemaId;

use super::equivalents::Equivalents;
use crate::entities::{Content, Deleted, Guid, Subject, SubjectVersion, Version, VersionId};

/// For each key, the places of the versions that have it. Keys begin with a number where they can, because a start
/// compares millions of them.
type Index<K> = BTreeSet<(K, SubjectVersion)>;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Table {
    /// Boxed, because the nodes of a B-tree are often half empty.
    versions: BTreeMap<SubjectVersion, Box<Version>>,
    /// By id and context.
    by_id: Index<(i32, Subject)>,
    /// By each of the [`digests`].
    by_digest: Index<u64>,
    by_target: Index<SubjectVersion>,
    /// How many versions have each half of a GUID with each id.
    ids_by_guid: BTreeMap<(u64, i32), usize>,
    pub equivalents: Equivalents,
}

impl Table {
    pub fn get(&self, place: &SubjectVersion) -> Option<&Version> {
        self.versions.get(place).map(Box::as_ref)
    }

    pub fn select(&self, subject: &Subject, version: VersionId, deleted: Deleted) -> Option<&Version> {
        match version.number() {
            Some(number) => self.get(&subject.at(number)).filter(|found| deleted.admits(found)),
            None => self.latest(subject),
        }
    }

    pub fn latest(&self, subject: &Subject) -> Option<&Version> {
        self.of(subject, Deleted::Hidden).next_back()
    }

    /// The versions of a subject, oldest first.
    pub fn of(
        &self,
        subject: &Subject,
        deleted: Deleted,
    ) -> impl DoubleEndedIterator<Item = &Version> + use<'_> {
        let range = self.versions.range(subject.at(0)..=subject.at(i32::MAX));
        range.map(|(_, version)| &**version).filter(move |version| deleted.admits(version))
    }

    /// The versions of a subject after this number, or all of them; oldest first.
    pub fn after(&self, subject: &Subject, number: Option<i32>) -> impl Iterator<Item = &Version> + use<'_> {
        let places = (Excluded(subject.at(number.unwrap_or(-1))), Included(subject.at(i32::MAX)));
        self.versions.range(places).map(|(_, version)| &**version)
    }

    pub fn has(&self, subject: &Subject, deleted: Deleted) -> bool {
        self.of(subject, deleted).next().is_some()
    }

    pub fn all(&self) -> impl Iterator<Item = &Version> {
        self.versions.values().map(Box::as_ref)
    }

    /// The versions of a subject or of a context. The top level has the versions of all contexts.
    pub fn within(&self, scope: &Subject) -> impl Iterator<Item = &Version> + use<'_> {
        let scope = if scope.is_top_level() { Subject::default() } else { scope.clone() };
        self.versions.range(scope.at(0)..).map(|(_, version)| &**version).take_while(move |version| {
            let subject = &version.place.subject;
            if scope.is_context() { subject.as_str().starts_with(scope.as_str()) } else { *subject == scope }
        })
    }

    /// The versions with this id in the context of `subject`.
    pub fn with_id(&self, subject: &Subject, id: i32) -> impl Iterator<Item = &Version> + use<'_> {
        self.find(&self.by_id, (id, subject.context()), &Subject::default())
    }

    /// The versions of a subject that have this id, oldest first.
    pub fn with_id_in(&self, subject: &Subject, id: i32) -> Vec<&Version> {
        let holders = self.find(&self.by_id, (id, subject.context()), subject);
        holders.take_while(|version| version.place.subject == *subject).collect()
    }

    /// The ids that versions with this GUID may have in any context, highest first.
    pub fn ids_with_guid(&self, guid: Guid) -> impl Iterator<Item = i32> {
        let ids = self.ids_by_guid.range((guid.half(), i32::MIN)..=(guid.half(), i32::MAX));
        ids.rev().map(|((_, id), _)| *id)
    }

    pub fn with_guid(&self, guid: Guid) -> impl Iterator<Item = &Version> {
        self.find(&self.by_digest, guid.half(), &Subject::default()).filter(move |found| found.guid == guid)
    }

    /// The first subject with this id that does not sort before `from`. A number counts in the context of `from`.
    pub fn first_holder(&self, id: SchemaId, from: &Subject) -> Option<&Subject> {
        let holder = match id {
            SchemaId::Number(id) => self.find(&self.by_id, (id, from.context()), from).next(),
            SchemaId::Guid(bytes) => {
                self.find(&self.by_digest, Guid(bytes).half(), from).find(|found| found.guid.0 == bytes)
            }
        };
        holder.map(|version| &version.place.subject)
    }

    /// The versions of a subject that have exactly this text, oldest first.
    pub fn with_text(&self, subject: &Subject, text: &Arc<str>) -> Vec<&Version> {
        let found = self.find(&self.by_digest, digest_of_text(text), subject);
        let in_subject = found.take_while(|version| version.place.subject == *subject);
        in_subject.filter(|version| version.content.text == *text).collect()
    }

    /// The number of ids in all contexts.
    pub fn id_count(&self) -> usize {
        let mut last = None;
        self.by_id.iter().filter(|(id, _)| last.replace(id) != Some(id)).count()
    }

    pub fn referrers(&self, target: &SubjectVersion) -> impl Iterator<Item = &Version> + use<'_> {
        self.find(&self.by_target, target.clone(), &Subject::default())
    }

    fn find<'a, K: Ord + Clone>(
        &'a self,
        index: &'a Index<K>,
        key: K,
        from: &Subject,
    ) -> impl Iterator<Item = &'a Version> + use<'a, K> {
        let entries = index.range((key.clone(), from.at(0))..).take_while(move |(found, _)| *found == key);
        entries.map(|(_, place)| self.get(place).expect("a version leaves the indexes when it is removed"))
    }

    pub(super) fn insert(&mut self, mut version: Version) {
        if self.unlink(&version.place).is_none_or(|old| old.content != version.content) {
            self.forget_equivalents(&version.place);
        }
        self.forget_equivalents_of_referrers(&version.place.subject.at(VersionId::LATEST.0));
        let (of_guid, of_text) = digests(&version);
        // Equal texts are one allocation.
        let twin = self.find(&self.by_digest, of_text.unwrap_or(of_guid), &Subject::default()).next();
        if let Some(twin) = twin.filter(|twin| twin.content.text == version.content.text) {
            version.content.text = twin.content.text.clone();
        }
        let place = &version.place;
        self.by_id.insert(((version.id, place.subject.context()), place.clone()));
        self.by_digest.extend(of_text.into_iter().chain([of_guid]).map(|digest| (digest, place.clone())));
        self.by_target.extend(version.targets().map(|target| (target, place.clone())));
        *self.ids_by_guid.entry((of_guid, version.id)).or_default() += 1;
        self.versions.insert(place.clone(), Box::new(version));
    }

    /// Returns whether the version existed.
    pub(super) fn remove(&mut self, place: &SubjectVersion) -> bool {
        let existed = self.unlink(place).is_some();
        self.forget_equivalents(place);
        self.forget_equivalents_of_referrers(&place.subject.at(VersionId::LATEST.0));
        existed
    }

    fn unlink(&mut self, place: &SubjectVersion) -> Option<Box<Version>> {
        let version = self.versions.remove(place)?;
        self.by_id.remove(&((version.id, place.subject.context()), place.clone()));
        let (of_guid, of_text) = digests(&version);
        for digest in of_text.into_iter().chain([of_guid]) {
            self.by_digest.remove(&(digest, place.clone()));
        }
        for target in version.targets() {
            self.by_target.remove(&(target, place.clone()));
        }
        if let Entry::Occupied(mut count) = self.ids_by_guid.entry((of_guid, version.id)) {
            *count.get_mut() -= 1;
            if *count.get() == 0 {
                count.remove();
            }
        }
        Some(version)
    }

    fn forget_equivalents(&mut self, place: &SubjectVersion) {
        self.equivalents.forget(place);
        self.forget_equivalents_of_referrers(place);
    }

    /// A comparable text depends on the referenced schemas. Only records of other registries and imports change those.
    fn forget_equivalents_of_referrers(&mut self, target: &SubjectVersion) {
        if !self.equivalents.is_empty() && self.referrers(target).next().is_some() {
            self.equivalents = Equivalents::default();
        }
    }

    pub(super) fn soft_delete_up_to(&mut self, subject: &Subject, highest: i32) {
        for (_, version) in self.versions.range_mut(subject.at(i32::MIN)..=subject.at(highest)) {
            version.deleted = true;
        }
        self.forget_equivalents_of_referrers(&subject.at(VersionId::LATEST.0));
    }
}

/// Half of the GUID, and the digest of the text if that can differ.
fn digests(Version { guid, content, states_guid, .. }: &Version) -> (u64, Option<u64>) {
    let is_bare = content.references.is_empty() && content.metadata.is_none() && content.rule_set.is_none();
    (guid.half(), (!is_bare || *states_guid).then(|| digest_of_text(&content.text)))
}

/// Half of the GUID of a schema that has only this text.
fn digest_of_text(text: &Arc<str>) -> u64 {
    Content { text: text.clone(), ..Content::default() }.guid().half()
}
