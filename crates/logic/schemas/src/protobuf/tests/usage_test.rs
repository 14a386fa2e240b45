//! Files as people write them, their mistakes, imports, indexes and unusual records.

use super::*;

#[test]
fn a_schema_can_be_shared_by_threads() {
    let _: &(dyn Send + Sync) = &crate::Schema::Protobuf(parsed("message A {}"));
}

#[test]
fn a_byte_order_mark_and_carriage_returns_change_nothing() {
    assert_eq!(
        parsed(&format!("\u{feff}{}// end", ORDER.text.replace('\n', "\r\n"))).canonical(),
        ORDER.canonical
    );
}

#[test]
fn a_mistake_is_named_with_its_place() {
    assert!(refusal("edition = '2022';").starts_with("the edition must be"));
    assert!(refusal("// nothing").contains("no statement"));
    assert!(
        refusal("message A { int32 a = 1; }").contains("must be optional, required or repeated (at A.a)")
    );
    for (body, expected) in [
        ("\n int32 a = 1", "expected ';', but found '}' (at line 2, column 14)"),
        ("/* a", "a comment has no end"),
        ("int32 a = 0;", "a number from 1 to 536870911"),
        ("B b = 1;", "the type B is neither defined nor imported (at A.b)"),
        ("int32 a = 1; bool b = 1;", "the same number (at A.b)"),
        ("int32 a = 1; enum E { a = 0; }", "defined twice"),
        ("int32 a_b = 1; bool aB = 2;", "the same name in JSON"),
        ("reserved 1 to 5; int32 a = 5;", "the number is reserved"),
        ("required int32 a = 1;", "no required fields"),
        ("map<float, A> a = 1;", "the key of a map"),
        ("enum E { X = 1; }", "must be 0"),
        ("option deprecated = 7;", "does not fit the type of the option"),
    ] {
        let refusal = refusal(&proto3(&format!("message A {{ {body} }}")));
        assert!(refusal.contains(expected), "{body}: {refusal}");
    }
}

#[test]
fn imports_are_references_or_built_in() {
    let text = proto3(
        "import 'b.proto'; import 'google/type/date.proto'; message A { p.B b = 1; google.type.Date d = 2; }",
    );
    assert_eq!(imports(&text).unwrap(), ["b.proto"]);
    assert!(refusal(&text).contains("the import \"b.proto\" has no reference"));
    let with = |text: &str, name, inner, strictness| {
        ProtobufSchema::parse(text, &[Referenced { name, text: inner }], strictness)
    };
    let inner = "package p; import 'b.proto'; message B {}";
    assert!(with(&text, "b.proto", inner, Strictness::New).is_ok());
    assert!(with(&text, "other", inner, Strictness::New).is_err());
    assert!(with(&text, "other", inner, Strictness::Stored).is_ok());
    assert!(matches!(with(&text, "b.proto", "{", Strictness::New), Err(SchemaError::InReference { .. })));
    assert_eq!(
        with("import public 'b.proto';", "b.proto", inner, Strictness::New)
            .unwrap()
            .message_name(&[0])
            .unwrap(),
        "p.B"
    );
    assert!(parsed("import 'options.proto'; option (unknown) = 1;").canonical().contains("(unknown) = 1"));
}

#[test]
fn confluents_options_survive_a_descriptor() {
    let schema = parsed(&proto3(
        "import 'confluent/meta.proto'; message A { bytes a = 1 [(confluent.field_meta) = { params: [{ value: '2', key: 'scale' }], tags: ['PII'] }]; }",
    ));
    assert_eq!(parsed(&schema.serialized()).canonical(), schema.canonical());
    assert_eq!(schema.without_extensions(), schema.canonical());
}

#[test]
fn names_and_indexes_lead_to_each_other() {
    let schema = parsed(&proto3(
        "package p; message A {} message B { map<bool, A> m = 1; enum E { X = 0; } message C {} }",
    ));
    for schema in [&schema, &parsed(&schema.serialized())] {
        assert_eq!(schema.message_name(&[1, 0]).unwrap(), "p.B.C");
        for name in ["p.B.C", ".p.B.C", "B.C"] {
            assert_eq!(schema.message_indexes(name).unwrap(), [1, 0]);
        }
        for name in ["", "p", "B.E", "C"] {
            assert_eq!(schema.message_indexes(name), None);
        }
        for indexes in [&[-1][..], &[2], &[0, 0]] {
            assert_eq!(schema.message_name(indexes), None);
        }
    }
    assert!(schema.has_top_level_field("m") && !schema.has_top_level_field("key"));
}

#[test]
fn joined_records_are_merged() {
    let schema = parsed(ORDER.text);
    let parts = [
        r#"{"a":1,"parent":{"a":1},"dense":[1],"card":"c","byId":{"1":0}}"#,
        r#"{"a":2,"parent":{"b":1},"dense":[2],"voucher":{},"byId":{"1":2}}"#,
    ];
    let merged = r#"{"a":2,"parent":{"a":1,"b":1},"dense":[1,2],"byId":{"1":"PAID"},"voucher":{}}"#;
    assert_eq!(
        decoded(&schema, &parts.map(|json| encoded(&schema, json).unwrap()).concat()).unwrap(),
        decoded(&schema, &encoded(&schema, merged).unwrap()).unwrap()
    );
}

#[test]
fn fields_that_the_schema_lacks_are_kept() {
    let (schema, json) = (parsed(&proto3("message A { int32 a = 1; }")), r#"{"a":1,"@unknown":"EAI="}"#);
    assert_eq!(decoded(&schema, &[8, 1, 16, 2]).unwrap(), json);
    assert_eq!(encoded(&schema, json).unwrap(), [8, 1, 16, 2]);
}

#[test]
fn json_can_have_other_spellings_but_no_other_meaning() {
    let schema = parsed(ORDER.text);
    let data = encoded(
        &schema,
        r#"{"order_id":9007199254740993,"a":"1.5e1","b":null,"m":"-_8","at":"2026-01-01T01:30:00.1+01:30"}"#,
    );
    let usual = r#"{"a":15,"key":"9007199254740993","m":"+/8=","at":"2026-01-01T00:00:00.100Z"}"#;
    assert_eq!(data.unwrap(), encoded(&schema, usual).unwrap());
    for (json, expected) in [
        (r#"{"a":1,"lines":[{"sku":1}]}"#, "the type string, but found 1 (at /lines/0/sku)"),
        (r#"{"a":1.5}"#, "int32"),
        (r#"{"b":-1}"#, "uint32"),
        (r#"{"j":1e39}"#, "float"),
        (r#"{"j":16777217}"#, "the number 16777217 would be rounded in a float"),
        (r#"{"state":"X"}"#, "shop.v1.State"),
        (r#"{"x":1}"#, "has no field 'x'"),
        (r#"{"key":1,"order_id":1}"#, "given twice"),
        (r#"{"card":"","voucher":{}}"#, "only one of"),
        (r#"{"at":"2026-02-29T00:00:00Z"}"#, "a time"),
        (r#"{"anything":[{"a":1}]}"#, "'@type' must name"),
    ] {
        assert!(encoded(&schema, json).unwrap_err().contains(expected), "{json}");
    }
    assert!(encoded(&parsed(LEGACY.text), "{}").unwrap_err().contains("the required field 'id'"));
}

#[test]
fn an_index_that_counts_maps_differently_is_read_if_only_one_message_fits() {
    let names = |maps: &str| {
        let schema = parsed(&proto3(&format!("message A {{ {maps} message B {{}} message C {{}} }}")));
        [0, 1, 2, 3, 4].map(|index| schema.message_name(&[0, index]).unwrap_or_default())
    };
    assert_eq!(names("map<bool, A> m = 1;"), ["A.B", "A.C", "A.C", "", ""]);
    assert_eq!(names("map<bool, A> m = 1; map<bool, A> n = 2;"), ["A.B", "A.C", "", "A.C", ""]);
    let entry =
        "repeated MEntry m = 1; message MEntry { option map_entry = true; bool key = 1; A value = 2; }";
    assert_eq!(names(entry), ["A.B", "A.B", "A.C", "", ""]);
}

#[test]
fn a_nested_record_is_rejected_if_its_index_and_its_data_fit_two_messages() {
    let decode = |map: &str, index, data: &[u8]| {
        let nested = "message Paid { int32 cents = 1; } message Refunded { int32 debt = 1; int32 fee = 2; }";
        let (schema, mut json) = (parsed(&proto3(&format!("message A {{ {map} {nested} }}"))), String::new());
        let decoded = schema.decode(&[0, index], data, &mut json, &Notes::default());
        decoded.map_or_else(|error| error.reason, |()| json)
    };
    let map = "map<bool, A> m = 1;";
    assert!(decode(map, 1, &[8, 5]).contains("can mean A.Refunded or A.Paid"));
    assert_eq!(decode(map, 1, &[8, 5, 16, 1]), r#"{"debt":5,"fee":1}"#);
    assert_eq!(decode(map, 0, &[8, 5]), r#"{"cents":5}"#);
    assert_eq!(decode(map, 2, &[8, 5]), r#"{"debt":5,"fee":0}"#);
    assert_eq!(decode("", 1, &[8, 5]), r#"{"debt":5,"fee":0}"#);
}

#[test]
fn zero_and_false_are_printed_unless_a_field_can_be_absent() {
    let fields = "int32 a = 1; bool b = 2; string c = 3; optional int32 d = 4; A e = 5; repeated A f = 6; oneof o { bool g = 7; }";
    let schema = parsed(&proto3(&format!("message A {{ {fields} }}")));
    assert_eq!(decoded(&schema, &[]).unwrap(), r#"{"a":0,"b":false,"c":"","f":[]}"#);
    assert_eq!(decoded(&schema, &[32, 0, 16, 1]).unwrap(), r#"{"a":0,"b":true,"c":"","d":0,"f":[]}"#);
}

#[test]
fn an_edition_is_stored_in_the_grammar_of_proto2() {
    let text = "edition = '2024'; import option 'o.proto'; export message A { reserved b, c; int32 a = 1; local enum E { X = 0; } }";
    let stored = "option features = { enum_type: OPEN }; message A { reserved 'b', 'c'; optional int32 a = 1; enum E { X = 0; } }";
    assert_eq!(parsed(text).canonical(), parsed(stored).canonical());
    let text = "edition = '2023'; option features.(pb.go).api_level = API_OPAQUE; message A {}";
    assert!(parsed(&parsed(text).normalized()).canonical().contains("API_OPAQUE"));
    assert!(encoded(&parsed(EDITION.text), "{}").unwrap_err().contains("the required field 'id'"));
}

#[test]
fn an_edition_without_features_keeps_its_open_enums_and_packed_numbers() {
    for (body, json, data) in [
        ("E e = 1; enum E { X = 0; }", r#"{"e":7}"#, &[8, 7][..]),
        ("repeated int32 r = 1;", r#"{"r":[1,2]}"#, &[10, 2, 1, 2]),
    ] {
        let schema = parsed(&format!("edition = '2023'; message A {{ {body} }}"));
        let proto2 = parsed(&format!("message A {{ {} }}", body.replace("E e", "optional E e")));
        let descriptor =
            [types::base64::decode(&proto2.serialized()).unwrap(), b"\x62\x08editions".to_vec()].concat();
        for text in
            [schema.canonical(), schema.normalized(), schema.serialized(), types::base64::encode(&descriptor)]
        {
            assert_eq!(encoded(&parsed(&text), json).unwrap(), data, "{text}");
        }
        assert_eq!(schema.comparable_normal_form(), proto2.comparable_normal_form());
        assert_eq!(
            crate::protobuf::ProtobufSchema::comparable_text(&schema.canonical()),
            Some(proto2.canonical())
        );
    }
    assert!(
        !parsed("edition = '2023'; message A { map<int32, int32> m = 1; }").canonical().contains("features")
    );
}

#[test]
fn the_normal_form_of_an_edition_keeps_zero_as_the_default_of_an_enum() {
    let normal = parsed("edition = '2023'; enum E { X = 0; Y = -1; }").normalized();
    assert!(normal.contains("X = 0;\n  Y = -1;"), "{normal}");
}
