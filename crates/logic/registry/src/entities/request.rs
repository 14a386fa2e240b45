//! The request to register, look up or check a schema, and the version in a path.

use schemas::json::Json;

use super::content::Content;
use super::tags::TagChanges;
use crate::error::RegistryError;
use crate::json::optional;

/// The body of a registration, a look-up or a check of compatibility.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SchemaRequest {
    /// The schema. A missing text, missing metadata and missing rules come from the latest version.
    pub content: Content,
    /// The id for an import. A negative id counts as none.
    pub id: Option<i32>,
    /// The version that the schema must be or become.
    pub version: Option<VersionId>,
    /// Changes to the tags in the text.
    pub tags: TagChanges,
    /// Whether the text also gets the tags of the latest version.
    pub propagates_tags: bool,
}

impl SchemaRequest {
    /// Reads the body of a request.
    ///
    /// # Errors
    /// 400 if a member has the wrong type, 42202 for a version below -1.
    pub fn from_json(json: &Json) -> Result<Self, RegistryError> {
        let version = optional(json, "version")?.filter(|version| *version != "0");
        Ok(Self {
            content: Content::read(json)?,
            id: optional(json, "id")?,
            version: version.map(VersionId::parse).transpose()?,
            tags: TagChanges::read(json, "schemaTagsToAdd", "schemaTagsToRemove")?,
            propagates_tags: optional(json, "propagateSchemaTags")?.unwrap_or(false),
        })
    }

    pub(crate) fn imported_id(&self) -> Option<i32> {
        self.id.filter(|id| *id >= 0)
    }
}

/// Selects a version of a subject.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VersionId(pub(crate) i32);

impl VersionId {
    /// The highest version that is not deleted.
    pub const LATEST: Self = Self(-1);

    /// Reads a number from 1, `latest` or `-1`.
    ///
    /// # Errors
    /// 42202 for any other text.
    pub fn parse(text: &str) -> Result<Self, RegistryError> {
        match text.trim().parse() {
            Ok(number @ (-1 | 1..)) => Ok(Self(number)),
            _ if text.trim().eq_ignore_ascii_case("latest") => Ok(Self::LATEST),
            _ => Err(RegistryError::InvalidVersion(text.to_owned())),
        }
    }

    /// The number, unless the latest version is meant.
    pub fn number(self) -> Option<i32> {
        (self != Self::LATEST).then_some(self.0)
    }
}
