//! Registrations and look-ups, in every mode.

use std::sync::Arc;

use super::*;

const JSON: &str = r#""schemaType":"JSON""#;

#[test]
fn a_schema_has_one_id_in_a_context_and_one_copy_of_its_text() {
    let mut topic = Topic::default();
    assert_eq!(topic.register("a", &plain(INT)), Ok((1, 1)));
    assert_eq!(topic.register(":.:a", &plain(LONG)), Ok((2, 2)));
    assert_eq!(topic.register("b", &plain(r#"{ "type": "long" }"#)), Ok((1, 2)));
    assert_eq!(topic.register(":.lab:a", &plain(LONG)), Ok((1, 1)));
    assert_eq!(topic.register("c", &request(LONG, r#""metadata":{}"#)), Ok((1, 3)));
    let stored = |subject| &topic.get(subject, -1).unwrap().content.text;
    assert!(["b", "c", ":.lab:a"].iter().all(|other| Arc::ptr_eq(stored("a"), stored(other))));
}

#[test]
fn different_schemas_with_one_guid_get_different_ids() {
    let mut topic = Topic::default();
    let both = r#"{"type":"string","title":"t"}"#;
    assert_eq!(topic.register("a", &plain(both)), Ok((1, 1)));
    assert_eq!(topic.register("b", &request(both, JSON)), Ok((1, 2)));
    assert_eq!(topic.register("c", &request(INT, r#""metadata":{"properties":{"x":"yz"}}"#)), Ok((1, 3)));
    assert_eq!(topic.register("c", &request(INT, r#""metadata":{"properties":{"xy":"z"}}"#)), Ok((2, 4)));
    assert_eq!(topic.get("c", 1).unwrap().guid, topic.get("c", 2).unwrap().guid);
}

#[test]
fn read_only_mode_accepts_only_what_exists() {
    for mode in [Mode::ReadOnly, Mode::ReadOnlyOverride] {
        let mut topic = Topic::default();
        topic.register("a", &plain(INT)).unwrap();
        topic.set_mode("", mode).unwrap();
        assert_eq!(topic.register("a", &plain(r#"{"type":"int"}"#)), Ok((1, 1)));
        assert_eq!(topic.register("a", &plain(LONG)), Err(42205));
        assert_eq!(topic.delete("a", Deletion::Soft), Err(42205));
        assert_eq!(topic.delete_version("a", 1, Deletion::Soft), Err(42205));
        assert_eq!(topic.configure("a", "{}"), Err(42205));
        assert_eq!(topic.log.len(), 2);
        topic.set_mode("a", Mode::ReadWrite).unwrap();
        assert_eq!(topic.register("a", &plain(LONG)), Ok((2, 2)));
    }
}

#[test]
fn an_import_keeps_ids_and_versions_and_replaces_nothing() {
    let mut topic = Topic::default();
    assert_eq!(topic.register("a", &imported(INT, 5, 70)), Err(42205));
    topic.set_mode("a", Mode::Import).unwrap();
    assert_eq!(topic.register("a", &plain(INT)), Err(42205));
    assert_eq!(topic.register("a", &imported(INT, 5, 70)), Ok((5, 70)));
    assert_eq!(topic.register("a", &imported(STRING, 2, 9)), Ok((2, 9)));
    assert_eq!(topic.register("a", &imported(INT, 0, 71)), Ok((6, 71)));
    assert_eq!(topic.decide("a", &imported(INT, 5, 70)).unwrap().records, []);
    assert_eq!(topic.register("a", &imported(LONG, 7, 70)), Err(42205));
    assert_eq!(topic.register("a", &imported(LONG, 5, 80)), Err(42205));
    assert_eq!(
        topic.register("a", &request(r#"{"$ref":"urn:elsewhere"}"#, r#""schemaType":"JSON","id":3"#)),
        Ok((7, 3))
    );
    assert_eq!(topic.register("b", &plain(LONG)), Ok((1, 72)));
}

#[test]
fn an_import_begins_among_schemas_only_by_force() {
    let mut topic = Topic::default();
    topic.register(":.lab:a", &plain(INT)).unwrap();
    topic.register(":.lab:ab", &plain(LONG)).unwrap();
    for scope in ["", ":.__GLOBAL:", ":.lab:", ":.lab:a"] {
        assert_eq!(topic.set_mode(scope, Mode::Import), Err(42205));
        assert_eq!(
            topic.registry.decide_set_mode(&name(scope), Mode::Import, Checks::Forced).unwrap().records.len(),
            1
        );
    }
    topic.delete(":.lab:a", Deletion::Soft).unwrap();
    topic.set_mode(":.lab:a", Mode::Import).unwrap();
    assert_eq!([1, 2].map(|id| topic.by_id(id, ":.lab:").is_ok()), [false, true]);
}

#[test]
fn ids_and_versions_do_not_wrap_around() {
    let mut topic = Topic::default();
    topic.store("a", i32::MAX, 1, &plain(INT));
    assert_eq!(topic.register("a", &plain(LONG)), Err(42205));
    topic.store("b", 1, i32::MAX, &plain(STRING));
    assert_eq!(topic.register("c", &plain(LONG)), Err(42205));
}

#[test]
fn normalizing_comes_from_the_request_or_the_config() {
    let mut topic = Topic::default();
    let unsorted = request(r#"{"type":"string","title":"t"}"#, JSON);
    topic
        .commit(topic.registry.decide_register(&name("a"), &unsorted, Normalize::Always, Checks::All))
        .unwrap();
    assert_eq!(&*topic.get("a", 1).unwrap().content.text, r#"{"title":"t","type":"string"}"#);
    assert_eq!(topic.look_up("a", &unsorted), Err(40403));
    topic.configure("", r#"{"normalize":true}"#).unwrap();
    assert_eq!(topic.look_up("a", &unsorted), Ok((1, 1)));
    assert_eq!(topic.register("b", &unsorted), Ok((1, 1)));
}

#[test]
fn a_schema_is_found_in_the_spelling_of_another_registry() {
    let mut topic = Topic::default();
    topic.store("a", 1, 7, &plain(r#"{"items": "int", "type": "array", "x": 1, "y": 2}"#));
    assert_eq!(topic.register("a", &plain(r#"{"type":"array","items":"int","y":2,"x":1}"#)), Ok((1, 7)));
    assert_eq!(topic.look_up("a", &plain(r#"{"type":"array","items":"int"}"#)), Err(40403));
    assert_eq!(topic.look_up("b", &plain(INT)), Err(40401));
}

#[test]
fn a_type_without_a_parser_is_served_and_found_by_its_text() {
    let mut topic = Topic::default();
    let thrift = |schema| request(schema, r#""schemaType":"THRIFT""#);
    topic.store("a", 1, 7, &thrift("struct A {}"));
    let served = topic.by_id(7, "").unwrap().to_json(View::ById { max_id: None }, Fields::Classic);
    assert_eq!(text(served), r#"{"schemaType":"THRIFT","schema":"struct A {}"}"#);
    assert_eq!(topic.look_up("a", &thrift("struct A {}")), Ok((1, 7)));
    assert_eq!(topic.register("a", &thrift("struct A {}")), Ok((1, 7)));
    assert_eq!(topic.look_up("a", &thrift("struct B {}")), Err(42201));
    let refusal = topic.decide("a", &thrift("struct B {}")).unwrap_err();
    assert!(refusal.to_string().contains("THRIFT cannot be parsed"), "{refusal}");
    assert_eq!(topic.register("a", &plain(INT)), Err(409));
    assert_eq!(text(Registry::schema_types()), r#"["AVRO","JSON","PROTOBUF"]"#);
}

#[test]
fn bad_requests_get_the_codes_of_the_api() {
    let mut topic = Topic::with(RegistrySettings { record_bytes_max: 300, ..Default::default() });
    for subject in
        ["", ":.lab", "__GLOBAL", ":.lab:__EMPTY", "a\n", ":.__GLOBAL:a", ":*:a", &"a".repeat(5000)]
    {
        assert_eq!(topic.register(subject, &plain(INT)), Err(42208), "{subject}");
    }
    for schema in ["", " ", "{", r#""Unknown""#] {
        assert_eq!(topic.register("a", &plain(schema)), Err(42201), "{schema}");
    }
    assert_eq!(topic.register("a", &plain(&format!(r#"{{"type":"int","x":"{:300}"}}"#, ""))), Err(42209));
    for body in
        [r#"{"schema":{}}"#, r#"{"references":[1]}"#, r#"{"metadata":3}"#, r#"{"schemaTagsToAdd":[{}]}"#]
    {
        assert_eq!(code(SchemaRequest::from_json(&json(body))), Err(400), "{body}");
    }
    for version in ["0", "-2", "2147483648", "newest"] {
        assert_eq!(code(VersionId::parse(version)), Err(42202));
    }
    let error = RegistryError::VersionNotFound(3);
    assert_eq!(
        (error.http_status(), &*text(error)),
        (404, r#"{"error_code":40402,"message":"Version 3 not found."}"#)
    );
}

#[test]
fn no_more_contexts_are_made_than_the_end_marker_can_name() {
    let mut topic = Topic::with(RegistrySettings { record_bytes_max: 300, ..Default::default() });
    let refusal = (0..99).find_map(|context| topic.register(&format!(":.{context}:a"), &plain(INT)).err());
    assert_eq!(refusal, Some(42205));
    assert!(topic.registry.decide_end_marker().records[0].size_bytes() <= 300);
}

#[test]
fn the_config_can_allow_an_invalid_default() {
    let mut topic = Topic::default();
    let sloppy = plain(r#"{"type":"record","name":"R","fields":[{"name":"a","type":"int","default":null}]}"#);
    assert_eq!(topic.register("a", &sloppy), Err(42201));
    topic.configure("a", r#"{"validateNewSchemas":false}"#).unwrap();
    assert_eq!(topic.register("a", &sloppy), Ok((1, 1)));
}

#[test]
fn only_the_stored_spelling_is_known_without_a_decision() {
    let mut topic = Topic::default();
    topic.register("a", &plain(INT)).unwrap();
    let known = |topic: &Topic, text, normalize| {
        topic.registry.registered_verbatim(&name("a"), &plain(text), normalize).map(|version| version.id)
    };
    assert_eq!(known(&topic, INT, Normalize::IfConfigured), Some(1));
    assert_eq!(known(&topic, INT, Normalize::Always), None);
    assert_eq!(known(&topic, r#"{"type":"int"}"#, Normalize::IfConfigured), None);
    topic.delete("a", Deletion::Soft).unwrap();
    assert_eq!(known(&topic, INT, Normalize::IfConfigured), None);
}
