//! One record through the codec of each type, with a reference. The expected values are model-labelled.

use crate::avro::JsonStyle::Plain;
use crate::payload::{Payload, SchemaId};
use crate::{Codec, DataError, Referenced, SchemaType};

const ORDER: &str = r#"{"item":{"id":7}}"#;

fn codec(schema_type: SchemaType, text: &str, item: &str) -> Codec {
    Codec::new(&schema_type, text, &[Referenced { name: "Item", text: item }]).unwrap()
}

fn check(writer: &Codec, reader: &Codec, after_id: &[u8]) {
    let _: &(dyn Send + Sync) = writer;
    assert_eq!(writer.record_name().unwrap(), "shop.Order");

    let (mut bytes, mut json) = (Vec::new(), String::new());
    writer.write_id(SchemaId::Number(3), &mut bytes);
    let error = writer.encode(r#"{"item":{"id":true}}"#, Plain, &mut bytes).unwrap_err();
    assert!(matches!(&error, DataError::Invalid { path, .. } if path == "/item/id"), "{error}");
    writer.encode(&ORDER.replace(':', ":\n"), Plain, &mut bytes).unwrap();
    assert_eq!(bytes, [&[0, 0, 0, 0, 3], after_id].concat());

    reader.decode(&Payload::read(None, &bytes).unwrap(), Plain, &mut json).unwrap();
    bytes.pop();
    reader.decode(&Payload::read(None, &bytes).unwrap(), Plain, &mut json).unwrap_err();
    assert_eq!(json, ORDER);
}

#[test]
fn avro_is_written_and_read() {
    let codec = codec(
        SchemaType::Avro,
        r#"{"type":"record","name":"shop.Order","fields":[{"name":"item","type":["null","Item"]}]}"#,
        r#"{"type":"record","name":"Item","fields":[{"name":"id","type":"int"}]}"#,
    );
    check(&codec, &codec, &[2, 14]);
}

#[test]
fn json_is_validated_and_written_without_spaces() {
    let codec = codec(
        SchemaType::Json,
        r#"{"title":"shop.Order","properties":{"item":{"$ref":"Item"}}}"#,
        r#"{"properties":{"id":{"type":"integer"}}}"#,
    );
    check(&codec, &codec, ORDER.as_bytes());
}

#[test]
fn a_protobuf_payload_names_its_message() {
    let codec = codec(
        SchemaType::Protobuf,
        r#"syntax = "proto3"; package shop; import "Item"; message First {} message Order { Item item = 1; }"#,
        r#"syntax = "proto3"; message Item { int32 id = 1; }"#,
    );
    assert_eq!(codec.record_name().unwrap(), "shop.First");
    assert!(codec.with_message("Missing").is_none());
    check(&codec.with_message("Order").unwrap(), &codec, &[2, 2, 0x0a, 2, 0x08, 7]);
}

#[test]
fn a_flat_object_is_encoded_as_its_tree() {
    let avro = r#"{"type":"record","name":"R","fields":[{"name":"a","type":["null","double"]},{"name":"b","type":"int","default":1}]}"#;
    let protobuf = r#"syntax = "proto3"; message M { optional double a = 1; int32 b = 2; }"#;
    let values =
        ["null", "-0", "7", "4294967296", "9007199254740993", "1.0", r#""7""#, r#""NaN""#, "true", "[]"];
    for (schema_type, text) in [(SchemaType::Avro, avro), (SchemaType::Protobuf, protobuf)] {
        let codec = Codec::new(&schema_type, text, &[]).unwrap();
        let encode = |json: String| {
            let mut data = Vec::new();
            codec.encode(&json, Plain, &mut data).map(|()| data)
        };
        for (a, b) in values.iter().flat_map(|a| values.iter().map(move |b| (a, b))) {
            // Only the tree resolves a repeated name.
            let tree = encode(format!(r#"{{"a":0,"b":{b},"a":{a}}}"#));
            assert_eq!(encode(format!(r#"{{"a":{a},"b":{b}}}"#)), tree, "{a}, {b}");
        }
    }
}

#[test]
fn a_flat_object_is_validated_as_its_tree() {
    let schema = r#"{"type":"object","required":["b","a"],"additionalProperties":false,"properties":{
        "a":{"type":["integer","null","string"],"minimum":0,"maxLength":1},"b":{"enum":[7,{"x":1,"y":2},1.0]}}}"#;
    let codec = Codec::new(&SchemaType::Json, schema, &[]).unwrap();
    let encode = |json: String| {
        let mut data = Vec::new();
        codec.encode(&json, Plain, &mut data).map(|()| data)
    };
    let values = ["null", "-0", "-1", "7", "1", "1.0", r#""\u0037""#, r#""77""#, "true", r#"{"y":2,"x":1}"#];
    for (a, b) in values.iter().flat_map(|a| values.iter().map(move |b| (a, b))) {
        for other in ["b", "c"] {
            // Only the tree resolves a repeated name.
            let tree = encode(format!(r#"{{"a":0,"{other}":{b},"a":{a}}}"#));
            assert_eq!(encode(format!(r#"{{"a": {a}, "{other}": {b}}}"#)), tree, "{a}, {b}");
        }
    }
}

#[test]
fn chosen_fields_are_those_of_the_whole_record() {
    let schema = r#"{"type":"record","name":"R","fields":[{"name":"a","type":["null","string"]},
        {"name":"b","type":["null",{"type":"array","items":"int"}]},{"name":"c","type":{"type":"int","logicalType":"date"}}]}"#;
    let (codec, mut bytes) = (Codec::new(&SchemaType::Avro, schema, &[]).unwrap(), vec![0, 0, 0, 0, 1]);
    codec.encode(r#"{"a":"x","b":[1,2],"c":"2026-11-21"}"#, Plain, &mut bytes).unwrap();
    let chosen = |bytes: &[u8], names: &str| {
        codec.decode_fields(
            &Payload::read(None, bytes).unwrap(),
            &Vec::from_iter(names.split(' ').map(String::from)),
        )
    };
    assert_eq!(chosen(&bytes, "c z").unwrap(), r#"{"c":"2026-11-21"}"#);
    assert_eq!(chosen(&bytes, "b a").unwrap(), r#"{"a":"x","b":[1,2]}"#);
    assert_eq!(chosen(&bytes[..bytes.len() - 1], "a"), None);
}
