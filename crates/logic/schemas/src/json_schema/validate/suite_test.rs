//! A part of the JSON Schema Test Suite: `conformance/golden/schemas/json_suite.py` explains the lines.

use crate::json::{Comments, Json};
use crate::json_schema::JsonCodec;
use crate::{DataError, Referenced};

const SUITE: &str = include_str!("../../../testdata/json-suite.txt");

#[test]
fn values_get_the_verdicts_of_the_official_suite() {
    let (mut count, mut wrong) = (0, Vec::new());
    for line in SUITE.lines().filter(|line| !line.starts_with('#')) {
        let row = Json::parse(line, Comments::Refused).unwrap();
        let Some([name, schema, Json::Object(remotes), valid, invalid]) = row.as_array() else {
            panic!("{line}")
        };
        let texts: Vec<_> = remotes.iter().map(|(name, schema)| (name, schema.to_string())).collect();
        let references: Vec<_> = texts.iter().map(|(name, text)| Referenced { name, text }).collect();
        let codec = JsonCodec::new(&schema.to_string(), &references);
        for (values, is_valid) in [(valid, true), (invalid, false)] {
            for value in values.as_array().unwrap() {
                count += 1;
                match (
                    codec
                        .as_ref()
                        .map(|codec| codec.encode(&value.to_string(), Default::default(), &mut Vec::new())),
                    is_valid,
                ) {
                    (Ok(Ok(())), true) | (Ok(Err(DataError::Invalid { .. })), false) => {}
                    (result, _) => wrong.push(format!("{name} {value}: {result:?} for {schema}")),
                }
            }
        }
    }
    assert!(count > 0 && wrong.is_empty(), "{} of {count} are wrong:\n{}", wrong.len(), wrong.join("\n"));
}
