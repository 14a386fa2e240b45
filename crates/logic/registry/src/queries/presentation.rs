//! The parameters that change how a version is shown: `format`, `referenceFormat` and `findTags`.

use std::borrow::Cow;
use std::collections::BTreeSet;

use schemas::json::Json;
use schemas::{Format, tags};

use crate::entities::{Fields, Version, View};
use crate::error::RegistryError;
use crate::json::{joined, object};
use crate::state::Registry;

/// Parameters of a query, as the request has them. A missing parameter is empty, and an unknown value has no effect.
#[derive(Clone, Copy, Debug, Default)]
pub struct Presentation<'a> {
    /// `format`: `resolved` for Avro, and `serialized` or `ignore_extensions` for Protobuf.
    pub format: &'a str,
    /// `referenceFormat`: `qualified`.
    pub reference_format: &'a str,
    /// Each `findTags`. The value `*` stands for all tags.
    pub find_tags: &'a [&'a str],
}

impl Presentation<'_> {
    /// Whether showing this version parses its schema, which is too slow for a thread that serves connections.
    pub fn parses(&self, version: &Version) -> bool {
        !self.find_tags.is_empty() || Format::named(self.format, &version.content.schema_type).is_some()
    }
}

impl Registry {
    /// The response of a route that returns a version.
    ///
    /// # Errors
    /// 42201 if the schema has to be parsed, and is invalid.
    pub fn present(
        &self,
        version: &Version,
        view: View,
        fields: Fields,
        presentation: Presentation<'_>,
    ) -> Result<Json, RegistryError> {
        let mut shown = self.formatted(version, presentation.format)?;
        if presentation.reference_format.eq_ignore_ascii_case("qualified") {
            shown = Cow::Owned(shown.with_qualified_references());
        }
        let json = shown.to_json(view, fields);
        if presentation.find_tags.is_empty() {
            return Ok(json);
        }
        let wanted: BTreeSet<_> = presentation.find_tags.iter().copied().collect();
        let mut found = tags::find(&version.content.schema_type, &version.content.text)?;
        found.retain(|entity| {
            wanted.contains("*") || entity.tags.iter().any(|tag| wanted.contains(tag.as_str()))
        });
        Ok(joined(json, object(&[("schemaTags", &(!found.is_empty()).then_some(&found))])))
    }

    /// The version with its text in a `format`. Nothing is parsed or copied unless the type of the schema has that format.
    ///
    /// # Errors
    /// 42201 if the schema has to be parsed, and is invalid.
    pub fn formatted<'v>(
        &self,
        version: &'v Version,
        format: &str,
    ) -> Result<Cow<'v, Version>, RegistryError> {
        let mut shown = Cow::Borrowed(version);
        if let Some(format) = Format::named(format, &version.content.schema_type) {
            shown.to_mut().content.text = self.parse_version(version)?.formatted(format)?.into();
        }
        Ok(shown)
    }
}
