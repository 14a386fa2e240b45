//! `.snapshot` and `.txnindex`: the producers of a log, and its aborted transactions.

use std::io::ErrorKind;

use kafka_commands::complain;
use kafka_commands::exception::{Exception, Outcome};
use record::checksum::crc32c;

use super::log::optional_long;
use super::named_file::NamedFile;
use super::output::Output;

/// Bytes of an aborted transaction: its version and four numbers.
const ABORTED: usize = 34;

pub(super) fn dump_snapshot(file: &NamedFile, output: &mut Output) -> Outcome {
    let bytes = file.read()?.ok_or_else(|| file.unreadable(&ErrorKind::NotFound.into()))?;
    let Some(producers) = storage::decode_producer_snapshot(&bytes) else {
        output.flush();
        complain!("{}", damage(&bytes));
        return Ok(());
    };
    for producer in producers {
        write!(
            output,
            "producerId: {} producerEpoch: {} coordinatorEpoch: {} currentTxnFirstOffset: {} lastTimestamp: {}",
            producer.producer_id.0,
            producer.producer_epoch.0,
            producer.coordinator_epoch,
            optional_long(producer.current_transaction_first_offset.map(|offset| offset.0)),
            producer.last_timestamp_ms
        )?;
        if let Some(batch) = producer.last_batch() {
            write!(
                output,
                " firstSequence: {} lastSequence: {} lastOffset: {} offsetDelta: {} timestamp: {}",
                batch.first_sequence(),
                batch.last_sequence,
                batch.last_offset.0,
                batch.offset_delta,
                batch.timestamp_ms
            )?;
        }
        writeln!(output)?;
    }
    Ok(())
}

/// Why the bytes are no snapshot.
fn damage(bytes: &[u8]) -> String {
    let reason = match bytes {
        [0, 1, rest @ ..] => {
            match (internal_records::data("ProducerSnapshot", rest, 1), rest.split_first_chunk()) {
                (Ok(_), Some((stored, covered))) => {
                    let (stored, computed) = (u32::from_be_bytes(*stored), crc32c(covered));
                    return format!(
                        "Snapshot is corrupt (CRC is no longer valid). Stored crc: {stored}. Computed crc: {computed}"
                    );
                }
                (read, _) => read.err().unwrap_or_default(),
            }
        }
        &[high, low, ..] => {
            format!("Snapshot contained an unknown file version {}", i16::from_be_bytes([high, low]))
        }
        _ => "null".to_owned(),
    };
    format!("Snapshot failed schema validation: {reason}")
}

/// A file that does not exist has no transactions.
pub(super) fn dump_aborted(file: &NamedFile, output: &mut Output) -> Outcome {
    file.base_offset()?;
    let bytes = file.read()?.unwrap_or_default();
    let (entries, _) = bytes.as_chunks::<ABORTED>();
    let mut versions = entries.iter().map(|entry| i16::from_be_bytes([entry[0], entry[1]]));
    if let Some(version) = versions.find(|version| *version != 0) {
        let message = format!(
            "Unexpected aborted transaction version {version} in transaction index {}, supported version range is 0 to 0",
            file.absolute()
        );
        return Err(Exception::new("org.apache.kafka.common.KafkaException", message).into());
    }
    for entry in entries {
        write!(output, "version: 0")?;
        let names = ["producerId", "firstOffset", "lastOffset", "lastStableOffset"];
        for (name, number) in names.iter().zip(entry[2..].as_chunks().0) {
            write!(output, " {name}: {}", i64::from_be_bytes(*number))?;
        }
        writeln!(output)?;
    }
    Ok(())
}
