//! A value arrives unchanged, or is refused.

use connect_model::settings::{Config, Rounding, Settings};
use connect_model::{Decimal, Field, Logical, Schema, Type, Value};
use types::rfc3339;

use crate::converter::{shape_of, text_of};
use crate::round_trip_test::{Registered, rules};
use crate::shape::{Language, Outcome, Rules};

const LANGUAGES: [Language; 3] = [Language::Avro, Language::Json, Language::Protobuf];

/// Writes values as the fields of one record, and reads them again.
fn round_trip(rules: Rules, own: &Schema, registered: &Schema, values: &[Value]) -> Outcome<Value> {
    let row = |field: &Schema| {
        Schema::structure((0..values.len()).map(|at| Field::new(format!("c{at}"), field.clone())))
    };
    let registered = Registered::new(rules, &text_of(rules, &row(registered)?)?.text)?;
    registered.read(&registered.write(Some(&row(own)?), &Value::Struct(values.into()))?, &mut 0)
}

/// Checks required fields, and optional ones with a default. The texts tell the two zeros apart, and find NaN equal to itself.
fn check(language: Language, schema: impl Into<Schema>, values: impl IntoIterator<Item: Into<Value>>) {
    let required: Schema = schema.into();
    let mut values: Vec<Value> = values.into_iter().map(Into::into).collect();
    for schema in [required.clone(), required.optional().with_default(values[0].clone())] {
        values.extend(schema.is_optional().then_some(Value::Null));
        let read = round_trip(rules(language), &schema, &schema, &values).unwrap();
        assert_eq!(format!("{read:?}"), format!("{:?}", Value::Struct(values.clone())), "{language:?}");
    }
}

#[test]
fn the_hard_values_come_back_in_every_language() {
    let seeded = || hard_values::seeded(2).take(100);
    for language in LANGUAGES {
        let is_possible = |number: f64| number.is_finite() || language != Language::Json;
        let doubles = || hard_values::doubles().into_iter().chain(seeded().map(f64::from_bits));
        let floats = doubles().map(|it| it as f32).chain(seeded().map(|bits| f32::from_bits(bits as u32)));
        check(language, Type::Float64, doubles().filter(|it| is_possible(*it)));
        check(language, Type::Float32, floats.filter(|it| is_possible((*it).into())));
        check(language, Type::Boolean, [true, false]);
        check(language, Type::Int64, seeded().map(u64::cast_signed).chain(hard_values::longs()));
        check(language, Type::String, hard_values::texts());
        check(language, Type::Bytes, hard_values::bytes().into_iter().map(bytes::Bytes::from));
        let days = hard_values::dates().into_iter().map(|text| rfc3339::days(&text).unwrap() as i32);
        check(language, Logical::Date, days.map(Value::Date));
        let times = hard_values::instants().into_iter().map(|text| rfc3339::instant(&text).unwrap());
        check(
            language,
            Logical::Timestamp,
            times.map(|it| Value::Timestamp(it.seconds * 1000 + it.nanos / 1_000_000)),
        );
        for digits in [hard_values::integers(), hard_values::decimals()].concat() {
            let number = Decimal::parse(&digits).unwrap();
            check(language, Logical::Decimal { scale: number.scale() }, [number]);
        }
    }
}

#[test]
fn a_registered_schema_of_another_type_takes_only_what_it_keeps() {
    let micros = Schema::from(Type::Int64).named("io.debezium.time.MicroTimestamp");
    for language in LANGUAGES {
        for (value, registered, kept) in [
            (Value::Int64(7), Type::Float64, Some(Value::Float64(7.0))),
            (Value::Float64(0.1), Type::Float32, Some(Value::Float32(0.1))),
            (Value::Float64(0.1_f32.into()), Type::Float32, Some(Value::Float32(0.1))),
            (Value::Int64(9_007_199_254_740_993), Type::Float64, None),
            (Value::Int32(16_777_217), Type::Float32, None),
            (Value::Float64(0.123_456_789_012), Type::Float32, None),
            (Value::Float64(1e300), Type::Float32, None),
            (Value::Bytes("é".into()), Type::String, None),
        ] {
            let read =
                round_trip(rules(language), &value.kind().unwrap().into(), &registered.into(), &[value]);
            assert_eq!(read.ok(), kept.map(|it| Value::Struct(vec![it])), "{language:?}");
        }
        assert!(
            round_trip(rules(language), &micros, &Logical::Timestamp.into(), &[Value::Int64(1)]).is_err()
        );
    }
}

#[test]
fn a_fine_time_of_avro_keeps_its_unit() {
    let rules = Rules { has_labels: false, ..rules(Language::Avro) };
    let millis = Schema::from(Type::Int64).named("io.debezium.time.Timestamp");
    for (logical, name, is_instant) in [
        ("timestamp-micros", "MicroTimestamp", true),
        ("timestamp-nanos", "NanoTimestamp", true),
        ("local-timestamp-micros", "MicroTimestamp", false),
        ("time-micros", "MicroTime", false),
    ] {
        let text = format!(r#"{{"type":"long","logicalType":"{logical}"}}"#);
        let schema = shape_of(rules, &text, &[], &[]).unwrap().schema;
        assert_eq!(schema.name().and_then(|it| it.strip_prefix("io.debezium.time.")), Some(name));
        assert_eq!(schema.is_avro_instant(), is_instant, "{logical}");
        assert_eq!(text_of(rules, &schema).unwrap().text, text);
        assert!(round_trip(rules, &schema, &schema, &[Value::Int64(1)]).is_ok(), "{logical}");
        assert!(round_trip(rules, &millis, &schema, &[Value::Int64(1)]).is_err(), "{logical}");
    }
}

#[test]
fn a_setting_lets_a_registered_schema_round() {
    for language in LANGUAGES {
        for (rounding, value, kept) in [
            (Rounding::Approximate, Value::Float64(0.500_000_000_001), Some(0.5)),
            (Rounding::Approximate, Value::Float64(1e300), None),
            (Rounding::Approximate, Value::Int32(16_777_217), None),
        ] {
            let rules = Rules { rounding, ..rules(language) };
            let read = round_trip(rules, &value.kind().unwrap().into(), &Type::Float32.into(), &[value]);
            assert_eq!(read.ok(), kept.map(|it| Value::Struct(vec![Value::Float32(it)])), "{language:?}");
        }
    }
}

#[test]
fn json_is_read_by_its_value_and_into_the_branch_that_keeps_it() {
    let read = |schema, json: &str| {
        let rules = Rules { drops_unknown: true, ..rules(Language::Json) };
        let registered = Registered::new(rules, schema).unwrap();
        registered.read(&[&registered.id(), json.as_bytes()].concat(), &mut 0).ok()
    };
    for json in ["1000", "1000.0", "1e3"] {
        assert_eq!(read(r#"{"type":"integer"}"#, json), Some(Value::Int64(1000)));
    }
    assert_eq!(read(r#"{"type":"integer"}"#, "1.5"), None);
    assert_eq!(read(r#"{"type":"number"}"#, "19.50"), Some(Value::Float64(19.5)));
    for json in ["1e400", "1234567890.123456789", "9007199254740993"] {
        assert_eq!(read(r#"{"type":"number"}"#, json), None);
    }
    let union =
        r#"{"anyOf":[{"properties":{"a":{"type":"string"}}},{"properties":{"b":{"type":"string"}}}]}"#;
    let branch = || Value::Struct(vec!["x".into()]);
    assert_eq!(read(union, r#"{"b":"x"}"#), Some(Value::Struct(vec![Value::Null, branch()])));
    assert_eq!(read(union, r#"{"a":"x","c":1}"#), Some(Value::Struct(vec![branch(), Value::Null])));
}

#[test]
fn protobuf_writes_an_empty_array_for_null_only_on_request() {
    let (schema, rules) = (Schema::array(Type::Int32).optional(), rules(Language::Protobuf));
    let written = |rules| round_trip(rules, &schema, &schema, &[Value::Null]);
    assert!(written(rules).unwrap_err().to_string().contains("value.converter.optional.for.nullables=true"));
    let rules = Rules { empties_null: true, ..rules };
    assert_eq!(written(rules), Ok(Value::Struct(vec![Value::Array(Vec::new())])));
    let number = Schema::from(Type::Int32).optional();
    assert_eq!(round_trip(rules, &number, &number, &[Value::Null]), Ok(Value::Struct(vec![Value::Null])));
}

#[test]
fn the_defaults_keep_nulls_digits_and_nanoseconds() {
    let [avro, json, protobuf] =
        [0, 1, 2].map(|at| Settings::read(crate::CONVERTERS[at].keys, &Config::new()).unwrap());
    for settings in [&avro, &json, &protobuf] {
        assert_eq!(settings.text("ignore.default.for.nullables"), Some("true"));
        assert_eq!(settings.text(Rounding::KEY), Some("none"));
    }
    assert_eq!(protobuf.text("milena.exact.times"), Some("true"));
}

#[test]
fn a_fine_time_of_protobuf_is_kept_or_counted() {
    let text = r#"syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "google/type/timeofday.proto";
        message M { google.protobuf.Timestamp at = 1; google.type.TimeOfDay daily = 2; }"#;
    let cut = rules(Language::Protobuf);
    let exact = Rules { has_exact_times: true, ..cut };
    let last = "9999-12-31T23:59:59.999999999Z";
    for (rules, at, nanos, values, count) in [
        (cut, "1970-01-01T00:00:00.001Z", 1_000_000, [Value::Timestamp(1), Value::Time(1001)], 0),
        (cut, "1969-12-31T23:59:59.999999Z", 1, [Value::Timestamp(-1), Value::Time(1000)], 2),
        (exact, last, 1, [last.into(), Value::Int64(1_000_000_001)], 0),
    ] {
        let json = format!(r#"{{"at":"{at}","daily":{{"seconds":1,"nanos":{nanos}}}}}"#);
        let registered = Registered::new(rules, text).unwrap();
        let mut cut_times = 0;
        let read = registered.read(&registered.write_json(&json).unwrap(), &mut cut_times);
        assert_eq!((read, cut_times), (Ok(Value::Struct(values.into())), count));
    }
}
