//! Values in the default modes, among them those that the suite `connect-postgres` cannot compare with Debezium's.

use connect_model::converters::JsonFormat;

use crate::relation::DataType;
use crate::settings::tests::options;

/// The type, its modifier, the text, and the JSON, which is empty if the schema cannot hold the value.
const CASES: &[(&str, i32, &str, &str)] = &[
    ("numeric", -1, "1.50", r#"{"scale":1,"value":"Dw=="}"#),
    ("numeric", (5 << 16) + 2046 + 4, "1200", "1.2E+3"),
    ("money", 2, "-1.234,50 €", "-1234.50"),
    ("money", 0, "(￥1,234)", "-1234.00"),
    ("money", 3, "KD 0.125", "0.13"),
    ("timestamp", 3, "1969-12-31 23:59:59.999", "-1"),
    ("timestamp", -1, "294276-12-31 00:00:00", ""),
    ("timestamptz", 2, "0044-03-15 12:00:00.5+00 BC", r#""-0043-03-15T12:00:00.50Z""#),
    ("timetz", -1, "01:00:00+05:30", r#""19:30:00Z""#),
    ("date", -1, "0001-01-01", "-719162"),
    ("interval", -1, "P-1DT1M", "-86340000000"),
    ("_text", -1, r#"[0:2]={"a\",",NULL,"NULL"}"#, r#"["a\",",null,"NULL"]"#),
    ("_text", -1, "{{a},{b}}", ""),
    ("_bit", 2, "{10,NULL}", r#"["Ag==",null]"#),
    ("hstore", -1, r#""a"=>NULL, "b"=>"ä""#, r#""{\"a\":null,\"b\":\"ä\"}""#),
    ("vector", 2, "[1,-0.5]", "[1.0,-0.5]"),
    ("sparsevec", 5, "{1:0.5}/5", r#"{"dimensions":5,"vector":[[1,0.5]]}"#),
    ("geography", -1, "0107000020E610000000000000", r#"{"wkb":"AQcAACDmEAAAAAAAAA==","srid":4326}"#),
];

fn data_type(name: &str, modifier: i32) -> DataType {
    let element = name.strip_prefix('_').map(|name| Box::new(data_type(name, modifier)));
    DataType { name: name.into(), modifier, element, ..DataType::default() }
}

#[test]
fn texts_become_values_of_their_schemas() {
    let modes = options(&[]).unwrap().modes;
    for &(name, modifier, text, expected) in CASES {
        let (kind, schema) = modes.mapping(&data_type(name, modifier)).unwrap();
        let json = |value| {
            let mut out = Vec::new();
            JsonFormat::default().write(Some(&schema), &value, &mut out).expect(name);
            String::from_utf8(out).unwrap()
        };
        assert_eq!(kind.value(text).map(json).unwrap_or_default(), expected, "{name} {text}");
        let pieces = CASES.iter().flat_map(|case| case.2.char_indices().map(|(at, _)| &case.2[..at]));
        let others = pieces.filter_map(|piece| kind.value(piece)).chain(kind.placeholder(&schema, b"x"));
        assert!(others.chain([kind.zero().expect(name)]).all(|value| json(value) != "null"), "{name}");
    }
}
