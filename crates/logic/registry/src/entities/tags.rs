//! Requests that change the tags inside a schema, and tags in responses.

use schemas::json::Json;
use schemas::tags::{self, EntityKind, Tagged};

use super::content::Content;
use super::metadata::Metadata;
use super::rules::{RULE_SET, RuleSet};
use super::shape::position_of;
use crate::error::RegistryError;
use crate::json::{Malformed, ToJson, object, optional, present, required, typed};

/// In the order of [`EntityKind`].
const KINDS: [&str; 2] = ["sr_record", "sr_field"];

/// Changes to the tags in the text of a schema.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TagChanges {
    /// The tags to add.
    pub added: Vec<Tagged>,
    /// The tags to remove afterwards.
    pub removed: Vec<Tagged>,
}

impl TagChanges {
    pub(crate) fn read(json: &Json, added: &str, removed: &str) -> Result<Self, Malformed> {
        let list = |name| {
            optional::<&[Json]>(json, name)?
                .unwrap_or_default()
                .iter()
                .map(tagged)
                .collect::<Result<Vec<_>, _>>()
        };
        Ok(Self { added: list(added)?, removed: list(removed)? })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.added.is_empty() && self.removed.is_empty()
    }

    pub(crate) fn apply(&self, mut content: Content) -> Result<Content, RegistryError> {
        if !self.is_empty() {
            content.text =
                tags::edit(&content.schema_type, &content.text, &self.added, &self.removed)?.into();
        }
        Ok(content)
    }
}

/// The body of POST `/subjects/{s}/versions/{v}/tags`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TagRequest {
    /// The number that the new version must get.
    pub new_version: Option<i32>,
    /// The changes to the text.
    pub tags: TagChanges,
    /// Replaces the metadata of the version.
    pub metadata: Option<Metadata>,
    /// Replaces the rules of the latest version.
    pub rule_set: Option<RuleSet>,
    /// Rules to add, which replace those with the same names.
    pub rules_to_merge: Option<RuleSet>,
    /// The names of rules to remove.
    pub rules_to_remove: Vec<String>,
}

impl TagRequest {
    /// Reads the body of a request.
    ///
    /// # Errors
    /// 400 if a member has the wrong type.
    pub fn from_json(json: &Json) -> Result<Self, RegistryError> {
        let Content { metadata, rule_set, .. } = Content::read(json)?;
        Ok(Self {
            new_version: optional(json, "newVersion")?.filter(|number| *number > 0),
            tags: TagChanges::read(json, "tagsToAdd", "tagsToRemove")?,
            metadata,
            rule_set,
            rules_to_merge: present(json, "rulesToMerge")
                .map(|rules| RULE_SET.read(rules, "rulesToMerge"))
                .transpose()?
                .map(RuleSet),
            rules_to_remove: texts(json, "rulesToRemove")?,
        })
    }

    /// The rules of the new version, given those of the latest version.
    pub(crate) fn rules(&self, latest: Option<&RuleSet>) -> Option<RuleSet> {
        let layers = self.rule_set.as_ref().or(latest).into_iter().chain(&self.rules_to_merge).cloned();
        Some(
            layers
                .reduce(|lower, upper| RuleSet(RULE_SET.merge(&lower.0, &upper.0)))?
                .without(&self.rules_to_remove),
        )
    }
}

impl ToJson for Tagged {
    fn to_json(&self) -> Json {
        let entity = object(&[("entityPath", &self.path), ("entityType", &KINDS[self.kind as usize])]);
        object(&[("schemaEntity", &entity), ("tags", &self.tags)])
    }
}

fn tagged(json: &Json) -> Result<Tagged, Malformed> {
    let entity =
        present(json, "schemaEntity").ok_or_else(|| Malformed::member("schemaEntity", "an object"))?;
    Ok(Tagged {
        kind: [EntityKind::Record, EntityKind::Field]
            [position_of(required(entity, "entityType")?, &KINDS, "entityType")?],
        path: required::<&str>(entity, "entityPath")?.to_owned(),
        tags: texts(json, "tags")?,
    })
}

fn texts(json: &Json, name: &str) -> Result<Vec<String>, Malformed> {
    optional::<&[Json]>(json, name)?
        .unwrap_or_default()
        .iter()
        .map(|item| typed::<&str>(item, name).map(str::to_owned))
        .collect()
}
