//! The reads below `/subjects/{s}`.

use std::iter;

use crate::entities::{Deleted, Subject, Version, VersionId};
use crate::error::RegistryError;
use crate::state::Registry;

impl Registry {
    /// GET `/subjects/{s}/versions`, in ascending order.
    ///
    /// # Errors
    /// 40401 for an unknown subject.
    pub fn versions(&self, subject: &Subject, deleted: Deleted) -> Result<Vec<i32>, RegistryError> {
        let subject = self.follow_alias(subject);
        self.check_subject_exists(&subject, deleted)?;
        Ok(self.table.of(&subject, deleted).map(|version| version.place.version).collect())
    }

    /// The same with `deletedAsNegative=true`. Here `deleted` only decides whether a deleted subject is found.
    ///
    /// # Errors
    /// 40401 for an unknown subject.
    pub fn signed_versions(&self, subject: &Subject, deleted: Deleted) -> Result<Vec<i32>, RegistryError> {
        let subject = self.follow_alias(subject);
        self.check_subject_exists(&subject, deleted)?;
        let signed =
            |version: &Version| if version.deleted { -version.place.version } else { version.place.version };
        Ok(self.table.of(&subject, Deleted::Included).map(signed).collect())
    }

    /// GET `/subjects/{s}/versions/{v}[/schema]`. A subject without a context is searched in all contexts.
    ///
    /// # Errors
    /// 40401 for an unknown subject, 40402 for an unknown version.
    pub fn version(
        &self,
        subject: &Subject,
        version: VersionId,
        deleted: Deleted,
    ) -> Result<&Version, RegistryError> {
        let subject = self.follow_alias(subject);
        let found = self.with_namesakes(&subject).find_map(|each| self.table.select(&each, version, deleted));
        found.ok_or_else(|| self.missing(&subject, deleted, RegistryError::VersionNotFound(version.0)))
    }

    /// GET `/subjects/{s}/versions/{v}/referencedby`: the ids of the schemas with a reference to this version.
    ///
    /// # Errors
    /// As [`Self::version`].
    pub fn referenced_by(
        &self,
        subject: &Subject,
        version: VersionId,
        deleted: Deleted,
    ) -> Result<Vec<i32>, RegistryError> {
        let target = self.version(subject, version, Deleted::Included)?;
        Ok(Self::ids_of(&self.referrers(target, deleted)).iter().map(|each| each.id).collect())
    }

    /// GET `/subjects/{s}/metadata`: the newest version that has all these keys and values as properties.
    ///
    /// # Errors
    /// 40401 for an unknown subject, 40403 if no version has the properties.
    pub fn latest_with_metadata(
        &self,
        subject: &Subject,
        properties: &[(&str, &str)],
        deleted: Deleted,
    ) -> Result<&Version, RegistryError> {
        let subject = self.follow_alias(subject);
        let found = self.table.of(&subject, deleted).rfind(|Version { content, .. }| {
            content.metadata.is_some()
                && properties.iter().all(|(key, value)| content.property(key) == Some(value))
        });
        found.ok_or_else(|| self.missing(&subject, deleted, RegistryError::SchemaNotFound))
    }

    /// The subject and, if it names no context, the subjects with the same name in the other contexts.
    pub(crate) fn with_namesakes(&self, subject: &Subject) -> impl Iterator<Item = Subject> {
        let contexts =
            subject.is_in_default_context().then(|| self.highest_ids.contexts()).into_iter().flatten();
        let namesakes = contexts.map(|context| context.qualify(subject.name()));
        iter::once(subject.clone()).chain(
            namesakes.filter(move |other| other != subject && self.table.has(other, Deleted::Included)),
        )
    }

    /// `error`, unless the whole subject is missing.
    pub(crate) fn missing(&self, subject: &Subject, deleted: Deleted, error: RegistryError) -> RegistryError {
        self.check_subject_exists(subject, deleted).err().unwrap_or(error)
    }

    fn check_subject_exists(&self, subject: &Subject, deleted: Deleted) -> Result<(), RegistryError> {
        let exists = self.table.has(subject, deleted) || self.table.has(subject, Deleted::Hidden);
        exists.then_some(()).ok_or_else(|| RegistryError::SubjectNotFound(subject.to_string()))
    }
}
