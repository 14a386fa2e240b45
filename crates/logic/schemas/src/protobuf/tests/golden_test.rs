//! Comparisons with protoc and Python's protobuf. The printed texts are Milena's own: protoc has only confirmed their meaning.

use serde_json::Value;

use super::*;

#[test]
fn the_texts_are_those_that_protoc_has_compiled_to_the_same_descriptor() {
    for golden in [ORDER, LEGACY] {
        for text in [golden.text, golden.canonical] {
            assert_eq!(parsed(text).canonical(), golden.canonical);
            assert_eq!(parsed(text).normalized(), golden.normalized);
        }
        assert_eq!(parsed(golden.normalized).normalized(), golden.normalized);
    }
}

#[test]
fn the_descriptor_equals_that_of_protoc() {
    for golden in [ORDER, LEGACY, EDITION] {
        let schema = parsed(golden.text);
        let pool = &schema.linked.pool;
        let [ours, theirs] = [&schema.serialized(), golden.descriptor()].map(|descriptor| {
            let (mut json, file) = (String::new(), pool.inside(ROOT, "google.protobuf.FileDescriptorProto"));
            data::decode(pool, file, &base64::decode(descriptor).unwrap(), &mut json, &Notes::default())
                .unwrap();
            json
        });
        assert_eq!(ours, theirs);
    }
}

#[test]
fn a_descriptor_of_protoc_is_the_same_schema_except_for_custom_options() {
    assert_eq!(parsed(ORDER.descriptor()).normalized(), ORDER.normalized);
    assert_eq!(parsed(EDITION.descriptor()).normalized(), parsed(EDITION.text).normalized());
    let plain = |text| parsed(&parsed(text).without_extensions()).normalized();
    assert_eq!(plain(LEGACY.descriptor()), plain(LEGACY.text));
}

#[test]
fn records_have_the_bytes_and_the_json_of_pythons_protobuf() {
    for golden in [ORDER, LEGACY, EDITION] {
        for schema in [golden.text, golden.descriptor(), &parsed(golden.text).normalized()].map(parsed) {
            for (data, json) in golden.records() {
                let value = |json: &str| serde_json::from_str::<Value>(json).unwrap();
                assert_eq!(value(&decoded(&schema, &data).unwrap()), value(json));
                assert_eq!(encoded(&schema, json), Ok(data), "{json}");
            }
        }
    }
}

#[test]
fn every_built_in_file_is_valid_and_survives_its_descriptor() {
    for file in built_in::FILES.iter() {
        let schema = parsed(file.text);
        assert_eq!(parsed(&schema.serialized()).normalized(), schema.normalized());
    }
}
