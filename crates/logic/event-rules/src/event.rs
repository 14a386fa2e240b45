//! A record of Kafka as an event: the JSON format of CloudEvents 1.0.

use std::borrow::Cow;
use std::collections::BTreeMap;

use json_reader::{HexCase, push_quoted};
use types::base64;
use types::calendar::DateTime;
use types::text::without_bom;

use crate::json::{self, Reader};

/// The header that keeps what the binary mode would lose of an event in JSON. It lists, with commas, the attributes that are numbers,
/// booleans or null; `data` if that is JSON despite its content type; and `data_base64` if the value was given as bytes.
pub const TYPED: &str = "milena-typed";
const TYPED_NAMES_MAX: usize = 100;

/// A record with its place.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs, reason = "the names are Kafka's")]
pub struct Record<'a> {
    pub topic: &'a str,
    pub partition: i32,
    pub offset: i64,
    /// Negative if the record has none.
    pub timestamp_ms: i64,
    pub key: Option<&'a [u8]>,
    pub value: Option<&'a [u8]>,
    pub headers: &'a [(&'a [u8], Option<&'a [u8]>)],
}

type Attributes<'a> = BTreeMap<&'a str, Cow<'a, str>>;

impl Record<'_> {
    /// The JSON object that rules see.
    ///
    /// | the record has | the event is |
    /// |---|---|
    /// | a `content-type` that begins with `application/cloudevents`, and a JSON object as its value | that value; JSON in `data_base64` becomes `data` |
    /// | the header `ce_specversion` | its headers `ce_NAME` as `NAME`, and its value as `data`, with the types of [`TYPED`] |
    /// | neither | its topic as `source` and `type`, its place as `id`, its `time`, and its value as `data` |
    ///
    /// In the last two, a key of UTF-8 is the `partitionkey` unless a header names one. `data` is a string if the value is not JSON,
    /// or if `content-type` names another format. A value that is not UTF-8 is in `data_base64`.
    pub fn event(&self) -> Cow<'_, str> {
        self.event_with(true)
    }

    /// Unless it `needs_attributes`, the event may have only its data.
    pub(crate) fn event_with(&self, needs_attributes: bool) -> Cow<'_, str> {
        let content_type = self.header(b"content-type");
        let media_type = content_type.as_deref().map(media_type);
        if media_type.as_ref().is_some_and(|it| it.starts_with("application/cloudevents"))
            && let Some(event) = self.text().and_then(structured)
        {
            return event;
        }
        let is_binary = self.header(b"ce_specversion").is_some();
        let listed = self.header(TYPED.as_bytes()).filter(|_| is_binary);
        let typed = Vec::from_iter(listed.iter().flat_map(|it| it.split(',').take(TYPED_NAMES_MAX)));
        let mut event = String::with_capacity(256 + self.value.map_or(0, <[u8]>::len));
        if needs_attributes {
            let mut attributes = if is_binary { self.of_headers(&typed) } else { self.own() };
            attributes.extend(content_type.map(|it| ("datacontenttype", it)));
            self.push_attributes(&mut event, attributes, &typed);
        } else {
            event.push_str(r#"{"specversion":"1.0""#);
        }
        self.push_data(&mut event, media_type.as_deref(), &typed);
        event.push('}');
        event.into()
    }

    fn push_attributes<'a>(&'a self, event: &mut String, mut attributes: Attributes<'a>, typed: &[&str]) {
        if let Some(key) = self.key.and_then(|key| str::from_utf8(key).ok()) {
            attributes.entry("partitionkey").or_insert(key.into());
        }
        for (name, value) in attributes {
            event.extend([if event.is_empty() { "{\"" } else { ",\"" }, name, "\":"]);
            match typed.contains(&name) && !value.contains(['{', '[', '"']) && json::fits_into_object(&value)
            {
                true => event.push_str(&value),
                false => push_quoted(event, &value, HexCase::Lower),
            }
        }
    }

    fn own(&self) -> Attributes<'_> {
        let Self { topic, partition, offset, timestamp_ms, .. } = *self;
        let mut attributes = Attributes::new();
        attributes.extend([
            ("specversion", "1.0".into()),
            ("id", format!("{topic}-{partition}-{offset}").into()),
            ("source", topic.into()),
            ("type", topic.into()),
        ]);
        attributes.extend((timestamp_ms >= 0).then(|| ("time", timestamp(timestamp_ms).into())));
        attributes
    }

    /// The last header of each name counts. Names that CloudEvents forbids are left out.
    fn of_headers<'a>(&'a self, typed: &[&'a str]) -> Attributes<'a> {
        let is_allowed = |name: &&str| {
            !matches!(*name, "" | "data")
                && name.bytes().all(|it| it.is_ascii_lowercase() || it.is_ascii_digit())
        };
        let mut attributes = Attributes::new();
        attributes.extend(typed.iter().copied().filter(is_allowed).map(|name| (name, "null".into())));
        for (name, value) in self.headers {
            let name =
                name.strip_prefix(b"ce_").and_then(|name| str::from_utf8(name).ok()).filter(is_allowed);
            attributes.extend(name.zip(value.map(String::from_utf8_lossy)));
        }
        attributes
    }

    fn push_data(&self, event: &mut String, media_type: Option<&str>, typed: &[&str]) {
        let Some(bytes) = self.value else { return };
        let is_bytes = typed.contains(&"data_base64");
        let may_be_json = media_type.map_or(!is_bytes, names_json) || typed.contains(&"data");
        if may_be_json && let Some(text) = self.text().filter(|text| json::fits_into_object(text)) {
            event.extend([",\"data\":", text]);
        } else if !is_bytes && let Ok(text) = str::from_utf8(bytes) {
            event.push_str(",\"data\":");
            push_quoted(event, text, HexCase::Lower);
        } else {
            event.extend([",\"data_base64\":\"", &base64::encode(bytes), "\""]);
        }
    }

    /// Without a byte order mark.
    fn text(&self) -> Option<&str> {
        str::from_utf8(without_bom(self.value?)).ok()
    }

    fn header(&self, name: &[u8]) -> Option<Cow<'_, str>> {
        let mut values = self.headers.iter().filter(|(key, _)| *key == name).filter_map(|(_, value)| *value);
        values.next_back().map(String::from_utf8_lossy)
    }
}

/// `None` unless the text is one JSON object. Go's SDK writes JSON that it has got as bytes in Base64, where no pattern would see it.
fn structured(text: &str) -> Option<Cow<'_, str>> {
    let (mut reader, mut encoded, mut is_json, mut has_data) = (Reader::new(text), None, false, false);
    let read = reader.object(|reader, name, start| {
        match (&*name, reader.peek()) {
            ("datacontenttype", b'"') => is_json = names_json(&media_type(&reader.text()?)),
            ("data_base64", b'"') => encoded = Some((start, reader.text()?, reader.position())),
            ("data", _) => has_data = reader.skip().map(|()| true)?,
            _ => reader.skip()?,
        }
        Ok(())
    });
    read.and_then(|()| reader.end()).ok()?;
    let decoded = encoded.filter(|_| is_json && !has_data).and_then(|(start, encoded, end)| {
        let data = String::from_utf8(base64::decode(&encoded)?).ok()?;
        json::fits_into_object(&data).then(|| format!("{}\"data\":{data}{}", &text[..start], &text[end..]))
    });
    Some(decoded.map_or(text.into(), Cow::Owned))
}

/// Whether a result of [`media_type`] is JSON, or a format on top of it.
pub fn names_json(media_type: &str) -> bool {
    media_type.ends_with("/json") || media_type.ends_with("+json")
}

/// The value of a header `content-type` in lower case, and without parameters.
pub fn media_type(content_type: &str) -> String {
    content_type.split(';').next().unwrap_or_default().trim().to_ascii_lowercase()
}

/// As RFC 3339, in UTC.
pub(crate) fn timestamp(ms: i64) -> String {
    format!("{}.{:03}Z", DateTime::of_seconds(ms.div_euclid(1000)), ms.rem_euclid(1000))
}
