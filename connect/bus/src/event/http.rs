//! CloudEvents over HTTP: binary, structured and batched. Any other body is a plain record.

use bytes::Bytes;
use event_rules::media_type;
use percent_encoding::{AsciiSet, CONTROLS, percent_decode, percent_encode};
use types::text::without_bom;
use web_api::HeaderMap;

use super::{BATCH, CONTENT_TYPE, HOPS, JSON, Members, Message, STRUCTURED, is_json};
use crate::json::Reader;

const BATCH_EVENTS_MAX: usize = 10_000;
/// What curl declares if nobody says otherwise.
const FORM: &str = "application/x-www-form-urlencoded";
const ESCAPED: &AsciiSet = &CONTROLS.add(b' ').add(b'"').add(b'%');

/// The records for a request. One invalid event fails all.
pub(crate) fn messages_of(headers: &HeaderMap, body: &Bytes) -> Result<Vec<Message>, String> {
    let declared = headers.get(CONTENT_TYPE).map(|value| String::from_utf8_lossy(value.as_bytes()));
    let content_type = declared.as_deref().map(|it| if it == FORM && is_json(body) { JSON } else { it });
    let text = str::from_utf8(without_bom(body)).map_err(|_| "the body is not UTF-8");
    let plain = || match content_type {
        Some(content_type) => Message::of(content_type, body.clone()),
        None => Message { value: Some(body.clone()), ..Message::default() },
    };
    let messages = match content_type.map(media_type).as_deref() {
        Some(STRUCTURED) => vec![structured(text?)?],
        Some(BATCH) => batch(text?)?,
        Some(other) if other.starts_with("application/cloudevents") => {
            return Err(format!("of the formats of CloudEvents, only JSON is supported, not {other:.100}"));
        }
        _ if headers.keys().any(|name| name.as_str().starts_with("ce-")) => vec![binary(headers, plain())?],
        Some(JSON) | None if text.is_ok_and(has_version) => vec![structured(text?)?],
        _ if body.is_empty() => return Err("the request has no body, and no headers ce-*".into()),
        _ => vec![plain()],
    };
    Ok(messages.into_iter().map(|message| message.with_hops_of(headers)).collect())
}

impl Message {
    /// Copies the header `milena-hops` of a request, so that a loop through a webhook ends.
    #[must_use]
    pub fn with_hops_of(self, headers: &HeaderMap) -> Self {
        match headers.get(HOPS).filter(|hops| hops.len() < 10) {
            Some(hops) => self.with(HOPS, hops),
            None => self,
        }
    }
}

fn has_version(json: &str) -> bool {
    Members::parse(json).is_ok_and(|members| members.json("specversion").is_some())
}

fn structured(json: &str) -> Result<Message, String> {
    Members::parse(json)?.binary()?.checked()
}

fn batch(json: &str) -> Result<Vec<Message>, String> {
    let events = Reader::whole(json, |reader| reader.items(Reader::value))
        .map_err(|error| format!("the batch is no JSON array: {error}"))?;
    if events.len() > BATCH_EVENTS_MAX {
        return Err(format!("a batch has at most {BATCH_EVENTS_MAX} events"));
    }
    let numbered = events.iter().zip(1..);
    numbered.map(|(event, at)| structured(event).map_err(|it| format!("event {at}: {it}"))).collect()
}

fn binary(headers: &HeaderMap, mut message: Message) -> Result<Message, String> {
    message.value.take_if(|body| body.is_empty());
    for (name, value) in headers {
        if let Some(attribute) = name.as_str().strip_prefix("ce-") {
            let value = unquoted(value.as_bytes());
            let text = percent_decode(&value).decode_utf8();
            message =
                message.with_attribute(attribute, &text.map_err(|_| format!("{name} is not UTF-8"))?)?;
        }
    }
    message.checked()
}

/// Senders that follow the binding's first version write quoted strings of HTTP.
fn unquoted(value: &[u8]) -> Vec<u8> {
    let [b'"', content @ .., b'"'] = value else { return value.to_vec() };
    let mut bytes = content.iter().copied();
    std::iter::from_fn(|| bytes.next().and_then(|it| if it == b'\\' { bytes.next() } else { Some(it) }))
        .collect()
}

/// Any text as the value of a header, in the encoding of CloudEvents.
pub(crate) fn header_text(text: &[u8]) -> String {
    percent_encode(text, ESCAPED).to_string()
}
