//! Collects the schemas that a schema refers to, and parses it with them.

use std::collections::BTreeSet;

use schemas::{Referenced, Schema, Strictness};

use super::work::Work;
use crate::entities::{Content, Deleted, Reference, Subject, Version, VersionId};
use crate::error::RegistryError;
use crate::state::Registry;

/// The most schemas that one schema refers to, directly or indirectly.
const SCHEMAS_MAX: usize = 1000;
/// The most references in all those schemas.
pub(super) const REFERENCES_MAX: usize = 20_000;
/// The most bytes in the texts of those schemas and in the names and subjects of the references.
const BYTES_MAX: usize = 16 << 20;
/// The work of finding the version that a reference names.
const STEPS_PER_REFERENCE: usize = 20;

impl Registry {
    /// Parses a stored schema with its references.
    ///
    /// # Errors
    /// 42201 if the type has no parser, the text is invalid, or references are missing or too many.
    pub fn parse_version(&self, version: &Version) -> Result<Schema, RegistryError> {
        self.parse_stored(version, &Work::default())
    }

    pub(super) fn parse_stored(&self, version: &Version, work: &Work) -> Result<Schema, RegistryError> {
        self.parse(&version.place.subject, &version.content, Strictness::Stored, work).map_err(|error| {
            match error {
                RegistryError::InvalidSchema(reason) => {
                    RegistryError::InvalidSchema(format!("in the stored {}: {reason}", version.place))
                }
                other => other,
            }
        })
    }

    pub(crate) fn parse(
        &self,
        subject: &Subject,
        content: &Content,
        strictness: Strictness,
        work: &Work,
    ) -> Result<Schema, RegistryError> {
        if !content.has_text() {
            return Err(RegistryError::InvalidSchema("the schema is empty".to_owned()));
        }
        let deleted = if strictness == Strictness::New { Deleted::Hidden } else { Deleted::Included };
        let referenced = self.referenced(subject, content, deleted, work)?;
        let schema = Schema::parse(&content.schema_type, &content.text, &referenced, strictness)?;
        work.add(schema.copied_bytes());
        Ok(schema)
    }

    /// `content` with the current number in each reference to a latest version.
    pub(crate) fn pin_references(
        &self,
        subject: &Subject,
        content: &Content,
    ) -> Result<Content, RegistryError> {
        let mut pinned = content.clone();
        for reference in
            pinned.references.iter_mut().filter(|each| VersionId(each.version) == VersionId::LATEST)
        {
            reference.version = self.target(subject, reference, Deleted::Hidden)?.place.version;
        }
        Ok(pinned)
    }

    /// The referenced schemas, each after those that it refers to. Only the first reference with a name is followed,
    /// which ends cycles and visits a shared schema once. The work includes parsing all the texts, which the caller does.
    pub(crate) fn referenced<'a>(
        &'a self,
        subject: &'a Subject,
        content: &'a Content,
        deleted: Deleted,
        work: &Work,
    ) -> Result<Vec<Referenced<'a>>, RegistryError> {
        work.add(content.text.len());
        let (mut finished, mut names) = (Vec::new(), BTreeSet::new());
        let (mut references, mut bytes) = (0, 0);
        let mut path = vec![(None, subject, content.references.iter())];
        while let Some((schema, subject, remaining)) = path.last_mut() {
            let Some(reference) = remaining.next() else {
                finished.extend(*schema);
                path.pop();
                continue;
            };
            let Version { place, content, .. } = self.target(subject, reference, deleted)?;
            references += 1;
            let mut added = reference.name.len() + reference.subject.len();
            if names.insert(reference.name.as_str()) {
                added += content.text.len();
                let schema = Referenced { name: &reference.name, text: &content.text };
                path.push((Some(schema), &place.subject, content.references.iter()));
            }
            bytes += added;
            work.add(STEPS_PER_REFERENCE + added);
            if names.len() > SCHEMAS_MAX || references > REFERENCES_MAX || bytes > BYTES_MAX {
                return Err(RegistryError::InvalidSchema(format!(
                    "the references lead to more than {SCHEMAS_MAX} schemas, {REFERENCES_MAX} references or {BYTES_MAX} bytes"
                )));
            }
        }
        Ok(finished)
    }

    fn target(
        &self,
        referrer: &Subject,
        reference: &Reference,
        deleted: Deleted,
    ) -> Result<&Version, RegistryError> {
        let subject = referrer.qualify(&reference.subject);
        self.table.select(&subject, VersionId(reference.version), deleted).ok_or_else(|| {
            let (name, place) = (&reference.name, subject.at(reference.version));
            RegistryError::InvalidSchema(format!(
                "the reference '{name}' needs {place}, which is missing or deleted"
            ))
        })
    }
}
