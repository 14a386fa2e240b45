//! What must hold for any input. The fuzz targets `schema_*` include this file.
//!
//! An input is a schema, a zero byte, and a second part. The schema is tried as each type.

use schemas::Strictness::{New, Stored};
use schemas::avro::{JsonStyle, Outline};
use schemas::json::{Comments, Indented, Json};
use schemas::json_schema::{JsonSchema, Policy};
use schemas::payload::{Payload, SchemaId};
use schemas::{Codec, DataError, Direction, Format, Referenced, Schema, SchemaType, tags};
use types::base64;

/// The printed texts of an accepted schema are accepted again, and then stay the same. The second part is another schema:
/// the earlier version, and the reference `other`.
pub fn hold_for_texts(input: &[u8]) {
    let (text, other) = parts(input);
    let other = String::from_utf8_lossy(other);
    if let Ok(json) = Json::parse(&text, Comments::Allowed) {
        for printed in [json.to_string(), Indented(&json).to_string()] {
            assert_eq!(Json::parse(&printed, Comments::Refused).as_ref(), Ok(&json));
        }
    }
    let _ = (Outline::of(&text), JsonSchema::outside_names(&text), schemas::protobuf::imports(&text));
    for schema_type in &SchemaType::SUPPORTED {
        let parse = |text: &str, strictness| Schema::parse(schema_type, text, &[], strictness);
        if let Ok(linked) =
            Schema::parse(schema_type, &text, &[Referenced { name: "other", text: &other }], Stored)
        {
            let formats = [Format::Resolved, Format::Serialized, Format::IgnoreExtensions];
            let _ = (linked.normalized(), formats.map(|format| linked.formatted(format)));
        }
        if let Ok(found) = tags::find(schema_type, &text) {
            let _ = tags::edit(schema_type, &text, &[], &found);
        }
        let Ok(schema) = parse(&text, Stored) else { continue };
        let (canonical, normalized) = (schema.canonical(), schema.normalized());
        let serialized = schema.formatted(Format::Serialized).expect("this format has no limit");
        if parse(&text, New).is_ok() {
            assert_eq!(parse(&canonical, Stored).expect(&text).canonical(), canonical, "{text}");
            let normal = parse(&normalized, Stored).expect(&text);
            // The two texts of Protobuf have the option `default` in different places.
            let again =
                if *schema_type == SchemaType::Protobuf { normal.normalized() } else { normal.canonical() };
            assert_eq!(again, normalized, "{text}");
            // A descriptor lacks the imports without a reference, so it can be empty.
            if !canonical.lines().all(|line| line.is_empty() || line.starts_with("import ")) {
                parse(&serialized, Stored).expect(&text);
            }
        }
        let Ok(old) = parse(&other, Stored) else { continue };
        for (direction, policy) in
            [(Direction::Backward, Policy::Strict), (Direction::Forward, Policy::Lenient)]
        {
            assert!(schema.incompatibilities(&old, direction, policy, &mut 0).len() <= 100);
        }
    }
}

/// [`hold_for_texts`] for the bytes of a `FileDescriptorProto`, whose structure a fuzzer cannot see in base64.
pub fn hold_for_descriptor(input: &[u8]) {
    let text = base64::encode(input);
    hold_for_texts(format!("{text}\0{text}").as_bytes());
}

/// Encoded data can be decoded, and decoded data encodes to the same value. The second part is tried as binary data, as
/// JSON, as a whole payload, and as the header with the id.
pub fn hold_for_data(input: &[u8]) {
    let (text, data) = parts(input);
    for schema_type in &SchemaType::SUPPORTED {
        let Ok(codec) = Codec::new(schema_type, &text, &[]) else { continue };
        for style in [JsonStyle::Plain, JsonStyle::Avro] {
            for payload in
                [None, Some(data)].into_iter().filter_map(|header| Payload::read(header, data).ok())
            {
                let _ = codec.decode(&payload, style, &mut String::new());
            }
            if let Ok(written) = encoded(&codec, &String::from_utf8_lossy(data), style) {
                within_limits(round_trip(&codec, &written, style), &text, data);
            }
            let Ok(json) = decoded(&codec, data, style) else { continue };
            // The other types decode more than they encode, such as a value without a required field.
            if *schema_type == SchemaType::Avro || encoded(&codec, &json, style).is_ok() {
                within_limits(round_trip(&codec, data, style), &text, data);
            }
        }
    }
}

fn round_trip(codec: &Codec, data: &[u8], style: JsonStyle) -> Result<(), DataError> {
    let json = decoded(codec, data, style)?;
    let again = decoded(codec, &encoded(codec, &json, style)?, style)?;
    // Parsing drops a repeated key of a map, as encoding does.
    assert_eq!(Json::parse(&again, Comments::Refused)?, Json::parse(&json, Comments::Refused)?);
    Ok(())
}

fn within_limits(result: Result<(), DataError>, schema: &str, data: &[u8]) {
    assert!(
        matches!(result, Ok(()) | Err(DataError::Unsupported { .. })),
        "{result:?}\n{schema}\n{}",
        data.escape_ascii()
    );
}

fn encoded(codec: &Codec, json: &str, style: JsonStyle) -> Result<Vec<u8>, DataError> {
    let mut data = Vec::new();
    codec.encode(json, style, &mut data).map(|()| data)
}

fn decoded(codec: &Codec, data: &[u8], style: JsonStyle) -> Result<String, DataError> {
    let (mut header, mut json) = (Vec::new(), String::new());
    codec.write_id(SchemaId::Number(1), &mut header);
    let payload = Payload::read(Some(&header), data).expect("the header has an id");
    codec.decode(&payload, style, &mut json).map(|()| json)
}

fn parts(input: &[u8]) -> (String, &[u8]) {
    let mut parts = input.splitn(2, |byte| *byte == 0);
    (String::from_utf8_lossy(parts.next().unwrap_or_default()).into_owned(), parts.next().unwrap_or_default())
}
