//! Appends records to an exported file. The functions for the three layouts have the same signature.

use std::io;

use record::RecordView;
use record_formats::record_json::{self, JsonRecord};
use record_formats::spreadsheet::inert;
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
    let mut row = vec![
        inert(topic),
        partition.to_string(),
        record.offset.0.to_string(),
        words::time_ms(record.timestamp),
        key,
    ];
    for json in fields.of(record.value) {
        let json = json.filter(|json| *json != "null").unwrap_or_default();
        row.push(inert(serde_json::from_str::<String>(json).as_deref().unwrap_or(json)));
    }
    row.push(key_bytes);
    write_row(out, &row)
}

/// Appends a row of CSV with these cells.
pub fn write_row(out: &mut Vec<u8>, cells: &[String]) -> io::Result<()> {
    let mut table = csv::WriterBuilder::new().buffer_capacity(256).from_writer(out);
    table.write_record(cells)?;
    table.flush()
}

/// The two CSV cells for a key or value: the text, and the bytes in Base64. The Base64 cell is empty if the text cell
/// already has exactly the original bytes.
fn cells(bytes: Option<&[u8]>) -> [String; 2] {
    let bytes = bytes.unwrap_or_default();
    let text = str::from_utf8(bytes).map(inert).unwrap_or_default();
    let exact = if text.as_bytes() == bytes { String::new() } else { base64::encode(bytes) };
    [text, exact]
}
