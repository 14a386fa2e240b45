//! Data of Avro's Java library: `conformance/golden/schemas/AvroData.java` explains the lines.

use serde_json::Value;

use super::JsonStyle::{Avro, Plain};
use super::*;
use crate::{DataError, Strictness};

const DATA: &str = include_str!("../../../testdata/avro-data.tsv");

pub fn codec(schema: &str) -> AvroCodec {
    AvroCodec::new(AvroSchema::parse(schema, &[], Strictness::Stored).unwrap())
}

pub fn encoded(codec: &AvroCodec, json: &str, style: JsonStyle) -> Result<Vec<u8>, DataError> {
    let mut data = Vec::new();
    codec.encode(json, style, &mut data).map(|()| data)
}

pub fn decoded(codec: &AvroCodec, data: &[u8], style: JsonStyle) -> Result<String, DataError> {
    let mut json = String::new();
    codec.decode(data, style, &mut json, &Default::default())?;
    Ok(json)
}

fn bytes(digits: &str) -> Vec<u8> {
    (0..digits.len()).step_by(2).map(|at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap()).collect()
}

/// Java spells fractions differently. Their exact values are compared as bytes.
fn without_fractions(value: Value) -> Value {
    match value {
        Value::Array(items) => items.into_iter().map(without_fractions).collect(),
        Value::Object(members) => {
            members.into_iter().map(|(name, it)| (name, without_fractions(it))).collect()
        }
        _ if value.is_f64() => 0.5.into(),
        _ => value,
    }
}

#[test]
fn values_have_the_bytes_and_the_json_of_java() {
    for line in DATA.lines().skip(1) {
        let row: Vec<_> = line.split('\t').collect();
        let (codec, data) = (codec(row[0]), bytes(row[1]));
        let [avro, plain] = [Avro, Plain].map(|style| decoded(&codec, &data, style).expect(line));
        let [ours, javas] = [&avro, row[3]].map(|text| without_fractions(text.parse().expect(line)));
        assert_eq!(ours, javas, "{line}");
        if row[2] != "=" {
            assert_eq!(decoded(&codec, &bytes(row[2]), Plain).expect(line), plain, "{line}");
        }
        for (json, style) in [(row[3], Avro), (&avro, Avro), (&plain, Plain)] {
            assert_eq!(encoded(&codec, json, style).expect(line), data, "{json}\n{line}");
        }
        match row.get(4) {
            Some(javas) => assert_eq!(plain, *javas, "{line}"),
            None => assert_eq!(encoded(&codec, row[3], Plain).expect(line), data, "{line}"),
        }
    }
}
