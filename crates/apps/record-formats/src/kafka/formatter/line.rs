//! `DefaultMessageFormatter`: a record as a line.

use client::consumer::TimestampType;
use config::Properties;

use super::deserializer::Deserializer;
use super::shown::Shown;
use crate::kafka::java;

/// The parts of a line in their order, by the property `print.NAME` of each.
const PARTS: [(&str, Part); 8] = [
    ("timestamp", Part::Timestamp),
    ("partition", Part::Partition),
    ("offset", Part::Offset),
    ("delivery", Part::Delivery),
    ("epoch", Part::Epoch),
    ("headers", Part::Headers),
    ("key", Part::Key),
    ("value", Part::Value),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    Timestamp,
    Partition,
    Offset,
    Delivery,
    Epoch,
    Headers,
    Key,
    Value,
}

/// How records are printed.
pub(super) struct Line {
    parts: Vec<Part>,
    between_parts: String,
    between_headers: String,
    line_end: String,
    null: String,
    /// Of keys, values and headers; without one, their bytes are printed.
    deserializers: [Option<Deserializer>; 3],
}

impl Line {
    pub(super) fn new(properties: &Properties) -> Result<Self, String> {
        let is_printed = |name: &str| {
            properties
                .get(&format!("print.{name}"))
                .map_or(name == "value", |value| java::is_true(Some(value)))
        };
        let parts = PARTS.iter().filter(|(name, _)| is_printed(name)).map(|(_, part)| *part).collect();
        let text = |key: &str, default: &str| properties.get(key).unwrap_or(default).to_owned();
        let of = |part: &str| Deserializer::of(part, properties);
        Ok(Self {
            parts,
            between_parts: text("key.separator", "\t"),
            between_headers: text("headers.separator", ","),
            line_end: text("line.separator", "\n"),
            null: text("null.literal", "null"),
            deserializers: [of("key")?, of("value")?, of("headers")?],
        })
    }

    /// Appends the line of a record. After an error, the line is incomplete.
    pub(super) fn write(&self, record: &Shown<'_>, line: &mut Vec<u8>) -> Result<(), String> {
        let [of_keys, of_values, of_headers] = self.deserializers.each_ref().map(Option::as_ref);
        for (at, part) in self.parts.iter().enumerate() {
            match part {
                Part::Timestamp => line.extend(
                    match record.timestamp_type {
                        Some(TimestampType::LogAppendTime) => format!("LogAppendTime:{}", record.timestamp),
                        None if record.timestamp < 0 => "NO_TIMESTAMP".to_owned(),
                        _ => format!("CreateTime:{}", record.timestamp),
                    }
                    .bytes(),
                ),
                Part::Partition => line.extend(format!("Partition:{}", record.partition).bytes()),
                Part::Offset => line.extend(format!("Offset:{}", record.offset).bytes()),
                Part::Delivery => {
                    let count =
                        record.delivery_count.map_or("NOT_PRESENT".to_owned(), |count| count.to_string());
                    line.extend(format!("Delivery:{count}").bytes())
                }
                // Kafka's command does not pass the epoch on to its formatter.
                Part::Epoch => line.extend(b"Epoch:NOT_PRESENT"),
                Part::Headers if record.headers.is_empty() => line.extend(b"NO_HEADERS"),
                Part::Headers => {
                    for (at, (key, value)) in record.headers.iter().enumerate() {
                        let separator = if at == 0 { "" } else { &self.between_headers };
                        line.extend([separator.as_bytes(), key, b":"].concat());
                        self.write_bytes(*value, of_headers, line)?;
                    }
                }
                Part::Key => self.write_bytes(record.key, of_keys, line)?,
                Part::Value => self.write_bytes(record.value, of_values, line)?,
            }
            line.extend(if at + 1 < self.parts.len() { &self.between_parts } else { &self.line_end }.bytes());
        }
        Ok(())
    }

    /// As in Kafka, the deserializer gets the text that stands for null in place of null.
    fn write_bytes(
        &self,
        bytes: Option<&[u8]>,
        deserializer: Option<&Deserializer>,
        line: &mut Vec<u8>,
    ) -> Result<(), String> {
        let bytes = bytes.unwrap_or(self.null.as_bytes());
        match deserializer {
            Some(deserializer) => line.extend(deserializer.text(bytes)?.bytes()),
            None => line.extend_from_slice(bytes),
        }
        Ok(())
    }
}
