//! Inputs for the properties, from the test data. `fuzz/examples/schema_seeds.rs` includes this file.

use schemas::json::{Comments, Json};
use schemas::{Format, Schema, SchemaType, Strictness};

const AVRO: &str = include_str!("../../testdata/avro-data.tsv");
const JSON: &str = include_str!("../../testdata/json-suite.txt");
const PROTOBUF: [(&str, &str); 2] = [
    (include_str!("../../testdata/protobuf/order.proto"), include_str!("../../testdata/protobuf/order.tsv")),
    (
        include_str!("../../testdata/protobuf/legacy.proto"),
        include_str!("../../testdata/protobuf/legacy.tsv"),
    ),
];

/// Schemas, each with one value as binary data or as JSON.
pub fn all() -> Vec<(String, Vec<u8>)> {
    let mut seeds = Vec::new();
    for row in AVRO.lines().skip(1).map(|line| line.split('\t').collect::<Vec<_>>()) {
        let byte = |at| u8::from_str_radix(&row[1][at..at + 2], 16).expect("the column is hexadecimal");
        seeds.push((row[0].to_owned(), (0..row[1].len()).step_by(2).map(byte).collect()));
        seeds.push((row[0].to_owned(), row[row.len() - 1].into()));
    }
    for row in JSON.lines().filter_map(|line| Json::parse(line, Comments::Refused).ok()) {
        if let Some([_, schema, _, Json::Array(valid), _]) = row.as_array() {
            seeds.extend(valid.first().map(|value| (schema.to_string(), value.to_string().into())));
        }
    }
    for (text, table) in PROTOBUF {
        let serialized = serialized(text);
        for (data, json) in table.lines().filter_map(|line| line.split_once('\t')).take(10) {
            seeds.push((text.to_owned(), types::base64::decode(data).expect("the column is base64")));
            seeds.push((serialized.clone(), json.into()));
        }
    }
    seeds
}

/// The bytes of `FileDescriptorProto`s.
pub fn descriptors() -> Vec<Vec<u8>> {
    PROTOBUF.map(|(text, _)| types::base64::decode(&serialized(text)).expect("the format is base64")).into()
}

fn serialized(text: &str) -> String {
    let schema = Schema::parse(&SchemaType::Protobuf, text, &[], Strictness::New);
    schema.and_then(|it| it.formatted(Format::Serialized)).expect("the schema is valid")
}
