//! The unique id of a record, and the names of the keys that remember ids.

use std::collections::BTreeMap;
use std::time::Duration;

use connect_model::settings::{FromSetting, Problems, Settings};
use connect_model::{Data, Value};
use connector::{Feedback, Notices, Origin, SinkRecord, TaskContext};
use types::TopicName;

/// The settings `dedupe.id` and `dedupe.ttl`.
#[derive(Clone)]
pub(crate) struct Ids {
    pub(crate) source: Source,
    pub(crate) lifetime: Duration,
    /// The ids that Kafka has given to the topics.
    topics: BTreeMap<TopicName, String>,
    has_warned: bool,
    notices: Notices,
}

#[derive(Clone, PartialEq)]
pub(crate) enum Source {
    Key,
    Header(String),
    Field(Vec<String>),
    /// No record has an id, so the sinks for Redis know each record by its position.
    Offset,
}

impl FromSetting for Source {
    fn from_setting(text: &str) -> Result<Self, String> {
        match text.split_once(':').filter(|(_, name)| !name.is_empty()) {
            None if text == "key" => Ok(Self::Key),
            None if text == "offset" => Ok(Self::Offset),
            Some(("header", name)) => Ok(Self::Header(name.into())),
            Some(("field", path)) => Ok(Self::Field(path.split('.').map(Into::into).collect())),
            _ => Err("must be key, header:NAME, field:PATH or offset".into()),
        }
    }
}

impl Ids {
    pub(crate) fn new(source: Source, lifetime: Duration) -> Self {
        Self { source, lifetime, topics: BTreeMap::new(), has_warned: false, notices: Notices::default() }
    }

    /// `None` if dedupe is off.
    pub(crate) fn read(settings: &Settings) -> Result<Option<Self>, Problems> {
        let lifetime = Duration::from_secs(settings.get("dedupe.ttl")?);
        Ok(settings.optional("dedupe.id")?.map(|source| Self::new(source, lifetime)))
    }

    /// Copies and missing ids show in the status of this task.
    pub(crate) fn of_task(self, task: &TaskContext<'_>) -> Self {
        Self { notices: task.connector.notices.clone(), ..self }
    }

    /// Counts skipped records from `first` on.
    pub(crate) fn count_copies(&self, count: u64, first: &Origin) {
        self.notices.dropped(
            "a copy by dedupe.id",
            count,
            format_args!("{} from offset {}", first.partition, first.offset),
        );
    }

    /// A topic that is created again begins without ids, since its producer may count from the start.
    pub(crate) fn learn_topics(&mut self, assigned: &Feedback) {
        self.topics.extend(assigned.topic_ids.iter().map(|(topic, id)| (topic.clone(), id.to_string())));
    }

    /// The id with its topic. A tombstone is no copy of the value that it deletes.
    pub(crate) fn of(&mut self, SinkRecord { record, origin }: &SinkRecord) -> Option<Vec<u8>> {
        // Keys and headers count as Kafka has them: a converter would read `07` and `7` as the same number.
        let id = match &self.source {
            Source::Key => origin.key.as_deref().map(Vec::from),
            Source::Header(name) => origin
                .headers
                .iter()
                .rfind(|header| header.0 == *name)
                .and_then(|header| header.1.as_deref().map(Vec::from)),
            Source::Field(path) => field(&record.value, path),
            Source::Offset => return None,
        };
        let (id, is_tombstone) = (id.filter(|id| !id.is_empty()), record.value.value.is_null());
        if id.is_none() && !is_tombstone && !std::mem::replace(&mut self.has_warned, true) {
            let Origin { partition, offset, .. } = &**origin;
            self.notices.warn(
                "dedupe.id",
                format_args!("records without one are all delivered (first: {partition} at offset {offset})"),
            );
        }
        let kind = if is_tombstone { "tombstone" } else { "id" };
        Some(self.in_topic(origin, kind, &id?))
    }

    /// Names one record. The time tells apart the records at one offset of a partition that was truncated.
    pub(crate) fn position(&self, origin: &Origin) -> Vec<u8> {
        let place =
            format!("{}@{}@{}", origin.partition.partition, origin.offset, origin.timestamp_ms.unwrap_or(-1));
        self.in_topic(origin, "at", place.as_bytes())
    }

    fn in_topic(&self, origin: &Origin, kind: &str, name: &[u8]) -> Vec<u8> {
        let topic = &origin.partition.topic;
        let topic_id = self.topics.get(topic).map_or("", String::as_str);
        [format!("{topic}:{topic_id}:{kind}:").as_bytes(), name].concat()
    }
}

/// The name for the ids of a connector. Several clusters can share one Redis.
pub(crate) fn scope(task: &TaskContext<'_>) -> String {
    format!("{}/{}", task.cluster_id, task.connector.name)
}

/// The beginning of all keys of a connector or of a group. No prefix is the beginning of another.
pub(crate) fn prefix(name: &str) -> String {
    format!("milena:dedupe:{}:", name.replace('%', "%25").replace(':', "%3A"))
}

fn field(data: &Data, path: &[String]) -> Option<Vec<u8>> {
    let (_, value) =
        path.iter().try_fold((data.schema.as_ref(), &data.value), |(schema, value), name| match value {
            Value::Map(map) => Some((schema.and_then(|schema| schema.items()), map.get(name)?)),
            Value::Struct(values) => {
                schema?.field(name).and_then(|(at, schema)| Some((Some(schema), values.get(at)?)))
            }
            _ => None,
        })?;
    match value {
        Value::String(text) => Some(text.as_bytes().into()),
        Value::Bytes(bytes) => Some(bytes.to_vec()),
        Value::Decimal(number) => Some(number.to_string().into()),
        // A float is no id, because different numbers are rounded to the same one.
        other => other.as_i64().map(|number| number.to_string().into()),
    }
}

#[cfg(test)]
mod tests {
    use connect_model::{Field, Map, Record, Schema, Type};
    use types::{Offset, TopicPartition};

    use super::*;

    fn id(source: &str, value: &Data) -> Option<String> {
        let origin = Origin {
            partition: TopicPartition::new("t", 0),
            offset: Offset(0),
            timestamp_ms: None,
            key: Some("k".into()),
            value: None,
            headers: vec![("id".into(), Some("07".into())), ("empty".into(), Some("".into()))],
        };
        let record = SinkRecord {
            record: Record { value: value.clone(), ..Record::default() },
            origin: origin.into(),
        };
        let mut ids = Ids::new(Source::from_setting(source).unwrap(), Duration::ZERO);
        ids.topics.insert("t".into(), "T".into());
        ids.of(&record).map(|id| String::from_utf8(id).unwrap())
    }

    #[test]
    fn an_id_is_exact_or_missing() {
        let fields =
            [Field::new("a", Schema::map(Type::String, Type::Int64)), Field::new("float", Type::Float64)];
        let row = Value::Struct(vec![Map::from_iter([("b", 5_i64)]).into(), 0.5_f64.into()]);
        let row = Data::new(Schema::structure(fields).unwrap(), row);
        assert_eq!(
            ["key", "header:id", "field:a.b"].map(|source| id(source, &row).unwrap()),
            ["t:T:id:k", "t:T:id:07", "t:T:id:5"]
        );
        assert_eq!(id("key", &Data::default()).unwrap(), "t:T:tombstone:k");
        for source in ["header:empty", "header:other", "field:a", "field:a.b.c", "field:float"] {
            assert_eq!(id(source, &row), None, "{source}");
        }
    }

    #[test]
    fn two_connectors_share_no_keys() {
        assert!(!prefix("a:b").starts_with(&prefix("a")));
        assert_ne!(prefix("a:b"), prefix("a%3Ab"));
    }
}
