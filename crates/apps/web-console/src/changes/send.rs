//! Sends a record. The form's fields become an input line of `milena produce --json`, and the console parses the record from that line.

use client::Clock;
use client::PartitionIndex;
use client::producer::partitioner::partition_of_key;
use client::producer::{Acks, Producer, ProducerConfig, ProducerRecord, RecordMetadata};
use commands::produce::tombstones;
use operations::refusals;
use record::HeaderRef;
use record_formats::record_json::{self, RecordToProduce};
use registry_client::Encoder;
use serde_json::{Value, json};
use terminal::failure::Failure;
use types::base64;
use types::shell::quoted;

use super::Field;
use super::Kind::{Choice, Lines, Number, Text};
use super::encoding::{self, BY_SCHEMA};
use crate::command::Command;
use crate::query::Query;
use crate::records::{Found, Part};
use crate::visit::Visit;

pub(super) const FIELDS: &[Field] = &[
    Field::new("topic", "Topic", Text).required(),
    Field::new("key", "Key", Text).hint("Empty for none."),
    Field::new(
        "key-form",
        "The key is",
        Choice(&[("text", "text"), ("base64", "bytes in Base64"), BY_SCHEMA]),
    ),
    Field::new("value", "Value", Lines),
    Field::new(
        "value-form",
        "The value is",
        Choice(&[("text", "text"), ("base64", "bytes in Base64"), ("null", "null: a tombstone"), BY_SCHEMA]),
    ),
    Field::new("headers", "Headers", Lines)
        .hint("NAME=VALUE on each line, or JSON as milena consume --json prints it."),
    Field::new("partition", "Partition", Number).hint("Leave empty to partition by key."),
];

/// The record that the user has entered in the form, before the record is sent.
pub(crate) struct Draft<'a> {
    values: &'a Query,
    line: String,
    record: RecordToProduce,
    partition: Option<i32>,
    /// The schemas that have encoded the key and the value.
    pub(crate) schemas: [Option<Encoder>; 2],
}

/// Fills in the form "send a record" from `record`, so that the form sends the same bytes again.
pub(crate) fn fields_of(record: &Found, mut values: Query) -> Query {
    // Browsers change carriage returns in a form, and drop line feeds in a single-line input. Text with these characters is
    // therefore given as Base64.
    let plain = |part: &'_ Part, lost: &[char]| {
        part.text().filter(|it| !it.is_empty() && !it.contains(lost)).map(str::to_owned)
    };
    for (name, part, lost) in [("key", &record.key, &['\r', '\n'][..]), ("value", &record.value, &['\r'])] {
        let (text, form) = match part {
            None if name == "key" => (String::new(), "text"),
            None => (String::new(), "null"),
            Some(part) => {
                plain(part, lost).map_or_else(|| (base64::encode(&part.bytes), "base64"), |it| (it, "text"))
            }
        };
        values = values.with(name, text).with(&format!("{name}-form"), form);
    }
    let line = |(name, value): &(Part, Option<Part>)| {
        Some(format!("{}={}", plain(name, &['\r', '\n', '=', '['])?, plain(value.as_ref()?, &['\r', '\n'])?))
    };
    let lines = record.headers.iter().map(line).collect::<Option<Vec<_>>>();
    let headers =
        lines.map_or_else(|| crate::response::json_text(record.header_items()), |lines| lines.join("\n"));
    values.with("headers", headers)
}

/// Fills in the partition of `record` only if its key would lead to another one, as the keys of some producers do. Otherwise the field
/// stays empty, so that a changed key or topic chooses its own partition.
pub(crate) fn with_partition_of(visit: &Visit, record: &Found, values: Query) -> Result<Query, Failure> {
    let count = visit.describe_anew(values.text("topic"))?.partitions.len().max(1);
    let is_elsewhere = |key: &Part| partition_of_key(&key.bytes, count).0 != record.partition;
    Ok(match record.key.as_ref().is_some_and(is_elsewhere) {
        true => values.with("partition", record.partition),
        false => values,
    })
}

impl<'a> Draft<'a> {
    pub(crate) fn of(values: &'a Query) -> Result<Self, Failure> {
        let mut line = json!({});
        for name in ["key", "value"] {
            match values.text(&format!("{name}-form")) {
                "base64" => line[format!("{name}_base64")] = values.text(name).trim().into(),
                "null" => line[name] = Value::Null,
                _ if name == "key" => line[name] = values.get(name).into(),
                _ => line[name] = values.text(name).into(),
            }
        }
        if let Some(text) = values.get("headers") {
            line["headers"] = headers(text).map_err(|reason| Failure::unparsed(reason).about("Headers"))?;
        }
        let line = line.to_string();
        let record = record_json::parse(line.as_bytes()).map_err(Failure::unparsed)?;
        Ok(Self { values, line, record, partition: values.number("partition")?, schemas: [None, None] })
    }

    /// Encodes the key and the value where the form asks for the topic's schema.
    pub(crate) fn encoded(self, visit: &Visit) -> Result<Self, Failure> {
        let mut encoders = encoding::encoders(visit, self.values)?;
        let record = encoders.encode_record(self.record).map_err(Failure::unparsed)?;
        Ok(Self { record, schemas: [encoders.key, encoders.value], ..self })
    }

    /// The shell command that sends the same record.
    pub(crate) fn command(&self, visit: &Visit) -> String {
        let [key, value] = self.schemas.each_ref().map(Option::is_some);
        let registry = visit.services.registry_option.iter().filter(|_| key || value);
        let cluster = &Vec::from_iter(visit.cluster.settings.options.iter().chain(registry).cloned());
        let produce = Command::new("produce").argument(self.values.text("topic")).flag("json");
        let produce = produce.flag_if("key-schema", key).flag_if("schema", value);
        let produce = produce.option("partition", self.values.get("partition"));
        format!("printf '%s\\n' {} | {}", quoted(&self.line), produce.text(cluster))
    }

    /// Converts the draft to a [`Found`], so that the preview can show the draft like any other record.
    pub(crate) fn found(&self) -> Found {
        let part = |bytes: &[u8]| Part::of(bytes, usize::MAX);
        let RecordToProduce { key, value, headers, .. } = &self.record;
        Found {
            key: key.as_deref().map(part),
            value: value.as_deref().map(part),
            headers: headers
                .iter()
                .map(|(name, value)| (part(name.as_bytes()), value.as_deref().map(part)))
                .collect(),
            header_count: headers.len(),
            ..Found::default()
        }
    }

    /// Fails if the brokers would refuse the record, or if the topic does not exist: the producer might create the missing topic. The
    /// check refreshes the topic's metadata, because the partition of a key depends on the current number of partitions. Returns
    /// the warnings for the preview.
    pub(crate) fn check(&self, visit: &Visit) -> Result<Vec<String>, Failure> {
        let topic = visit.describe_anew(self.values.text("topic"))?;
        if let Some(index) =
            self.partition.filter(|index| !topic.partitions.iter().any(|it| it.index.0 == *index))
        {
            return Err(Failure::not_found("partition", format!("the topic has no partition {index}")));
        }
        let headers = self.headers();
        let record = self.to_send(&headers);
        let rules =
            visit.wait(refusals::of_writing(visit.admin(), record.topic, record.partition, Acks::All))?;
        rules.check(&record, Clock::System.now_ms())?;
        let of_key = record.key.map(|key| partition_of_key(key, topic.partitions.len().max(1)).0);
        let elsewhere = self.partition.zip(of_key).filter(|(chosen, of_key)| chosen != of_key);
        let mut warnings = Vec::from_iter(elsewhere.map(|(chosen, of_key)| {
            format!("the record goes to partition {chosen}, but the Java producer sends its key to partition {of_key}")
        }));
        if record.value.is_none() {
            warnings.extend(visit.wait(tombstones::without_effect(visit.admin(), record.topic)));
        }
        Ok(warnings)
    }

    fn headers(&self) -> Vec<HeaderRef<'_>> {
        let headers = self.record.headers.iter();
        headers.map(|(name, value)| HeaderRef { key: name.as_bytes(), value: value.as_deref() }).collect()
    }

    fn to_send<'b>(&'b self, headers: &'b [HeaderRef<'b>]) -> ProducerRecord<'b> {
        ProducerRecord {
            topic: self.values.text("topic"),
            partition: self.partition.map(PartitionIndex),
            timestamp: None,
            key: self.record.key.as_deref(),
            value: self.record.value.as_deref(),
            headers,
        }
    }

    /// Sends the record, and waits until all in-sync replicas have the record.
    pub(crate) fn send(&self, visit: &Visit) -> Result<RecordMetadata, Failure> {
        let headers = self.headers();
        let record = self.to_send(&headers);
        let timeout = visit.cluster.settings.timeout;
        // The request limit is raised to 8 MiB, so that the topic's `max.message.bytes` decides how large a record may be.
        let config = ProducerConfig {
            delivery_timeout: timeout,
            max_block: timeout,
            max_request_size: 8 << 20,
            ..Default::default()
        };
        let client = visit.admin().client().clone();
        let entropy = connection::entropy()?;
        Ok(visit.wait(async {
            let producer = Producer::new(client, config, Clock::System, entropy);
            let delivery = producer.send(record).await?;
            producer.close().await;
            delivery.wait().await
        })?)
    }
}

fn headers(text: &str) -> Result<Value, String> {
    if text.trim_start().starts_with('[') {
        return serde_json::from_str(text).map_err(|error| error.to_string());
    }
    let header = |line: &str| match line.split_once('=') {
        Some((name, value)) => Ok(json!({"key": name, "value": value})),
        None => Err(format!("expected NAME=VALUE, not {line:?}")),
    };
    text.lines().filter(|line| !line.trim().is_empty()).map(header).collect()
}

#[cfg(test)]
mod tests {
    use proptest::option::of;
    use proptest::prelude::*;

    use super::*;

    fn part() -> impl Strategy<Value = Part> {
        let bytes = prop_oneof![
            "[a=\\[ \r\n\t]{0,4}".prop_map(String::into_bytes),
            any::<[u8; 2]>().prop_map(Vec::from)
        ];
        bytes.prop_map(|bytes| Part::of(&bytes, usize::MAX))
    }

    proptest! {
        #[test]
        fn a_record_that_is_sent_again_has_the_same_bytes(
            key in of(part()),
            value in of(part()),
            headers in proptest::collection::vec(("[a=\\[ \n]{0,3}", of(part())), 0..3),
        ) {
            let headers: Vec<_> = headers.into_iter().map(|(name, value)| (Part::of(name.as_bytes(), 9), value)).collect();
            let record = Found { key, value, header_count: headers.len(), headers, ..Found::default() };
            let values = fields_of(&record, Query::default());
            prop_assert!(!values.encoded().contains("%0D"));
            prop_assert_eq!(Draft::of(&values).map(|draft| draft.found()).ok(), Some(record));
        }
    }
}
