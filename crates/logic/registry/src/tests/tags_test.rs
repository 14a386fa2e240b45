//! Tags inside schemas.

use super::*;

/// A type, a schema, and the paths of a record and of a field.
const SCHEMAS: [[&str; 4]; 3] = [
    [
        "AVRO",
        r#"{"type":"record","name":"n.A","fields":[{"name":"b","type":[{"type":"record","name":"B","fields":[{"name":"c","type":"int"}]}]}]}"#,
        "n.A",
        "n.B.c",
    ],
    [
        "JSON",
        r#"{"properties":{"b":{"items":{"properties":{"c":{}}}}}}"#,
        "object",
        "object.b.array.object.c",
    ],
    ["PROTOBUF", "message A { message B { oneof o { int32 c = 1; } } }", "A", "A.B.c"],
];

fn entity(kind: &str, path: &str, tag: &str) -> String {
    format!(r#"{{"schemaEntity":{{"entityPath":"{path}","entityType":"sr_{kind}"}},"tags":["{tag}"]}}"#)
}

fn change(topic: &mut Topic, body: &str) -> Result<i32, u16> {
    let request = code(TagRequest::from_json(&json(body)))?;
    topic
        .commit(topic.registry.decide_tags(&name("a"), VersionId::LATEST, &request))
        .map(|new| new.place.version)
}

fn found(topic: &Topic, tag: &str) -> String {
    let presentation = Presentation { find_tags: &[tag], ..Presentation::default() };
    text(
        topic
            .registry
            .present(topic.get("a", -1).unwrap(), View::InSubject, Fields::Classic, presentation)
            .unwrap()
            .get("schemaTags"),
    )
}

#[test]
fn tags_are_added_found_and_removed_in_every_type() {
    for [schema_type, schema, record, field] in SCHEMAS {
        let (mut topic, record, field) =
            (Topic::default(), entity("record", record, "R"), entity("field", field, "PII"));
        assert_eq!(change(&mut topic, "{}"), Err(40401));
        topic.register("a", &request(schema, &format!(r#""schemaType":"{schema_type}""#))).unwrap();
        for _ in 0..2 {
            assert_eq!(change(&mut topic, &format!(r#"{{"tagsToAdd":[{field},{record}]}}"#)), Ok(2));
        }
        assert_eq!(found(&topic, "*"), format!("[{record},{field}]"));
        assert_eq!(found(&topic, "PII"), format!("[{field}]"));
        assert_eq!(
            change(&mut topic, &format!(r#"{{"tagsToAdd":[{}]}}"#, entity("field", "x", "T"))),
            Err(42201)
        );
        assert_eq!(change(&mut topic, r#"{"newVersion":9}"#), Err(42201));
        assert_eq!(change(&mut topic, &format!(r#"{{"tagsToRemove":[{field},{record}]}}"#)), Ok(3));
        assert_eq!(found(&topic, "*"), "null");
    }
}

#[test]
fn a_registration_adds_and_propagates_tags() {
    for [schema_type, schema, _, field] in SCHEMAS {
        let (mut topic, field) = (Topic::default(), entity("field", field, "PII"));
        let with = |members: &str| request(schema, &format!(r#""schemaType":"{schema_type}",{members}"#));
        let tagged = with(&format!(r#""schemaTagsToAdd":[{field}]"#));
        assert_eq!(topic.register("a", &tagged), topic.look_up("a", &tagged));
        assert_eq!(topic.register("a", &with(r#""propagateSchemaTags":true,"version":2"#)), Ok((2, 2)));
        assert_eq!(found(&topic, "*"), format!("[{field}]"));
    }
}

#[test]
fn rules_are_merged_and_removed() {
    let mut topic = Topic::default();
    topic
        .register(
            "a",
            &request(INT, r#""ruleSet":{"domainRules":[{"name":"x","type":"X"},{"name":"y","type":"Y"}]}"#),
        )
        .unwrap();
    change(&mut topic, r#"{"rulesToMerge":{"domainRules":[{"name":"z","type":"Z"}]},"rulesToRemove":["x"]}"#)
        .unwrap();
    let rules = topic.get("a", 2).unwrap().content.rule_set.as_ref().unwrap();
    assert_eq!(["X", "Y", "Z"].map(|name| rules.has_type(name)), [false, true, true]);
}
