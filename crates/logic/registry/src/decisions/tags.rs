//! POST `/subjects/{s}/versions/{v}/tags`: a new version with other tags, metadata or rules.

use super::{Checks, Decision};
use crate::entities::{Content, Deleted, SchemaRequest, Subject, TagRequest, Version, VersionId};
use crate::error::RegistryError;
use crate::queries::Normalize;
use crate::state::Registry;

impl Registry {
    /// Registers a changed copy of a version. If the latest version equals that copy, there are no records.
    ///
    /// # Errors
    /// 40401 or 40402 if there is no such version, 42201 if the schema lacks a path, and the errors of [`Self::decide_register`].
    pub fn decide_tags(
        &self,
        subject: &Subject,
        version: VersionId,
        request: &TagRequest,
    ) -> Result<Decision<Version>, RegistryError> {
        let target = &self.follow_alias(subject);
        let missing = || self.missing(target, Deleted::Hidden, RegistryError::VersionNotFound(version.0));
        let old = &self.table.select(target, version, Deleted::Hidden).ok_or_else(missing)?.content;
        let content = Content {
            metadata: Some(
                request
                    .metadata
                    .as_ref()
                    .or(old.metadata.as_ref())
                    .cloned()
                    .unwrap_or_default()
                    .without_version(),
            ),
            rule_set: request
                .rules(self.table.latest(target).and_then(|latest| latest.content.rule_set.as_ref())),
            ..request.tags.apply(old.clone())?
        };
        let version = Some(request.new_version.map_or(VersionId::LATEST, VersionId));
        self.decide_register(
            subject,
            &SchemaRequest { content, version, ..SchemaRequest::default() },
            Normalize::IfConfigured,
            Checks::All,
        )
    }
}
