//! Kafka's predicates, and one with an expression in CEL.

use std::borrow::Cow;

use super::Predicate;
use crate::converters::JsonFormat;
use crate::error::{DataError, Outcome};
use crate::java::Pattern;
use crate::settings::{Key, Plugin, Problems, Settings};
use crate::{Data, Text, Value};

/// All predicates.
pub static PREDICATES: &[Plugin<Predicate>] = &[
    Plugin {
        class: "org.apache.kafka.connect.transforms.predicates.HasHeaderKey",
        summary: "True for records with a certain header.",
        keys: &[Key::string("name", "The name of the header.").required()],
        create: |settings| {
            let name: Text = settings.filled("name")?;
            Ok(Box::new(move |record| Ok(record.headers.iter().any(|header| header.name == name))))
        },
    },
    Plugin {
        class: "org.apache.kafka.connect.transforms.predicates.RecordIsTombstone",
        summary: "True for records whose value is null.",
        keys: &[],
        create: |_| Ok(Box::new(|record| Ok(record.value.value.is_null()))),
    },
    Plugin {
        class: "org.apache.kafka.connect.transforms.predicates.TopicNameMatches",
        summary: "True for records of certain topics.",
        keys: &[Key::string("pattern", "A regular expression for whole names.").required()],
        create: |settings| {
            let pattern: Pattern = settings.filled("pattern")?;
            Ok(Box::new(move |record| pattern.matches(&record.topic)))
        },
    },
    Plugin {
        class: "milena.connect.predicates.Cel",
        summary: "True for records that match an expression in CEL, as in the console's search.",
        keys: &[EXPRESSION],
        create: cel,
    },
];

const EXPRESSION: Key = Key::string(
    "expression",
    "For example `has(record.value) && record.value.total > 100`. Structs and maps are seen as JSON. \
     A missing partition, offset or timestamp is -1. Reading a missing field is an error.",
)
.required();

fn cel(settings: &Settings) -> Result<Predicate, Problems> {
    let filter = cel_filter::Filter::parse(&settings.get::<Text>(EXPRESSION.name)?)
        .map_err(|error| Problems::of(EXPRESSION.name, error))?;
    Ok(Box::new(move |record| {
        let (key, value) = (bytes(&record.key)?, bytes(&record.value)?);
        let values = record.headers.iter().map(|header| bytes(&header.data)).collect::<Outcome<Vec<_>>>()?;
        let headers: Vec<_> = record
            .headers
            .iter()
            .zip(&values)
            .map(|(header, value)| (header.name.as_bytes(), value.as_deref()))
            .collect();
        let seen = cel_filter::Record {
            partition: record.partition.unwrap_or(-1),
            offset: record.offset.unwrap_or(-1),
            timestamp_ms: record.timestamp_ms.unwrap_or(-1),
            key: key.as_deref(),
            value: value.as_deref(),
            headers: &headers,
        };
        filter.matches(&seen).map_err(|error| DataError::new(error.to_string()))
    }))
}

fn bytes(data: &Data) -> Outcome<Option<Cow<'_, [u8]>>> {
    Ok(match &data.value {
        Value::Null => None,
        Value::String(text) => Some(text.as_bytes().into()),
        Value::Bytes(bytes) => Some(bytes[..].into()),
        value => {
            let mut json = Vec::with_capacity(256);
            JsonFormat::default().write(data.schema.as_ref(), value, &mut json)?;
            Some(json.into())
        }
    })
}
