//! The formatters of `kafka-console-consumer`, by the names of Kafka's classes.

mod deserializer;
mod line;
mod shown;

use config::Properties;
use internal_records::{Coordinator, Json, MirrorRecord, Unreadable, remote_log, utf8};

use self::line::Line;
pub use self::shown::Shown;

/// How records are printed.
pub struct Formatter(Kind);

enum Kind {
    Nothing,
    Line(Line),
    /// The line, and a log line at the level `info`.
    Logged(Line),
    /// The JSON of a coordinator's records with these types; others are skipped.
    Json(Coordinator, &'static [i16]),
    /// The records of `__remote_log_metadata`.
    RemoteLog,
    Mirror(MirrorRecord),
}

impl Formatter {
    /// The formatter of this class, also in a package of an earlier release; the default one without a class.
    ///
    /// # Errors
    /// Names the class or the property that Milena does not support, as the subject of a sentence.
    pub fn new(class: Option<&str>, properties: &Properties) -> Result<Self, String> {
        let Some(class) = class else { return Ok(Self(Kind::Line(Line::new(properties)?))) };
        let is_of_kafka = class.starts_with("org.apache.kafka.") || class.starts_with("kafka.");
        Ok(Self(match class.rsplit(['.', '$']).next().filter(|_| is_of_kafka) {
            Some("DefaultMessageFormatter") => Kind::Line(Line::new(properties)?),
            Some("LoggingMessageFormatter") => Kind::Logged(Line::new(properties)?),
            Some("NoOpMessageFormatter") => Kind::Nothing,
            Some("OffsetsMessageFormatter") => Kind::Json(Coordinator::Group, &[0, 1]),
            Some("GroupMetadataMessageFormatter") => Kind::Json(Coordinator::Group, &[2]),
            Some("ShareGroupMessageFormatter") => Kind::Json(Coordinator::Group, &[10, 11, 12, 13, 14, 15]),
            Some("ShareGroupStateMessageFormatter") => Kind::Json(Coordinator::Share, &[0, 1]),
            Some("TransactionLogMessageFormatter") => Kind::Json(Coordinator::Transaction, &[0]),
            Some("RemoteLogMetadataFormatter") => Kind::RemoteLog,
            Some("HeartbeatFormatter") => Kind::Mirror(MirrorRecord::Heartbeat),
            Some("CheckpointFormatter") => Kind::Mirror(MirrorRecord::Checkpoint),
            Some("OffsetSyncFormatter") => Kind::Mirror(MirrorRecord::OffsetSync),
            _ => return Err(format!("The formatter {class}")),
        }))
    }

    /// Appends the text of a record. After an error, it may be incomplete.
    pub fn write(&self, record: &Shown<'_>, text: &mut Vec<u8>) -> Result<(), String> {
        match &self.0 {
            Kind::Nothing => {}
            Kind::Line(line) => line.write(record, text)?,
            Kind::Logged(line) => {
                line.write(record, text)?;
                let shown = |bytes: Option<&[u8]>| utf8(bytes.unwrap_or(b"null")).into_owned();
                let (timestamp, key, value) = (record.timestamp, record.key, record.value);
                tracing::info!(timestamp, key = shown(key), value = shown(value), "a record is printed");
            }
            Kind::Json(coordinator, types) => text.extend(json(*coordinator, types, record)?.bytes()),
            Kind::RemoteLog => {
                let value = remote_log(record.value.unwrap_or_default());
                let value = value.map_err(|error| unreadable(record, &error.to_string()))?;
                let Shown { partition, offset, .. } = record;
                text.extend(format!("partition: {partition}, offset: {offset}, value: {value}\n").bytes());
            }
            Kind::Mirror(kind) => {
                let line = kind.text(record.key.unwrap_or_default(), record.value.unwrap_or_default());
                text.extend(line.map_err(|reason| unreadable(record, &reason))?.bytes());
                text.push(b'\n');
            }
        }
        Ok(())
    }
}

/// As in Kafka, no line break follows it.
fn json(coordinator: Coordinator, types: &[i16], record: &Shown<'_>) -> Result<String, String> {
    match record.key.map(|key| coordinator.decode(key, record.value)) {
        Some(Ok(decoded)) if types.contains(&decoded.record_type) => {
            let value = decoded.value.map_or("null".to_owned(), |(version, fields)| {
                format!(r#"{{"version":{version},"data":{}}}"#, Json(&fields))
            });
            let (record_type, key) = (decoded.record_type, Json(&decoded.key));
            Ok(format!(r#"{{"key":{{"type":{record_type},"data":{key}}},"value":{value}}}"#))
        }
        Some(Err(Unreadable::Damaged(reason))) => Err(unreadable(record, &reason)),
        None | Some(Ok(_) | Err(Unreadable::UnknownType(_))) => Ok(String::new()),
    }
}

fn unreadable(record: &Shown<'_>, reason: &str) -> String {
    format!("Could not read record at offset {} due to: {reason}", record.offset)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn printed(class: &str, key: &[u8]) -> Option<String> {
        printed_with(class, key, None)
    }

    fn printed_with(class: &str, key: &[u8], value: Option<&[u8]>) -> Option<String> {
        let (offset, headers) = (types::Offset(0), Default::default());
        let record = client::consumer::RecordView { offset, timestamp: 0, key: Some(key), value, headers };
        let mut text = Vec::new();
        let formatter = Formatter::new(Some(class), &Properties::default()).ok()?;
        formatter.write(&Shown::of(types::PartitionIndex(0), None, &record), &mut text).ok()?;
        String::from_utf8(text).ok()
    }

    /// Bytes and texts are from the classes of Kafka 4.4.0, and of MirrorMaker 4.3.1.
    #[test]
    fn records_of_mirror_maker_and_of_tiered_storage_are_printed_as_by_kafka() {
        let bytes = |hex: &str| -> Vec<u8> {
            (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect()
        };
        for (class, key, value, expected) in [
            (
                "connect.mirror.formatters.HeartbeatFormatter",
                "000161000162",
                "000000000000000004d2",
                "Heartbeat{sourceClusterAlias=a, targetClusterAlias=b, timestamp=1234}\n",
            ),
            (
                "connect.mirror.formatters.CheckpointFormatter",
                "00016700066f726465727300000003",
                "00000000000000000046000000000000003200016d",
                "Checkpoint{consumerGroupId=g, topicPartition=orders-3, upstreamOffset=70, downstreamOffset=50, metadata=m}\n",
            ),
            (
                "connect.mirror.formatters.OffsetSyncFormatter",
                "00066f726465727300000003",
                "00000000000000460000000000000032",
                "OffsetSync{topicPartition=orders-3, upstreamOffset=70, downstreamOffset=50}\n",
            ),
            (
                "server.log.remote.metadata.storage.serialization.RemoteLogMetadataSerde$RemoteLogMetadataFormatter",
                "",
                "010100076f72646572730000000000000001000000000000000200000003\
                 000000000000000003000000000000000400000000010000000000000009000100",
                "partition: 0, offset: 0, value: RemoteLogSegmentMetadataUpdate{remoteLogSegmentId=RemoteLogSegmentId{\
                 topicIdPartition=AAAAAAAAAAEAAAAAAAAAAg:orders-3, id=AAAAAAAAAAMAAAAAAAAABA}, \
                 customMetadata=Optional.empty, state=COPY_SEGMENT_FINISHED, eventTimestampMs=9, brokerId=1}\n",
            ),
        ] {
            let (class, key, value) = (format!("org.apache.kafka.{class}"), bytes(key), bytes(value));
            assert_eq!(printed_with(&class, &key, Some(&value)).unwrap(), expected);
            assert_eq!(printed_with(&class, &key, Some(&value[..5])), None, "{class}");
        }
    }

    #[test]
    fn classes_of_earlier_releases_are_known_and_those_of_others_are_not() {
        let (group, earlier) = (b"\x00\x02\x00\x01g", "kafka.coordinator.group.GroupMetadataManager$");
        let expected = r#"{"key":{"type":2,"data":{"group":"g"}},"value":null}"#;
        assert_eq!(printed(&format!("{earlier}GroupMetadataMessageFormatter"), group).unwrap(), expected);
        assert_eq!(printed(&format!("{earlier}OffsetsMessageFormatter"), group).unwrap(), "");
        assert_eq!(printed("kafka.tools.LoggingMessageFormatter", group).unwrap(), "null\n");
        assert_eq!(printed("com.example.DefaultMessageFormatter", group), None);
        assert_eq!(printed("org.apache.kafka.tools.consumer.NoSuchFormatter", group), None);
    }
}
