//! Each codec reads what it has written.

use std::collections::BTreeMap;
use std::fmt::Debug;

use milena_streams::registry::{Registry, SchemaCodec};
use milena_streams::*;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::fixture::Outcome;

const TIMESTAMP: &str = r#"{"type": "long", "logicalType": "timestamp-millis"}"#;
const DECIMAL: &str = r#"{"type": "bytes", "logicalType": "decimal", "precision": 80, "scale": 50}"#;

#[derive(Debug, Serialize, Deserialize)]
struct Row<T> {
    the_field: T,
}

/// Serde reads a flattened part before it knows its types.
#[derive(Debug, Serialize, Deserialize)]
struct Flat<T> {
    #[serde(flatten)]
    row: Row<T>,
}

fn avro(field: &str) -> SchemaCodec {
    let fields = format!(r#"[{{"name": "the_field", "type": {field}}}]"#);
    Registry::in_memory().avro(&format!(r#"{{"type": "record", "name": "Row", "fields": {fields}}}"#))
}

fn protobuf(field: &str) -> SchemaCodec {
    let kinds = "enum Kind { NONE = 0; SOME = 1; }";
    Registry::in_memory()
        .protobuf(&format!(r#"syntax = "proto3"; message Row {{ {field} the_field = 1; }} {kinds}"#))
}

fn convert<T, U>(codec: &(impl Codec<T> + Codec<U>), value: &T) -> Result<U, CodecError> {
    let mut bytes = Vec::new();
    codec.encode(value, &mut bytes, &mut Place::new("t", Part::Value, &mut Headers::default()))?;
    codec.decode(&bytes, &Place::new("t", Part::Value, &mut Headers::default()))
}

/// Unlike `==`, `Debug` tells the zeros apart, and finds NaN equal to itself.
#[track_caller]
fn keeps<T: Debug>(codec: &impl Codec<T>, values: impl IntoIterator<Item = T>) {
    for value in values {
        assert_eq!(format!("{:?}", convert::<T, T>(codec, &value)), format!("Ok({value:?})"));
    }
}

fn rows<T>(values: impl IntoIterator<Item = T>) -> impl Iterator<Item = Row<T>> {
    values.into_iter().map(|the_field| Row { the_field })
}

#[track_caller]
fn all_keep<T: Data + Debug + Serialize + DeserializeOwned>(
    values: Vec<T>,
    in_avro: &str,
    in_protobuf: &str,
) {
    let optional = || rows(values.iter().cloned().map(Some).chain([None]));
    let flat = || rows(values.clone()).map(|row| Flat { row });
    keeps(&T::Codec::default(), values.clone());
    keeps(&Json, optional());
    keeps(&Json, flat());
    keeps(&Registry::in_memory().json_schema("{}"), optional());
    keeps(&Registry::in_memory().avro(in_avro), values.clone());
    keeps(&avro(in_avro), flat());
    keeps(&avro(&format!(r#"["null", {in_avro}]"#)), optional());
    keeps(&protobuf(in_protobuf), rows(values.clone()));
    keeps(&protobuf(&format!("optional {in_protobuf}")), optional());
    keeps(&protobuf(&format!("repeated {in_protobuf}")), rows([Vec::new(), values]));
}

#[test]
fn hard_values_pass_each_codec() {
    let bits = || hard_values::seeded(1).take(200);
    let doubles = Vec::from_iter(hard_values::doubles().into_iter().chain(bits().map(f64::from_bits)));
    let longs =
        Vec::from_iter(hard_values::longs().into_iter().chain(bits().map(|it| it as i64 >> (it % 64))));
    all_keep(doubles.iter().map(|it| *it as f32).collect(), r#""float""#, "float");
    all_keep(doubles, r#""double""#, "double");
    all_keep(longs.clone(), r#""long""#, "int64");
    all_keep(longs, TIMESTAMP, "sfixed64");
    all_keep(vec![i32::MIN, -1, 0, 1, i32::MAX], r#"{"type": "int", "logicalType": "date"}"#, "Kind");
    all_keep(hard_values::bytes(), r#""bytes""#, "bytes");
    all_keep(hard_values::texts(), r#""string""#, "string");
    all_keep(vec![false, true], r#""boolean""#, "bool");
    keeps(&Json, hard_values::integers().iter().filter_map(|it| Some((it.parse::<i128>().ok()?, f64::NAN))));
    keeps(&Json, [(BTreeMap::from([(7, f64::INFINITY)]), "NaN".to_owned(), Ok::<_, ()>('c'))]);
}

#[test]
fn the_type_chooses_the_form_of_a_value() -> Outcome {
    keeps(&avro(r#"{"type": "int", "logicalType": "date"}"#), rows(hard_values::dates()));
    keeps(&avro(r#""bytes""#), rows(["\0\u{ff}".to_owned()]));
    keeps(&protobuf("bytes"), rows(["AP8=".to_owned()]));
    keeps(&avro(r#"{"type": "fixed", "name": "Two", "size": 2}"#), rows([[0_u8, 255]]));
    keeps(&avro(DECIMAL), rows(hard_values::longs()));
    keeps(&protobuf("int32"), rows([None, Some(7)]));
    let codec = Registry::in_memory().avro(DECIMAL);
    for digits in hard_values::decimals() {
        let untyped: Value = convert(&codec, &digits)?;
        assert_eq!(convert::<_, String>(&codec, &untyped)?, convert::<_, String>(&codec, &digits)?);
    }
    Ok(())
}

#[test]
fn a_union_is_a_plain_value_or_an_enum_of_its_branches() {
    #[derive(Debug, Serialize, Deserialize)]
    #[serde(rename_all = "lowercase")]
    enum Branch {
        Int(i32),
        Long(i64),
        String(String),
    }
    let codec = avro(r#"["int", "long", "string"]"#);
    keeps(&codec, rows(hard_values::longs()));
    keeps(&codec, rows([Branch::Int(1), Branch::Long(1), Branch::String("int".into())]));
}

#[test]
fn what_would_change_is_refused() {
    let registry = Registry::in_memory();
    assert!(convert::<f64, f32>(&registry.avro(r#""double""#), &1e300).is_err());
    assert!(convert::<_, Row<Vec<u8>>>(&protobuf("string"), &json!({"theField": "abcd"})).is_err());
    assert!(
        convert::<_, Value>(&registry.json_schema(r#"{"type": ["number", "null"]}"#), &f64::NAN).is_err()
    );
    assert!(convert::<_, (i32, f64)>(&Json, &json!(["7", "NaN"])).is_err());
    let deep = (0..128).fold(Value::Null, |inner, _| Value::Array(vec![inner]));
    assert!(
        Json.encode(&deep, &mut Vec::new(), &mut Place::new("t", Part::Value, &mut Headers::default()))
            .is_err()
    );
}

#[test]
fn an_aggregate_keeps_an_infinity_through_a_crash() -> Outcome {
    let app = Builder::new("app");
    let add = |_: &i32, hours: &f64, (count, sum): (i32, f64)| (count + 1, sum + 100.0 / hours);
    app.stream::<i32, f64>("hours").group_by_key().aggregate("speeds", || (0, 0.0), add).to("out");
    let mut driver = TestDriver::new(&app.build()?);
    driver.send("hours", 7, 0.0)?;
    driver.crash()?;
    driver.send("hours", 7, 2.0)?;
    assert_eq!(driver.read::<i32, String>("out")?[1].1, r#"[2,"Infinity"]"#);
    Ok(())
}
