//! Messages, references, and the deliberate differences from Java. The expected values are model-labelled.

use super::*;
use crate::Direction::{Backward, Forward};
use crate::Strictness::{New, Stored};

fn order(fields: &str) -> String {
    format!(r#"{{"type":"record","name":"Order","fields":[{fields}]}}"#)
}

fn parsed(text: &str) -> AvroSchema {
    AvroSchema::parse(text, &[], New).unwrap()
}

fn verdict(old: &str, new: &str, direction: Direction) -> Vec<String> {
    let found = parsed(new).incompatibilities(&parsed(old), direction, &mut 0);
    found.into_iter().flat_map(|it| [format!("{} {}", it.kind, it.path), it.reason, it.advice]).collect()
}

#[test]
fn a_schema_can_be_shared_between_threads() {
    let _: &(dyn Send + Sync) = &parsed(r#""int""#);
}

#[test]
fn only_the_names_of_the_outermost_record_are_top_level_fields() {
    let text = order(r#"{"name":"id","type":"int","aliases":["key"]}"#);
    assert!(parsed(&text).has_top_level_field("id"));
    assert!(!parsed(&text).has_top_level_field("key"));
    assert!(!parsed(&format!("[{text}]")).has_top_level_field("id"));
}

#[test]
fn an_error_names_its_place_and_its_reference() {
    let text = order(r#"{"name":"a","type":"int","default":"1"}"#);
    assert_eq!(
        AvroSchema::parse(&text, &[], New).unwrap_err().to_string(),
        "the default of the field a does not fit its type, int (at /fields/0/default)"
    );
    let reference = Referenced { name: "Order", text: &order(r#"{"name":"a","type":["null","Item"]}"#) };
    assert_eq!(
        AvroSchema::parse(r#""Order""#, &[reference], New).unwrap_err().to_string(),
        "in the reference Order: the type Item is defined neither in the schema nor in a reference (at /fields/0/type/1)"
    );
}

#[test]
fn the_advice_is_about_the_new_schema_in_both_directions() {
    let (old, new) = (order(r#"{"name":"sum","type":"int"}"#), order(r#"{"name":"total","type":"int"}"#));
    assert_eq!(
        verdict(&old, &new, Backward),
        [
            "READER_FIELD_MISSING_DEFAULT_VALUE /fields/0",
            "field total of record Order: the old schema does not write this field, and the new schema has no default for it",
            "give the field total a default, or its old name as an alias if it was renamed",
        ]
    );
    assert_eq!(
        verdict(&old, &new, Forward),
        [
            "READER_FIELD_MISSING_DEFAULT_VALUE /fields/0",
            "field sum of record Order: the new schema does not write this field, and the old schema has no default for it",
            "keep the field sum until the readers have a version in which it has a default",
        ]
    );
}

#[test]
fn a_logical_type_that_changes_values_is_incompatible() {
    let decimal = |precision, scale| {
        format!(r#"{{"type":"bytes","logicalType":"decimal","precision":{precision},"scale":{scale}}}"#)
    };
    let long = |logical| format!(r#"{{"type":"long","logicalType":"{logical}"}}"#);
    let optional = |logical| format!(r#"["null",{}]"#, long(logical));
    let debezium = |name| format!(r#"{{"type":"long","connect.name":"io.debezium.time.{name}"}}"#);
    assert_eq!(
        verdict(&decimal(10, 2), &decimal(10, 4), Backward),
        [
            "LOGICAL_TYPE_CHANGED /logicalType",
            "the old schema writes decimal(10, 2), whose values would change if the new schema read them as decimal(10, 4)",
            "keep decimal(10, 2) here, and put other values into a new field",
        ]
    );
    for (old, new, is_compatible) in [
        (decimal(10, 2), decimal(12, 2), true),
        (decimal(12, 2), decimal(10, 2), false),
        (decimal(10, 2), r#""string""#.to_owned(), false),
        (r#""string""#.to_owned(), decimal(10, 2), false),
        (decimal(10, 4), format!(r#"["string",{}]"#, decimal(10, 2)), false),
        (debezium("Timestamp"), debezium("MicroTimestamp"), false),
        (debezium("MicroTimestamp"), long("timestamp-millis"), false),
        (debezium("Timestamp"), long("timestamp-millis"), true),
        (long("timestamp-millis"), long("local-timestamp-millis"), false),
        (optional("timestamp-millis"), optional("timestamp-micros"), false),
        (r#"{"type":"int","logicalType":"date"}"#.to_owned(), long("timestamp-millis"), false),
        (r#""long""#.to_owned(), long("timestamp-millis"), true),
    ] {
        let found = parsed(&new).incompatibilities(&parsed(&old), Backward, &mut 0);
        assert_eq!(found.is_empty(), is_compatible, "{old} to {new}");
    }
}

#[test]
fn a_promotion_that_changes_values_is_incompatible() {
    assert_eq!(
        verdict(r#""long""#, r#""double""#, Backward),
        [
            "LOSSY_PROMOTION /",
            "the old schema writes long, whose values can change if the new schema reads them as double",
            "keep long, alone or as a branch of a union",
        ]
    );
    for (old, new, is_compatible) in [
        ("'int'", "'float'", false),
        ("'long'", "'float'", false),
        ("'bytes'", "'string'", false),
        ("['null','long']", "['null','double']", false),
        ("'int'", "['float','long']", false),
        ("'int'", "['long','float']", true),
        ("'long'", "['double','long']", true),
        ("'int'", "'double'", true),
        ("'float'", "'double'", true),
        ("'string'", "'bytes'", true),
    ] {
        let [old, new] = [old, new].map(|it| it.replace('\'', "\""));
        let found = parsed(&new).incompatibilities(&parsed(&old), Backward, &mut 0);
        assert_eq!(found.is_empty(), is_compatible, "{old} to {new}");
    }
}

#[test]
fn a_change_inside_a_union_is_explained_by_its_field() {
    let optional = |id| format!(r#"["null",{}]"#, order(&format!(r#"{{"name":"id","type":"{id}"}}"#)));
    assert_eq!(
        verdict(&optional("long"), &optional("int"), Backward),
        [
            "MISSING_UNION_BRANCH /1",
            "field id of record Order: the old schema writes long, which the new schema cannot read as int",
            "keep long, alone or as a branch of a union",
        ]
    );
}

#[test]
fn a_stored_schema_may_use_names_as_other_parsers_allow() {
    let inner = r#"{"type":"record","name":"shop.Item","fields":[{"name":"of","type":"Order"}]}"#;
    let text = order(&format!(r#"{{"name":"a","type":["null",{inner}]}}"#));
    assert!(AvroSchema::parse(&text, &[], New).is_err());
    assert!(AvroSchema::parse(&text, &[], Stored).is_ok());
}

#[test]
fn a_name_may_stand_inside_an_object() {
    let unit = Referenced { name: "Unit", text: r#"{"type":"enum","name":"Unit","symbols":["GRAM"]}"# };
    let canonical = |used: String| {
        let earlier = r#"{"name":"a","type":{"type":"fixed","name":"Code","size":1}}"#;
        let text = order(&format!(r#"{earlier},{{"name":"b","type":{used}}}"#));
        AvroSchema::parse(&text, &[unit], New).ok().map(|schema| schema.canonical())
    };
    for name in ["Unit", "Code", "Order"] {
        assert_eq!(
            canonical(format!(r#"{{"type":"{name}"}}"#)).unwrap(),
            canonical(format!("{name:?}")).unwrap()
        );
    }
    assert_eq!(canonical(r#"{"type":"Other"}"#.to_owned()), None);
}

#[test]
fn a_recursive_type_inside_a_reference_can_be_repeated() {
    let inner = order(r#"{"name":"next","type":["null","Order"]}"#);
    let references = [Referenced { name: "all", text: &format!("[{inner}]") }];
    for text in
        [r#"{"type":"map","values":"Order"}"#.to_owned(), format!(r#"{{"type":"map","values":{inner}}}"#)]
    {
        assert!(AvroSchema::parse(&text, &references, New).unwrap().canonical().contains(&inner));
    }
}

#[test]
fn normalizing_does_not_rename_a_type_without_a_namespace() {
    let inner = r#"{"type":"fixed","name":"Id","namespace":"","size":1}"#;
    let text =
        format!(r#"{{"type":"record","name":"shop.Order","fields":[{{"name":"id","type":{inner}}}]}}"#);
    assert!(parsed(&text).normalized().contains(inner));
}

#[test]
fn the_comparable_text_defines_referenced_types_and_sorts_properties() {
    let text = r#"{"type":"fixed","name":"F","size":1,"b":1,"a":2} // a comment"#;
    let referring = AvroSchema::parse(r#"["F"]"#, &[Referenced { name: "F", text }], New).unwrap();
    assert_eq!(referring.comparable_text().unwrap(), r#"[{"a":2,"b":1,"name":"F","size":1,"type":"fixed"}]"#);
}
