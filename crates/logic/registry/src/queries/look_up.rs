//! Finds the version that has a given schema: POST `/subjects/{s}`, and the first step of a registration.

use std::borrow::Cow;
use std::cell::LazyCell;

use schemas::{Schema, SchemaType, Strictness, tags};
use types::murmur2;

use super::work::Work;
use crate::entities::{Config, Content, Deleted, Metadata, SchemaRequest, Subject, Version, VersionId};
use crate::error::RegistryError;
use crate::state::Registry;

/// The most contexts in which one look-up searches. Only those that have the subject count.
const CONTEXTS_MAX: usize = 1000;
/// A flat charge for the work in a context that is not counted: normalizing, and a parse that fails.
const STEPS_PER_CONTEXT: usize = 100_000;
/// A subject with no more versions is searched without the cache of equivalent texts, which would only cost memory.
const UNCACHED_VERSIONS_MAX: usize = 4;

/// The parameter `normalize`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Normalize {
    /// Only if the config in force says so.
    IfConfigured,
    /// Whatever the config says.
    Always,
}

impl Registry {
    /// POST `/subjects/{s}`. A subject without a context is searched in all contexts. A text that is stored as it is
    /// given is found without parsing, unless it has to be normalized. Texts that are only equivalent are searched
    /// from the newest version on, within [`crate::RegistrySettings::search_steps_max`].
    ///
    /// # Errors
    /// 40401 for an unknown subject, 40403 if no version has the schema, 42201 for an invalid schema.
    pub fn look_up(
        &self,
        subject: &Subject,
        request: &SchemaRequest,
        normalize: Normalize,
        deleted: Deleted,
    ) -> Result<&Version, RegistryError> {
        let subject = self.follow_alias(subject);
        let request = self.with_tags_applied(&subject, request)?;
        let admits = |version: &Version| deleted.admits(version);
        let (mut error, work) = (None, Work::default());
        for each in self.with_namesakes(&subject).take(CONTEXTS_MAX) {
            let search = Search::new(self, &each, normalize);
            let found = self.pin_references(&each, &request.content).and_then(|given| {
                let completed = Content {
                    text: given.text.clone(),
                    ..self.complete(&each, &search.config, given.clone())
                };
                search.find(vec![given, completed], &admits, &work)
            });
            work.add(STEPS_PER_CONTEXT);
            match found {
                Ok(Some(version)) => return Ok(version),
                Err(invalid) if each == subject => error = Some(invalid),
                Ok(None) | Err(_) => {}
            }
        }
        Err(error.unwrap_or_else(|| self.missing(&subject, deleted, RegistryError::SchemaNotFound)))
    }

    /// The request with the tags in its text that it asks for. Propagation fails if a tagged field is gone, so that a renamed
    /// field does not lose its tags unnoticed.
    pub(crate) fn with_tags_applied<'r>(
        &self,
        subject: &Subject,
        request: &'r SchemaRequest,
    ) -> Result<Cow<'r, SchemaRequest>, RegistryError> {
        if request.tags.is_empty() && !request.propagates_tags {
            return Ok(Cow::Borrowed(request));
        }
        let (mut changes, mut content) = (request.tags.clone(), request.content.clone());
        if !content.has_text() {
            content = self.complete(subject, &Config::default(), content);
        }
        if let Some(Version { content: latest, .. }) =
            self.table.latest(subject).filter(|_| request.propagates_tags)
        {
            changes.added.splice(..0, tags::find(&latest.schema_type, &latest.text)?);
        }
        // Changed tags must become the latest version, even if an older version has them.
        let version = request.version.or((!request.tags.is_empty()).then_some(VersionId::LATEST));
        Ok(Cow::Owned(SchemaRequest {
            content: changes.apply(content)?,
            id: request.id,
            version,
            ..SchemaRequest::default()
        }))
    }

    /// Adds to a schema what it inherits from the latest version and from the config, except `confluent:version`.
    pub(crate) fn complete(&self, subject: &Subject, config: &Config, mut content: Content) -> Content {
        if let Some(Version { content: latest, .. }) = self.table.latest(subject) {
            if !content.has_text() {
                content =
                    Content { metadata: content.metadata, rule_set: content.rule_set, ..latest.clone() };
            }
            content.metadata =
                content.metadata.or_else(|| latest.metadata.clone().map(Metadata::without_version));
            content.rule_set = content.rule_set.or_else(|| latest.rule_set.clone());
        }
        config.surround(content)
    }
}

/// A search among the versions of one subject.
pub(crate) struct Search<'a> {
    registry: &'a Registry,
    pub subject: Subject,
    pub config: Config,
    pub normalizes: bool,
}

impl<'a> Search<'a> {
    pub fn new(registry: &'a Registry, subject: &Subject, normalize: Normalize) -> Self {
        let config = registry.config_in_force(subject);
        let wanted = normalize == Normalize::Always || config.flag("normalize") == Some(true);
        let normalizes = wanted && !registry.mode_in_force(subject).imports();
        Self { registry, subject: subject.clone(), config, normalizes }
    }

    /// The content as it would be stored, given its parsed text.
    pub fn stored_form(&self, content: &Content, schema: &Schema) -> Content {
        if self.normalizes {
            Content {
                text: schema.normalized().into(),
                references: content.normalized_references(),
                ..content.clone()
            }
        } else {
            Content { text: schema.canonical().into(), ..content.clone() }
        }
    }

    /// The newest admitted version that has one of the variants. These differ only in metadata and rules, and the
    /// first is preferred. So is a version with exactly its metadata, over a later twin that only adds `confluent:version`.
    pub fn find(
        &self,
        mut variants: Vec<Content>,
        admits: &dyn Fn(&Version) -> bool,
        work: &Work,
    ) -> Result<Option<&'a Version>, RegistryError> {
        variants.dedup();
        let Some(given) = variants.first().filter(|given| given.has_text()) else { return Ok(None) };
        let Self { registry, subject, .. } = self;
        let newest = |versions: &[&'a Version], has_schema: &dyn Fn(&Version) -> bool| {
            variants.iter().find_map(|variant| {
                let agrees = agrees_besides_schema(variant);
                let (exact, twins): (Vec<_>, Vec<_>) = versions
                    .iter()
                    .copied()
                    .rev()
                    .partition(|each| each.content.metadata == variant.metadata);
                exact.into_iter().chain(twins).find(|each| admits(each) && agrees(each) && has_schema(each))
            })
        };
        let by_text = |wanted: &Content| {
            newest(&registry.table.with_text(subject, &wanted.text), &|each| {
                each.content.references == wanted.references
            })
        };

        let verbatim = by_text(given);
        let may_parse = || !work.exceeds(registry.settings.search_steps_max);
        if (verbatim.is_some() && !self.normalizes) || !may_parse() {
            return Ok(verbatim);
        }
        let wanted = match registry.parse(subject, given, Strictness::Stored, work) {
            Ok(schema) => self.stored_form(given, &schema),
            Err(error) => return verbatim.map(Some).ok_or(error),
        };
        // Other registries have stored texts that are not canonical here, and Java's serializer sends an Avro schema
        // with the referenced types inside its text. Only parsing the versions finds these.
        let comparable = LazyCell::new(|| self.comparable_text(&wanted, work));
        let may_be_inlined = wanted.references.is_empty() && wanted.schema_type == SchemaType::Avro;
        let is_equivalent = |Version { content, .. }: &Version| {
            (may_be_inlined || content.references == wanted.references)
                && may_parse()
                && comparable.is_some()
                && self.comparable_text(content, work) == *comparable
        };
        let by_parsing = || {
            work.filling(|filling| self.may_have_equivalent(&wanted, filling)).then(|| {
                newest(&Vec::from_iter(registry.table.of(subject, Deleted::Included)), &is_equivalent)
            })?
        };
        Ok(by_text(&wanted).or_else(|| verbatim.filter(|it| is_equivalent(it))).or_else(by_parsing))
    }

    /// False only if no version has the comparable text of `wanted`. Parses the versions that no earlier search has parsed.
    fn may_have_equivalent(&self, wanted: &Content, work: &Work) -> bool {
        let Self { registry: Registry { table, settings, .. }, subject, .. } = self;
        if table.of(subject, Deleted::Included).nth(UNCACHED_VERSIONS_MAX).is_none() {
            return true;
        }
        let hash = |content| self.comparable_text(content, work).map(|text| murmur2(text.as_bytes()));
        let mut subjects = table.equivalents.0.lock();
        let digests = &mut subjects.entry(subject.clone()).or_default()[usize::from(self.normalizes)];
        for version in table.after(subject, digests.last) {
            if work.exceeds(settings.search_steps_max) {
                return true;
            }
            digests.hashes.extend(hash(&version.content));
            digests.last = Some(version.place.version);
        }
        hash(wanted).is_some_and(|hash| digests.hashes.contains(&hash))
    }

    fn comparable_text(&self, content: &Content, work: &Work) -> Option<String> {
        if self.normalizes
            && content.schema_type == SchemaType::Protobuf
            && let Ok(Schema::Protobuf(schema)) =
                self.registry.parse(&self.subject, content, Strictness::Stored, work)
        {
            return Some(schema.comparable_normal_form()).inspect(|text| work.add(text.len()));
        }
        let referenced = self.registry.referenced(&self.subject, content, Deleted::Included, work).ok()?;
        Schema::comparable_text(&content.schema_type, &content.text, &referenced)
    }
}

/// Tests whether a version has the type, the rules and the metadata of `wanted`. The registry keeps the property
/// `confluent:version`, so either side may lack it.
fn agrees_besides_schema(wanted: &Content) -> impl Fn(&Version) -> bool {
    let unnumbered = |content: &Content| content.metadata.clone().unwrap_or_default().without_version();
    let (number, metadata) = (wanted.stated_version(), unnumbered(wanted));
    let guid = LazyCell::new(|| wanted.guid());
    move |version| {
        let stored = &version.content;
        let same_metadata = || match (number, stored.stated_version()) {
            (None, Some(_)) => unnumbered(stored) == metadata,
            (Some(number), None) => {
                number == version.place.version.to_string() && unnumbered(stored) == metadata
            }
            _ => stored.metadata == wanted.metadata,
        };
        stored.schema_type == wanted.schema_type
            && stored.rule_set == wanted.rule_set
            && (same_metadata() || version.has(wanted, *guid))
    }
}
