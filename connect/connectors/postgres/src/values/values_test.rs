//! Values in the default modes, among them those that the suite `connect-postgres` cannot compare with Debezium's.

use connect_model::converters::JsonFormat;
use connect_model::settings::{FromSetting, Placeholder};
use connect_model::{Decimal, Value};

use crate::relation::DataType;
use crate::settings::tests::options;

/// The type, its modifier, the text, and the JSON, which is empty if the schema cannot hold the value.
const CASES: &[(&str, i32, &str, &str)] = &[
    ("numeric", -1, "1.50", r#"{"scale":1,"value":"Dw=="}"#),
    ("numeric", (5 << 16) + 2046 + 4, "1200", "1.2E+3"),
    ("money", 2, "-1.234,50 €", "-1234.50"),
    ("money", 0, "(￥1,234)", "-1234.00"),
    ("money", 3, "KD 0.125", "0.125"),
    ("varbit", 9, "0010", r#""0010""#),
    ("varbit", 1, "", r#""""#),
    ("tsquery", -1, "a", r#""YQ==""#),
    ("timestamp", 3, "1969-12-31 23:59:59.999", "-1"),
    ("timestamp", -1, "294276-12-31 00:00:00", ""),
    ("timestamptz", 2, "0044-03-15 12:00:00.5+00 BC", r#""-0043-03-15T12:00:00.50Z""#),
    ("timetz", -1, "01:00:00+05:30", r#""19:30:00Z""#),
    ("date", -1, "0001-01-01", "-719162"),
    ("interval", -1, "PT-23H-59M", "-86340000000"),
    ("interval", -1, "P300000Y", ""),
    ("interval", -1, "P1M", ""),
    ("interval", -1, "P2D", ""),
    ("interval", -1, "PT4800000H0.000001S", "17280000000000001"),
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
        let others = pieces
            .filter_map(|piece| kind.value(piece))
            .chain(kind.placeholder(&schema, &Placeholder::from_setting("x").unwrap()));
        assert!(others.chain([kind.zero().expect(name)]).all(|value| json(value) != "null"), "{name}");
    }
}

#[test]
fn hard_values_are_unchanged_or_refused() {
    let modes = options(&[("time.precision.mode", "isostring")]).unwrap().modes;
    let value = |name: &str, text: &str| modes.mapping(&data_type(name, -1)).unwrap().0.value(text);
    for text in hard_values::integers().into_iter().chain(hard_values::decimals()) {
        assert_eq!(value("int8", &text), text.parse().ok().map(Value::Int64));
        let Some(Value::Struct(parts)) = value("numeric", &text) else { panic!("{text}") };
        let [Value::Int32(scale), Value::Bytes(bytes)] = &parts[..] else { panic!("{text}") };
        let exact = Decimal::parse(&text).unwrap();
        assert_eq!(Decimal::from_bytes(bytes, *scale).unwrap().with_scale(exact.scale()), Some(exact));
    }
    let seeded = hard_values::seeded(1).map(f64::from_bits).filter(|number| !number.is_nan());
    for number in seeded.take(1000).chain(hard_values::doubles()) {
        let Some(Value::Float64(found)) = value("float8", &format!("{number:e}")) else { panic!("{number}") };
        assert_eq!(found.to_bits(), number.to_bits());
    }
    for bytes in hard_values::bytes() {
        let digits = String::from_iter(bytes.iter().map(|byte| format!("{byte:02x}")));
        assert_eq!(value("bytea", &format!("\\x{digits}")), Some(Value::Bytes(bytes.into())));
    }
    for text in hard_values::texts() {
        let array = format!("{{\"{}\",NULL}}", text.replace('\\', "\\\\").replace('"', "\\\""));
        assert_eq!(value("_text", &array), Some(Value::Array(vec![text.into(), Value::Null])));
    }
    for date in hard_values::dates() {
        assert_eq!(value("date", &date), Some(format!("{date}Z").into()));
    }
    for instant in hard_values::instants() {
        let fits = instant.len() <= "1970-01-01T00:00:00.000000Z".len();
        assert_eq!(
            value("timestamp", &instant.replace('T', " ").replace('Z', "")),
            fits.then(|| instant.into())
        );
    }
}

#[test]
fn only_debeziums_keys_round_money_and_average_months() {
    let modes =
        options(&[("money.fraction.digits", "2"), ("interval.handling.mode", "numeric")]).unwrap().modes;
    let value = |name: &str, text: &str| modes.mapping(&data_type(name, 3)).unwrap().0.value(text);
    assert_eq!(value("money", "KD 0.125"), Some(Decimal::new(13, 2).into()));
    assert_eq!(value("interval", "P1M"), Some(Value::Int64(2_629_800_000_000)));
    assert_eq!(value("interval", "P2D"), Some(Value::Int64(172_800_000_000)));
}
