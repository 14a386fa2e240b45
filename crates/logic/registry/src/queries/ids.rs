//! The reads below `/schemas/ids` and `/schemas/guids`. Without the parameter `subject`, pass the context.

use std::collections::BTreeSet;

use crate::entities::{ContextId, Deleted, Guid, Subject, SubjectVersion, Version};
use crate::error::RegistryError;
use crate::state::Registry;

impl Registry {
    /// GET `/schemas/ids/{id}[/schema]`, also for soft deleted schemas. A subject with a context must have the id. A
    /// subject without a context is searched in all contexts, and then the id is searched in the default context.
    ///
    /// # Errors
    /// 40403 for an unknown id.
    pub fn schema_by_id(&self, id: i32, subject: &Subject) -> Result<&Version, RegistryError> {
        let subject = self.follow_alias(subject);
        let in_subject = |each: Subject| self.table.with_id_in(&each, id).pop();
        let in_context = || {
            let holders = || self.table.with_id(&subject, id);
            holders().find(|holder| !holder.deleted).or_else(|| holders().next())
        };
        let found = if subject.is_context() {
            in_context()
        } else if subject.is_in_default_context() {
            self.with_namesakes(&subject).find_map(in_subject).or_else(in_context)
        } else {
            in_subject(subject)
        };
        found.ok_or(RegistryError::SchemaNotFound)
    }

    /// The highest id that the context of this subject has ever had, for `fetchMaxId=true`.
    pub fn highest_id(&self, subject: &Subject) -> Option<i32> {
        self.highest_ids.get(&subject.context())
    }

    /// The number of ids that resolve, in all contexts. The time grows with the number of versions.
    pub fn id_count(&self) -> usize {
        self.table.id_count()
    }

    /// GET `/schemas/ids/{id}/versions`, sorted.
    ///
    /// # Errors
    /// 40403 for an unknown id.
    pub fn versions_of_id(
        &self,
        id: i32,
        subject: &Subject,
        deleted: Deleted,
    ) -> Result<Vec<&SubjectVersion>, RegistryError> {
        let holders = self.table.with_id(&self.schema_by_id(id, subject)?.place.subject, id);
        Ok(holders.filter(|holder| deleted.admits(holder)).map(|holder| &holder.place).collect())
    }

    /// GET `/schemas/ids/{id}/subjects`, sorted.
    ///
    /// # Errors
    /// 40403 for an unknown id.
    pub fn subjects_of_id(
        &self,
        id: i32,
        subject: &Subject,
        deleted: Deleted,
    ) -> Result<Vec<&Subject>, RegistryError> {
        let mut subjects: Vec<_> =
            self.versions_of_id(id, subject, deleted)?.iter().map(|place| &place.subject).collect();
        subjects.dedup();
        Ok(subjects)
    }

    /// GET `/schemas/guids/{guid}`. The default context is preferred.
    ///
    /// # Errors
    /// 40403 if the text is not the GUID of a schema.
    pub fn schema_by_guid(&self, guid: &str) -> Result<&Version, RegistryError> {
        let found =
            self.with_guid(guid).min_by_key(|holder| (holder.place.subject.context_name(), holder.deleted));
        found.ok_or(RegistryError::SchemaNotFound)
    }

    /// GET `/schemas/guids/{guid}/ids`, sorted.
    ///
    /// # Errors
    /// 40403 if the text is not the GUID of a schema.
    pub fn ids_of_guid(&self, guid: &str) -> Result<Vec<ContextId>, RegistryError> {
        let ids: BTreeSet<_> = self.with_guid(guid).map(Version::context_id).collect();
        if ids.is_empty() { Err(RegistryError::SchemaNotFound) } else { Ok(ids.into_iter().collect()) }
    }

    fn with_guid(&self, guid: &str) -> impl Iterator<Item = &Version> + use<'_> {
        Guid::parse(guid).into_iter().flat_map(|guid| self.table.with_guid(guid))
    }
}
