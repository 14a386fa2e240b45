//! `.log` and `.checkpoint`: a line for each batch, and one for each of its records.

use std::fmt::Write;

use internal_records::{Json, utf8};
use kafka_commands::exception::{Exception, Outcome, illegal};
use kafka_commands::java;
use kafka_commands::print::joined;
use record::control_batch::parse_key;
use record::{
    AnyBatch, AnyHeader, AnyRecords, Attributes, BatchHeader, ControlRecordType, EndTxnMarker, Limits,
    Pointer, RecordView, TimestampType,
};

use super::batches::{LogFile, invalid};
use super::decoder::Decoder;
use super::findings::{Finding, Findings};
use super::named_file::NamedFile;
use super::output::Output;

/// The bits of the attributes with the number of a codec, and the names by it.
const CODEC: i16 = 7;
const CODECS: [&str; 5] = ["none", "gzip", "snappy", "lz4", "zstd"];

/// What is printed.
pub(super) struct Detail {
    pub(super) has_records: bool,
    /// Of each record: its offset, time and sizes.
    pub(super) has_metadata: bool,
    /// For keys and values, if they are printed.
    pub(super) contents: Option<Decoder>,
    pub(super) bytes_max: i32,
}

pub(super) fn dump(
    file: &NamedFile,
    detail: &Detail,
    output: &mut Output,
    findings: &mut Findings,
) -> Outcome {
    writeln!(output, "{}", title(file)?)?;
    let log = LogFile::open(file)?;
    let mut rest = log.slice(0, detail.bytes_max)?;
    let mut last_offset: i64 = -1;
    while let Some(place) = log.next(&mut rest)? {
        let (batch, magic) = log.batch(place)?;
        write_batch(&batch, place.position, magic, output)?;
        if let Some(Pointer { codec, is_sealed, crc, object, position, bytes }) =
            Pointer::parse(batch.bytes())
        {
            let codec = CODECS[usize::from(codec.id())];
            writeln!(
                output,
                "| sharedObject: {object} position: {position} size: {bytes} compresscodec: {codec} crc: {crc} isEncrypted: {is_sealed}"
            )?;
            last_offset = batch.last_offset().0;
            continue;
        }
        if !detail.has_records {
            continue;
        }
        // Java decompresses all records before it prints the first.
        if attributes(&batch.header()).0 & CODEC != 0 && batch.verify_crc().is_err() {
            max_timestamp(&batch)?;
        }
        let mut records = batch.records(Limits::default()).map_err(invalid)?;
        while let Some(record) = records.next().map_err(invalid)? {
            if record.offset.0 != last_offset.wrapping_add(1) {
                findings.add(Finding::Gap, file, [last_offset, record.offset.0]);
            }
            last_offset = record.offset.0;
            if detail.has_metadata {
                write_metadata(&batch.header(), &record, output)?;
            }
            let contents = contents(&batch.header(), &record, detail);
            if let (AnyRecords::Legacy(records), AnyBatch::Legacy(outer), true) =
                (&records, &batch, detail.has_metadata)
            {
                let (crc, is_valid) =
                    records.inner_crc().unwrap_or_else(|| (outer.header().crc, outer.verify_crc().is_ok()));
                write!(output, " isValid: {is_valid} crc: {crc}")?;
            }
            writeln!(output, "{}", contents?)?;
        }
    }
    if rest.position < rest.end && detail.bytes_max == i32::MAX {
        writeln!(output, "Found {} invalid bytes at the end of {}", rest.end - rest.position, file.name())?;
    }
    Ok(())
}

/// The largest time of the records, all of which are read for it; −1 if there is none.
pub(super) fn max_timestamp(batch: &AnyBatch) -> Outcome<i64> {
    if Pointer::parse(batch.bytes()).is_some() {
        return Ok(batch.max_timestamp());
    }
    let (mut records, mut largest) = (batch.records(Limits::default()).map_err(invalid)?, -1);
    while let Some(record) = records.next().map_err(invalid)? {
        largest = largest.max(record.timestamp);
    }
    Ok(largest)
}

fn title(file: &NamedFile) -> Outcome<String> {
    let name = file.name();
    if name.ends_with(".log") {
        return Ok(format!("Log starting offset: {}", file.base_offset()?));
    }
    if name == "bootstrap.checkpoint" {
        return Ok("KRaft bootstrap snapshot".to_owned());
    }
    let digits = |begin: usize, end: usize| {
        let message = format!("begin {begin}, end {end}, length {}", name.len());
        name.get(begin..end)
            .ok_or_else(|| Exception::new("java.lang.StringIndexOutOfBoundsException", message))
    };
    let offset: i64 = java::number(digits(0, 20)?)?;
    Ok(format!("Snapshot end offset: {offset}, epoch: {}", java::number::<i32>(digits(21, 31)?)?))
}

/// Codec and type of the timestamp have the same bits in every magic.
fn attributes(header: &AnyHeader) -> Attributes {
    match header {
        AnyHeader::Batch(header) => header.attributes,
        AnyHeader::Legacy(header) => Attributes(header.attributes.into()),
    }
}

fn clock(header: &AnyHeader) -> &'static str {
    match attributes(header).timestamp_type() {
        _ if header.magic() == 0 => "NoTimestampType",
        TimestampType::CreateTime => "CreateTime",
        TimestampType::LogAppendTime => "LogAppendTime",
    }
}

fn write_batch(batch: &AnyBatch, position: u64, magic: i8, output: &mut Output) -> Outcome {
    let header = batch.header();
    let crc = match header {
        AnyHeader::Batch(it) => {
            write!(
                output,
                "baseOffset: {} lastOffset: {} count: {} baseSequence: {} lastSequence: {} producerId: {} producerEpoch: {} \
                 partitionLeaderEpoch: {} isTransactional: {} isControl: {} deleteHorizonMs: {}",
                it.base_offset.0,
                it.last_offset().0,
                it.count,
                it.base_sequence.0,
                it.last_sequence().0,
                it.producer_id.0,
                it.producer_epoch.0,
                it.partition_leader_epoch.0,
                it.attributes.is_transactional(),
                it.attributes.is_control(),
                optional_long(it.delete_horizon_ms()),
            )?;
            it.crc
        }
        AnyHeader::Legacy(it) => {
            write!(output, "offset: {}", it.offset.0)?;
            if magic < 0 {
                return Err(illegal(format!("Invalid magic used in LegacyRecord: {magic}")));
            }
            it.crc
        }
    };
    let id = (attributes(&header).0 & CODEC).unsigned_abs();
    let codec = CODECS
        .get(usize::from(id))
        .or(Pointer::parse(batch.bytes()).map(|_| &"pointer"))
        .ok_or_else(|| illegal(format!("Unknown compression type id: {id}")))?;
    writeln!(
        output,
        " position: {position} {}: {} size: {} magic: {magic} compresscodec: {codec} crc: {crc} isvalid: {}",
        clock(&header),
        header.max_timestamp(),
        batch.size(),
        batch.verify_crc().is_ok()
    )
}

/// A number that may be missing, as Java prints it.
pub(super) fn optional_long(number: Option<i64>) -> String {
    number.map_or_else(|| "OptionalLong.empty".to_owned(), |number| format!("OptionalLong[{number}]"))
}

fn write_metadata(header: &AnyHeader, record: &RecordView<'_>, output: &mut Output) -> Outcome {
    let size = |bytes: Option<&[u8]>| bytes.map_or(-1, |bytes| bytes.len() as i64);
    let (offset, time, key, value) =
        (record.offset.0, record.timestamp, size(record.key), size(record.value));
    write!(output, "| offset: {offset} {}: {time} keySize: {key} valueSize: {value}", clock(header))?;
    let Some(header) = header.as_batch() else { return Ok(()) };
    let keys = joined(record.headers.iter().map(|header| utf8(header.key)), ",");
    write!(output, " sequence: {} headerKeys: [{keys}]", sequence(header, record))
}

/// The end of the line of a record.
fn contents(header: &AnyHeader, record: &RecordView<'_>, detail: &Detail) -> Outcome<String> {
    let mut text = String::new();
    match (header.as_batch().is_some_and(|header| header.attributes.is_control()), detail.contents) {
        (true, _) if detail.has_metadata => return control(record),
        (false, Some(decoder)) => {
            for (label, part) in ["key", "payload"].into_iter().zip(decoder.decode(record)?) {
                let bar = if text.is_empty() && !detail.has_metadata { "|" } else { "" };
                let _ = part.map(|part| write!(text, "{bar} {label}: {part}"));
            }
        }
        _ => {}
    }
    Ok(text)
}

fn sequence(header: &BatchHeader, record: &RecordView<'_>) -> i32 {
    let delta = record.offset.0.wrapping_sub(header.base_offset.0) as i32;
    if header.base_sequence.0 < 0 { -1 } else { header.base_sequence.plus(delta).0 }
}

fn control(record: &RecordView<'_>) -> Outcome<String> {
    let value = record.value.unwrap_or_default();
    let id = record.key.and_then(parse_key).ok_or_else(|| invalid("Invalid key of a control record"))?;
    let marker = |decision: &str| {
        let marker = EndTxnMarker::decode(value).ok_or_else(|| invalid("Invalid end transaction marker"))?;
        Ok(format!(" endTxnMarker: {decision} coordinatorEpoch: {}", marker.coordinator_epoch))
    };
    let (label, name) = match ControlRecordType::from_id(id) {
        None => return Ok(format!(" controlType: UNKNOWN({id})")),
        Some(ControlRecordType::Abort) => return marker("ABORT"),
        Some(ControlRecordType::Commit) => return marker("COMMIT"),
        Some(ControlRecordType::LeaderChange) => ("LeaderChange:", "LeaderChangeMessage"),
        Some(ControlRecordType::SnapshotHeader) => ("SnapshotHeader", "SnapshotHeaderRecord"),
        Some(ControlRecordType::SnapshotFooter) => ("SnapshotFooter", "SnapshotFooterRecord"),
        Some(ControlRecordType::KraftVersion) => ("KRaftVersion", "KRaftVersionRecord"),
        Some(ControlRecordType::KraftVoters) => ("KRaftVoters", "VotersRecord"),
    };
    let fields = internal_records::data(name, value, 0).map_err(invalid)?;
    Ok(format!(" {label} {}", Json(&fields)))
}
