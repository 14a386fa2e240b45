//! Whether a schema can follow the versions of a subject: levels, groups and reserved fields.

use std::collections::BTreeSet;

use schemas::{Incompatibility, Schema, Strictness};

use super::work::Work;
use crate::entities::{
    Config, Content, Deleted, Metadata, SchemaRequest, Subject, Verdict, Version, VersionId,
};
use crate::error::RegistryError;
use crate::state::Registry;

/// Each reserved name is searched among the fields, so their number needs a limit.
const RESERVED_FIELDS_MAX: usize = 1000;

impl Registry {
    /// POST `/compatibility/subjects/{s}/versions[/{v}]`. Without a version, the level selects the versions. The schema
    /// inherits metadata as in a registration, so that both have the same verdict. Normalizing changes no verdict.
    ///
    /// # Errors
    /// 40402 for an unknown number of a version, 42201 if the schema or a compared version cannot be parsed.
    pub fn check_compatibility(
        &self,
        subject: &Subject,
        version: Option<VersionId>,
        request: &SchemaRequest,
    ) -> Result<Verdict, RegistryError> {
        let subject = self.follow_alias(subject);
        let selected = version.and_then(|version| self.table.select(&subject, version, Deleted::Hidden));
        let earlier: &mut dyn Iterator<Item = &Version> = match version {
            None => &mut self.table.of(&subject, Deleted::Hidden).rev(),
            Some(_) => &mut selected.into_iter(),
        };
        if let Some(number) = version.and_then(VersionId::number).filter(|_| selected.is_none()) {
            return Err(RegistryError::VersionNotFound(number));
        }
        let config = self.config_in_force(&subject);
        let request = self.with_tags_applied(&subject, request)?;
        let schema = self.parse_new(&subject, &config, &request.content)?;
        self.judge(&config, &self.complete(&subject, &config, request.content.clone()), &schema, earlier)
    }

    pub(crate) fn parse_new(
        &self,
        subject: &Subject,
        config: &Config,
        content: &Content,
    ) -> Result<Schema, RegistryError> {
        let strict = config.flag("validateNewSchemas").unwrap_or(self.settings.validate_new_schemas);
        let strictness = if strict { Strictness::New } else { Strictness::Stored };
        let schema = self.parse(subject, content, strictness, &Work::default())?;
        if let Schema::Json(schema) = &schema
            && self.validates_fields(config)
        {
            schema.check_field_names()?;
        }
        Ok(schema)
    }

    fn validates_fields(&self, config: &Config) -> bool {
        config.flag("validateFields").unwrap_or(self.settings.validate_fields)
    }

    /// Compares `content`, whose parsed text is `schema`, with earlier versions, newest first.
    pub(crate) fn judge(
        &self,
        config: &Config,
        content: &Content,
        schema: &Schema,
        earlier: &mut dyn Iterator<Item = &Version>,
    ) -> Result<Verdict, RegistryError> {
        let mut earlier = earlier.peekable();
        let level = config.level();
        let validate_fields = self.validates_fields(config);
        let mut verdict =
            Verdict { incompatibilities: Vec::new(), old_version: None, level, validate_fields };
        if validate_fields {
            verdict.incompatibilities = broken_reservations(content, schema, earlier.peek().copied())?;
        }
        let group = config.group().map(|name| (name, content.property(name)));
        let in_group =
            earlier.filter(|old| group.is_none_or(|(name, value)| old.content.property(name) == value));
        let work = Work::default();
        for old in in_group.take(level.compared_versions_max()) {
            if work.exceeds(self.settings.check_steps_max) {
                verdict.incompatibilities.push(too_many_versions(old.place.version));
                break;
            }
            let mut found = Vec::from_iter(content.schema_type.incompatibility(&old.content.schema_type));
            if found.is_empty() {
                let (old, mut steps) = (self.parse_stored(old, &work)?, 0);
                for direction in level.directions() {
                    found.extend(schema.incompatibilities(&old, *direction, config.policy(), &mut steps));
                }
                work.add(steps);
            }
            if !found.is_empty() {
                verdict.incompatibilities.extend(found);
                verdict.old_version = Some(old.place.version);
                break;
            }
        }
        Ok(verdict)
    }
}

fn too_many_versions(uncompared: i32) -> Incompatibility {
    Incompatibility {
        kind: "COMPARISON_TOO_COMPLEX",
        path: "/".to_owned(),
        reason: format!("the check reached its limit of work before the versions up to {uncompared}"),
        advice: "soft delete old versions, or use a level that is not transitive".to_owned(),
    }
}

fn broken_reservations(
    content: &Content,
    schema: &Schema,
    previous: Option<&Version>,
) -> Result<Vec<Incompatibility>, RegistryError> {
    let reserved = reserved_fields(content);
    if reserved.len() > RESERVED_FIELDS_MAX {
        return Err(RegistryError::InvalidSchema(format!(
            "more than {RESERVED_FIELDS_MAX} fields are reserved"
        )));
    }
    let before = previous.map(|previous| reserved_fields(&previous.content)).unwrap_or_default();
    let released = before.difference(&reserved).take(RESERVED_FIELDS_MAX).map(|name| Incompatibility {
        kind: "RESERVED_FIELD_REMOVED",
        path: "/".to_owned(),
        reason: format!("the field {name} is no longer reserved"),
        advice: format!("keep {name} in the property confluent:reserved"),
    });
    let used = reserved.iter().filter(|name| schema.has_top_level_field(name)).map(|name| Incompatibility {
        kind: "FIELD_CONFLICTS_WITH_RESERVED_FIELD",
        path: "/".to_owned(),
        reason: format!("the field {name} is reserved by the property confluent:reserved"),
        advice: "give the field another name".to_owned(),
    });
    Ok(released.chain(used).collect())
}

fn reserved_fields(content: &Content) -> BTreeSet<&str> {
    content.metadata.as_ref().map(Metadata::reserved_fields).unwrap_or_default()
}
