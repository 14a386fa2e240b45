//! A cache that tells a search that no version of a subject is equivalent to a schema, so that each version is parsed only once.
//! Searches fill it, because replay parses no schema.

use std::collections::{BTreeMap, BTreeSet};

use types::Mutex;

use crate::entities::{Subject, SubjectVersion};

/// For each subject, the digests without normalizing, and those with it. A copy starts empty, and the content is no part of the state.
#[derive(Debug, Default)]
pub(crate) struct Equivalents(pub Mutex<BTreeMap<Subject, [Digests; 2]>>);

/// The hashes of the comparable texts of a subject's oldest versions.
#[derive(Debug, Default)]
pub(crate) struct Digests {
    /// The number of the last of these versions.
    pub last: Option<i32>,
    pub hashes: BTreeSet<u32>,
}

impl Equivalents {
    pub(super) fn is_empty(&self) -> bool {
        self.0.lock().is_empty()
    }

    /// The schema at this place is new, different or gone.
    pub(super) fn forget(&mut self, place: &SubjectVersion) {
        let mut subjects = self.0.lock();
        if subjects
            .get(&place.subject)
            .is_some_and(|both| both.iter().any(|it| it.last >= Some(place.version)))
        {
            subjects.remove(&place.subject);
        }
    }
}

impl Clone for Equivalents {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl PartialEq for Equivalents {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}
