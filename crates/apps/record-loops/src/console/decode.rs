//! Decodes the records of Kafka's own topics into JSON: the topics of the coordinators, and the topics of MirrorMaker 2 (KIP-382). This
//! module also decodes keys and values in a format that the user chooses, such as the numbers of Kafka's serializers.

use internal_records::{Coordinator, Json};

use super::packed;

/// The format of the records in one of Kafka's own topics.
#[derive(Clone, Copy, Debug)]
pub(super) enum Decoder {
    Coordinator(Coordinator),
    /// The fields of the key, and the fields of the value.
    Fields(Fields, Fields),
    /// Any other topic may be one of Connect. Those records are JSON already, but have secrets.
    Connect(WithoutSecrets),
}

/// Takes a key and a value, and returns the value with its secrets hidden; `None` if it has none, or is not a record of Connect.
pub type WithoutSecrets = fn(&[u8], &[u8]) -> Option<String>;

/// The layout of a key or value, as a list of fields. Each entry is the field's name and its type: the size in bytes for an integer, or the
/// marker [`STRING`] for a string.
type Fields = &'static [(&'static str, usize)];

const STRING: usize = 0;

const HEARTBEAT: Decoder = Decoder::Fields(
    &[("sourceClusterAlias", STRING), ("targetClusterAlias", STRING)],
    &[("version", 2), ("timestamp", 8)],
);

const CHECKPOINT: Decoder = Decoder::Fields(
    &[("group", STRING), ("topic", STRING), ("partition", 4)],
    &[("version", 2), ("upstreamOffset", 8), ("offset", 8), ("metadata", STRING)],
);

const OFFSET_SYNC: Decoder =
    Decoder::Fields(&[("topic", STRING), ("partition", 4)], &[("upstreamOffset", 8), ("offset", 8)]);

/// The format in which the user wants keys or values to be read.
#[derive(Clone, Copy, Debug)]
pub(super) enum Form {
    /// As they are, even with a schema id.
    Bytes,
    Integer,
    Float,
    Uuid,
    Hex,
    Cbor,
    MessagePack,
}

impl Form {
    pub(super) fn named(name: &str) -> Option<Self> {
        let all = [
            ("bytes", Self::Bytes),
            ("integer", Self::Integer),
            ("float", Self::Float),
            ("uuid", Self::Uuid),
            ("hex", Self::Hex),
            ("cbor", Self::Cbor),
            ("messagepack", Self::MessagePack),
        ];
        all.into_iter().find(|(known, _)| *known == name).map(|(_, form)| form)
    }

    /// Decodes the bytes into text; `None` if their length or content does not fit this format. Numbers are big-endian.
    pub(super) fn decode(self, bytes: &[u8]) -> Option<String> {
        match (self, bytes.len()) {
            (Self::Integer, 1 | 2 | 4 | 8) => Some(number(bytes).to_string()),
            (Self::Float, 4) => Some(f32::from_be_bytes(bytes.try_into().ok()?).to_string()),
            (Self::Float, 8) => Some(f64::from_be_bytes(bytes.try_into().ok()?).to_string()),
            (Self::Uuid, 16) => {
                Some([0..4, 4..6, 6..8, 8..10, 10..16].map(|part| hex::encode(&bytes[part])).join("-"))
            }
            (Self::Hex, ..=65_536) => Some(hex::encode(bytes)),
            (Self::Cbor, _) => packed::cbor(bytes),
            (Self::MessagePack, _) => packed::message_pack(bytes),
            _ => None,
        }
    }
}

impl Decoder {
    pub(super) fn of(topic: &str, without_secrets: WithoutSecrets) -> Self {
        match topic {
            "__consumer_offsets" => Self::Coordinator(Coordinator::Group),
            "__transaction_state" => Self::Coordinator(Coordinator::Transaction),
            _ if topic == "heartbeats" || topic.ends_with(".heartbeats") => HEARTBEAT,
            _ if topic.ends_with(".checkpoints.internal") => CHECKPOINT,
            _ if topic.starts_with("mm2-offset-syncs.") && topic.ends_with(".internal") => OFFSET_SYNC,
            _ => Self::Connect(without_secrets),
        }
    }

    /// The key and the value as JSON; `None` for a record in another format.
    pub(super) fn decode(self, key: &[u8], value: Option<&[u8]>) -> Option<(String, Option<String>)> {
        match self {
            Self::Coordinator(coordinator) => {
                let mut record = coordinator.decode(key, value).ok()?;
                record.decode_members();
                let key = format!(r#"{{"type":{},"data":{}}}"#, record.record_type, Json(&record.key));
                let value = |(version, data)| format!(r#"{{"version":{version},"data":{}}}"#, Json(&data));
                Some((key, record.value.map(value)))
            }
            Self::Connect(without_secrets) => {
                let value = without_secrets(key, value?)?;
                Some((str::from_utf8(key).ok()?.to_owned(), Some(value)))
            }
            Self::Fields(of_key, of_value) => {
                let value = value.map_or(Some(None), |value| object(of_value, value).map(Some))?;
                Some((object(of_key, key)?, value))
            }
        }
    }
}

/// Reads a signed big-endian number of up to eight bytes.
fn number(bytes: &[u8]) -> i64 {
    let sign = bytes.first().map_or(0, |first| i64::from(first.cast_signed() >> 7));
    bytes.iter().fold(sign, |number, byte| number << 8 | i64::from(*byte))
}

/// Decodes `bytes` into a JSON object with these fields; `None` if the bytes are malformed, too short or too long for the fields.
fn object(fields: Fields, mut bytes: &[u8]) -> Option<String> {
    let mut written = Vec::new();
    for (name, length) in fields {
        let value = match *length {
            STRING => {
                let length = usize::try_from(number(bytes.split_off(..2)?)).ok()?;
                serde_json::Value::from(str::from_utf8(bytes.split_off(..length)?).ok()?)
            }
            length => number(bytes.split_off(..length)?).into(),
        };
        written.push(format!("\"{name}\":{value}"));
    }
    bytes.is_empty().then(|| format!("{{{}}}", written.join(",")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_read_if_their_length_fits() {
        assert_eq!(Form::Integer.decode(&(-7_i32).to_be_bytes()).as_deref(), Some("-7"));
        assert_eq!(Form::Float.decode(&1.5_f64.to_be_bytes()).as_deref(), Some("1.5"));
        assert_eq!(
            Form::Uuid.decode(&10_u128.to_be_bytes()).as_deref(),
            Some("00000000-0000-0000-0000-00000000000a")
        );
        assert_eq!(Form::Integer.decode(b"odd"), None);
    }

    #[test]
    fn only_records_in_the_form_of_mirror_maker_are_decoded() {
        let decoder = Decoder::of("mm2-offset-syncs.west.internal", |_, _| None);
        let value = [300_i64.to_be_bytes(), (-1_i64).to_be_bytes()].concat();
        let (key, value) = decoder.decode(b"\0\x01\"\0\0\0\x02", Some(&value)).expect("an offset sync");
        assert_eq!(key, r#"{"topic":"\"","partition":2}"#);
        assert_eq!(value.as_deref(), Some(r#"{"upstreamOffset":300,"offset":-1}"#));
        assert_eq!(HEARTBEAT.decode(b"pump-7", Some(b"alive")), None);
    }
}
