//! Exports all records that match a search, as a file of JSON lines or CSV. An export fails rather than omit a record. If the download has
//! not begun, the client gets an error response. Otherwise the connection is reset.

use std::io;

use record::RecordView;
use record_formats::filter::check_headers;
use record_loops::console::export::{json_line, row_of_fields, whole_row, write_row};
use terminal::failure::Failure;
use web_api::{Response, Sink};

use crate::html::parts::inert;
use crate::records::{ChosenFields, Event, Next, Reader, SearchRequest};
use crate::response;
use crate::visit::Visit;

/// The size of the chunks in which an export is sent, in bytes.
const CHUNK_BYTES: usize = 64 * 1024;

/// A function that appends one record to the export. The arguments are the output, the topic, the partition, the record and the chosen
/// fields.
type Write = fn(&mut Vec<u8>, &str, i32, &RecordView<'_>, &ChosenFields) -> io::Result<()>;

pub(crate) fn lines(visit: &Visit) -> Result<Response, Failure> {
    export(visit, ("jsonl", "application/jsonl"), "", json_line)
}

pub(crate) fn table(visit: &Visit) -> Result<Response, Failure> {
    let fields = ChosenFields::parse(visit.query.text("show"))?;
    if visit.query.has("columns") && !fields.paths().is_empty() {
        return table_of_fields(visit, &fields);
    }
    // Excel needs the byte-order mark to read UTF-8.
    let head = "\u{feff}topic,partition,offset,timestamp,key,value,headers,key_base64,value_base64\n";
    export(visit, ("csv", "text/csv; charset=utf-8"), head, whole_row)
}

/// A table with a column for each chosen field, in place of the value and the headers.
fn table_of_fields(visit: &Visit, fields: &ChosenFields) -> Result<Response, Failure> {
    let mut names =
        ["topic", "partition", "offset", "timestamp", "key", "key_base64"].map(str::to_owned).to_vec();
    for path in fields.paths() {
        let name = if names.contains(path) { format!("value.{path}") } else { inert(path) };
        names.insert(names.len() - 1, name);
    }
    let mut head = Vec::from("\u{feff}");
    write_row(&mut head, &names).map_err(|error| Failure::output(&error))?;
    export(visit, ("csv", "text/csv; charset=utf-8"), &String::from_utf8_lossy(&head), row_of_fields)
}

/// Streams all matching records that exist when the export begins. The records of each partition keep their order. Files cannot mark
/// the records of open and aborted transactions, so they never have them.
fn export(
    visit: &Visit,
    (extension, content_type): (&str, &'static str),
    head: &str,
    write: Write,
) -> Result<Response, Failure> {
    let visit = &Visit { query: visit.query.clone().without("uncommitted"), ..visit.clone() };
    let request = SearchRequest::of(&visit.query, visit.parts.text("topic"))?;
    let mut reader = open(visit, &request)?;
    let ranges = request.ranges(&mut reader)?;
    if let Some(partition) = reader.offline.first() {
        let text = format!("partition {partition} has no leader, so its records would be missing");
        return Err(Failure::runtime("partition", text));
    }
    // A trial read, which stops at the first record, checks that the user may read the topic. Only a Fetch reveals a missing permission,
    // and the failure has to be reported before the download begins.
    reader.read(&ranges, &mut |event| {
        check_decoding(visit, &request, &event)?;
        Ok(if matches!(event, Event::Tick) { Next::Read } else { Next::Stop })
    })?;
    let is_exact = visit.query.has("exact");
    let id = reader.id;
    let mut chunk = Vec::from(head);
    let send = move |visit: &Visit, sink: &Sink| {
        let topic = visit.topic()?;
        let failed = |error| Failure::output(&error);
        open(visit, &request)?.without_gaps().read(&ranges, &mut |happened| {
            check_decoding(visit, &request, &happened)?;
            if let Event::Record(partition, record, origin) = happened
                && request.matcher.wants(partition, record, origin)
            {
                check_headers(partition, record)?;
                let record = if is_exact { &origin.stored } else { record };
                write(&mut chunk, topic, partition, record, &request.matcher.fields).map_err(failed)?;
            }
            if let Some((_, reason)) = request.matcher.filter.skipped() {
                return Err(Failure::unparsed(reason));
            }
            if chunk.len() >= CHUNK_BYTES || matches!(happened, Event::Tick) {
                sink.blocking_send(std::mem::take(&mut chunk)).map_err(failed)?;
            }
            Ok(Next::Read)
        })?;
        if visit.describe_anew(topic)?.id != id {
            return Err(Failure::not_found("topic", "the topic was deleted and recreated"));
        }
        sink.blocking_send(chunk).map_err(failed)
    };
    let response = visit.stream(content_type, move |visit, sink| {
        send(visit, sink).map_err(|failure| {
            tracing::info!(topic = visit.parts.text("topic"), %failure, "an export of the console ended early");
            io::Error::other(failure.to_string())
        })
    })?;
    Ok(response::download(response, &format!("{}.{extension}", visit.topic()?)))
}

/// An export of the stored bytes needs no registry, unless its search does.
fn open<'a>(visit: &'a Visit, request: &SearchRequest) -> Result<Reader<'a>, Failure> {
    let reader = Reader::of_log(visit)?.awaiting_transactions();
    Ok(if visit.query.has("exact") && !request.reads_content { reader.undecoded() } else { reader })
}

/// A record that cannot be decoded is exported as bytes. That is not enough if the registry is away, or if the search or the columns
/// need the content: the file would lack records or cells without a sign.
fn check_decoding(visit: &Visit, request: &SearchRequest, event: &Event<'_>) -> Result<(), Failure> {
    let Event::Record(partition, record, origin) = event else { return Ok(()) };
    let error =
        if request.reads_content || visit.query.has("columns") { origin.error() } else { origin.outage() };
    error.map_or(Ok(()), |error| {
        let place = format!("record {} of partition {partition} cannot be decoded", record.offset);
        Err(record_formats::registry::failure(error.clone()).about(place))
    })
}
