//! Kafka's own records as its commands show them: those of the metadata log, of the coordinators, of tiered storage and of
//! MirrorMaker, and control records.
//!
//! An error is the message of Kafka's exception, which `kafka-dump-log` prints in place of the record.

mod coordinator;
mod mirror;
mod remote_log;
mod text;

use protocol::layout::{Family, FieldError, Layout, Shown};
use protocol::{DecodeError, FieldValue, Reader};

pub use self::coordinator::{Coordinator, CoordinatorRecord, Unreadable};
pub use self::mirror::MirrorRecord;
pub use self::remote_log::remote_log;
pub use self::text::{Json, decimal, utf8};

/// The JSON of a record of the metadata log, with its type and version.
///
/// # Errors
/// If the value is no such record.
pub fn metadata(value: &[u8]) -> Result<String, String> {
    let mut reader = Reader::new(value.to_vec().into());
    let mut next = |what: &str| match reader.unsigned_varint().map(i16::try_from) {
        Ok(Ok(number)) => Ok(number),
        Ok(Err(_)) => Err(format!("Value for {what} was too large.")),
        Err(_) => Err(format!("Error while reading {what}")),
    };
    let refused = "Could not deserialize metadata record";
    match next("frame version")? {
        1 => {}
        0 => {
            return Err(format!(
                "{refused} with frame version 0. Note that upgrades from the preview release of KRaft in 2.8 to newer \
                 versions are not supported."
            ));
        }
        other => {
            return Err(format!(
                "{refused} due to unknown frame version {other}(only frame version 1 is supported)"
            ));
        }
    }
    let (key, version) = (next("type")?, next("version")?);
    let layout = Layout::find(Family::Metadata, key).ok_or_else(|| {
        format!("org.apache.kafka.common.errors.UnsupportedVersionException: Unknown metadata id {key}")
    })?;
    let fields = layout.read(&mut reader, version, Shown::AsInKafka);
    let fields = fields.map_err(|_| format!("Failed to deserialize record with type {key}"))?;
    match reader.remaining() {
        0 => Ok(format!(
            r#"{{"type":"{}","version":{version},"data":{}}}"#,
            constant(layout.name),
            Json(&fields)
        )),
        left => Err(format!("Found {left} byte(s) of garbage after {key}")),
    }
}

/// The fields of data without a number for its type, such as a `VotersRecord`.
///
/// # Errors
/// If the bytes are no such data.
pub fn data(name: &str, bytes: &[u8], version: i16) -> Result<FieldValue, String> {
    read(Layout::named(name).ok_or_else(|| format!("{name} is unknown"))?, bytes, version)
}

fn read(layout: &Layout, bytes: &[u8], version: i16) -> Result<FieldValue, String> {
    let fields = layout.read(&mut Reader::new(bytes.to_vec().into()), version, Shown::AsInKafka);
    fields.map_err(|FieldError { field, is_in_content, error }| match error {
        DecodeError::Truncated { needed, left, .. } if is_in_content => {
            format!("Error reading byte array of {needed} byte(s): only {left} byte(s) available")
        }
        // Java's exception for the end of a buffer has no message.
        DecodeError::Truncated { .. } => "null".to_owned(),
        DecodeError::ArrayTooLong { count, left, .. } => {
            format!(
                "Tried to allocate a collection of size {count}, but there are only {left} bytes remaining."
            )
        }
        DecodeError::UnexpectedNull { .. } => format!("non-nullable field {field} was serialized as null"),
        DecodeError::StringTooLong { length, .. } => {
            format!("string field {field} had invalid length {length}")
        }
        DecodeError::TagNotInVersion { tag, .. } => format!("Tag {tag} is not valid for version {version}"),
        other => other.to_string(),
    })
}

/// The name of a type as Kafka prints it: `TOPIC_RECORD` for `TopicRecord`.
pub fn constant(name: &str) -> String {
    let mut constant = String::new();
    for sign in name.chars() {
        if sign.is_ascii_uppercase() && !constant.is_empty() {
            constant.push('_');
        }
        constant.push(sign.to_ascii_uppercase());
    }
    constant
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_metadata_record_has_its_type_and_only_tagged_fields_that_are_set() {
        let begin =
            |data: &str| Ok(format!(r#"{{"type":"BEGIN_TRANSACTION_RECORD","version":0,"data":{data}}}"#));
        assert_eq!(metadata(b"\x01\x17\x00\x00"), begin("{}"));
        assert_eq!(metadata(b"\x01\x17\x00\x01\x00\x02\x02a"), begin(r#"{"name":"a"}"#));
    }

    #[test]
    fn other_bytes_are_refused_in_kafkas_words() {
        assert_eq!(metadata(b"\x01").unwrap_err(), "Error while reading type");
        assert_eq!(metadata(b"\x01\x14\x00\x00ab").unwrap_err(), "Found 2 byte(s) of garbage after 20");
        assert_eq!(metadata(b"\x01\x02\x00\x09a").unwrap_err(), "Failed to deserialize record with type 2");
    }
}
