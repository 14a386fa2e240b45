//! Exports all records that match a search, as a file of JSON lines or CSV.

use std::io;

use record::RecordView;
use record_formats::filter::check_headers;
use record_formats::record_json::{self, JsonRecord};
use terminal::failure::Failure;
use terminal::output::words;
use types::base64;
use web::site::{Response, Sink};

use crate::html::parts::inert;
use crate::records::{Event, Next, Reader, SearchRequest};
use crate::response;
use crate::visit::Visit;

/// The size of the chunks in which an export is sent, in bytes.
const CHUNK_BYTES: usize = 64 * 1024;

/// A function that appends one record to the export. The arguments are the output, the topic, the partition and the record.
type Write = fn(&mut Vec<u8>, &str, i32, &RecordView<'_>) -> io::Result<()>;

pub(crate) fn lines(visit: &Visit) -> Result<Response, Failure> {
    export(visit, ("jsonl", "application/jsonl"), "", record_json::write)
}

pub(crate) fn table(visit: &Visit) -> Result<Response, Failure> {
    // Excel needs the byte-order mark to read UTF-8.
    let head = "\u{feff}topic,partition,offset,timestamp,key,value,headers,key_base64,value_base64\n";
    export(visit, ("csv", "text/csv; charset=utf-8"), head, |out, topic, partition, record| {
        let [key, key_bytes] = cells(record.key);
        let [value, value_bytes] = cells(record.value);
        let headers =
            serde_json::to_value(JsonRecord::of(&RecordView { key: None, value: None, ..*record }))?;
        let place = [
            inert(topic),
            partition.to_string(),
            record.offset.0.to_string(),
            words::time_ms(record.timestamp),
        ];
        let mut table = csv::WriterBuilder::new().buffer_capacity(256).from_writer(out);
        table.write_record(place.into_iter().chain([
            key,
            value,
            headers["headers"].to_string(),
            key_bytes,
            value_bytes,
        ]))?;
        table.flush()
    })
}

/// The two CSV cells for a key or value: the text, and the bytes in Base64. The Base64 cell is empty if the text cell
/// already has exactly the original bytes.
fn cells(bytes: Option<&[u8]>) -> [String; 2] {
    let bytes = bytes.unwrap_or_default();
    let text = str::from_utf8(bytes).map(inert).unwrap_or_default();
    let exact = if text.as_bytes() == bytes { String::new() } else { base64::encode(bytes) };
    [text, exact]
}

/// Streams all matching records that exist when the export begins. The records of each partition keep their order.
fn export(
    visit: &Visit,
    (extension, content_type): (&str, &'static str),
    head: &'static str,
    write: Write,
) -> Result<Response, Failure> {
    let request = SearchRequest::of(&visit.query)?;
    let mut reader = Reader::of_log(visit, request.isolation_level)?;
    let ranges = request.ranges(&mut reader)?;
    if let Some(partition) = reader.offline.first() {
        let text = format!("partition {partition} has no leader, so its records would be missing");
        return Err(Failure::runtime("partition", text));
    }
    // A trial read, which stops at the first record, checks that the user may read the topic. Only a Fetch reveals a missing permission,
    // and the failure has to be reported before the download begins.
    reader
        .read(&ranges, &mut |event| Ok(if matches!(event, Event::Tick) { Next::Read } else { Next::Stop }))?;
    let send = move |visit: &Visit, sink: &Sink| {
        let mut chunk = Vec::from(head);
        let mut listen = |happened: Event<'_>| {
            let failed = |error| Failure::output(&error);
            if let Event::Record(partition, record) = happened
                && request.filter.wants(partition, record)?
            {
                check_headers(partition, record)?;
                write(&mut chunk, visit.topic()?, partition, record).map_err(failed)?;
            }
            if chunk.len() >= CHUNK_BYTES || matches!(happened, Event::Tick) {
                sink.send(std::mem::take(&mut chunk)).map_err(failed)?;
            }
            Ok(Next::Read)
        };
        let read =
            Reader::of_log(visit, request.isolation_level).and_then(|mut it| it.read(&ranges, &mut listen));
        read.map_err(|failure| io::Error::other(failure.to_string()))?;
        sink.send(chunk)
    };
    Ok(response::download(visit.stream(content_type, send)?, &format!("{}.{extension}", visit.topic()?)))
}
