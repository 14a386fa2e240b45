//! Canonical texts, refused schemas, and the targets of `$ref`.

use super::{JsonSchema, Policy};
use crate::{Direction, Referenced, SchemaError, Strictness};

const REFERENCES: [Referenced<'_>; 5] = [
    Referenced { name: "lib/null.json", text: r#"{"type":"null"}"# },
    Referenced { name: "lib/all.json", text: r##"{"a":{"$ref":"null.json"},"b":{"$ref":"#/a"}}"## },
    Referenced { name: "alias", text: r#"{"$id":"https://other.example/id","$ref":"lib/null.json"}"# },
    Referenced { name: "https://a.example/x/null", text: r#"{"type":"null"}"# },
    Referenced { name: "bad", text: r#"{"items":[{"minItems":"1"}]}"# },
];

fn parse(text: &str) -> Result<JsonSchema, SchemaError> {
    JsonSchema::parse(text, &REFERENCES, Strictness::New)
}

#[test]
fn texts_are_those_of_jackson() {
    for line in include_str!("testdata/jackson.tsv").lines().filter(|line| !line.starts_with('#')) {
        let texts: Vec<_> = line.split('\t').map(|value| format!(r#"{{"default":{value}}}"#)).collect();
        match parse(&texts[0]) {
            Ok(schema) => assert_eq!([schema.canonical(), schema.normalized()], texts[1..]),
            Err(error) => assert!(line.ends_with("refused"), "{line}: {error}"),
        }
    }
}

#[test]
fn a_keyword_with_a_wrong_value_is_refused_unless_the_schema_is_stored() {
    for (text, expected) in [
        (r#"{"type":"record"}"#, "#/type"),
        (r#"{"type":["null",1]}"#, "#/type"),
        (r#"{"properties":{"a":"string"}}"#, "#/properties/a"),
        (r#"{"properties":{"a":{"required":true}}}"#, "#/properties/a/required"),
        (r#"{"oneOf":[{},{"maxLength":1.5}]}"#, "#/oneOf/1/maxLength"),
        (r#"{"if":{"enum":1}}"#, "#/if/enum"),
        (r#"{"multipleOf":0.0}"#, "#/multipleOf"),
        (r#"{"pattern":"(a"}"#, "#/pattern"),
        (r#"{"patternProperties":{"*":{}}}"#, "#/patternProperties"),
        (r#"{"dependencies":{"a":[1]}}"#, "#/dependencies"),
        (r#"{"exclusiveMinimum":true}"#, "#/exclusiveMinimum"),
        (r#"{"$ref":1}"#, "#/$ref"),
        (
            r#"{"$schema":"https://json-schema.org/draft/2020-12/schema","$defs":{"a":{"items":[]}}}"#,
            "#/$defs/a/items",
        ),
    ] {
        assert!(matches!(parse(text), Err(SchemaError::Invalid { path, .. }) if path == expected), "{text}");
        JsonSchema::parse(text, &[], Strictness::Stored).expect(text);
    }
}

#[test]
fn errors_say_what_is_wrong_and_where() {
    for (text, expected) in [
        ("[]", "a schema must be an object"),
        ("{", "not JSON"),
        (
            r#"{"$ref":"https://a.example/b"}"#,
            r#"the $ref "https://a.example/b" is not among the references"#,
        ),
        (r#"{"$ref":"lib/all.json#/c"}"#, r#"the $ref "lib/all.json#/c" leads to nothing (at #/$ref)"#),
        (r##"{"$ref":"#a","default":{"$id":"#a"}}"##, r##"the $ref "#a" leads to nothing"##),
        (
            r#"{"$ref":"bad"}"#,
            r#"in the reference bad: "minItems" must be an integer (at #/items/0/minItems)"#,
        ),
    ] {
        let error = parse(text).unwrap_err().to_string();
        assert!(error.starts_with(expected), "{error}");
    }
}

#[test]
fn each_form_of_ref_finds_its_target() {
    let null = parse(r#"{"type":"null"}"#).unwrap();
    for text in [
        r##"{"$ref":"#/a~1b~0%20%C3%A9/1","a/b~ é":[{},{"type":"null"}]}"##,
        r##"{"$ref":"#/$defs/a","definitions":{"a":{"type":"null"}}}"##,
        r##"{"$ref":"#a","definitions":{"default":{"$id":"#a","type":"null"}}}"##,
        r##"{"$ref":"#a","$schema":"http://json-schema.org/draft-04/schema#","x":{"id":"#a","type":"null"}}"##,
        r##"{"$ref":"urn:x#a","x":{"$id":"urn:x","y":{"$anchor":"a","type":"null"}},"z":{"$anchor":"a"}}"##,
        r##"{"$ref":"x","x":{"$id":"x","$ref":"#/y","y":{"type":"null"}},"y":{}}"##,
        r#"{"$ref":"./lib/null.json#"}"#,
        r#"{"$ref":"lib/all.json#/b"}"#,
        r#"{"$ref":"alias","$id":"urn:root"}"#,
        r#"{"$ref":"https://other.example/id"}"#,
        r#"{"$ref":"../x/null","$id":"https://a.example/y/root"}"#,
        r#"{"$ref":"/lib/null.json","$id":"https://a.example"}"#,
    ] {
        let schema = parse(text).expect(text);
        for direction in [Direction::Backward, Direction::Forward] {
            assert_eq!(schema.incompatibilities(&null, direction, Policy::Strict, &mut 0), [], "{text}");
        }
    }
}

#[test]
fn only_the_outermost_properties_are_top_level_fields() {
    let schema = parse(r#"{"properties":{"a":{"properties":{"b":{}}}}}"#).unwrap();
    assert!(schema.has_top_level_field("a") && !schema.has_top_level_field("b"));
}

#[test]
fn a_schema_can_be_shared_between_tasks() {
    let _: &(dyn Send + Sync) = &parse("true").unwrap();
}
