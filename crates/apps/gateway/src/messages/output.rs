//! What a reader gets: records and notices, as lines of JSON or as server-sent events.

use std::mem::take;
use std::sync::Arc;

use registry_client::{Decoded, JsonStyle, Part, RegistryClient, RegistryError, SchemaId};
use tokio::sync::OwnedSemaphorePermit;
use web_api::{Broken, Event, Response, Sink};

use super::cursor::Cursor;
use super::options::expected;
use crate::call::{Call, EVENTS, JSON, NDJSON};
use crate::error::{ApiError, Code, Result};
use crate::json::{Json, object};
use crate::polled::Polled;
use crate::registry;
use crate::user::User;

/// A part of the response is sent when it has this size, or earlier if no more records are ready.
const PART_BYTES: usize = 64 << 10;

/// The form that the request asks for.
pub(super) struct Style {
    pub(super) has_events: bool,
    /// Base64 also for data that is UTF-8.
    is_binary: bool,
    registry: Option<Arc<RegistryClient>>,
}

pub(super) struct Output {
    style: Style,
    sink: Sink,
    part: Vec<u8>,
}

/// A key or a value as JSON, or why it could not be decoded; `None` if there is nothing to decode.
type Decoding = Option<Result<Decoded, String>>;

/// Writes a response.
pub(super) type Writing = Box<dyn for<'a> FnOnce(&'a mut Output) -> io::BoxFuture<'a, Result<()>> + Send>;

impl Style {
    pub(super) fn read(call: &Call) -> Result<Self> {
        let has = |name, only| match call.query.get(name) {
            Some(value) if value != only => Err(expected(name, only)),
            given => Ok(given.is_some()),
        };
        Ok(Self {
            has_events: call.request.accepted(&[NDJSON, EVENTS, JSON])? == EVENTS,
            is_binary: has("encoding", "base64")?,
            registry: has("schema", "decode")?.then(|| registry::of(call)).transpose()?,
        })
    }

    /// After an error, the last notice has the reason, and the response breaks. The stream holds `permit`.
    pub(super) fn respond(self, user: User, permit: OwnedSemaphorePermit, writing: Writing) -> Response {
        let has_events = self.has_events;
        let writer = move |sink: Sink| async move {
            let _permit = permit;
            let mut output = Output { style: self, sink: sink.clone(), part: Vec::new() };
            let written = tokio::select! {
                biased;
                reason = user.interruption(&sink) => Err(reason),
                written = writing(&mut output) => written,
            };
            if let Err(error) = &written {
                // Without an id: the interruption may have dropped a part, and the client must not continue behind that part.
                output.notice("failure", &error.json(), None);
            }
            output.flush().await.and(written).map_err(|_| Broken)
        };
        if has_events { Response::events(writer) } else { Response::stream(NDJSON, writer) }
    }

    /// Adds the field `name` with a text. For other bytes it is null, and `NAME_base64` has them, as in `milena consume --json`.
    fn with_bytes(&self, object: Json, name: &str, bytes: Option<&[u8]>) -> Json {
        let text = bytes.filter(|_| !self.is_binary).and_then(|bytes| str::from_utf8(bytes).ok());
        match (object.with(name, &text), bytes) {
            (object, Some(bytes)) if text.is_none() => {
                object.with(&format!("{name}_base64"), &types::base64::encode(bytes))
            }
            (object, _) => object,
        }
    }
}

impl Output {
    /// A record that cannot be decoded keeps its bytes, and gets the reason. Only a failure of the registry is an error.
    pub(super) async fn json(&self, record: &Polled) -> Result<Json> {
        Ok(self.assembled(
            record,
            [self.decode(record, Part::Key).await?, self.decode(record, Part::Value).await?],
        ))
    }

    /// A record that has to be sent although the registry has failed.
    pub(super) fn undecoded(&self, record: &Polled, error: &ApiError) -> Json {
        let parts =
            [Part::Key, Part::Value].map(|part| record.part(part)?.id().map(|_| Err(error.message.clone())));
        let has_schema = parts.iter().any(Option::is_some);
        let json = self.assembled(record, parts);
        if has_schema { json.with("registry_error_code", &error.code) } else { json }
    }

    async fn decode(&self, record: &Polled, part: Part) -> Result<Decoding> {
        let (Some(registry), Some(encoded)) = (&self.style.registry, record.part(part)) else {
            return Ok(None);
        };
        match registry.decode(encoded, JsonStyle::Plain).await {
            Err(RegistryError::NoId(_)) => Ok(None),
            Err(error) if !error.is_about_record() => Err(error.into()),
            decoded => Ok(Some(decoded.map_err(|error| error.to_string()))),
        }
    }

    fn assembled(&self, record: &Polled, [key, value]: [Decoding; 2]) -> Json {
        let (style, Polled { of, offset, timestamp, .. }) = (&self.style, record);
        let mut json = object! { "topic": of.topic, "partition": of.partition, "offset": offset, "timestamp": timestamp };
        json.0.reserve(record.data_bytes() + 64);
        for (name, bytes, decoding) in
            [("key", record.key.as_deref(), key), ("value", record.value.as_deref(), value)]
        {
            json = match decoding {
                Some(Ok(decoded)) => {
                    let id = match decoded.id {
                        SchemaId::Number(id) => Json::of(&id),
                        guid @ SchemaId::Guid(_) => Json::of(&registry_client::id_text(guid)),
                    };
                    json.with(name, &Json(decoded.json.into())).with(&format!("{name}_schema_id"), &id)
                }
                Some(Err(reason)) => {
                    style.with_bytes(json.with(&format!("{name}_error"), &reason), name, bytes)
                }
                None => style.with_bytes(json, name, bytes),
            };
        }
        let headers = record.headers.iter().map(|(key, value)| {
            style.with_bytes(object! { "key": &*String::from_utf8_lossy(key) }, "value", value.as_deref())
        });
        json.with("headers", &headers.collect::<Vec<_>>())
    }

    /// `after` is the place behind the record.
    pub(super) async fn record(&mut self, record: &Json, after: Option<&Cursor>) -> Result<()> {
        self.append(None, record, after);
        if self.part.len() >= PART_BYTES { self.flush().await } else { Ok(()) }
    }

    pub(super) fn notice(&mut self, name: &str, fields: &Json, after: Option<&Cursor>) {
        self.append(Some(name), &object! { "event": name }.and(fields), after);
    }

    /// Gives a stream of events its first id, so that a break before the first record loses nothing.
    pub(super) fn start(&mut self, cursor: &Cursor) {
        if self.style.has_events {
            self.notice("start", &object! {}, Some(cursor));
        }
    }

    pub(super) async fn flush(&mut self) -> Result<()> {
        if self.part.is_empty() {
            return Ok(());
        }
        Ok(self.sink.send(take(&mut self.part)).await?)
    }

    fn append(&mut self, name: Option<&str>, json: &Json, after: Option<&Cursor>) {
        if self.style.has_events {
            let (id, data) = (after.map(Cursor::to_string), str::from_utf8(&json.0).expect("JSON is UTF-8"));
            Event { name, id: id.as_deref(), data }.write_to(&mut self.part);
        } else {
            self.part.extend_from_slice(&json.0);
            self.part.push(b'\n');
        }
    }
}

impl From<Broken> for ApiError {
    fn from(broken: Broken) -> Self {
        Code::Retriable.because(broken)
    }
}
