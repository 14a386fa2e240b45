//! Protobuf in the registry, and the parameter `format`.

use std::borrow::Cow;

use schemas::SchemaType;

use super::*;

fn protobuf(body: &str, targets: &[(&str, i32)]) -> SchemaRequest {
    let mut request = referring(&format!("syntax = 'proto3'; {body}"), targets);
    request.content.schema_type = SchemaType::Protobuf;
    request
}

fn formatted(topic: &Topic, id: i32, format: &str) -> String {
    topic.registry.formatted(topic.by_id(id, "").unwrap(), format).unwrap().content.text.to_string()
}

#[test]
fn a_protobuf_schema_is_stored_as_canonical_text_and_checked() {
    let mut topic = Topic::default();
    assert_eq!(topic.register("a", &protobuf("message A{int32 a=1;} // first", &[])), Ok((1, 1)));
    assert_eq!(formatted(&topic, 1, ""), "syntax = \"proto3\";\n\nmessage A {\n  int32 a = 1;\n}\n");
    assert_eq!(topic.register("a", &protobuf("message A { int32 a = 1; }", &[])), Ok((1, 1)));
    assert_eq!(topic.register("a", &protobuf("message A { string a = 1; }", &[])), Err(409));
    assert_eq!(topic.register("a", &protobuf("message A { B a = 1; }", &[])), Err(42201));
    assert_eq!(topic.register("a", &protobuf("message A { int64 a = 1; }", &[])), Ok((2, 2)));
}

#[test]
fn a_serializer_finds_the_descriptor_that_it_has_registered() {
    let mut topic = Topic::default();
    topic.register("b", &protobuf("message B {}", &[])).unwrap();
    let mut request = protobuf("import 'b1'; message A { map<string, B> b = 1; }", &[("b", 1)]);
    topic.configure("normal", r#"{"normalize":true}"#).unwrap();
    assert_eq!(topic.register("normal", &request), Ok((1, 2)));
    request.content.text = formatted(&topic, 2, "serialized").into();
    assert_eq!(topic.look_up("normal", &request), Ok((1, 2)));
    assert_eq!(topic.register("a", &request), Ok((1, 3)));
    assert_eq!(topic.look_up("a", &request), Ok((1, 3)));
    assert_eq!(formatted(&topic, 3, "serialized"), *request.content.text);
}

#[test]
fn an_equal_text_is_found_and_served_without_parsing() {
    let (mut topic, unparsable) = (Topic::default(), protobuf("}", &[]));
    topic.store("a", 1, 7, &unparsable);
    assert_eq!(topic.register("a", &unparsable), Ok((1, 7)));
    let version = topic.by_id(7, "").unwrap();
    for format in ["", "resolved", "other"] {
        assert!(matches!(topic.registry.formatted(version, format), Ok(Cow::Borrowed(_))));
    }
    assert_eq!(code(topic.registry.formatted(version, "serialized")), Err(42201));
}

#[test]
fn formats_resolve_references_and_drop_custom_options() {
    let mut topic = Topic::default();
    topic.register("f", &plain(r#"{"type":"fixed","name":"F","size":1}"#)).unwrap();
    topic.register("a", &referring(r#"["F"]"#, &[("f", 1)])).unwrap();
    assert_eq!(formatted(&topic, 2, "resolved"), r#"[{"type":"fixed","name":"F","size":1}]"#);
    topic.register("p", &protobuf("message A { option (x) = 1; }", &[])).unwrap();
    assert_eq!(formatted(&topic, 3, "ignore_extensions"), "syntax = \"proto3\";\n\nmessage A {}\n");
}

#[test]
fn the_normal_form_of_another_registry_is_found() {
    let guest = |fields: &str, constants: &str| {
        let text = format!("syntax = 'proto3'; import 'google/protobuf/descriptor.proto'; message Guest {{ {fields} }}
            message Rules {{ .Rules text = 1; int32 shortest = 2; int32 longest = 3; }} enum E {{ {constants} }}
            extend .google.protobuf.FieldOptions {{ .Rules rules = 51000; }}");
        request(&text, r#""schemaType":"PROTOBUF""#)
    };
    let own = guest(
        "bool b = 2; string a = 1 [(rules).text.shortest = 1, (rules).text.longest = 40];",
        "X = 0; Y = -1;",
    );
    let theirs = guest(
        "string a = 1 [(rules) = { text: [{ shortest: 1 }, { longest: 40 }] }]; bool b = 2;",
        "Y = -1; X = 0;",
    );
    let mut topic = Topic::default();
    topic.store("moved", 1, 70, &theirs);
    topic.store("not-normalized", 1, 71, &own);
    assert_eq!(topic.look_up("moved", &own), Err(40403));
    topic.configure("", r#"{"normalize":true}"#).unwrap();
    assert_eq!(topic.look_up("moved", &own), Ok((1, 70)));
    assert_eq!(topic.register("moved", &own), Ok((1, 70)));
    assert_eq!(topic.look_up("not-normalized", &own), Err(40403));
    assert_eq!(topic.look_up("moved", &guest("string a = 1; bool b = 2;", "X = 0; Y = -1;")), Err(40403));
}
