//! Skipped records of schemas that another registry wrote. That registry may have acknowledged such a schema, and the
//! record may be the only copy. So it stays in the topic until the caller discards it.

use std::collections::{BTreeMap, BTreeSet};

use crate::entities::{ContextId, SubjectVersion, Version};

#[derive(Clone, Debug, Default)]
pub(crate) struct Conflicts {
    /// For each place and spelling of its key, the id that the record claims; none if the record is unreadable.
    records: BTreeMap<SubjectVersion, BTreeMap<Vec<u8>, Option<ContextId>>>,
    /// The claimed ids, each with the spelling.
    claims: BTreeSet<(ContextId, Vec<u8>)>,
}

impl Conflicts {
    pub fn places(&self) -> impl Iterator<Item = &SubjectVersion> {
        self.records.keys()
    }

    pub fn spellings(&self, place: &SubjectVersion) -> impl Iterator<Item = &Vec<u8>> {
        self.records.get(place).into_iter().flat_map(BTreeMap::keys)
    }

    pub fn occupies(&self, place: &SubjectVersion) -> bool {
        self.records.contains_key(place)
    }

    pub fn has(&self, place: &SubjectVersion, spelling: &[u8]) -> bool {
        self.records.get(place).is_some_and(|records| records.contains_key(spelling))
    }

    /// Whether a record for this version would replace a skipped record, or let compaction give the id to one.
    pub fn involves(&self, version: &Version) -> bool {
        let id = version.context_id();
        self.occupies(&version.place)
            || self.claims.range((id.clone(), Vec::new())..).next().is_some_and(|(claimed, _)| *claimed == id)
    }

    pub(super) fn insert(&mut self, place: &SubjectVersion, spelling: &[u8], id: Option<i32>) {
        let id = id.map(|id| ContextId { context: place.subject.context(), id });
        self.claims.extend(id.clone().map(|id| (id, spelling.to_vec())));
        self.records.entry(place.clone()).or_default().insert(spelling.to_vec(), id);
    }

    pub(super) fn remove(&mut self, place: &SubjectVersion, spelling: &[u8]) {
        let Some(records) = self.records.get_mut(place) else { return };
        if let Some(Some(id)) = records.remove(spelling) {
            self.claims.remove(&(id, spelling.to_vec()));
        }
        if records.is_empty() {
            self.records.remove(place);
        }
    }
}
