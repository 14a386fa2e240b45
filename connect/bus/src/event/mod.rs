//! A record, and what the bus knows about its way.

mod cloud_events;
mod decoding;
mod envelope;
mod http;

use std::borrow::Cow;

use bytes::Bytes;
use client::consumer::RecordView;
use client::producer::{HeaderRef, ProducerRecord};
use serde::{Deserialize, Serialize};

use crate::model::{Route, to_json};
use crate::names::random;
pub(crate) use cloud_events::{BATCH, CONTENT_TYPE, JSON, Members, STRUCTURED, is_json, names_extension};
pub(crate) use decoding::Decoded;
pub use envelope::Account;
pub(crate) use http::{header_text, messages_of};

/// The header that counts the rules which an event has passed, in records and in requests.
pub(crate) const HOPS: &str = "milena-hops";
/// The header of records with the trace of AWS X-Ray, under the name that SQS gives it.
pub(crate) const TRACE: &str = "AWSTraceHeader";
/// The header with the [`Ticket`].
const TICKET: &str = "milena-bus";

/// The content of a record. Clones share the bytes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Message {
    pub(crate) key: Option<Bytes>,
    pub(crate) value: Option<Bytes>,
    pub(crate) headers: Vec<(Bytes, Option<Bytes>)>,
}

/// A record of a bus, on its way.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Event {
    pub message: Message,
    pub ticket: Ticket,
}

/// Where an event comes from, and where it goes. Queues and dead letters keep it in a header.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Ticket {
    pub partition: i32,
    pub offset: i64,
    pub timestamp_ms: i64,
    #[serde(skip)]
    pub leader_epoch: Option<i32>,
    /// The id of the bus's topic, or of the replay. With the place and the route, it identifies a delivery.
    pub run: String,
    /// The name of the replay.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replay: Option<String>,
    pub route: Route,
    pub routed_ms: i64,
    pub attempts: u32,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub letter: Option<Letter>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Letter {
    pub bus_id: String,
    /// Among the letters of its route, from 1.
    pub number: u64,
    pub failure: Failure,
    /// Whether the event was too large, so that the letter only tells its place.
    pub is_empty: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Failure {
    pub error: String,
    /// Of the webhook's answer.
    pub status: Option<u16>,
}

impl Failure {
    pub fn new(error: impl ToString) -> Self {
        Self { error: format!("{:.500}", error.to_string()), status: None }
    }
}

impl Message {
    /// The copy does not keep the response of the broker in memory.
    pub(crate) fn copy_of(record: &RecordView<'_>) -> Self {
        let copy = Bytes::copy_from_slice;
        let headers = record.headers.iter().map(|it| (copy(it.key), it.value.map(copy))).collect();
        Self { key: record.key.map(copy), value: record.value.map(copy), headers }
    }

    pub(crate) fn of(content_type: &str, value: impl Into<Bytes>) -> Self {
        Self { value: Some(value.into()), ..Self::default() }.with(CONTENT_TYPE, content_type)
    }

    /// Replaces the headers of this name.
    pub(crate) fn with(mut self, name: &str, value: impl AsRef<[u8]>) -> Self {
        self.remove(name);
        self.headers.push((name.to_owned().into(), Some(Bytes::copy_from_slice(value.as_ref()))));
        self
    }

    pub(crate) fn remove(&mut self, name: &str) {
        self.headers.retain(|(key, _)| key != name);
    }

    pub(crate) fn header(&self, name: &str) -> Option<&[u8]> {
        self.headers.iter().rfind(|(key, _)| key == name)?.1.as_deref()
    }

    pub(crate) fn header_text(&self, name: &str) -> Option<&str> {
        str::from_utf8(self.header(name)?).ok()
    }

    pub(crate) fn hops(&self) -> u32 {
        self.header_text(HOPS).and_then(|text| text.parse().ok()).unwrap_or(0)
    }

    /// About what the record takes in memory.
    pub(crate) fn size_bytes(&self) -> usize {
        let length = |bytes: &Option<Bytes>| bytes.as_ref().map_or(0, Bytes::len);
        let headers = self.headers.iter().map(|(key, value)| 64 + key.len() + length(value));
        256 + length(&self.key) + length(&self.value) + headers.sum::<usize>()
    }

    pub(crate) fn header_refs(&self) -> Vec<HeaderRef<'_>> {
        self.headers.iter().map(|(key, value)| HeaderRef { key, value: value.as_deref() }).collect()
    }

    pub(crate) fn record<'a>(&'a self, topic: &'a str, headers: &'a [HeaderRef<'a>]) -> ProducerRecord<'a> {
        let (key, value) = (self.key.as_deref(), self.value.as_deref());
        ProducerRecord { topic, key, value, headers, ..ProducerRecord::default() }
    }
}

impl Event {
    /// The record for a queue or for the dead letters.
    pub fn packed(self) -> Message {
        self.message.with(TICKET, to_json(&self.ticket))
    }

    /// A record that the router has not written gets an empty ticket.
    pub fn unpacked(mut message: Message) -> Self {
        let ticket = message.header(TICKET).and_then(|json| serde_json::from_slice(json).ok());
        message.remove(TICKET);
        Self { message, ticket: ticket.unwrap_or_default() }
    }

    /// The event in the JSON format of CloudEvents.
    pub fn json(&self, bus: &str) -> String {
        let (Ticket { partition, offset, timestamp_ms, .. }, message) = (&self.ticket, &self.message);
        let record = event_rules::Record {
            topic: bus,
            partition: *partition,
            offset: *offset,
            timestamp_ms: *timestamp_ms,
            key: message.key.as_deref(),
            value: message.value.as_deref(),
            headers: &Vec::from_iter(message.headers.iter().map(|(key, value)| (&key[..], value.as_deref()))),
        };
        let json = record.event();
        let named = |name: &String| Some(Members::parse(&json).ok()?.with_text("replayname", name));
        self.ticket.replay.as_ref().and_then(named).unwrap_or_else(|| Cow::into_owned(json))
    }
}

/// A random UUID.
pub fn new_event_id() -> String {
    let mut bytes = random::<16>();
    (bytes[6], bytes[8]) = (bytes[6] & 0x0f | 0x40, bytes[8] & 0x3f | 0x80);
    [0..4, 4..6, 6..8, 8..10, 10..16].map(|part| hex::encode(&bytes[part])).join("-")
}

#[cfg(test)]
mod event_test;
