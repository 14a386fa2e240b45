//! Seeded schemas, values and corrupt records give the same results directly as through JSON text.

mod reference;
mod samples;

use connect_model::settings::Rounding;
use connect_model::{Nulls, Schema, Value};
use samples::Samples;
use schemas::payload::Payload;

use crate::converter::text_of;
use crate::reading;
use crate::round_trip_test::{Registered, rules};
use crate::shape::{Language, Outcome, Rules};

const LANGUAGES: [Language; 3] = [Language::Avro, Language::Json, Language::Protobuf];

/// What the converter's own schemas lack.
const FOREIGN: [(Language, &str); 3] = [
    (
        Language::Avro,
        r#"{"type":"record","name":"a.R","fields":[{"name":"u","type":["null","int","string",{"type":"enum","name":"E","symbols":["","x"]},
        {"type":"record","name":"b.S","fields":[{"name":"n","type":"null"}]}]},{"name":"f","type":{"type":"fixed","name":"F","size":2}},
        {"name":"d","type":[{"type":"fixed","name":"D","size":9,"logicalType":"decimal","precision":20,"scale":2}]},
        {"name":"odd","type":{"type":"int","connect.type":"float32"}},{"name":"m","type":{"type":"map","values":["long","double"]}}]}"#,
    ),
    (
        Language::Protobuf,
        r#"syntax = "proto3"; import "google/protobuf/wrappers.proto"; import "google/protobuf/struct.proto";
        message M { uint64 big_one = 9; oneof o { sint32 a = 7; N b = 2; } E e = 3; map<int64, uint32> m = 4; repeated sint64 packed = 300;
        google.protobuf.DoubleValue w = 5; google.protobuf.Value v = 6; repeated N all = 1; fixed32 f = 8; map<bool, N> flags = 10; }
        message N { optional string s = 1; repeated float r = 2 [packed = false]; } enum E { Z = 0; x = 1; }"#,
    ),
    (
        Language::Protobuf,
        "message M { required int32 r = 2; optional group G = 1 { optional bytes b = 1; } extensions 3 to 9; } extend M { optional int32 e = 3; }",
    ),
];

fn check_writing(registered: &Registered, schema: Option<&Schema>, value: &Value) -> Outcome<Vec<u8>> {
    let json = reference::write(registered.rules, &registered.shape, schema, value);
    let wanted = json.and_then(|json| registered.write_json(&json.to_string()));
    let written = registered.write(schema, value);
    // Of several mistakes in a value, either can be reported.
    assert_eq!(written.as_ref().ok(), wanted.as_ref().ok(), "{value:?}: {written:?}, {wanted:?}");
    written
}

/// The texts tell the two zeros apart, and find NaN equal to itself.
fn check_reading(registered: &Registered, bytes: &[u8]) -> bool {
    let Registered { rules, codec, shape } = registered;
    let json = reading::json_of(codec, &Payload::read(None, bytes).unwrap());
    let wanted = json.and_then(|json| reading::read_json(*rules, shape, &json, &mut 0));
    assert_eq!(format!("{:?}", registered.read(bytes, &mut 0)), format!("{wanted:?}"), "{bytes:?}");
    wanted.is_ok()
}

/// The number of values that were written.
fn check_values(samples: &mut Samples, registered: &Registered, schema: &Schema, count: usize) -> usize {
    let mut written = 0;
    for _ in 0..count {
        let Ok(mut bytes) = check_writing(registered, Some(schema), &samples.value(schema)) else { continue };
        written += 1;
        check_reading(registered, &bytes);
        let start = registered.id().len();
        for _ in 0..3 {
            let at = start + samples.below(bytes.len() - start + 1);
            match samples.below(3) {
                0 if at < bytes.len() => bytes[at] ^= 1 << samples.below(8),
                1 => bytes.insert(at, samples.below(32) as u8),
                _ => bytes.truncate(at),
            }
            check_reading(registered, &bytes);
        }
    }
    written
}

fn seeded_rules(samples: &mut Samples, language: Language) -> Rules {
    Rules {
        nulls: [Nulls::Keep, Nulls::Replace][samples.below(2)],
        drops_unknown: samples.below(2) == 0,
        rounding: [Rounding::None, Rounding::Approximate][samples.below(2)],
        has_labels: samples.below(4) > 0,
        marks_optional: samples.below(4) > 0,
        empties_null: samples.below(4) > 0,
        ..rules(language)
    }
}

#[test]
fn values_have_the_bytes_of_their_json_in_their_own_schema_and_in_another() {
    let mut samples = Samples::new();
    for language in LANGUAGES {
        let (mut own, mut other) = (0, 0);
        for _ in 0..200 {
            let (rules, schema) = (seeded_rules(&mut samples, language), samples.structure(2));
            let Ok(text) = text_of(rules, &schema) else { continue };
            let registered = Registered::new(rules, &text.text).unwrap();
            own += check_values(&mut samples, &registered, &schema, 4);
            let changed = samples.changed(&schema);
            other += check_values(&mut samples, &registered, &changed, 4);
        }
        assert!(own > 200 && other > 50, "{language:?}: {own}, {other}");
    }
}

#[test]
fn the_types_of_other_writers_have_the_bytes_of_their_json() {
    let mut samples = Samples::new();
    for (language, text) in FOREIGN {
        let mut written = 0;
        for _ in 0..8 {
            let registered = Registered::new(seeded_rules(&mut samples, language), text).unwrap();
            written += check_values(&mut samples, &registered, &registered.shape.schema, 250);
        }
        assert!(written > 10, "{text}: {written}");
    }
}

#[test]
fn a_single_mistake_has_the_same_message_as_in_json() {
    let mut samples = Samples::new();
    let row = |field: Schema| Schema::structure([connect_model::Field::new("f0", field)]).unwrap();
    let mut rejected = 0;
    for language in LANGUAGES {
        for _ in 0..400 {
            let [own, other] = [(); 2].map(|()| row(row(samples.schema(0))));
            let registered =
                Registered::new(rules(language), &text_of(rules(language), &other).unwrap().text).unwrap();
            let value = samples.value(&own);
            let json = reference::write(registered.rules, &registered.shape, Some(&own), &value);
            let wanted = json.and_then(|json| registered.write_json(&json.to_string()));
            assert_eq!(registered.write(Some(&own), &value), wanted);
            rejected += usize::from(wanted.is_err());
        }
    }
    assert!(rejected > 500, "{rejected}");
}

#[test]
fn a_record_is_too_large_only_if_its_json_is() {
    let registered = Registered::new(rules(Language::Avro), r#"{"type":"array","items":"null"}"#).unwrap();
    // 131,072, 1,048,576 and 2⁶² items.
    for (count, is_read) in [
        (&b"\x80\x80\x10"[..], true),
        (b"\x80\x80\x80\x01", false),
        (b"\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01", false),
    ] {
        assert_eq!(check_reading(&registered, &[&registered.id(), count, b"\0"].concat()), is_read);
    }
}

#[test]
fn an_absent_null_value_is_null() {
    let text = r#"syntax = "proto3"; import "google/protobuf/struct.proto"; message M { google.protobuf.NullValue n = 1; }"#;
    let registered = Registered::new(rules(Language::Protobuf), text).unwrap();
    assert!(check_reading(&registered, &registered.id()));
}

#[test]
fn fields_with_one_json_name_are_rejected() {
    let text = "message M { optional int32 foo_bar = 1; optional int32 fooBar = 2; }";
    let error = Registered::new(rules(Language::Protobuf), text).map(drop).unwrap_err();
    assert!(error.to_string().contains("have the JSON name fooBar"), "{error}");
}
