//! The lines of a request `_bulk` for one record.

use connect_model::converters::{Decimals, JsonFormat};
use connect_model::{Data, DataError, Nulls, Record, Schema, Type, Value};
use connector::SinkRecord;
use serde_json::json;
use types::TopicName;

use crate::document;
use crate::rules::{Id, OnNull, Routing, Rules, Stream, Timestamp};

/// With a longer id, the server refuses the whole request.
const ID_BYTES_MAX: usize = 512;

pub(crate) struct Action {
    pub(crate) index: String,
    pub(crate) id: Option<String>,
    /// The schema from which the index can get its mapping.
    pub(crate) schema: Option<Schema>,
    /// The topic in Kafka, if the id or the version is made of an offset.
    pub(crate) offset_of: Option<TopicName>,
    pub(crate) conflict: Conflict,
    pub(crate) lines: Vec<u8>,
}

/// What the status 409 means for an action.
#[derive(Clone, Copy)]
pub(crate) enum Conflict {
    /// A record with this position was written before.
    Repeated,
    /// The document has a higher version than the header.
    Outdated,
    /// The document has a higher version than the offset.
    Behind,
    /// The data stream has an event with this key.
    Occupied,
    /// Another client has changed the document at the same moment.
    Race,
}

impl Action {
    /// `None` for a tombstone that is skipped.
    pub(crate) fn of(
        rules: &Rules,
        SinkRecord { record, origin }: &SinkRecord,
    ) -> Result<Option<Self>, DataError> {
        let source = if rules.keyless.contains(&record.topic) { rules.keyless_id } else { Id::Key };
        let document = match rules.on_null {
            _ if !record.value.value.is_null() => Some(document_of(rules, record)?),
            OnNull::Delete if source == Id::Key && !record.key.value.is_null() => None,
            OnNull::Delete | OnNull::Ignore => return Ok(None),
            OnNull::Fail => {
                return Err(DataError::new(
                    "the value is null (a tombstone): set behavior.on.null.values to delete, or to ignore",
                ));
            }
        };
        let id = match source {
            Id::Key => Some(key_of(record)?),
            // Not the topic after the transforms: records of two topics for one index would overwrite each other.
            Id::Position => {
                Some(format!("{}+{}+{}", origin.partition.topic, origin.partition.partition, origin.offset))
            }
            Id::Generated => None,
        };
        let index = rules.naming.index(&record.topic)?;
        let mut head = json!({"_index": index});
        if let Some(id) = &id {
            head["_id"] = json!(id);
        }
        match &rules.routing {
            Some(Routing::Key) => head["routing"] = key_of(record)?.into(),
            Some(Routing::Pointer(pointer)) => {
                head["routing"] = routing_in(document.as_deref(), pointer)?.into()
            }
            None => {}
        }
        let (verb, body) = match document.as_deref() {
            None => ("delete", Vec::new()),
            Some(json) if rules.upserts => {
                ("update", [br#"{"doc_as_upsert":true,"doc":"#, json, b"}\n"].concat())
            }
            Some(json) => (if rules.stream.is_some() { "create" } else { "index" }, [json, b"\n"].concat()),
        };
        // Upserts count their own versions, which can overtake the offsets. A deletion with a version would then be refused.
        if source == Id::Key && !rules.upserts && rules.stream.is_none() {
            (head["version"], head["version_type"]) = match &rules.version_header {
                Some(name) => (version_in(record, name)?.into(), "external".into()),
                None => (origin.offset.0.into(), "external_gte".into()),
            };
        }
        let conflict = match source {
            _ if rules.upserts => Conflict::Race,
            Id::Key if rules.stream.is_some() => Conflict::Occupied,
            Id::Key if rules.version_header.is_some() => Conflict::Outdated,
            Id::Key => Conflict::Behind,
            Id::Position | Id::Generated => Conflict::Repeated,
        };
        let schema = record
            .value
            .schema
            .clone()
            .filter(|it| it.kind() == Type::Struct && !rules.unmapped.contains(&record.topic));
        let lines = [format!("{{\"{verb}\":{head}}}\n").into_bytes(), body].concat();
        let has_offset = source == Id::Position || head["version_type"] == "external_gte";
        let offset_of = has_offset.then(|| origin.partition.topic.clone());
        Ok(Some(Self { index, id, schema, offset_of, conflict, lines }))
    }
}

fn document_of(rules: &Rules, record: &Record) -> Result<Vec<u8>, DataError> {
    let (Data { schema, value }, mut json) = (&record.value, Vec::new());
    if schema.is_none() || rules.unmapped.contains(&record.topic) {
        JsonFormat { decimals: Decimals::Base64, nulls: Nulls::Keep }.write(
            schema.as_ref(),
            value,
            &mut json,
        )?;
    } else {
        JsonFormat::default().write(None, &document::plain(schema.as_ref(), value, rules.maps), &mut json)?;
    }
    if !json.starts_with(b"{") {
        let found = value.type_name();
        return Err(DataError::new(format!(
            "a document needs named fields, but the value has the type {found}; check value.converter"
        )));
    }
    match &rules.stream {
        Some(stream) => with_timestamp(&json, stream, record),
        None => Ok(json),
    }
}

fn with_timestamp(json: &[u8], stream: &Stream, record: &Record) -> Result<Vec<u8>, DataError> {
    // The tree of `serde_json` would round long numbers.
    let Value::Map(mut document) = JsonFormat::default().read(None, json)? else {
        unreachable!("a document begins with a brace")
    };
    let own = |field: &str| document.get(field).filter(|time| !time.is_null()).cloned();
    let time = match &stream.timestamp {
        Timestamp::OfRecord => None,
        Timestamp::OfRecordIfMissing => own(&stream.field),
        Timestamp::FirstOf(fields) => fields.iter().chain([&stream.field]).find_map(|field| own(field)),
    };
    let time = time.or(record.timestamp_ms.map(Into::into));
    *document.entry(&stream.field) =
        time.ok_or_else(|| DataError::new("the record has no time for the data stream"))?;
    let mut json = Vec::with_capacity(json.len());
    JsonFormat::default().write(None, &document.into(), &mut json).map(|()| json)
}

fn key_of(record: &Record) -> Result<String, DataError> {
    text_of(&record.key.value).filter(|id| (1..=ID_BYTES_MAX).contains(&id.len())).ok_or_else(|| {
        DataError::new(format!(
            "the key ({}) must be an integer or a string of 1 to {ID_BYTES_MAX} bytes; use ExtractField$Key or key.ignore",
            record.key.value.type_name()
        ))
    })
}

fn version_in(record: &Record, name: &str) -> Result<i64, DataError> {
    let header = record.headers.iter().rfind(|header| header.name == name);
    let version =
        header.and_then(|header| text_of(&header.data.value)?.parse().ok()).filter(|version| *version >= 0);
    version
        .ok_or_else(|| DataError::new(format!("the header {name} must be an integer that is not negative")))
}

fn text_of(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.to_string()),
        Value::Bytes(bytes) => String::from_utf8(bytes.to_vec()).ok(),
        other => other.as_i64().map(|number| number.to_string()),
    }
}

fn routing_in(json: Option<&[u8]>, pointer: &str) -> Result<String, DataError> {
    let document: serde_json::Value = serde_json::from_slice(json.unwrap_or_default()).unwrap_or_default();
    match document.pointer(pointer) {
        Some(serde_json::Value::String(text)) if !text.is_empty() => Ok(text.clone()),
        Some(serde_json::Value::Number(number)) => Ok(number.to_string()),
        _ => Err(DataError::new(format!("the value has no string and no number at {pointer}"))),
    }
}
