//! POST `/subjects/{s}/versions`: a new version, an imported version, or the version that has the schema already.

use schemas::json::{Comments, Json};
use schemas::{SchemaType, Strictness};

use super::{Checks, Decision};
use crate::entities::{Content, Deleted, RuleSet, SchemaRequest, Subject, Version, VersionId};
use crate::error::RegistryError::{self, InvalidSchema, NotPermitted};
use crate::queries::{Normalize, Search, Work};
use crate::state::{Key, Record, Registry};

impl Registry {
    /// Registers a schema. If the subject has it already, there are no records, and the mode does not matter.
    ///
    /// An import may use an id again that was deleted permanently, but never replaces a schema or a version.
    ///
    /// # Errors
    /// 409 if the schema is incompatible; 42201 if it is invalid or its version is not the next; 42205 if the mode
    /// forbids the request, or its id or version is taken; 42208, 42209 and 42210 for the subject, size and rules.
    pub fn decide_register(
        &self,
        subject: &Subject,
        request: &SchemaRequest,
        normalize: Normalize,
        checks: Checks,
    ) -> Result<Decision<Version>, RegistryError> {
        let subject = &self.follow_alias(subject);
        subject.check_for_schemas()?;
        let request = &*self.with_tags_applied(subject, request)?;
        request.content.rule_set.as_ref().map_or(Ok(()), RuleSet::check)?;
        let search = Search::new(self, subject, normalize);
        let imports = self.mode_in_force(subject).imports();
        let given = self.pin_references(subject, &request.content)?;
        let content =
            if imports { given.clone() } else { self.complete(subject, &search.config, given.clone()) };

        let given =
            Some(given).filter(|given| given.has_text() && !search.config.has_defaults_or_overrides());
        let variants = given.into_iter().chain([content.clone()]).collect();
        if let Some(known) = self.known_version(&search, request, variants, &Work::default()) {
            return Ok(self.decision(Vec::new(), known.clone()));
        }
        self.check_writable(subject)?;
        let version = match (request.imported_id(), imports) {
            (None, false) => self.next_version(&search, request, content, checks),
            (Some(id), true) => self.imported_version(&search, request, content, id),
            (None, true) => {
                Err(NotPermitted(format!("subject '{subject}' is in import mode, which needs an id")))
            }
            (Some(_), false) => Err(NotPermitted(format!(
                "the request has an id, but subject '{subject}' is not in import mode"
            ))),
        }?;

        self.check_uncontested(&version)?;
        let record = Record::version(&version);
        self.check_size(record.size_bytes())?;
        let mut records = Vec::from_iter(self.new_context(&subject.context())?);
        records.push(record);
        // A soft deleted version gives way when its schema returns. The tombstone comes last, so the id always resolves.
        for old in
            self.table.with_id_in(subject, version.id).into_iter().filter(|old| !imports && old.deleted)
        {
            if self.table.referrers(&old.place).next().is_none() && !self.conflicts.involves(old) {
                records.extend(self.spellings.tombstones(&Key::Schema(old.place.clone())));
            }
        }
        Ok(self.decision(records, version))
    }

    fn next_version(
        &self,
        search: &Search<'_>,
        request: &SchemaRequest,
        content: Content,
        checks: Checks,
    ) -> Result<Version, RegistryError> {
        let Search { subject, config, .. } = search;
        let number = self.next_number(subject)?;
        if let Some(wanted) = request.version.and_then(VersionId::number).filter(|wanted| *wanted != number) {
            return Err(InvalidSchema(format!(
                "the next version of subject '{subject}' is {number}, not {wanted}"
            )));
        }
        let schema = self.parse_new(subject, config, &content)?;
        let mut content = search.stored_form(&content, &schema);
        let inherits_number = request.content.metadata.is_none()
            && self.table.latest(subject).is_some_and(|latest| latest.content.stated_version().is_some());
        if request.version.is_some() || content.stated_version().is_some() || inherits_number {
            content.metadata = Some(content.metadata.unwrap_or_default().with_version(number));
        }
        if checks == Checks::All {
            let earlier = &mut self.table.of(subject, Deleted::Hidden).rev();
            let verdict = self.judge(config, &content, &schema, earlier)?;
            if !verdict.is_compatible() {
                return Err(RegistryError::Incompatible {
                    subject: subject.to_string(),
                    messages: verdict.messages(),
                });
            }
        }
        Ok(Version::new(subject.at(number), self.id_for(subject, &content)?, content))
    }

    pub(super) fn imported_version(
        &self,
        search: &Search<'_>,
        request: &SchemaRequest,
        content: Content,
        id: i32,
    ) -> Result<Version, RegistryError> {
        let subject = &search.subject;
        self.referenced(subject, &content, Deleted::Included, &Work::default())?;
        let content = match self.parse(subject, &content, Strictness::Stored, &Work::default()) {
            Ok(schema) => search.stored_form(&content, &schema),
            // The other registry may have accepted what is refused here, such as a `$ref` to a web server or an undefined message.
            Err(_)
                if content.schema_type == SchemaType::Json
                    && Json::parse(&content.text, Comments::Refused).is_ok() =>
            {
                content
            }
            Err(_)
                if content.schema_type == SchemaType::Protobuf
                    && schemas::protobuf::imports(&content.text).is_ok() =>
            {
                content
            }
            Err(error) => return Err(error),
        };
        let number =
            request.version.and_then(VersionId::number).map_or_else(|| self.next_number(subject), Ok)?;
        let new = Version::new(subject.at(number), id, content);
        if self.table.with_id(subject, id).any(|holder| !holder.has(&new.content, new.guid)) {
            return Err(NotPermitted(format!("the id {id} belongs to another schema")));
        }
        match self.table.get(&new.place) {
            Some(old) if old.id != id => Err(NotPermitted(format!(
                "{} has the id {}. Delete that version permanently first",
                old.place, old.id
            ))),
            _ => Ok(new),
        }
    }

    fn next_number(&self, subject: &Subject) -> Result<i32, RegistryError> {
        let highest =
            self.table.of(subject, Deleted::Included).next_back().map_or(0, |last| last.place.version);
        (highest..=i32::MAX)
            .skip(1)
            .find(|number| !self.conflicts.occupies(&subject.at(*number)))
            .ok_or_else(|| NotPermitted(format!("subject '{subject}' has no version numbers left")))
    }

    /// The id that the content has in the context of the subject, or else a new id.
    fn id_for(&self, subject: &Subject, content: &Content) -> Result<i32, RegistryError> {
        let (guid, context) = (content.guid(), subject.context_name());
        let is_twin = |it: &Version| it.guid == guid && it.has(content, guid) && !self.conflicts.involves(it);
        let known = self.table.ids_with_guid(guid).find(|id| self.table.with_id(subject, *id).any(is_twin));
        let id = known.or_else(|| self.highest_id(subject).unwrap_or(0).checked_add(1));
        id.ok_or_else(|| NotPermitted(format!("context '{context}' has no ids left")))
    }

    /// The record of a context that needs one.
    pub(super) fn new_context(&self, context: &Subject) -> Result<Option<Record>, RegistryError> {
        if context.is_top_level() || self.contexts.contains(context) {
            return Ok(None);
        }
        // The end marker names every context, and must still fit into a record when each id has grown by nine digits.
        let record = Record::context(context);
        let marker_bytes = self.highest_ids.marker().size_bytes() + 9 * self.highest_ids.contexts().count();
        self.check_size(marker_bytes + record.key.len())
            .map_err(|_| NotPermitted("the registry has no room for another context".to_owned()))?;
        Ok(Some(record))
    }
}
