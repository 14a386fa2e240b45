//! A message as a record: its text or bytes are the value, its group is the key, and its properties are headers in plain text.
//!
//! The header `amqp` keeps all else, so that the message returns unchanged:
//!
//! | bytes | content |
//! |---|---|
//! | 1 | the version, 1 |
//! | 1 | the form of the value: 0 encoded sections, 1 a section of data, 2 a string, 3 a binary value |
//! | 1 | 1 for the queue, 2 for the subscribers |
//! | 8, 8 | hashes of the topic and of the producer's client id |
//! | 4 | the length of the sections before the body |
//! | rest | those sections, and the footer |

use std::borrow::Cow;

use super::{Message, field, id_text, is_about_schedule};
use crate::address::{self, Kind};
use crate::codec::{Value, Writer, codes};

const ENVELOPE: &str = "amqp";
const VERSION: u8 = 1;
const PREFIX_BYTES: usize = 23;
const ENCODED: u8 = 0;
const DATA: u8 = 1;
const STRING: u8 = 2;
const BINARY: u8 = 3;
/// The fields of JMS that Kafka's clients need for requests and replies.
const JMS_HEADERS: [(&str, usize); 4] = [
    ("JMSMessageID", field::MESSAGE_ID),
    ("JMSType", field::SUBJECT),
    ("JMSReplyTo", field::REPLY_TO),
    ("JMSCorrelationID", field::CORRELATION_ID),
];
/// Headers beyond these bytes are left out of a message, whose properties have a limit.
const HEADERS_BYTES_MAX: usize = 192 << 10;
/// A longer key is left out, too.
const KEY_BYTES_MAX: usize = 4096;
/// The property that counts the key and the headers of a record that its message lacks.
const LEFT_OUT: &str = "recordPartsLeftOut";

/// The name and the value of a record's header.
pub type Header<'a> = (&'a [u8], Option<Cow<'a, [u8]>>);

/// The parts of a record.
#[derive(Debug, Default)]
#[allow(missing_docs, reason = "Kafka's names")]
pub struct Record<'a> {
    pub timestamp_ms: i64,
    pub key: Option<&'a [u8]>,
    pub value: Option<&'a [u8]>,
    pub headers: Vec<Header<'a>>,
}

/// Where a record was read.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs, reason = "Kafka's names")]
pub struct Stored<'a> {
    pub topic: &'a str,
    pub partition: usize,
    pub offset: i64,
}

impl Message {
    /// The record for this message in a topic.
    pub fn record(&self, topic: &str) -> Record<'_> {
        let mut body = &self.bytes[self.body.clone()];
        let encoded = Some(body).filter(|it| !it.is_empty());
        let (form, value) = match (Value::read(&mut body), self.body()) {
            _ if !body.is_empty() => (ENCODED, encoded),
            (Ok(Value::Described(codes::DATA, _)), Value::Binary(bytes)) => (DATA, Some(bytes)),
            (_, Value::Binary(bytes)) => (BINARY, Some(bytes)),
            (_, Value::Text(text)) => (STRING, Some(text.as_bytes())),
            (Ok(Value::Described(codes::VALUE, _)), Value::Null) => (STRING, None),
            _ => (ENCODED, encoded),
        };
        let bytes = |text| match text {
            Cow::Borrowed(text) => Cow::Borrowed(str::as_bytes(text)),
            Cow::Owned(text) => Cow::Owned(String::into_bytes(text)),
        };
        let mut headers = Vec::with_capacity(8);
        headers.extend(self.application_properties().map(|(name, value)| (name.as_bytes(), plain(value))));
        let properties = self.properties();
        for (name, at) in JMS_HEADERS {
            headers.extend(
                properties
                    .and_then(|it| id_text(it.value(at)))
                    .map(|text| (name.as_bytes(), Some(bytes(text)))),
            );
        }
        headers.push((ENVELOPE.as_bytes(), Some(self.envelope(form, topic).into())));
        let key = properties.and_then(|it| it.value(field::GROUP_ID).text()).map(str::as_bytes);
        Record { timestamp_ms: self.arrived_ms, key, value, headers }
    }

    fn envelope(&self, form: u8, topic: &str) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(self.bytes.len() - self.body.len() + 64);
        bytes.extend([VERSION, form, self.kind.map_or(0, |kind| kind as u8 + 1)]);
        bytes.extend(
            address::hash(topic).to_be_bytes().into_iter().chain(self.origin.to_be_bytes()).chain([0; 4]),
        );
        self.write_header(0, &mut bytes);
        bytes.extend_from_slice(&self.bytes[..self.body.start]);
        let front = (bytes.len() - PREFIX_BYTES) as u32;
        bytes[PREFIX_BYTES - 4..PREFIX_BYTES].copy_from_slice(&front.to_be_bytes());
        bytes.extend_from_slice(&self.bytes[self.body.end..]);
        bytes
    }

    /// The message in a record. One of a Kafka producer has bytes, or text if `prefers_text` and the value is UTF-8.
    pub fn of_record(record: &Record<'_>, at: Stored<'_>, prefers_text: bool) -> Self {
        Self::of_envelope(record, at.topic).unwrap_or_else(|| Self::of_plain_record(record, at, prefers_text))
    }

    fn of_envelope(record: &Record<'_>, topic: &str) -> Option<Self> {
        let envelope = record.headers.iter().rfind(|(name, _)| *name == ENVELOPE.as_bytes())?.1.as_deref()?;
        let (&[VERSION, form, kind], rest) = envelope.split_first_chunk()? else { return None };
        let (of_topic, rest) = rest.split_first_chunk()?;
        let (origin, rest) = rest.split_first_chunk()?;
        let (length, rest) = rest.split_first_chunk()?;
        let (front, footer) = rest.split_at_checked(u32::from_be_bytes(*length) as usize)?;
        let mut bytes = Vec::with_capacity(rest.len() + record.value.map_or(0, <[u8]>::len) + 8);
        bytes.extend_from_slice(front);
        let mut body = Writer::new(&mut bytes);
        match (form, record.value) {
            (ENCODED, value) => bytes.extend_from_slice(value.unwrap_or_default()),
            (_, None) => _ = body.descriptor(codes::VALUE).nulls(1),
            (STRING, Some(value)) => _ = body.descriptor(codes::VALUE).text(std::str::from_utf8(value).ok()?),
            (_, Some(value)) => {
                _ = body.descriptor(if form == DATA { codes::DATA } else { codes::VALUE }).binary(value)
            }
        }
        bytes.extend_from_slice(footer);
        let mut message = Self::parse(&bytes, record.timestamp_ms).ok()?;
        // A program that copies a record into another topic means everybody there.
        if u64::from_be_bytes(*of_topic) == address::hash(topic) {
            message.kind = [None, Some(Kind::Queue), Some(Kind::Topic)].get(usize::from(kind)).copied()?;
            message.origin = u64::from_be_bytes(*origin);
        }
        Some(message)
    }

    fn of_plain_record(record: &Record<'_>, at: Stored<'_>, prefers_text: bool) -> Self {
        let utf8 = |bytes| std::str::from_utf8(bytes).ok();
        // Nobody could be told that a schedule is refused.
        let is_property = |name: &&str| ![ENVELOPE, LEFT_OUT].contains(name) && !is_about_schedule(name);
        let (mut headers, mut room) = (std::collections::BTreeMap::new(), HEADERS_BYTES_MAX);
        for (name, value) in &record.headers {
            let (Some(name), value) = (utf8(name).filter(is_property), value.as_deref()) else {
                continue;
            };
            let Some(left) = room.checked_sub(name.len() + value.map_or(0, <[u8]>::len) + 10) else {
                continue;
            };
            (room, _) = (left, headers.insert(name, value));
        }
        let fields = JMS_HEADERS.map(|(name, _)| utf8(headers.remove(name)??));
        let group = record.key.filter(|key| key.len() <= KEY_BYTES_MAX);
        let group = group.map(|key| utf8(key).map_or_else(|| Cow::Owned(hex::encode(key)), Cow::Borrowed));
        let kept = headers.len() + fields.iter().flatten().count() + group.iter().count();
        let (left_out, [id, subject, reply_to, correlation]) =
            (record.headers.len() + record.key.iter().count() - kept, fields);
        let text = record.value.filter(|_| prefers_text).and_then(utf8);
        let mut bytes = Vec::with_capacity(record.value.map_or(0, <[u8]>::len) + 200);
        Self { is_durable: true, priority: 4, ..Self::default() }.write_header(0, &mut bytes);
        let mut sections = Writer::new(&mut bytes);
        let jms_type = if text.is_some() { 5 } else { 3 };
        sections
            .descriptor(codes::MESSAGE_ANNOTATIONS)
            .map(&|it| _ = it.symbol("x-opt-jms-msg-type").byte(jms_type));
        sections.composite(codes::PROPERTIES, &|it| {
            it.text(id.unwrap_or(&format!("ID:{}-{}-{}", at.topic, at.partition, at.offset))).nulls(2);
            it.optional_text(subject).optional_text(reply_to).optional_text(correlation).nulls(3);
            it.timestamp(record.timestamp_ms).optional_text(group.as_deref());
        });
        sections.descriptor(codes::APPLICATION_PROPERTIES).map(&|it| {
            if left_out > 0 {
                it.text(LEFT_OUT).text(&left_out.to_string());
            }
            for (name, value) in &headers {
                match value.map(|bytes| utf8(bytes).ok_or(bytes)).transpose() {
                    Ok(text) => it.text(name).optional_text(text),
                    Err(bytes) => it.text(name).binary(bytes),
                };
            }
        });
        match text {
            Some(text) => sections.descriptor(codes::VALUE).text(text),
            None => sections.descriptor(codes::DATA).binary(record.value.unwrap_or_default()),
        };
        Self::parse(&bytes, record.timestamp_ms).expect("these sections are valid, and within the limits")
    }
}

/// A property as people would write it; `None` for a null, and for types that properties should not have.
fn plain(value: Value<'_>) -> Option<Cow<'_, [u8]>> {
    let text = match value {
        Value::Text(text) | Value::Symbol(text) => return Some(text.as_bytes().into()),
        Value::Binary(bytes) => return Some(bytes.into()),
        Value::Bool(flag) => flag.to_string(),
        Value::Unsigned(number) => number.to_string(),
        Value::Signed(number) | Value::Timestamp(number) => number.to_string(),
        Value::Float(number) => format!("{number:?}"),
        Value::Double(number) => format!("{number:?}"),
        Value::Char(code) => char::from_u32(code)?.to_string(),
        Value::Uuid(_) => id_text(value)?.rsplit(':').next()?.to_owned(),
        _ => return None,
    };
    Some(text.into_bytes().into())
}
