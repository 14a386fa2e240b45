//! Values through the real codecs, without a registry. The suite `connect-worker` compares with Confluent's Python client.

use connect_model::converters::JsonFormat;
use connect_model::settings::Rounding;
use connect_model::{Decimal, Field, Logical, Map, Nulls, Schema, Type, Value};
use registry_client::{JsonStyle, Part, SchemaId};
use schemas::payload::Payload;
use schemas::{Codec, Strictness};

use crate::converter::{shape_of, text_of};
use crate::reading;
use crate::shape::{Language, Outcome, Rules, Shape, failed};
use crate::writing::Shaped;

pub(crate) fn rules(language: Language) -> Rules {
    Rules {
        language,
        nulls: Nulls::Keep,
        drops_unknown: false,
        rounding: Rounding::None,
        has_labels: true,
        part: Part::Value,
        closes_objects: false,
        marks_optional: true,
        empties_null: false,
        has_exact_times: false,
    }
}

/// A codec with the shape of its schema.
pub(crate) struct Registered {
    pub(crate) rules: Rules,
    pub(crate) codec: Codec,
    pub(crate) shape: Shape,
}

impl Registered {
    pub(crate) fn new(rules: Rules, text: &str) -> Outcome<Self> {
        let shape = shape_of(rules, text, &[], &[])?;
        Ok(Self { rules, codec: Codec::new(&rules.language.schema_type(), text, &[]).unwrap(), shape })
    }

    pub(crate) fn write(&self, schema: Option<&Schema>, value: &Value) -> Outcome<Vec<u8>> {
        let source = Shaped::new(&self.rules, &self.shape, schema, value)?;
        let mut bytes = self.id();
        self.codec.encode_from(&source, JsonStyle::Avro, &mut bytes).map_err(failed)?;
        Ok(bytes)
    }

    pub(crate) fn write_json(&self, json: &str) -> Outcome<Vec<u8>> {
        let mut bytes = self.id();
        self.codec.encode(json, JsonStyle::Avro, &mut bytes).map_err(failed)?;
        Ok(bytes)
    }

    pub(crate) fn read(&self, bytes: &[u8], cut_times: &mut u64) -> Outcome<Value> {
        reading::read(self.rules, &self.shape, &self.codec, &Payload::read(None, bytes).unwrap(), cut_times)
    }

    pub(crate) fn id(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        self.codec.write_id(SchemaId::Number(1), &mut bytes);
        bytes
    }
}

#[test]
fn every_type_comes_back_in_every_language() {
    let row = Schema::structure([Field::new("order_id", Type::Int64)])
        .unwrap()
        .named("shop.orders.Value")
        .optional();
    let columns: [(Schema, Value); _] = [
        (Type::Int8.into(), (-8_i8).into()),
        (Schema::from(Type::Int16).optional().with_default(5_i16), 0_i16.into()),
        (Type::Int32.into(), 0.into()),
        (Type::Float32.into(), 0.1_f32.into()),
        (Type::Float64.into(), 1e300.into()),
        (Type::Boolean.into(), false.into()),
        (Schema::from(Type::String).named("io.debezium.data.Json").with_version(1), "ä\"🙂".into()),
        (Schema::from(Type::String).optional(), Value::Null),
        (Type::Bytes.into(), Value::Bytes(vec![0, 255].into())),
        (Logical::Decimal { scale: 2 }.into(), Decimal::new(-150, 2).into()),
        (Logical::Date.into(), Value::Date(-1)),
        (Logical::Time.into(), Value::Time(3_723_004)),
        (Logical::Timestamp.into(), Value::Timestamp(-1)),
        (Schema::array(Type::Int16), Value::Array(vec![1_i16.into()])),
        (Schema::map(Type::String, Type::Int32), Map::from_iter([("", 0)]).into()),
        (Schema::map(Type::Int32, Type::Boolean), Map::from_iter([(7, true)]).into()),
        (row.clone(), Value::Null),
        (row, Value::Struct(vec![i64::MIN.into()])),
    ];
    let schema = Schema::structure(
        columns.iter().enumerate().map(|(at, it)| Field::new(format!("c{at}"), it.0.clone())),
    )
    .unwrap();
    let value = Value::Struct(columns.map(|column| column.1).into());
    for language in [Language::Avro, Language::Json, Language::Protobuf] {
        let text = text_of(rules(language), &schema).unwrap().text;
        let stored = schemas::Schema::parse(&language.schema_type(), &text, &[], Strictness::New)
            .unwrap()
            .normalized();
        let registered = Registered::new(rules(language), &stored).unwrap();
        let bytes = registered.write(Some(&schema), &value).unwrap();
        assert_eq!(registered.read(&bytes, &mut 0).as_ref(), Ok(&value), "{stored}");
        assert!(language == Language::Protobuf || registered.shape.schema == schema, "{stored}");
    }
}

fn read(language: Language, text: &str, json: &str) -> String {
    let mut out = Vec::new();
    let written = Registered::new(rules(language), text).and_then(|registered| {
        let value = registered.read(&registered.write_json(json).unwrap(), &mut 0)?;
        JsonFormat::default().write(Some(&registered.shape.schema), &value, &mut out)
    });
    written.map_or_else(|error| error.to_string(), |()| String::from_utf8(out).unwrap())
}

#[test]
fn unions_and_enums_of_other_writers_are_read() {
    let avro = r#"["int",{"type":"enum","name":"shop.Size","symbols":["S"]}]"#;
    assert_eq!(read(Language::Avro, avro, r#"{"shop.Size":"S"}"#), r#"{"int":null,"Size":"S"}"#);
    let protobuf = r#"syntax = "proto3"; message M { oneof o { int32 a = 1; bool b = 2; } E e = 3; map<int64, uint32> m = 4; } enum E { Z = 0; }"#;
    assert_eq!(
        read(Language::Protobuf, protobuf, r#"{"a":0,"m":{"1":2}}"#),
        r#"{"o_0":{"a":0,"b":null},"e":"Z","m":[[1,2]]}"#
    );
    let json = r##"{"properties":{"a":{"$ref":"#/definitions/a"},"b":{},"c":{"type":"string"}},"definitions":{"a":{"type":["null","integer"]}}}"##;
    assert_eq!(read(Language::Json, json, r#"{"a":1,"b":[2]}"#), r#"{"a":1,"b":"[2]","c":null}"#);
    assert!(read(Language::Json, json, r#"{"d":1}"#).starts_with("field d: it is not in the schema"));
}

#[test]
fn only_a_closed_json_schema_forbids_other_properties() {
    let schema = Schema::structure([Field::new("id", Type::Int32)]).unwrap();
    for closes_objects in [false, true] {
        let rules = Rules { closes_objects, ..rules(Language::Json) };
        let text = text_of(rules, &schema).unwrap().text;
        assert_eq!(text.contains(r#""additionalProperties":false"#), closes_objects);
        assert_eq!(shape_of(rules, &text, &[], &[]).unwrap().schema, schema);
    }
}

#[test]
fn recursive_and_exploding_schemas_are_refused() {
    let recursive = [
        (Language::Avro, r#"{"type":"record","name":"R","fields":[{"name":"next","type":["null","R"]}]}"#),
        (Language::Json, r##"{"properties":{"next":{"$ref":"#"}}}"##),
        (Language::Protobuf, "message M { optional M next = 1; }"),
    ];
    for (language, text) in recursive {
        assert!(read(language, text, "{}").contains("recursive"), "{text}");
    }
    let doubling = String::from_iter(
        (1..40).map(|at| format!("message M{} {{ optional M{at} a = 1; optional M{at} b = 2; }}", at - 1)),
    );
    assert!(read(Language::Protobuf, &(doubling + "message M39 {}"), "{}").contains("16 MiB"));
}
