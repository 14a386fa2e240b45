//! The texts for the keys and values of records.

use internal_records::{Coordinator, Json, Unreadable, utf8};
use kafka_commands::exception::{Exception, Outcome, not_served};
use kafka_commands::syntax::Options;
use record::RecordView;

/// The text for a key or a value; `None` if there are too few bytes.
type Class = fn(&[u8]) -> Option<String>;

const STRING: Class = |bytes| Some(utf8(bytes).into_owned());

#[derive(Clone, Copy)]
pub(super) enum Decoder {
    /// Of keys and of values.
    Classes([Class; 2]),
    Coordinator(Coordinator),
    Metadata,
    RemoteLog,
}

impl Decoder {
    /// Of several options, the first in Kafka's order counts.
    pub(super) fn of(options: &Options) -> Outcome<Self> {
        Ok(if options.has("offsets-decoder") {
            Self::Coordinator(Coordinator::Group)
        } else if options.has("transaction-log-decoder") {
            Self::Coordinator(Coordinator::Transaction)
        } else if options.has("cluster-metadata-decoder") {
            Self::Metadata
        } else if options.has("remote-log-metadata-decoder") {
            Self::RemoteLog
        } else if options.has("share-group-state-decoder") {
            Self::Coordinator(Coordinator::Share)
        } else {
            let of = |flag: &str| options.one(flag)?.map_or(Ok(STRING), class);
            Self::Classes([of("key-decoder-class")?, of("value-decoder-class")?])
        })
    }

    /// The key and the value, where they are printed.
    pub(super) fn decode(self, record: &RecordView<'_>) -> Outcome<[Option<String>; 2]> {
        let offset = record.offset;
        match self {
            Self::Classes([of_keys, of_values]) => {
                let short = || Exception::new("java.nio.BufferUnderflowException", "");
                let text = |class: Class, bytes: Option<&[u8]>| {
                    bytes.map(|it| class(it).ok_or_else(short)).transpose()
                };
                Ok([text(of_keys, record.key)?, text(of_values, record.value)?])
            }
            Self::Metadata => {
                let json = internal_records::metadata(record.value.unwrap_or_default());
                Ok([
                    None,
                    Some(json.unwrap_or_else(|reason| format!("Error at {offset}, skipping. {reason}"))),
                ])
            }
            Self::RemoteLog => {
                let text = internal_records::remote_log(record.value.unwrap_or_default());
                Ok([
                    None,
                    Some(
                        text.unwrap_or_else(|reason| format!("Error at offset {offset}, skipping. {reason}")),
                    ),
                ])
            }
            Self::Coordinator(coordinator) => of_coordinator(coordinator, record),
        }
    }
}

fn class(name: &str) -> Outcome<Class> {
    Ok(match name.strip_prefix("org.apache.kafka.tools.api.") {
        Some("StringDecoder") => STRING,
        Some("IntegerDecoder") => |bytes| Some(i32::from_be_bytes(*bytes.first_chunk()?).to_string()),
        Some("LongDecoder") => |bytes| Some(i64::from_be_bytes(*bytes.first_chunk()?).to_string()),
        _ => return Err(not_served(format!("The decoder {name}"))),
    })
}

fn of_coordinator(coordinator: Coordinator, record: &RecordView<'_>) -> Outcome<[Option<String>; 2]> {
    let offset = record.offset;
    let key = record.key.ok_or_else(|| {
        Exception::new(
            "java.lang.RuntimeException",
            format!("Failed to decode message at offset {offset} using the specified decoder (message had a missing key)"),
        )
    })?;
    Ok(match coordinator.decode(key, record.value) {
        Ok(mut decoded) => {
            decoded.decode_members();
            let value = decoded.value.map_or("<DELETE>".to_owned(), |(version, fields)| {
                format!(r#"{{"version":"{version}","data":{}}}"#, Json(&fields))
            });
            [
                Some(format!(r#"{{"type":"{}","data":{}}}"#, decoded.record_type, Json(&decoded.key))),
                Some(value),
            ]
        }
        Err(Unreadable::UnknownType(number)) => {
            [Some(format!("Unknown record type {number} at offset {offset}, skipping.")), None]
        }
        Err(Unreadable::Damaged(reason)) => {
            [Some(format!("Error at offset {offset}, skipping. {reason}")), None]
        }
    })
}
