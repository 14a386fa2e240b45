//! A version of a subject, in records and in responses.

use schemas::SchemaType;
use schemas::json::Json;
use types::base64;

use super::content::Content;
use super::guid::Guid;
use super::subject::{ContextId, SubjectVersion};
use crate::json::{Malformed, joined, object, optional, required, unknown_members};

const RECORD_MEMBERS: [&str; 9] =
    ["version", "id", "md5", "schemaType", "references", "metadata", "ruleSet", "schema", "deleted"];

/// A schema at its place in the registry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Version {
    /// The subject and the number.
    pub place: SubjectVersion,
    /// The id of the content, in the context of the subject.
    pub id: i32,
    /// The GUID of the content.
    pub guid: Guid,
    /// The schema.
    pub content: Content,
    /// Whether the version is soft deleted. Its id still resolves.
    pub deleted: bool,
    /// The timestamp of the record; none before the record is replayed.
    pub timestamp_ms: Option<i64>,
    /// Whether the record states the GUID, which cannot be computed from encrypted metadata.
    pub(crate) states_guid: bool,
    /// The other members of the record.
    unknown: Box<[(String, Json)]>,
}

/// The parameters `deleted` and `deletedOnly`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Deleted {
    /// What is soft deleted is left out.
    #[default]
    Hidden,
    /// What is soft deleted is included.
    Included,
    /// Everything else is left out.
    Only,
}

impl Deleted {
    pub(crate) fn admits(self, version: &Version) -> bool {
        self == Self::Included || version.deleted == (self == Self::Only)
    }
}

/// Which members a client accepts in responses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fields {
    /// The members before Confluent 8.0. Some clients fail on any other member.
    Classic,
    /// All members, for a request with `Confluent-Accept-Unknown-Properties: true`.
    All,
}

/// The route for which a version is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum View {
    /// A registration.
    Registered,
    /// A version of a subject, or a look-up.
    InSubject,
    /// A schema by its id.
    ById {
        /// The highest id of the context, for `fetchMaxId=true`.
        max_id: Option<i32>,
    },
    /// A schema by its GUID.
    ByGuid,
}

impl Version {
    /// The response of a route.
    pub fn to_json(&self, view: View, fields: Fields) -> Json {
        let all = fields == Fields::All;
        let (has_subject, has_number, has_id, max_id) = match view {
            View::Registered if !all => return object(&[("id", &self.id)]),
            View::Registered => (false, true, true, None),
            View::InSubject => (true, true, true, None),
            View::ById { max_id } => (all, all, false, max_id),
            View::ByGuid => (false, false, false, None),
        };
        let Content { schema_type, text, references, metadata, rule_set } = &self.content;
        object(&[
            ("subject", &has_subject.then_some(&self.place.subject)),
            ("version", &has_number.then_some(self.place.version)),
            ("id", &has_id.then_some(self.id)),
            ("guid", &all.then(|| self.guid.to_string())),
            ("schemaType", &(all || *schema_type != SchemaType::Avro).then_some(schema_type.name())),
            ("references", &(!references.is_empty()).then_some(references)),
            ("metadata", metadata),
            ("ruleSet", rule_set),
            ("schema", &&**text),
            ("maxId", &max_id),
            ("ts", &self.timestamp_ms.filter(|_| all).map(Json::from)),
            ("deleted", &all.then_some(self.deleted)),
        ])
    }

    /// This version with a context in the subject of each reference, for `referenceFormat=qualified`.
    pub fn with_qualified_references(&self) -> Self {
        let mut qualified = self.clone();
        for reference in
            qualified.content.references.iter_mut().filter(|each| !each.subject.starts_with(":."))
        {
            reference.subject = self.place.subject.qualify(&reference.subject).to_string();
        }
        qualified
    }

    pub(crate) fn new(place: SubjectVersion, id: i32, content: Content) -> Self {
        Self {
            place,
            id,
            guid: content.guid(),
            content,
            deleted: false,
            timestamp_ms: None,
            states_guid: false,
            unknown: Box::default(),
        }
    }

    /// Reads the value of a record. The place comes from the key, on which compaction acts.
    pub(crate) fn from_record(
        place: SubjectVersion,
        value: &Json,
        timestamp_ms: i64,
    ) -> Result<Self, Malformed> {
        required::<&str>(value, "schema")?;
        let content = Content::read(value)?;
        let md5 = optional(value, "md5")?.and_then(|text| base64::decode(text)?.try_into().ok());
        Ok(Self {
            place,
            id: required(value, "id")?,
            guid: md5.map_or_else(|| content.guid(), Guid),
            content,
            deleted: optional(value, "deleted")?.unwrap_or(false),
            timestamp_ms: Some(timestamp_ms),
            states_guid: md5.is_some(),
            unknown: unknown_members(value, &|name| RECORD_MEMBERS.contains(&name)),
        })
    }

    /// This version with a digest in the place of its text. Replay still sees whether two texts claim one id.
    pub(crate) fn without_content(self) -> Self {
        let digest = Content { text: self.content.text, ..Content::default() }.guid();
        let content = Content { text: base64::encode(&digest.0).into(), ..Content::default() };
        Self { content, unknown: Box::default(), ..self }
    }

    /// The value of the record, as Confluent 7 writes it.
    pub(crate) fn to_record(&self) -> Json {
        let mut value = self.to_json(View::InSubject, Fields::Classic);
        if let (true, Json::Object(members)) = (self.states_guid, &mut value) {
            let after_id = 3;
            members.insert(after_id, ("md5".to_owned(), Json::String(base64::encode(&self.guid.0))));
        }
        joined(joined(value, object(&[("deleted", &self.deleted)])), Json::Object(self.unknown.to_vec()))
    }

    /// Whether this version has `content`, whose GUID is `guid`. Only the GUID can tell if the metadata is encrypted.
    pub(crate) fn has(&self, content: &Content, guid: Guid) -> bool {
        let own = &self.content;
        own == content
            || (self.states_guid
                && self.guid == guid
                && own.schema_type == content.schema_type
                && own.text == content.text)
    }

    pub(crate) fn context_id(&self) -> ContextId {
        ContextId { context: self.place.subject.context(), id: self.id }
    }

    /// The places that the references name.
    pub(crate) fn targets(&self) -> impl Iterator<Item = SubjectVersion> {
        self.content.references.iter().map(|each| self.place.subject.qualify(&each.subject).at(each.version))
    }
}
