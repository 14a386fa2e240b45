//! A batch of a segment file: a line for people, or an object for programs.

use std::io::{self, Write};

use record::{AnyBatch, AnyHeader, Attributes, BatchHeader, Limits, Pointer, RecordError};
use record_formats::record_json::JsonRecord;
use serde::Serialize;
use terminal::output::words;

use super::metadata_record::{self, TypeAndFields};
use super::output::Output;

/// Writes a line for people.
pub fn write_line(output: &mut Output, position: u64, batch: &AnyBatch) -> io::Result<()> {
    let size = batch.size();
    match batch.header() {
        AnyHeader::Batch(header) => {
            write!(
                output,
                "offsets {}-{} at {position}: {}, {size} bytes, {}, epoch {}, time {}",
                header.base_offset,
                header.last_offset(),
                words::counted(header.count, "record"),
                codec(header.attributes),
                header.partition_leader_epoch,
                time(header.max_timestamp)
            )?;
            if header.has_producer_id() {
                let (id, epoch) = (header.producer_id, header.producer_epoch);
                write!(output, ", producer {id} epoch {epoch} sequence {}", header.base_sequence)?;
            }
            for (is_so, word) in [
                (header.attributes.is_transactional(), ", transactional"),
                (header.attributes.is_control(), ", control"),
            ] {
                output.write_all(if is_so { word.as_bytes() } else { b"" })?;
            }
            if let Some(JsonPointer { object, position, size, codec, encrypted, .. }) = JsonPointer::of(batch)
            {
                let sealed = if encrypted { ", encrypted" } else { "" };
                write!(
                    output,
                    "; points to {size} bytes ({codec}{sealed}) at {position} of the shared object {object}"
                )?;
            }
            writeln!(output)
        }
        AnyHeader::Legacy(header) => {
            let (magic, time) = (header.magic, time(header.timestamp));
            writeln!(
                output,
                "offset {} at {position}: magic {magic}, {size} bytes, time {time}",
                header.offset
            )
        }
    }
}

fn codec(attributes: Attributes) -> String {
    let other = if attributes.is_pointer() { "pointer" } else { "unknown" };
    attributes.codec().map_or(other.to_owned(), |codec| format!("{codec:?}").to_lowercase())
}

fn time(ms: i64) -> String {
    if ms < 0 { "unknown".to_owned() } else { words::time_ms(ms) }
}

/// The JSON object of a batch.
#[derive(Serialize)]
pub struct JsonBatch {
    /// Its position in the file, in bytes.
    position: u64,
    size: usize,
    magic: u8,
    /// Unknown for compressed batches of magic 0 and 1.
    base_offset: Option<i64>,
    last_offset: i64,
    /// Milliseconds since 1970; -1 if there is none.
    max_timestamp: i64,
    #[serde(flatten)]
    since_magic_2: Option<SinceMagic2>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pointer: Option<JsonPointer>,
    #[serde(skip_serializing_if = "Option::is_none")]
    records: Option<Vec<RecordInLog>>,
}

/// Where the batch of a diskless topic is.
#[derive(Serialize)]
struct JsonPointer {
    /// The end of the object's key.
    object: String,
    position: u32,
    size: u32,
    codec: String,
    crc: u32,
    encrypted: bool,
}

impl JsonPointer {
    fn of(batch: &AnyBatch) -> Option<Self> {
        let Pointer { codec, is_sealed, crc, object, position, bytes } = Pointer::parse(batch.bytes())?;
        let codec = format!("{codec:?}").to_lowercase();
        Some(Self { object: object.to_string(), position, size: bytes, codec, crc, encrypted: is_sealed })
    }
}

/// A record, and its decoded content if it belongs to the metadata log.
#[derive(Serialize)]
struct RecordInLog {
    #[serde(flatten)]
    record: JsonRecord,
    #[serde(skip_serializing_if = "Option::is_none")]
    metadata: Option<TypeAndFields>,
}

/// Fields that older batches do not have.
#[derive(Serialize)]
struct SinceMagic2 {
    count: i32,
    codec: String,
    leader_epoch: i32,
    /// -1 if there is none; the same applies to the next two fields.
    producer_id: i64,
    producer_epoch: i16,
    base_sequence: i32,
    transactional: bool,
    control: bool,
}

impl JsonBatch {
    /// The batch at this byte of its file, without its records.
    pub fn of(position: u64, batch: &AnyBatch) -> Self {
        let header = batch.header();
        Self {
            position,
            size: batch.size(),
            magic: header.magic(),
            base_offset: header.base_offset().map(|offset| offset.0),
            last_offset: header.last_offset().0,
            max_timestamp: header.max_timestamp(),
            since_magic_2: header.as_batch().map(SinceMagic2::of),
            pointer: JsonPointer::of(batch),
            records: None,
        }
    }

    /// Including its records. Fails if they are damaged.
    pub fn with_records(self, batch: &AnyBatch, is_metadata: bool) -> Result<Self, RecordError> {
        let mut records = batch.records(Limits::default())?;
        let mut decoded = Vec::new();
        while let Some(record) = records.next()? {
            let (record, metadata) =
                if is_metadata { metadata_record::shown(record, batch) } else { (record, None) };
            decoded.push(RecordInLog { record: JsonRecord::of(&record), metadata });
        }
        Ok(Self { records: Some(decoded), ..self })
    }

    /// Writes the object and a line feed.
    pub fn write(&self, output: &mut Output) -> io::Result<()> {
        serde_json::to_writer(&mut *output, self)?;
        output.write_all(b"\n")
    }
}

impl SinceMagic2 {
    fn of(header: &BatchHeader) -> Self {
        Self {
            count: header.count,
            codec: codec(header.attributes),
            leader_epoch: header.partition_leader_epoch.0,
            producer_id: header.producer_id.0,
            producer_epoch: header.producer_epoch.0,
            base_sequence: header.base_sequence.0,
            transactional: header.attributes.is_transactional(),
            control: header.attributes.is_control(),
        }
    }
}
