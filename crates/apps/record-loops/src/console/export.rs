//! Appends records to an exported file. The functions for the three layouts have the same signature.

use std::borrow::Cow;
use std::io;

use record::RecordView;
use record_formats::record_json::{self, JsonRecord};
use record_formats::spreadsheet::{inert, inert_bytes};
use terminal::output::words;
use types::base64;

use super::ChosenFields;

/// Appends a JSON object and a line feed.
pub fn json_line(
    out: &mut Vec<u8>,
    topic: &str,
    partition: i32,
    record: &RecordView<'_>,
    _: &ChosenFields,
) -> io::Result<()> {
    record_json::write(out, topic, partition, record)
}

/// Appends a row of CSV: topic, partition, offset, time, key, value, headers, and key and value in Base64.
pub fn whole_row(
    out: &mut Vec<u8>,
    topic: &str,
    partition: i32,
    record: &RecordView<'_>,
    _: &ChosenFields,
) -> io::Result<()> {
    let [key, key_bytes] = cells(record.key);
    let [value, value_bytes] = cells(record.value);
    let headers = serde_json::to_value(JsonRecord::of(&RecordView { key: None, value: None, ..*record }))?;
    let place =
        [inert(topic), partition.to_string(), record.offset.0.to_string(), words::time_ms(record.timestamp)];
    write_row(
        out,
        &[&place[..], &[key, value, headers["headers"].to_string(), key_bytes, value_bytes]].concat(),
    )
}

/// Appends a row of CSV: topic, partition, offset, time, key, the chosen fields, and the key in Base64.
pub fn row_of_fields(
    out: &mut Vec<u8>,
    topic: &str,
    partition: i32,
    record: &RecordView<'_>,
    fields: &ChosenFields,
) -> io::Result<()> {
    let [key, key_bytes] = cells(record.key);
    let place = [
        inert(topic),
        partition.to_string(),
        record.offset.0.to_string(),
        words::time_ms(record.timestamp),
        key,
    ];
    let mut table = table(out);
    place.iter().try_for_each(|cell| table.write_field(cell))?;
    for json in fields.of(record.value) {
        table.write_field(inert_bytes(text_of(json.unwrap_or_default()).as_bytes()))?;
    }
    table.write_record([key_bytes])?;
    table.flush()
}

/// A string without its quotes, nothing for null, and any other JSON as it is.
fn text_of(json: &str) -> Cow<'_, str> {
    match json.strip_circumfix('"', '"') {
        Some(text) if !text.contains('\\') => text.into(),
        Some(_) => serde_json::from_str(json).map_or(json.into(), Cow::Owned),
        None => if json == "null" { "" } else { json }.into(),
    }
}

/// Appends a row of CSV with these cells.
pub fn write_row(out: &mut Vec<u8>, cells: &[String]) -> io::Result<()> {
    let mut table = table(out);
    table.write_record(cells)?;
    table.flush()
}

fn table(out: &mut Vec<u8>) -> csv::Writer<&mut Vec<u8>> {
    csv::WriterBuilder::new().buffer_capacity(256).from_writer(out)
}

/// The two CSV cells for a key or value: the text, and the bytes in Base64. The Base64 cell is empty if the text cell
/// already has exactly the original bytes.
fn cells(bytes: Option<&[u8]>) -> [String; 2] {
    let bytes = bytes.unwrap_or_default();
    let text = str::from_utf8(bytes).map(inert).unwrap_or_default();
    let exact = if text.as_bytes() == bytes { String::new() } else { base64::encode(bytes) };
    [text, exact]
}
