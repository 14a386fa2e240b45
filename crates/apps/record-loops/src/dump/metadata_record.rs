//! Records of the metadata log as text: type and fields, such as `TOPIC_RECORD {"name":"orders",...}`, without secrets.

use std::fmt;

use config::NodeKey;
use internal_records::constant;
use metadata::{ConfigResourceType, FieldValue, MetadataRecord, decode_fields, decode_record};
use record::{AnyBatch, RecordView};
use serde::{Serialize, Serializer};
use types::base64;

/// A record's type and fields.
#[derive(Serialize)]
pub(super) struct TypeAndFields {
    #[serde(rename = "type")]
    name: String,
    #[serde(serialize_with = "serialize")]
    fields: FieldValue,
}

/// Is shown for a secret.
const HIDDEN: &str = "[hidden]";

/// What may be shown of a record: all of it, unless it contains a secret; and type and fields of a metadata record. Control records have
/// another format.
pub(super) fn shown<'a>(record: RecordView<'a>, batch: &AnyBatch) -> (RecordView<'a>, Option<TypeAndFields>) {
    let is_control = batch.header().as_batch().is_some_and(|header| header.attributes.is_control());
    let value = record.value.filter(|_| !is_control);
    value.map_or((record, None), |value| metadata(record, value))
}

fn metadata<'a>(record: RecordView<'a>, value: &[u8]) -> (RecordView<'a>, Option<TypeAndFields>) {
    let hidden = RecordView { value: Some(HIDDEN.as_bytes()), ..record };
    // A record of a newer Kafka may have secrets that are unknown here.
    let Ok(decoded) = decode_record(value.to_vec().into()) else { return (hidden, None) };
    let Ok(fields) = decode_fields(value.to_vec().into()) else { return (hidden, None) };
    let secrets = secrets(&decoded);
    let mut fields = TypeAndFields { name: constant(decoded.name()), fields };
    if secrets.is_empty() {
        return (record, Some(fields));
    }
    fields.hide(secrets);
    (hidden, Some(fields))
}

/// The fields with secrets. Values of unknown settings may be secrets, too.
fn secrets(record: &MetadataRecord) -> &'static [&'static str] {
    match record {
        MetadataRecord::Config(record)
            if record.resource_type == ConfigResourceType::Broker.id()
                && NodeKey::of_broker(&record.name).is_none_or(NodeKey::is_sensitive) =>
        {
            &["value"]
        }
        MetadataRecord::UserScramCredential(_) => &["salt", "storedKey", "serverKey"],
        MetadataRecord::Link(_) => &["settings"],
        _ => &[],
    }
}

impl TypeAndFields {
    fn hide(&mut self, secrets: &[&str]) {
        let FieldValue::Struct(fields) = &mut self.fields else { return };
        for (_, value) in fields.iter_mut().filter(|(name, _)| secrets.contains(name)) {
            *value = FieldValue::Text(HIDDEN.into());
        }
    }
}

impl fmt::Display for TypeAndFields {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let fields = serde_json::to_string(&Borrowed(&self.fields)).map_err(|_| fmt::Error)?;
        write!(f, "{} {fields}", self.name)
    }
}

struct Borrowed<'a>(&'a FieldValue);

impl Serialize for Borrowed<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serialize(self.0, serializer)
    }
}

fn serialize<S: Serializer>(value: &FieldValue, serializer: S) -> Result<S::Ok, S::Error> {
    match value {
        FieldValue::Null => serializer.serialize_none(),
        FieldValue::Bool(flag) => serializer.serialize_bool(*flag),
        FieldValue::Integer(number) => serializer.serialize_i64(*number),
        FieldValue::Float(number) => serializer.serialize_f64(*number),
        FieldValue::Text(text) => serializer.serialize_str(text),
        FieldValue::Bytes(bytes) => serializer.serialize_str(&base64::encode(bytes)),
        FieldValue::List(values) => serializer.collect_seq(values.iter().map(Borrowed)),
        FieldValue::Struct(fields) => {
            serializer.collect_map(fields.iter().map(|(name, value)| (*name, Borrowed(value))))
        }
    }
}

#[test]
fn settings_that_are_secret_or_unknown_are_hidden() {
    use protocol::records::config_record::ConfigRecord;
    let is_hidden = |resource: ConfigResourceType, name: &str| {
        let record =
            ConfigRecord { resource_type: resource.id(), name: name.to_owned(), ..ConfigRecord::default() };
        !secrets(&MetadataRecord::Config(record)).is_empty()
    };
    for name in
        ["ssl.keystore.password", "listener.name.outside.scram-sha-256.sasl.jaas.config", "plugin.key"]
    {
        assert!(is_hidden(ConfigResourceType::Broker, name), "{name}");
    }
    assert!(!is_hidden(ConfigResourceType::Broker, "log.retention.ms"));
    assert!(!is_hidden(ConfigResourceType::Topic, "retention.ms"));
}

#[test]
fn a_record_that_is_unknown_here_is_hidden() {
    // Frame version 1, type 99, version 0.
    let value = b"\x01\x63\x00secret";
    let offset = types::Offset(0);
    let record =
        RecordView { offset, timestamp: 0, key: None, value: Some(value), headers: Default::default() };
    let (shown, fields) = metadata(record, value);
    assert_eq!(shown.value, Some(HIDDEN.as_bytes()));
    assert!(fields.is_none());
}
