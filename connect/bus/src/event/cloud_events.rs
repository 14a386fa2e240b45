//! From the JSON format of CloudEvents 1.0 to Kafka's binary mode.

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;
use event_rules::{TYPED, media_type, names_json};
use serde_json::json;
use types::{base64, rfc3339};

use super::Message;
use crate::json::Reader;

pub(crate) const CONTENT_TYPE: &str = "content-type";
pub(crate) const JSON: &str = "application/json";
pub(crate) const STRUCTURED: &str = "application/cloudevents+json";
pub(crate) const BATCH: &str = "application/cloudevents-batch+json";
const ATTRIBUTES_MAX: usize = 100;
/// CloudEvents allows only strings for these attributes.
const STRINGS: [&str; 8] =
    ["specversion", "id", "source", "type", "subject", "time", "dataschema", "datacontenttype"];

/// The members of a JSON object, each with its exact text.
pub(crate) struct Members<'a>(BTreeMap<Cow<'a, str>, &'a str>);

impl<'a> Members<'a> {
    pub fn parse(json: &'a str) -> Result<Self, String> {
        let mut members = BTreeMap::new();
        let read = Reader::whole(json, |reader| {
            reader.object(|reader, name, _| reader.value().map(|value| _ = members.insert(name, value)))
        });
        read.map(|()| Self(members)).map_err(|error| format!("the event is no JSON object: {error}"))
    }

    pub fn json(&self, name: &str) -> Option<&'a str> {
        self.0.get(name).copied()
    }

    /// `None` unless the member is a string.
    pub fn text(&self, name: &str) -> Option<String> {
        Reader::new(self.json(name)?).text().ok().map(Cow::into_owned)
    }

    pub fn with_text(self, name: &str, text: &str) -> String {
        let value = json!(text).to_string();
        let mut members = self.0;
        members.insert(name.into(), &value);
        let written = Vec::from_iter(members.iter().map(|(name, value)| format!("{}:{value}", json!(name))));
        format!("{{{}}}", written.join(","))
    }

    /// The event in binary mode. That mode has only texts, so the header [`TYPED`] keeps the types.
    pub fn binary(&self) -> Result<Message, String> {
        if self.0.len() > ATTRIBUTES_MAX {
            return Err(format!("the event has more than {ATTRIBUTES_MAX} attributes"));
        }
        let mut message = Message::default();
        let mut typed = Vec::<&str>::new();
        for (name, value) in self.0.iter().filter(|(name, _)| !matches!(&name[..], "data" | "data_base64")) {
            if is_attribute(name)
                && (*value == "null" || !value.starts_with('"') && !STRINGS.contains(&&name[..]))
            {
                typed.push(name);
            }
            let text = match (self.text(name), *value) {
                (Some(text), _) => text,
                (None, "null") => continue,
                (None, other) if !other.starts_with(['{', '[', '"']) => other.to_owned(),
                _ => return Err(format!("the attribute {name:.64} must be a string, a number or a boolean")),
            };
            message = message.with_attribute(name, &text)?;
        }
        let content_type = self.text("datacontenttype");
        message.value = match (self.json("data"), self.json("data_base64").filter(|json| *json != "null")) {
            (None | Some("null"), Some(_)) => {
                let bytes = self.text("data_base64").and_then(|text| base64::decode(&text));
                let bytes = bytes.ok_or("data_base64 is not Base64")?;
                typed.extend(str::from_utf8(&bytes).is_ok().then_some("data_base64"));
                Some(bytes.into())
            }
            (Some(_), Some(_)) => return Err("the event has both data and data_base64".into()),
            (Some(json), None) => {
                let is_text = content_type.as_deref().is_some_and(|it| !names_json(&media_type(it)));
                message = message.with(CONTENT_TYPE, content_type.as_deref().unwrap_or(JSON));
                let text = is_text.then(|| self.text("data")).flatten();
                typed.extend((is_text && text.is_none()).then_some("data"));
                Some(text.unwrap_or_else(|| json.into()).into())
            }
            (None, None) => None,
        };
        Ok(if typed.is_empty() { message } else { message.with(TYPED, typed.join(",")) })
    }
}

impl Message {
    pub(crate) fn with_attribute(mut self, name: &str, text: &str) -> Result<Self, String> {
        if !is_attribute(name) {
            return Err(format!("{name:.64} is no name of an attribute, which has only a to z and 0 to 9"));
        }
        match name {
            "datacontenttype" => return Ok(self.with(CONTENT_TYPE, text)),
            "partitionkey" => self.key = Some(Bytes::from(text.to_owned())),
            _ => {}
        }
        Ok(self.with(&format!("ce_{name}"), text))
    }

    /// Adds the attributes that every CloudEvent has.
    pub(crate) fn named(self, id: &str, source: &str, kind: &str) -> Self {
        self.with("ce_specversion", "1.0").with("ce_id", id).with("ce_source", source).with("ce_type", kind)
    }

    /// Fails unless the message is a CloudEvent in binary mode.
    pub(crate) fn checked(self) -> Result<Self, String> {
        let attribute = |name: &str| self.header_text(&format!("ce_{name}")).filter(|it| !it.is_empty());
        if attribute("specversion") != Some("1.0") {
            return Err("the attribute specversion must be 1.0".into());
        }
        if let Some(name) = ["id", "source", "type"].into_iter().find(|name| attribute(name).is_none()) {
            return Err(format!("the event needs the attribute {name}"));
        }
        if attribute("time").is_some_and(|time| rfc3339::instant(time).is_none()) {
            return Err("the attribute time must be a time such as 2026-01-31T12:00:00Z".into());
        }
        // Readers would take the data for the event.
        if self
            .header_text(CONTENT_TYPE)
            .is_some_and(|it| media_type(it).starts_with("application/cloudevents"))
        {
            return Err("the attribute datacontenttype cannot be a format of CloudEvents".into());
        }
        Ok(self)
    }
}

/// Whether a pattern may test an attribute that need not be a string.
pub(crate) fn names_extension(pattern: &str) -> bool {
    Members::parse(pattern)
        .is_ok_and(|it| it.0.keys().any(|name| name != "data" && !STRINGS.contains(&&name[..])))
}

fn is_attribute(name: &str) -> bool {
    !matches!(name, "" | "data") && name.bytes().all(|it| matches!(it, b'a'..=b'z' | b'0'..=b'9'))
}

pub(crate) fn is_json(bytes: &[u8]) -> bool {
    str::from_utf8(bytes).is_ok_and(|text| Reader::whole(text, Reader::skip).is_ok())
}
