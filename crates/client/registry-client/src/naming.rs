//! The names of subjects, and the texts of schema ids.

use schemas::payload::{KEY_HEADER, SchemaId, VALUE_HEADER};

/// The part of a record that a schema describes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Part {
    /// The key.
    Key,
    /// The value.
    Value,
}

impl Part {
    /// `key` or `value`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Key => "key",
            Self::Value => "value",
        }
    }

    /// The header that can hold the schema id of this part.
    pub fn header(self) -> &'static str {
        match self {
            Self::Key => KEY_HEADER,
            Self::Value => VALUE_HEADER,
        }
    }

    /// The default subject, such as `orders-value`.
    pub fn subject(self, topic: &str) -> String {
        [topic, "-", self.name()].concat()
    }
}

/// How a writer names its subject.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum SubjectStrategy {
    /// `TOPIC-key` or `TOPIC-value`.
    #[default]
    TopicName,
    /// The full name of the Avro record or Protobuf message, or the title of the JSON Schema.
    RecordName,
    /// The topic, a hyphen, and the name of the record.
    TopicRecordName,
}

impl SubjectStrategy {
    /// Reads a name such as `TOPIC_NAME`, or one of Confluent's classes, such as `….TopicNameStrategy`.
    pub fn named(name: &str) -> Option<Self> {
        let name = name.rsplit('.').next()?.replace(['_', '-'], "").to_ascii_lowercase();
        match name.trim_end_matches("strategy") {
            "topicname" => Some(Self::TopicName),
            "recordname" => Some(Self::RecordName),
            "topicrecordname" => Some(Self::TopicRecordName),
            _ => None,
        }
    }

    /// The subject; `None` if the strategy needs the name of a record, and there is none.
    pub fn subject(self, topic: &str, part: Part, record_name: Option<&str>) -> Option<String> {
        match self {
            Self::TopicName => Some(part.subject(topic)),
            Self::RecordName => record_name.map(str::to_owned),
            Self::TopicRecordName => Some(format!("{topic}-{}", record_name?)),
        }
    }
}

/// The subject that a reference in the subject `parent` means: without a context such as `:.lab:`, it has that of `parent`.
pub fn in_context_of(parent: &str, subject: &str) -> String {
    match parent.strip_prefix(":.").and_then(|rest| rest.split_once(':')) {
        Some((context, _)) if !subject.starts_with(":.") => format!(":.{context}:{subject}"),
        _ => subject.to_owned(),
    }
}

/// The number, or the GUID in the usual form of a UUID.
pub fn id_text(id: SchemaId) -> String {
    match id {
        SchemaId::Number(number) => number.to_string(),
        SchemaId::Guid(bytes) => {
            let hex = format!("{:032x}", u128::from_be_bytes(bytes));
            [&hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..]].join("-")
        }
    }
}
