//! A request as the routes see it, and the parameters that several routes have.

use bytes::Bytes;
use client::admin::acls::AclOperation;
use registry::{
    Checks, Deleted, Fields, Page, Presentation, Registry, Subject, ToJson, Version, VersionId, View,
    parse_json,
};
use schemas::Format;
use schemas::json::Json;
use types::text::without_bom;
use web_api::Parameters;

use crate::error::Error;
use crate::rights::Rights;

/// The types of responses, the preferred one first.
pub(crate) const MEDIA_TYPES: [&str; 3] =
    ["application/vnd.schemaregistry.v1+json", "application/vnd.schemaregistry+json", "application/json"];

/// The header of clients that accept members which they do not know.
pub(crate) const ALL_FIELDS: &str = "confluent-accept-unknown-properties";

/// The body of a response to a read.
pub(crate) type Answer = Result<String, Error>;

pub(crate) struct Call {
    /// The context of a path below `/contexts/{context}`.
    pub context: Option<Subject>,
    pub path: Parameters,
    pub query: Parameters,
    pub body: Bytes,
    pub fields: Fields,
    pub rights: Rights,
}

impl Call {
    /// A name from the request, in the context of the path. The empty name is that context.
    pub(crate) fn qualified(&self, name: &str) -> Subject {
        self.context.as_ref().map_or_else(|| Subject::new(name), |context| context.qualify(name))
    }

    /// The subject of the path, if the user may see it, and may do `operation` with the subject for which it stands.
    pub(crate) fn subject(&self, registry: &Registry, operation: AclOperation) -> Result<Subject, Error> {
        let named = self.qualified(self.path.text("subject"));
        let target = registry.follow_alias(&named);
        // The refusal for a hidden name must not tell whether it is an alias.
        self.rights.require(operation, if self.rights.sees(&named) { &target } else { &named })?;
        Ok(named)
    }

    pub(crate) fn version(&self) -> Result<VersionId, Error> {
        Ok(VersionId::parse(self.path.text("version"))?)
    }

    pub(crate) fn json(&self) -> Result<Json, Error> {
        Ok(parse_json(without_bom(&self.body))?)
    }

    /// `on` if the query sets this flag, else `off`.
    pub(crate) fn choice<T>(&self, flag: &str, on: T, off: T) -> Result<T, Error> {
        Ok(if self.query.flag(flag)? { on } else { off })
    }

    pub(crate) fn deleted(&self) -> Result<Deleted, Error> {
        self.choice("deleted", Deleted::Included, Deleted::Hidden)
    }

    pub(crate) fn checks(&self) -> Result<Checks, Error> {
        self.choice("force", Checks::Forced, Checks::All)
    }

    pub(crate) fn page(&self) -> Result<Page, Error> {
        Ok(Page {
            offset: self.query.parsed("offset")?.unwrap_or(0),
            limit: self.query.parsed("limit")?.unwrap_or(0),
        })
    }

    /// The requested page of a list.
    pub(crate) fn list<T: ToJson>(&self, items: Vec<T>) -> Answer {
        Ok(self.page()?.of(items, usize::MAX).to_json().to_string())
    }

    /// Whether showing a version may parse its schema.
    pub(crate) fn may_parse(&self) -> bool {
        !self.query.text("format").is_empty() || self.query.get("findTags").is_some()
    }

    /// A version as the query wants it.
    pub(crate) fn present(&self, registry: &Registry, version: &Version, view: View) -> Result<Json, Error> {
        let presentation = Presentation {
            format: self.format(registry, version)?,
            reference_format: self.query.text("referenceFormat"),
            find_tags: &Vec::from_iter(self.query.all("findTags")),
        };
        Ok(registry.present(version, view, self.fields, presentation)?)
    }

    /// The text of a schema, without quotes.
    pub(crate) fn bare(&self, registry: &Registry, version: &Version) -> Answer {
        Ok(registry.formatted(version, self.format(registry, version)?)?.content.text.to_string())
    }

    fn format(&self, registry: &Registry, version: &Version) -> Result<&str, Error> {
        let format = self.query.text("format");
        if Format::named(format, &version.content.schema_type) == Some(Format::Resolved) {
            self.rights.require_references(registry, &version.place.subject, &version.content)?;
        }
        Ok(format)
    }
}
