//! The topic keys of Confluent Server that make brokers check schema ids. Apache Kafka does not have them, so they are only shown for
//! topics that set them.

use crate::node_key::KeyType::{Boolean, Text};
use crate::node_key::Valid::{self, Any, OneOf};
use crate::topic_key::{TopicKey, topic_key};

const TOPIC_NAME: &str = "io.confluent.kafka.serializers.subject.TopicNameStrategy";
const RECORD_NAME: &str = "io.confluent.kafka.serializers.subject.RecordNameStrategy";
const TOPIC_RECORD_NAME: &str = "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy";
const STRATEGIES: Valid = OneOf(&[TOPIC_NAME, RECORD_NAME, TOPIC_RECORD_NAME]);

const KEY_STRATEGY: &str = "confluent.key.subject.name.strategy";
const VALUE_STRATEGY: &str = "confluent.value.subject.name.strategy";

#[rustfmt::skip]
pub(crate) const KEYS: &[TopicKey] = &[
    topic_key(SchemaValidation::OF_KEYS, Boolean, Some("false"), Any, &[],
        "Whether brokers reject records whose key lacks the id of a registered schema. Apache Kafka does not have this setting.").internal(),
    topic_key(KEY_STRATEGY, Text, Some(TOPIC_NAME), STRATEGIES, &[],
        "Which subjects have the schemas that confluent.key.schema.validation accepts. Apache Kafka does not have this setting.").internal(),
    topic_key(SchemaValidation::OF_VALUES, Boolean, Some("false"), Any, &[],
        "Whether brokers reject records whose value lacks the id of a registered schema. Apache Kafka does not have this setting.").internal(),
    topic_key(VALUE_STRATEGY, Text, Some(TOPIC_NAME), STRATEGIES, &[],
        "Which subjects have the schemas that confluent.value.schema.validation accepts. Apache Kafka does not have this setting.").internal(),
];

/// How serializers name the subject of a schema.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SubjectStrategy {
    /// `TOPIC-key` or `TOPIC-value`.
    Topic,
    /// The full name of the record type.
    Record,
    /// `TOPIC-` and the full name of the record type.
    TopicRecord,
}

/// Which parts of a topic's records need a schema id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SchemaValidation {
    /// `None` if keys are not checked.
    pub key: Option<SubjectStrategy>,
    /// `None` if values are not checked.
    pub value: Option<SubjectStrategy>,
}

impl SchemaValidation {
    /// The setting that switches the check of keys on.
    pub const OF_KEYS: &str = "confluent.key.schema.validation";
    /// The setting that switches the check of values on.
    pub const OF_VALUES: &str = "confluent.value.schema.validation";

    /// Whether anything is checked.
    pub const fn is_on(self) -> bool {
        self.key.is_some() || self.value.is_some()
    }

    /// `text` returns the effective value of a setting.
    pub(crate) fn read(text: &dyn Fn(&str) -> String) -> Self {
        let of_part = |switch, strategy| {
            (text(switch) == "true").then(|| match text(strategy).as_str() {
                RECORD_NAME => SubjectStrategy::Record,
                TOPIC_RECORD_NAME => SubjectStrategy::TopicRecord,
                _ => SubjectStrategy::Topic,
            })
        };
        Self { key: of_part(Self::OF_KEYS, KEY_STRATEGY), value: of_part(Self::OF_VALUES, VALUE_STRATEGY) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Properties, TopicLayers, TopicOverrides};

    #[test]
    fn the_settings_count_and_are_shown_only_where_they_are_set() {
        let none = TopicOverrides::new();
        let layers =
            TopicLayers { properties: &Properties::default(), dynamic_default: &none, dynamic_broker: &none };
        let set = [
            (SchemaValidation::OF_VALUES, "TRUE"),
            (VALUE_STRATEGY, RECORD_NAME),
            (KEY_STRATEGY, TOPIC_NAME),
        ];
        let set = TopicOverrides::from(set.map(|(key, value)| (key.to_owned(), value.to_owned())));
        assert_eq!(layers.validate(&set, &none), Ok(()));
        let expected = SchemaValidation { key: None, value: Some(SubjectStrategy::Record) };
        assert_eq!(layers.resolve(&set).schema_validation, expected);
        let shown = |own| layers.entries(own).iter().filter(|it| it.name.starts_with("confluent.")).count();
        assert_eq!((shown(&none), shown(&set)), (0, 3));

        assert!(layers.validate_change("__consumer_offsets", &set, &none).is_err());
        assert!(!layers.resolve_topic("__consumer_offsets", &set).schema_validation.is_on());
    }
}
