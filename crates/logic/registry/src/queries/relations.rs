//! Which versions and subjects stand behind an answer, for a driver that hides some subjects from a user.

use std::collections::BTreeSet;

use super::references::REFERENCES_MAX;
use crate::entities::{Content, ContextId, Deleted, Subject, Version, VersionId};
use crate::error::RegistryError;
use crate::state::Registry;

impl Registry {
    /// All versions that have the id of this version in its context.
    pub fn with_same_id(&self, version: &Version) -> Vec<&Version> {
        self.table.with_id(&version.place.subject, version.id).collect()
    }

    /// All versions that have the GUID of this version.
    pub fn with_same_guid(&self, version: &Version) -> Vec<&Version> {
        self.table.with_guid(version.guid).collect()
    }

    /// The versions with a reference to this version.
    pub fn referrers(&self, target: &Version, deleted: Deleted) -> Vec<&Version> {
        self.table.referrers(&target.place).filter(|referrer| deleted.admits(referrer)).collect()
    }

    /// The ids of versions, sorted and each once.
    pub fn ids_of(versions: &[&Version]) -> Vec<ContextId> {
        versions.iter().map(|version| version.context_id()).collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// The subjects to which a schema of `subject` refers, directly or not, whether they exist or not. Each comes after a
    /// subject that refers to it.
    ///
    /// # Errors
    /// 42201 if there are more references than a schema may have.
    pub fn referenced_subjects(
        &self,
        subject: &Subject,
        content: &Content,
    ) -> Result<Vec<Subject>, RegistryError> {
        let (mut subjects, mut visited, mut open) = (Vec::new(), BTreeSet::new(), vec![(subject, content)]);
        while let Some((referrer, content)) = open.pop() {
            if subjects.len() + content.references.len() > REFERENCES_MAX {
                return Err(RegistryError::InvalidSchema(format!(
                    "there are more than {REFERENCES_MAX} references"
                )));
            }
            for reference in &content.references {
                let target = referrer.qualify(&reference.subject);
                let found = self.table.select(&target, VersionId(reference.version), Deleted::Included);
                open.extend(
                    found.filter(|it| visited.insert(&it.place)).map(|it| (&it.place.subject, &it.content)),
                );
                subjects.push(target);
            }
        }
        Ok(subjects)
    }
}
