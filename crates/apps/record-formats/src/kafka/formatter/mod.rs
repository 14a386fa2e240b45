//! The formatters of `kafka-console-consumer`, by the names of Kafka's classes.

mod deserializer;
mod line;
mod shown;

use config::Properties;
use internal_records::{Coordinator, Json, Unreadable, utf8};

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
        Some(Err(Unreadable::Damaged(reason))) => {
            Err(format!("Could not read record at offset {} due to: {reason}", record.offset))
        }
        None | Some(Ok(_) | Err(Unreadable::UnknownType(_))) => Ok(String::new()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn printed(class: &str, key: &[u8]) -> Option<String> {
        let (offset, headers) = (types::Offset(0), Default::default());
        let record =
            client::consumer::RecordView { offset, timestamp: 0, key: Some(key), value: None, headers };
        let mut text = Vec::new();
        let formatter = Formatter::new(Some(class), &Properties::default()).ok()?;
        formatter.write(&Shown::of(types::PartitionIndex(0), None, &record), &mut text).unwrap();
        String::from_utf8(text).ok()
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
