//! With default settings, a record that would leave a wrong row is rejected. The database is a file of SQLite.

use std::collections::VecDeque;
use std::sync::Arc;

use connect_model::{Data, Field, Record, Schema, Type, Value};
use connector::{Directories, Feedback, Notices, Origin, Sink, SinkRecord};
use types::{Offset, TopicPartition};

use super::rules::Rules;
use super::task::Writer;
use super::task_test::Emptied;
use crate::database::{Access, Session};

const PLACEHOLDER: &str = "__debezium_unavailable_value";

fn row(schema: Schema, value: Value) -> Data {
    Data::new(Schema::structure([Field::new("a", schema)]).unwrap(), Value::Struct(vec![value]))
}

fn text(value: &str) -> Data {
    row(Type::String.into(), value.into())
}

fn envelope(operation: &str) -> Data {
    let schema = Schema::structure([Field::new("op", Type::String)]).unwrap().named("t.Envelope");
    Data::new(schema, Value::Struct(vec![operation.into()]))
}

/// Writes values with the key 1 into an empty table. Returns its values, and why records were rejected.
async fn written(rules: Rules, column: &str, values: Vec<Data>) -> (String, String) {
    let directory = tempfile::tempdir().unwrap();
    let directories =
        Directories { roots: vec![directory.path().canonicalize().unwrap()], ..Directories::default() };
    let [mut own, session] =
        [(); 2].map(|()| Session::new(rules.url.clone(), Access::Write, &directories).unwrap());
    own.transact(&format!("CREATE TABLE t (id integer PRIMARY KEY, a {column});")).await.unwrap();
    let mut task = Writer::new(rules.into(), "sink", session, Arc::new(Emptied), Notices::default());
    let mut records = VecDeque::from_iter(values.into_iter().zip(0..).map(|(value, at)| {
        let partition = TopicPartition::new("t", 0);
        let origin = Origin {
            partition,
            offset: Offset(at),
            timestamp_ms: None,
            key: None,
            value: None,
            headers: Vec::new(),
        };
        let record = Record {
            topic: "t".into(),
            key: Data::new(Type::Int32, Value::Int32(1)),
            value,
            ..Record::default()
        };
        SinkRecord { record, origin: origin.into() }
    }));
    let mut feedback = Feedback::default();
    while !records.is_empty() {
        task.put(&mut records, &mut feedback).await.unwrap();
    }
    let rows = own.query::<1>("SELECT coalesce(a, 'null') FROM t").await.unwrap().concat().concat();
    (rows, feedback.rejected.iter().map(|it| it.1.to_string()).collect())
}

fn debezium(more: &str) -> Rules {
    let text = format!(
        "connection.url=jdbc:sqlite:db insert.mode=upsert primary.key.mode=record_key primary.key.fields=id {more}"
    );
    Rules::debezium(&crate::settings(&super::DEBEZIUM, &text)).unwrap()
}

#[tokio::test]
async fn a_delete_or_a_truncation_is_rejected_until_its_key_is_set() {
    for (removal, key) in [
        (envelope("d"), "delete.enabled"),
        (Data::default(), "delete.enabled"),
        (envelope("t"), "truncate.enabled"),
    ] {
        let values = vec![text("x"), removal];
        let (rows, why) = written(debezium(""), "text", values.clone()).await;
        assert!(rows == "x" && why.contains(&format!("{key}=false")), "{why}");
        for (setting, rows) in [(true, ""), (false, "x")] {
            let outcome = written(debezium(&format!("{key}={setting}")), "text", values.clone()).await;
            assert_eq!(outcome, (rows.into(), String::new()), "{key}={setting}");
        }
    }
}

#[tokio::test]
async fn a_placeholder_keeps_a_stored_value_and_never_makes_a_row() {
    for (more, values, expected, is_rejected) in [
        ("", vec![text("x"), text(PLACEHOLDER)], "x", false),
        ("unavailable.value.placeholder=same", vec![text("x"), text("same"), text(PLACEHOLDER)], "x", false),
        ("", vec![text(PLACEHOLDER)], "", true),
        ("insert.mode=insert", vec![text(PLACEHOLDER)], "", true),
        (
            "delete.enabled=true",
            vec![text("x"), text(PLACEHOLDER), envelope("d"), text(PLACEHOLDER)],
            "",
            true,
        ),
    ] {
        let (rows, why) = written(debezium(more), "text", values).await;
        assert_eq!((rows.as_str(), why.contains("placeholder")), (expected, is_rejected), "{more}: {why}");
    }
}

#[tokio::test]
async fn a_column_cuts_a_time_only_on_request() {
    let values = vec![row(connect_model::Logical::Timestamp.into(), Value::Timestamp(1))];
    let (rows, why) = written(debezium(""), "date", values.clone()).await;
    assert!(rows.is_empty() && why.contains("milena.rounding=approximate"), "{why}");
    assert_eq!(written(debezium("milena.rounding=approximate"), "date", values).await.0, "1970-01-01");
}

#[tokio::test]
async fn null_stays_null_in_a_field_with_a_default() {
    let text = "connection.url=jdbc:sqlite:db";
    let value = row(Schema::from(Type::String).optional().with_default(Value::from("x")), Value::Null);
    for rules in [
        Rules::confluent(&crate::settings(&super::CONFLUENT, text)),
        Rules::aiven(&crate::settings(&super::AIVEN, text)),
    ] {
        assert_eq!(written(rules.unwrap(), "text", vec![value.clone()]).await.0, "null");
    }
}

#[tokio::test]
async fn a_postal_code_never_becomes_a_number() {
    let (rows, why) = written(debezium(""), "integer", vec![text("8"), text("007")]).await;
    assert!(rows == "8" && why.contains("would not store a value as it is"), "{why}");
}

#[test]
fn a_time_of_a_converter_gets_a_time_column_in_every_class() {
    let rules =
        Rules::confluent(&crate::settings(&super::CONFLUENT, "connection.url=jdbc:mysql://db")).unwrap();
    let schema = Schema::from(Type::String).named("io.debezium.time.ZonedTimestamp");
    assert_eq!(super::column_types::type_of(&schema, &rules), "longtext");
    let schema = schema.with_parameters([(Schema::TIME_TYPE, "google.protobuf.Timestamp")]);
    assert_eq!(super::column_types::type_of(&schema, &rules), "datetime(6)");
}
