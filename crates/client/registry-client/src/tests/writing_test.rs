//! The choice of a writer's schema, and the example of the manual.

#[path = "../../examples/schema_orders.rs"]
#[allow(dead_code, reason = "the test calls what `main` calls")]
mod example;

use super::{Scripted, client_of, found, unknown};
use crate::{JsonStyle, Part, SchemaChoice, SchemaSource, SchemaText, SchemaType, SubjectStrategy};

const EXAMPLE: &str = include_str!("../../examples/schema_orders.rs");

#[tokio::test(flavor = "multi_thread")]
async fn the_example_of_the_page_writes_and_reads() {
    assert!(include_str!("../../../../../docs/schema-commands.md").contains(EXAMPLE));
    let registry =
        Scripted::start(|_| found(EXAMPLE.split("r#\"").nth(1).unwrap().split("\"#").next().unwrap(), ""));
    let node = embedded::Milena::builder().start().unwrap();
    example::write_and_read(node.bootstrap(), &registry.url).await.unwrap();
}

#[tokio::test]
async fn a_strategy_names_the_subject_after_the_chosen_message() {
    const FILE: &str = "syntax = \"proto3\"; package p; message A {} message B { int32 n = 1; }";
    let registry = Scripted::start(|line| match line {
        "POST /subjects/t-p%2EB" => found(FILE, r#","schemaType":"PROTOBUF""#),
        _ => unknown(),
    });
    let choice = SchemaChoice {
        strategy: SubjectStrategy::named("any.package.TopicRecordNameStrategy").unwrap(),
        message: Some("B".to_owned()),
        ..SchemaSource::LookUp(SchemaText::new(SchemaType::Protobuf, FILE)).into()
    };
    let client = client_of(&registry.url, &[]);
    for _ in 0..2 {
        let encoder = client.encoder("t", Part::Value, &choice).await.unwrap();
        assert_eq!(encoder.encode(r#"{"n":7}"#, JsonStyle::Plain), Ok(vec![0, 0, 0, 0, 1, 2, 2, 8, 7]));
    }
    assert_eq!(registry.count(), 1);
}

#[tokio::test]
async fn nothing_is_written_with_a_schema_whose_rules_would_be_skipped() {
    let registry = Scripted::start(|_| {
        found("\"string\"", r#","ruleSet":{"domainRules":[{"name":"hide","mode":"WRITEREAD"}]}"#)
    });
    let error =
        client_of(&registry.url, &[]).encoder("t", Part::Key, &SchemaChoice::default()).await.unwrap_err();
    assert!(error.to_string().contains("rule \"hide\""), "{error}");
}
