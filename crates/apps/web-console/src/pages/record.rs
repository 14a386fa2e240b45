//! The page of one record.

use std::iter::once;

use ::record::TimestampType;
use commands::produce::tombstones;
use maud::html;
use record_formats::text_search::TextSearch;
use registry_client::{Part, SchemaId, id_text};
use terminal::failure::Failure;
use terminal::output::{Column, Value, column};
use web_api::Response;

use crate::html::{Page, Place, record};
use crate::query::Query;
use crate::records::{BySchema, Event, Found, Next, Outcomes, Reader};
use crate::response;
use crate::visit::{Visit, topic_path};

/// A page shows at most this many bytes of a value.
const SHOWN_MAX: usize = 1 << 20;

/// The size limit, in bytes, for a value that is downloaded. A larger value is refused.
const SAVED_MAX: usize = 16 << 20;

const UNCOMMITTED: &str = "the parameter uncommitted=on shows records of open and aborted transactions";

const FACTS: &[Column] = &[
    column("topic", "topic"),
    column("partition", "partition"),
    column("offset", "offset"),
    column("time", "time"),
    column("time source", "time_from"),
    column("compression", "compression"),
    column("transactional", "is_transactional"),
    column("key size", "key_bytes"),
    column("value size", "bytes"),
];

pub(crate) fn show(visit: &Visit) -> Result<Page, Failure> {
    let mut reader = Reader::of_log(visit)?;
    let topic = visit.topic()?;
    let found = read(visit, &mut reader, SHOWN_MAX)?;
    let partition = found.partition;
    let offset = found.offset;
    let records = topic_path(topic) + "/records";
    let mut page = Page::new(Place::Topics, format!("Record {offset} of {topic}-{partition}"));
    page.trail.push(visit.link(topic, &records));
    let around = |order| format!("{records}?partition={partition}&offset={offset}&order={order}");
    page.actions.extend([
        visit.link("Earlier records", around("newest")),
        visit.link("Later records", around("oldest")),
    ]);
    let again = Query::of("topic", topic).with("again", format!("{partition}.{offset}"));
    page.actions.extend(visit.change("Send again", "send", &again));
    let tombstone = visit.change("Delete its key", "send", &again.with("tombstone", "on"));
    let is_deletable =
        || found.key.is_some() && visit.wait(tombstones::without_effect(visit.admin(), topic)).is_none();
    page.actions.extend(tombstone.filter(|_| is_deletable()));
    let [key, value] = found.stored();
    let outcome = Outcomes::of(visit, once(&found))?.of_record(&found);
    let facts = Value::object([
        ("topic", topic.into()),
        ("partition", partition.into()),
        ("offset", offset.into()),
        ("time", Value::time_ms(found.timestamp)),
        (
            "time_from",
            reader
                .feed
                .attributes
                .map(
                    |it| if it.timestamp_type() == TimestampType::CreateTime { "producer" } else { "broker" },
                )
                .into(),
        ),
        ("compression", reader.feed.attributes.and_then(|it| Some(it.codec().ok()?.name())).into()),
        ("is_transactional", reader.feed.attributes.map(|it| it.is_transactional()).into()),
        ("transaction", outcome.into()),
        ("key_bytes", key.map(|key| Value::bytes(key.length)).into()),
        ("bytes", value.map(|value| Value::bytes(value.length)).into()),
    ]);
    page.facts(visit, "about", FACTS, &facts);
    page.html(html! {
        @if let Some(outcome @ (Outcomes::ABORTED | Outcomes::UNDECIDED)) = outcome {
            p.finding { "This record is " strong { (outcome) } ": consumers of committed records do not get it." }
        }
    });
    page.html(schemas(visit, topic, &found));
    let search = visit.query.get("text").map(TextSearch::new).transpose()?;
    page.html(marked_content(&found, search.as_ref()));
    page.is_partial = !found.is_whole();
    if found.value.is_some() {
        page.html(html! { p { a href=(visit.href(format!("{records}/{partition}/{offset}/value{}", visit.query))) { "Save the bytes of the value" } } });
    }
    page.data("record", found.item());
    Ok(page)
}

/// Tells which schemas have decoded the key and the value, or why they have not.
fn schemas(visit: &Visit, topic: &str, found: &Found) -> maud::Html {
    html! {
        @for (part, schema) in [Part::Key, Part::Value].into_iter().zip(&found.schemas) {
            @if let Some(BySchema::Decoded { id, .. }) = schema {
                p.quiet {
                    "The " (part.name()) " is decoded with "
                    @if let SchemaId::Number(id) = id {
                        a href=(visit.href(format!("/schemas/{id}{}", Query::of("subject", part.subject(topic))))) { "schema " (id) }
                    } @else { "schema " (id_text(*id)) }
                    ". " a href=(visit.here(&visit.query.clone().with(&format!("{}-as", part.name()), "bytes"))) { "Show its bytes" }
                }
            }
            @if let Some(BySchema::Undecoded(reason)) = schema { p.finding { "The " (part.name()) " is not decoded: " (reason) "." } }
        }
    }
}

/// The key, the headers and the value of a record as HTML.
pub(super) fn content(found: &Found) -> maud::Html {
    marked_content(found, None)
}

fn marked_content(found: &Found, search: Option<&TextSearch>) -> maud::Html {
    html! {
        h2 { "Key" } (record::whole(found.key.as_ref(), search))
        @if found.header_count > 0 { h2 { "Headers" } (record::headers(found, search)) }
        h2 { "Value" } (record::whole(found.value.as_ref(), search))
    }
}

pub(crate) fn value(visit: &Visit) -> Result<Response, Failure> {
    let found = unchanged(visit, SAVED_MAX)?;
    if found.value.as_ref().is_some_and(|value| value.length > SAVED_MAX) {
        return Err(Failure::unparsed("this value is too large for the console: use milena consume"));
    }
    let name = format!("{}-{}-{}.bin", visit.topic()?, found.partition, found.offset);
    let bytes = found.value.map(|value| value.bytes).unwrap_or_default();
    Ok(response::download(
        visit.stream("application/octet-stream", |_, sink| sink.blocking_send(bytes))?,
        &name,
    ))
}

/// Reads the record that the URL names, without decoding. Keeps at most `max` bytes of the value.
pub(super) fn unchanged(visit: &Visit, max: usize) -> Result<Found, Failure> {
    read(visit, &mut Reader::of_log(visit)?.undecoded(), max)
}

fn read(visit: &Visit, reader: &mut Reader<'_>, max: usize) -> Result<Found, Failure> {
    let partition = visit.parts.number("partition")?.unwrap_or(0);
    let offset = visit.parts.number("offset")?.unwrap_or(0);
    let missing = |reason| Failure::not_found("partition", format!("partition {partition} {reason}"));
    reader.online.retain(|index| *index == partition);
    let range = match reader.ranges()?.remove(&partition) {
        None if reader.offline.contains(&partition) => return Err(missing("has no leader".to_owned())),
        None => return Err(missing("does not exist".to_owned())),
        Some(range) if offset < range.start => {
            return Err(missing(format!("has deleted its records before {}", range.start)));
        }
        Some(range) if offset >= range.end && !reader.open_transactions.is_empty() => {
            return Err(missing(format!("has an open transaction at offset {}; {UNCOMMITTED}", range.end)));
        }
        Some(range) if offset >= range.end => return Err(missing(format!("ends at offset {}", range.end))),
        Some(_) => offset..offset + 1,
    };
    let mut found = None;
    reader.read(&once((partition, range)).collect(), &mut |event| {
        if let Event::Record(_, record, origin) = event {
            found = Some(Found::of(partition, record, origin, max));
        }
        Ok(Next::Read)
    })?;
    found.ok_or_else(|| {
        missing(format!(
            "has no record at {offset}: it was compacted, ends a transaction, or was aborted; {UNCOMMITTED}"
        ))
    })
}
