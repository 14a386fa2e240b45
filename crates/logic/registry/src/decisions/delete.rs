//! Deletes versions, subjects and contexts.

use std::collections::BTreeSet;

use super::Decision;
use crate::entities::{Deleted, Subject, Version, VersionId};
use crate::error::RegistryError;
use crate::state::{Key, Record, Registry};

/// The parameter `permanent`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deletion {
    /// Hides versions. Their ids still resolve.
    Soft,
    /// Removes soft deleted versions. The config and the mode of a subject go with its last version.
    Permanent,
}

impl Registry {
    /// DELETE `/subjects/{s}/versions/{v}`. The response is the number of the version.
    ///
    /// # Errors
    /// 40401 or 40402 if there is no such version, 40406 for a second soft deletion, 40407 for a permanent deletion
    /// before the soft one, 42205 in read-only mode or for a conflict, 42206 if another version refers to the version.
    pub fn decide_delete_version(
        &self,
        subject: &Subject,
        version: VersionId,
        deletion: Deletion,
    ) -> Result<Decision<i32>, RegistryError> {
        let subject = &self.follow_alias(subject);
        let missing = || self.missing(subject, Deleted::Included, RegistryError::VersionNotFound(version.0));
        let found = self.table.select(subject, version, Deleted::Included).ok_or_else(missing)?;
        let number = found.place.version;
        self.check_writable(subject)?;
        let records = match (deletion, found.deleted) {
            (Deletion::Soft, true) => {
                return Err(RegistryError::VersionSoftDeleted(subject.to_string(), number));
            }
            (Deletion::Permanent, false) => {
                return Err(RegistryError::VersionNotSoftDeleted(subject.to_string(), number));
            }
            (Deletion::Soft, false) => {
                self.check_referrers(found, &|referrer| referrer.deleted)?;
                self.check_uncontested(found)?;
                let mut hidden = found.clone();
                hidden.deleted = true;
                vec![Record::version(&hidden)]
            }
            (Deletion::Permanent, true) => self.removal_from(subject, &[found])?,
        };
        Ok(self.decision(records, number))
    }

    /// DELETE `/subjects/{s}`. The response has the numbers of the versions that this request deletes.
    ///
    /// # Errors
    /// 40401 for an unknown subject, 40404 for a second soft deletion, 40405 for a permanent deletion before the soft
    /// one, 42205 in read-only mode or for a conflict, 42206 if another subject refers to a version.
    pub fn decide_delete_subject(
        &self,
        subject: &Subject,
        deletion: Deletion,
    ) -> Result<Decision<Vec<i32>>, RegistryError> {
        let subject = &self.follow_alias(subject);
        let mut versions: Vec<_> = self.table.of(subject, Deleted::Included).collect();
        let highest = *versions.last().ok_or_else(|| RegistryError::SubjectNotFound(subject.to_string()))?;
        self.check_writable(subject)?;
        let records = match (deletion, versions.iter().all(|version| version.deleted)) {
            (Deletion::Soft, true) => return Err(RegistryError::SubjectSoftDeleted(subject.to_string())),
            (Deletion::Permanent, false) => {
                return Err(RegistryError::SubjectNotSoftDeleted(subject.to_string()));
            }
            (Deletion::Soft, false) => {
                versions.retain(|version| !version.deleted);
                for version in &versions {
                    self.check_referrers(version, &|referrer| {
                        referrer.deleted || referrer.place.subject == *subject
                    })?;
                }
                // The record also covers the versions that are deleted already, because compaction drops the
                // earlier deletion of the subject.
                vec![Record::delete_subject(&highest.place)]
            }
            (Deletion::Permanent, true) => self.removal_from(subject, &versions)?,
        };
        Ok(self.decision(records, versions.iter().map(|version| version.place.version).collect()))
    }

    /// DELETE `/contexts/{c}`. The context keeps its config, its mode and its highest id.
    ///
    /// # Errors
    /// 42211 if the context has versions, even soft deleted ones.
    pub fn decide_delete_context(&self, context: &Subject) -> Result<Decision<()>, RegistryError> {
        let name = context.context_name();
        if self.table.all().any(|version| version.place.subject.context_name() == name) {
            return Err(RegistryError::ContextNotEmpty(name.to_owned()));
        }
        Ok(self.decision(self.tombstones_if_set(&Key::Context(context.context())), ()))
    }

    /// The settings go last, so that no version is left without them.
    fn removal_from(&self, subject: &Subject, versions: &[&Version]) -> Result<Vec<Record>, RegistryError> {
        let mut records = self.removal(versions)?;
        if !subject.is_context() && self.table.of(subject, Deleted::Included).count() == versions.len() {
            records.extend(self.tombstones_if_set(&Key::Mode(subject.clone())));
            records.extend(self.tombstones_if_set(&Key::Config(subject.clone())));
        }
        Ok(records)
    }

    /// The records that remove versions, from the last to the first. The marker comes first, so that no id is forgotten.
    /// The removal is refused if a version would go before a version that refers to it.
    pub(super) fn removal(&self, versions: &[&Version]) -> Result<Vec<Record>, RegistryError> {
        let mut records = vec![self.highest_ids.marker()];
        let mut removed = BTreeSet::new();
        for version in versions.iter().rev() {
            self.check_referrers(version, &|referrer| removed.contains(&referrer.place))?;
            self.check_uncontested(version)?;
            removed.insert(&version.place);
            records.extend(self.spellings.tombstones(&Key::Schema(version.place.clone())));
        }
        Ok(records)
    }

    pub(super) fn tombstones_if_set(&self, key: &Key) -> Vec<Record> {
        if self.restoring_value(key).is_some() { self.spellings.tombstones(key) } else { Vec::new() }
    }

    fn check_referrers(
        &self,
        target: &Version,
        is_harmless: &dyn Fn(&Version) -> bool,
    ) -> Result<(), RegistryError> {
        match self
            .table
            .referrers(&target.place)
            .find(|each| each.place != target.place && !is_harmless(each))
        {
            Some(referrer) => Err(RegistryError::Referenced {
                target: target.place.to_string(),
                referrer: referrer.place.to_string(),
            }),
            None => Ok(()),
        }
    }
}
