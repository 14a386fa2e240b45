//! The plain style, messages and limits. The expected values are model-labelled, and ' stands for a double quote.

use super::JsonStyle::{Avro, Plain};
use super::golden_test::{self, decoded, encoded};
use super::*;
use crate::avro::Outline;
use crate::data::varint;

const PRICE: &str = "{'type':'bytes','logicalType':'decimal','precision':4,'scale':2}";
const TIME: &str = "{'type':'long','logicalType':'timestamp-millis'}";

fn codec(schema: &str) -> AvroCodec {
    golden_test::codec(&schema.replace('\'', "\""))
}

fn record(name: &str, fields: &[(&str, &str)]) -> String {
    let fields: Vec<_> =
        fields.iter().map(|(name, rest)| format!("{{'name':'{name}','type':{rest}}}")).collect();
    format!("{{'type':'record','name':'{name}','fields':[{}]}}", fields.join(","))
}

/// What plain `json` is printed as after encoding, or the error.
fn printed(schema: &str, json: &str) -> String {
    let codec = codec(schema);
    let result = encoded(&codec, &json.replace('\'', "\""), Plain).map(|data| {
        let text = decoded(&codec, &data, Plain).unwrap();
        assert_eq!(encoded(&codec, &text, Plain), Ok(data), "{text}");
        text
    });
    result.unwrap_or_else(|error| error.to_string()).replace('"', "'")
}

fn refusal(schema: &str, data: &[u8]) -> String {
    decoded(&codec(schema), data, Plain).unwrap_err().to_string()
}

#[test]
fn an_integer_is_not_rounded_into_a_float() {
    for (schema, json) in
        [("'float'", "16777217"), ("'float'", "169299987.35"), ("'double'", "-9007199254740993")]
    {
        assert!(printed(schema, json).contains("would be rounded"), "{json}");
    }
    for (schema, json, expected) in [
        ("'float'", "16777218", "16777218.0"),
        ("'double'", "9223372036854775808", "9.223372036854776e18"),
        ("'double'", "123456789012345680000", "1.2345678901234568e20"),
    ] {
        assert_eq!(printed(schema, json), expected);
    }
}

#[test]
fn a_union_is_wrapped_only_where_its_branch_is_unclear() {
    let events = format!("[{},{}]", record("x.A", &[("v", "'int'")]), record("x.B", &[("v", "'string'")]));
    for (schema, json, expected) in [
        ("['null','string']", "{'string':'a'}", "'a'"),
        ("['double','long','string']", "5", "5"),
        ("['long','double']", "5.0", "5.0"),
        ("['null','double']", "5", "5.0"),
        ("['float','double']", "16777217", "{'double':16777217.0}"),
        ("['null','double']", "'NaN'", "'NaN'"),
        ("['double','string']", "{'double':'NaN'}", "{'double':'NaN'}"),
        ("['int','long']", "3e9", "{'long':3000000000}"),
        ("['float','double']", "0.1", "{'double':0.1}"),
        ("['bytes','string']", "'ö'", "{'string':'ö'}"),
        ("['int',{'type':'map','values':'int'}]", "{'a':1}", "{'a':1}"),
        ("['int',{'type':'map','values':'int'}]", "{'map':{'int':1}}", "{'map':{'int':1}}"),
        ("['null',{'type':'map','values':'int'}]", "{'map':1}", "{'map':{'map':1}}"),
        (&events, "{'v':'a'}", "{'x.B':{'v':'a'}}"),
        (&events, "{'A':{'v':1}}", "{'x.A':{'v':1}}"),
    ] {
        assert_eq!(printed(schema, json), expected, "{schema}");
    }
}

#[test]
fn logical_values_are_never_rounded() {
    for (schema, json, expected) in [
        (PRICE, "19.5", "19.50"),
        (PRICE, "'-1.280'", "-1.28"),
        (PRICE, "-0", "0.00"),
        (PRICE, "'0x7fff'", "'0x7fff'"),
        (TIME, "'2026-01-02 03:04:05.5+01:30'", "'2026-01-02T01:34:05.500Z'"),
        (TIME, "-1", "'1969-12-31T23:59:59.999Z'"),
        (TIME, "-9223372036854775808", "-9223372036854775808"),
    ] {
        assert_eq!(printed(schema, json), expected);
    }
    for json in ["0.001", "100", "1e999999999", "'1,5'"] {
        assert!(
            printed(PRICE, json).starts_with("expected a decimal with at most 2 digits before"),
            "{json}"
        );
    }
    for json in ["'2026-02-29T00:00:00Z'", "'2026-01-01T00:00:00'", "0.5"] {
        assert!(printed(TIME, json).starts_with("expected an integer, or a string like '1970-"), "{json}");
    }
    let finer = printed(TIME, "'2026-01-01T00:00:00.0001Z'");
    assert!(finer.contains("no more precise than the unit of timestamp-millis"), "{finer}");
}

#[test]
fn only_the_plain_style_fills_defaults_and_finds_branches() {
    let schema =
        record("R", &[("a", "['double','int'],'default':1"), ("b", &format!("{PRICE},'default':'1'"))]);
    assert_eq!(printed(&schema, "{}"), "{'a':1.0,'b':0.49}");
    for json in ["{}", r#"{"a":1,"b":""}"#] {
        assert!(encoded(&codec(&schema), json, Avro).is_err());
    }
}

#[test]
fn an_error_names_the_field() {
    let line = record("Line", &[("n", "['null','int']")]);
    let schema = record("Order", &[("lines", &format!("{{'type':'array','items':{line}}}"))]);
    for (json, expected) in [
        ("{'lines':[{'n':1},{'n':'2'}]}", "expected an int, found '2' (at /lines/1/n)"),
        ("{'lines':[{'n':[]}]}", "expected a value of the union [null, int], found an array (at /lines/0/n)"),
        ("{'lines':[{'m':1}]}", "the record Line has no field 'm' (at /lines/0)"),
        ("{}", "the record Order needs the field 'lines'"),
    ] {
        assert_eq!(printed(&schema, json), expected);
    }
    assert_eq!(printed("'float'", "1e39"), "expected a float, found 1e39");
    assert_eq!(refusal(&schema, &[2, 2]), "the data ends too early (at /lines/0/n)");
    assert_eq!(refusal(&schema, &[2, 4]), "no branch of the union has the index 2 (at /lines/0/n)");
    assert_eq!(refusal(&schema, &[0, 0]), "the value ends after 1 of 2 bytes");
}

#[test]
fn a_schema_of_only_bytes_has_no_length() {
    assert_eq!(encoded(&codec("'bytes'"), "\"aÿ\"", Avro).unwrap(), b"a\xff");
    assert_eq!(printed("'bytes'", "'aÿ'"), "'aÿ'");
}

#[test]
fn endless_values_without_bytes_are_refused() {
    let mut count = Vec::new();
    varint::put(i64::MAX, &mut count);
    assert!(refusal("{'type':'array','items':'null'}", &count).starts_with("the JSON text has more than"));
    assert!(refusal(&record("R", &[("r", "'R'")]), &[]).contains("256 levels"));
    assert!(printed(&record("R", &[("r", "['R'],'default':{}")]), "{}").contains("256 levels"));
    let doubling = (0..40).fold(
        record("R0", &[("s", &format!("'string','default':'{}'", "s".repeat(99)))]),
        |inner, level| {
            record(
                &format!("R{}", level + 1),
                &[("a", &(inner + ",'default':{}")), ("b", &format!("'R{level}','default':{{}}"))],
            )
        },
    );
    assert!(printed(&doubling, "{}").contains("too many steps"));
}

#[test]
fn the_deepest_json_is_encoded_and_decoded() {
    let json = "{'r':".repeat(DEPTH_MAX) + "null" + &"}".repeat(DEPTH_MAX);
    assert_eq!(printed(&record("R", &[("r", "['null','R']")]), &json), json);
}

#[test]
fn branches_that_differ_only_at_their_end_are_chosen_within_the_budget() {
    let branch = |name, last| record(name, &[("next", "['null','A','B']"), ("last", last)]);
    let schema = format!("[{},{}]", branch("A", "'int'"), branch("B", "'boolean'"));
    let json = |innermost| "{'last':true,'next':".repeat(100) + innermost + &"}".repeat(100);
    assert_eq!(printed(&schema, &json("null")).matches("'B'").count(), 100);
    assert!(printed(&schema, &json("7")).contains("found 7 (at /next/next/"));
}

#[test]
fn an_outline_has_the_types_that_a_text_lacks() {
    let text = record("x.R", &[("a", "['R','Later','Other','y.Far','int']"), ("b", &record("Later", &[]))]);
    let Outline { defined, outside } = Outline::of(&text.replace('\'', "\"")).unwrap();
    assert_eq!([defined, outside].map(Vec::from_iter), [["x.Later", "x.R"], ["x.Other", "y.Far"]]);
}
