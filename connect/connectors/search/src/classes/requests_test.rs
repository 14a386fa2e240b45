//! From the settings of each class to the lines of a request.

use connect_model::converters::JsonFormat;
use connect_model::settings::Settings;
use connect_model::{Data, Decimal, Field, Record, Schema, Type};
use connector::{Class, Origin, SinkRecord};
use serde_json::{Value, json};
use types::{Offset, TopicPartition};

use super::{aiven, confluent};
use crate::action::Action;
use crate::rules::Rules;

fn settings(class: &Class, pairs: &str) -> Settings {
    let pairs = pairs
        .split_whitespace()
        .chain(["connection.url=http://localhost"])
        .filter_map(|pair| pair.split_once('='));
    Settings::read(class.plugin.keys, &pairs.map(|(key, value)| (key.into(), value.into())).collect())
        .unwrap()
}

fn of_confluent(pairs: &str) -> Rules {
    confluent::rules(&settings(&confluent::CLASS, pairs)).unwrap()
}

/// The lines for a record that a transform has moved from the topic `raw` to `Orders`.
fn lines(rules: &Rules, key: &str, value: &str) -> Option<Value> {
    let value = Data::schemaless(JsonFormat::default().read(None, value.as_bytes()).unwrap());
    Some(request(rules, key, value)?.lines().map(|line| line.parse::<Value>().unwrap()).collect())
}

fn request(rules: &Rules, key: &str, value: Data) -> Option<String> {
    let record = Record {
        topic: "Orders".into(),
        key: Data::schemaless(key),
        value,
        timestamp_ms: Some(99),
        ..Record::default()
    };
    let origin = Origin {
        partition: TopicPartition::new("raw", 2),
        offset: Offset(7),
        timestamp_ms: None,
        key: None,
        value: None,
        headers: Vec::new(),
    };
    let action = Action::of(rules, &SinkRecord { record, origin: origin.into() }).ok()?;
    String::from_utf8(action.map(|action| action.lines).unwrap_or_default()).ok()
}

#[test]
fn any_key_stays_an_id_and_the_offset_is_the_version() {
    let head = json!({"_index": "orders", "_id": "\"}\n", "version": 7, "version_type": "external_gte"});
    assert_eq!(
        lines(&of_confluent(""), "\"}\n", r#"{"a":"\n"}"#).unwrap(),
        json!([{"index": head}, {"a": "\n"}])
    );
}

#[test]
fn a_deletion_among_upserts_has_no_version() {
    let rules = of_confluent("write.method=UPSERT behavior.on.null.values=delete");
    assert_eq!(lines(&rules, "k", "null").unwrap(), json!([{"delete": {"_index": "orders", "_id": "k"}}]));
}

#[test]
fn a_data_stream_gets_a_time_and_the_position_in_kafka_as_id() {
    let rules = of_confluent(
        "key.ignore=true data.stream.type=LOGS data.stream.dataset=shop data.stream.timestamp.field=a,b",
    );
    let head = json!({"create": {"_index": "logs-shop-orders", "_id": "raw+2+7"}});
    assert_eq!(lines(&rules, "", r#"{"b":5}"#).unwrap(), json!([head, {"b": 5, "@timestamp": 5}]));
    assert_eq!(lines(&rules, "", "{}").unwrap(), json!([head, {"@timestamp": 99}]));
}

#[test]
fn records_that_would_spoil_a_request_are_not_sent() {
    for (key, value) in [("", "{}"), (&"k".repeat(513), "{}"), ("k", "[]"), ("k", "null")] {
        assert_eq!(lines(&of_confluent(""), key, value), None, "{key} {value}");
    }
    assert_eq!(lines(&of_confluent("external.version.header=v"), "k", "{}"), None);
}

#[test]
fn settings_that_do_not_fit_together_are_refused_by_name() {
    for (pairs, key) in [
        ("data.stream.enabled=true index.write.method=upsert", "index.write.method"),
        ("data.stream.enabled=true behavior.on.null.values=delete", "behavior.on.null.values"),
        ("data.stream.enabled=true data.stream.prefix=a/b", "data.stream.prefix"),
        ("routing.type=value", "routing.type.record.value.path"),
        ("existing.resource.type=index", "topic.to.existing.resource.mapping"),
    ] {
        assert_eq!(aiven::rules(&settings(&aiven::CLASS, pairs)).err().unwrap().0[0].key, key);
    }
}

/// The JSON of the only field of a struct, in an index and in a data stream.
fn written(schema: impl Into<Schema>, value: connect_model::Value) -> [String; 2] {
    let schema = Schema::structure([Field::new("n", schema.into())]).unwrap();
    let value = Data::new(schema, connect_model::Value::Struct(vec![value]));
    ["", "data.stream.type=logs data.stream.dataset=shop"].map(|pairs| {
        let lines = request(&of_confluent(pairs), "k", value.clone()).unwrap();
        let field = lines.split_once("\n{\"n\":").unwrap().1.strip_suffix("}\n").unwrap();
        field.trim_end_matches(r#","@timestamp":99"#).to_owned()
    })
}

#[test]
fn hard_values_arrive_unchanged() {
    for digits in hard_values::integers().into_iter().chain(hard_values::decimals()) {
        let number = Decimal::parse(&digits).unwrap();
        for json in written(
            Schema::from(connect_model::Logical::Decimal { scale: number.scale() }),
            connect_model::Value::Decimal(number.clone()),
        ) {
            assert_eq!(Decimal::parse(&json).unwrap().with_scale(number.scale()).as_ref(), Some(&number));
        }
    }
    for number in
        hard_values::doubles().into_iter().chain(hard_values::seeded(1).take(200).map(f64::from_bits))
    {
        for json in written(Type::Float64, number.into()) {
            assert_eq!(json.trim_matches('"').parse::<f64>().unwrap().to_string(), number.to_string());
        }
    }
    for text in hard_values::texts() {
        for json in written(Type::String, text.as_str().into()) {
            assert_eq!(json.parse::<Value>().unwrap(), text);
        }
    }
}

#[test]
fn a_null_that_the_converter_has_kept_does_not_become_the_default() {
    let schema = Schema::from(Type::Int64).optional().with_default(0_i64);
    assert_eq!(written(schema, connect_model::Value::Null), ["null", "null"]);
}

#[test]
fn no_class_skips_a_tombstone_by_default() {
    for rules in [of_confluent(""), aiven::rules(&settings(&aiven::CLASS, "")).unwrap()] {
        assert!(rules.on_null == crate::rules::OnNull::Fail);
    }
}
