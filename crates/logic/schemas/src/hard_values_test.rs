//! The table of hard values, and seeded ones, through the codec of each type.

use serde_json::json;
use types::{base64, rfc3339};

use crate::avro::JsonStyle::Plain;
use crate::json::{Comments, Decimal, Json};
use crate::payload::{Payload, SchemaId};
use crate::{Codec, SchemaType};

fn avro(of_field: &str) -> Codec {
    let text =
        format!(r#"{{"type":"record","name":"R","fields":[{{"name":"v","type":["null",{of_field}]}}]}}"#);
    Codec::new(&SchemaType::Avro, &text, &[]).unwrap()
}

fn protobuf(of_field: &str) -> Codec {
    Codec::new(&SchemaType::Protobuf, &format!("syntax = 'proto3'; message R {{ {of_field} v = 1; }}"), &[])
        .unwrap()
}

fn json_schema() -> Codec {
    Codec::new(&SchemaType::Json, "{}", &[]).unwrap()
}

/// The text or the digits that a reader gets for the field; `None` if the writer refuses the value.
fn passed(codec: &Codec, value: impl std::fmt::Display) -> Option<String> {
    let mut bytes = Vec::new();
    codec.write_id(SchemaId::Number(1), &mut bytes);
    codec.encode(&format!(r#"{{"v":{value}}}"#), Plain, &mut bytes).ok()?;
    let mut json = String::new();
    codec.decode(&Payload::read(None, &bytes).unwrap(), Plain, &mut json).unwrap();
    let record = Json::parse(&json, Comments::Refused).unwrap();
    let field = record.get("v").unwrap();
    Some(field.as_str().map_or_else(|| field.to_string(), str::to_owned))
}

#[test]
fn an_integer_arrives_if_its_type_can_hold_it() {
    fn check<T: std::str::FromStr>(codecs: &[Codec]) {
        let seeded = hard_values::seeded(1).take(100).map(|bits| (bits as i64 >> (bits % 64)).to_string());
        for digits in seeded.chain(hard_values::integers()) {
            for codec in codecs {
                assert_eq!(passed(codec, &digits), digits.parse::<T>().ok().map(|_| digits.clone()));
            }
        }
    }
    check::<i32>(&[avro(r#""int""#), protobuf("int32"), protobuf("sint32"), protobuf("sfixed32")]);
    check::<i64>(&[avro(r#""long""#), protobuf("int64"), protobuf("sint64"), protobuf("sfixed64")]);
    check::<u32>(&[protobuf("uint32"), protobuf("fixed32")]);
    check::<u64>(&[protobuf("uint64"), protobuf("fixed64")]);
    check::<String>(&[json_schema(), avro(r#"{"type":"bytes","logicalType":"decimal","precision":40}"#)]);
}

#[test]
fn a_decimal_is_never_rounded() {
    let codec = avro(r#"{"type":"bytes","logicalType":"decimal","precision":38,"scale":18}"#);
    let reduced = |digits: String| Decimal::parse(&digits).unwrap().reduced().to_string();
    for digits in hard_values::decimals() {
        assert_eq!(passed(&json_schema(), &digits).unwrap(), digits);
        let fits = digits.split_once('.').unwrap().1.len() <= 18;
        assert_eq!(passed(&codec, &digits).map(reduced), fits.then_some(digits).map(reduced));
    }
}

#[test]
fn a_double_keeps_its_value() {
    for codec in [avro(r#""double""#), protobuf("double"), json_schema()] {
        for number in hard_values::seeded(2).take(500).map(f64::from_bits).chain(hard_values::doubles()) {
            let value = if number.is_finite() {
                json!(number)
            } else {
                json!(number.to_string().replace("inf", "Infinity"))
            };
            let read: f64 = passed(&codec, value).unwrap().parse().unwrap();
            assert_eq!(format!("{read:?}"), format!("{number:?}"));
        }
    }
}

#[test]
fn texts_bytes_and_false_arrive() {
    for codec in [avro(r#""string""#), protobuf("string"), json_schema()] {
        for text in hard_values::texts() {
            assert_eq!(passed(&codec, json!(text)), Some(text));
        }
    }
    for bytes in hard_values::bytes() {
        let characters = String::from_iter(bytes.iter().copied().map(char::from));
        for (codec, text) in [(avro(r#""bytes""#), characters), (protobuf("bytes"), base64::encode(&bytes))] {
            assert_eq!(passed(&codec, json!(text)).unwrap(), text);
            assert_eq!(passed(&codec, json!(bytes)).unwrap(), text);
            assert_eq!(passed(&codec, "[256]"), None);
        }
    }
    for codec in [avro(r#""boolean""#), protobuf("bool"), json_schema()] {
        assert_eq!(passed(&codec, false).unwrap(), "false");
    }
}

#[test]
fn a_time_arrives_if_its_unit_can_hold_it() {
    for date in hard_values::dates() {
        assert_eq!(passed(&avro(r#"{"type":"int","logicalType":"date"}"#), json!(date)), Some(date));
    }
    let millis = avro(r#"{"type":"long","logicalType":"timestamp-millis"}"#);
    for (codec, unit_nanos) in [(millis, 1_000_000), (protobuf("google.protobuf.Timestamp"), 1)] {
        let read = |text: &str| passed(&codec, json!(text)).map(|text| rfc3339::instant(&text).unwrap());
        for text in hard_values::instants() {
            assert_eq!(read(&text), rfc3339::instant(&text).filter(|time| time.nanos % unit_nanos == 0));
        }
        for text in ["2026-03-04 13:00:00+01", "2026-03-04T08:30:00-0330"] {
            assert_eq!(read(text), rfc3339::instant("2026-03-04T12:00:00Z"));
        }
        assert_eq!(["2026-03-04 13:00:00", "2026-03-04", "2026-03-04 13:00:00+1"].map(read), [None; 3]);
    }
}
