//! Tests of Protobuf. Outside `golden_test`, the expected values are model-labelled.

mod compare_test;
mod golden_test;
mod limits_test;
mod usage_test;

use super::*;

/// A schema, and what `conformance/golden/schemas/protobuf_golden.py` has written and checked for it.
struct Golden {
    text: &'static str,
    canonical: &'static str,
    normalized: &'static str,
    table: &'static str,
}

macro_rules! golden {
    ($name:literal) => {
        Golden {
            text: include_str!(concat!("../../../testdata/protobuf/", $name, ".proto")),
            canonical: include_str!(concat!("../../../testdata/protobuf/", $name, ".canonical.proto")),
            normalized: include_str!(concat!("../../../testdata/protobuf/", $name, ".normalized.proto")),
            table: include_str!(concat!("../../../testdata/protobuf/", $name, ".tsv")),
        }
    };
}

const ORDER: Golden = golden!("order");
const LEGACY: Golden = golden!("legacy");

/// Without printed texts: protoc does not compile the stored text of an edition.
const EDITION: Golden = Golden {
    text: include_str!("../../../testdata/protobuf/edition.proto"),
    canonical: "",
    normalized: "",
    table: include_str!("../../../testdata/protobuf/edition.tsv"),
};

impl Golden {
    fn descriptor(&self) -> &'static str {
        self.table.lines().nth(1).unwrap()
    }

    fn records(&self) -> Vec<(Vec<u8>, &'static str)> {
        let pairs = self.table.lines().skip(2).map(|line| line.split_once('\t').unwrap());
        pairs.map(|(data, json)| (base64::decode(data).unwrap(), json)).collect()
    }
}

fn parsed(text: &str) -> ProtobufSchema {
    ProtobufSchema::parse(text, &[], Strictness::New).unwrap_or_else(|error| panic!("{error}\n{text}"))
}

fn refusal(text: &str) -> String {
    ProtobufSchema::parse(text, &[], Strictness::New).map(|_| text).unwrap_err().to_string()
}

fn proto3(body: &str) -> String {
    format!("syntax = \"proto3\"; {body}")
}

fn decoded(schema: &ProtobufSchema, data: &[u8]) -> Result<String, String> {
    let mut json = String::new();
    let result =
        schema.decode(&[0], data, &mut json, &Notes::default()).inspect_err(|_| assert_eq!(json, ""));
    result.map(|()| json).map_err(|error| error.to_string())
}

fn encoded(schema: &ProtobufSchema, json: &str) -> Result<Vec<u8>, String> {
    let mut data = Vec::new();
    let result = schema.encode(&[0], json, &mut data).inspect_err(|_| assert!(data.is_empty()));
    result.map(|()| data).map_err(|error| error.to_string())
}
