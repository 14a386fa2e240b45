//! Plain JSON as rows, schemas and partitions.

use connect_model::converters::JsonFormat;
use connect_model::settings::Rounding;
use connect_model::{Data, Field, Nulls, Type, Value};
use iceberg::spec::{Literal, NestedField, PartitionSpec, Schema, Struct, Transform};
use serde_json::json;

use super::{Matching, Part, Partitioner, Row, widened};

fn matching() -> Matching {
    Matching {
        ignores_case: true,
        forces_optional: false,
        allows_unmatched: false,
        nulls: Nulls::Keep,
        rounding: Rounding::None,
        aliases: [(1, vec!["former".into()])].into(),
    }
}

fn data(json: &str) -> Data {
    Data::schemaless(JsonFormat::default().read(None, json.as_bytes()).unwrap())
}

/// One required column, `a`.
fn schema(kind: impl Into<serde_json::Value>) -> Schema {
    let column = NestedField::required(1, "a", serde_json::from_value(kind.into()).unwrap());
    Schema::builder().with_fields([column.into()]).build().unwrap()
}

fn row(kind: &str, json: &str) -> Option<Struct> {
    Row::of(Part::of(&data(json)), &schema(kind), &matching()).ok().map(|row| row.cells)
}

#[test]
fn a_value_is_converted_unless_it_loses_digits() {
    for (kind, value, expected) in [
        ("int", r#""12""#, Some(Literal::int(12))),
        ("int", "2.0", Some(Literal::int(2))),
        ("int", "2.5", None),
        ("int", "2147483648", None),
        ("int", "null", None),
        ("float", "1e300", None),
        ("boolean", r#""yes""#, None),
        ("decimal(3,2)", "-1.5", Some(Literal::decimal(-150))),
        ("decimal(3,2)", "10", None),
        ("decimal(3,2)", "0.001", None),
        ("date", "3", Some(Literal::date(3))),
        ("date", r#""1969-12-31""#, Some(Literal::date(-1))),
        ("time", r#""00:01""#, Some(Literal::long(60_000_000))),
        ("time", "86400000", None),
        ("timestamp", r#""1970-01-01 00:00:01Z""#, Some(Literal::long(1_000_000))),
        ("timestamp", r#""1970-01-01 00:00:01+01:00""#, None),
        ("date", r#""1970-01-01T00:00:01""#, None),
        ("float", "0.1", Some(Literal::float(0.1_f32))),
        ("float", "0.30000000000000004", None),
        ("double", "9007199254740993", None),
        ("double", r#""1.10""#, Some(Literal::double(1.1))),
        ("double", "1234567890.123456789", None),
        ("timestamptz", r#""1970-01-01T01:00:01+0100""#, Some(Literal::long(1_000_000))),
        ("timestamptz", "1800000000000000", None),
        ("decimal(38,18)", "1.123456789012345678", Some(Literal::decimal(1_123_456_789_012_345_678))),
        ("decimal(38,18)", "1.1234567890123457", Some(Literal::decimal(1_123_456_789_012_345_700))),
        ("timestamp_ns", "-2", Some(Literal::long(-2_000_000))),
        ("timestamptz", "1700000000", None),
        ("timestamptz", "0", Some(Literal::long(0))),
        ("timestamptz", r#""infinity""#, Some(Literal::long(i64::MAX))),
        ("time", r#""10:00:00+02:00""#, None),
        ("time", r#""00:00:01Z""#, Some(Literal::long(1_000_000))),
        ("double", "52.520007999999997", Some(Literal::double(52.520_008))),
        ("string", r#"{"b":[1]}"#, Some(Literal::string(r#"{"b":[1]}"#))),
        ("fixed[2]", r#""AQ==""#, None),
    ] {
        let expected = expected.map(|cell| Struct::from_iter([Some(cell)]));
        assert_eq!(row(kind, &format!(r#"{{"a":{value}}}"#)), expected, "{value} as {kind}");
    }
}

#[test]
fn a_column_rounds_only_with_the_setting_that_its_error_names() {
    for (kind, value, expected) in [
        ("float", "0.30000000000000004", Some(Literal::float(0.3_f32))),
        ("decimal(3,2)", "-0.125", Some(Literal::decimal(-13))),
        ("timestamptz", r#""1969-12-31T23:59:59.9999999Z""#, Some(Literal::long(-1))),
        ("double", "0.50000000000000000001", None),
    ] {
        let data = data(&format!(r#"{{"a":{value}}}"#));
        let row = |rounding| {
            Row::of(Part::of(&data), &schema(kind), &Matching { rounding, ..matching() }).map(|it| it.cells)
        };
        let error = row(Rounding::None).unwrap_err().to_string();
        assert_eq!(error.contains("milena.rounding=approximate"), expected.is_some(), "{error}");
        assert_eq!(
            row(Rounding::Approximate).ok(),
            expected.map(|cell| Struct::from_iter([Some(cell)])),
            "{value}"
        );
    }
}

#[test]
fn a_double_with_17_digits_creates_a_double_column() {
    let table =
        widened(None, 0, [Part::of(&data(r#"{"a":52.520007999999997}"#))], &matching()).unwrap().unwrap();
    assert_eq!(table.field_by_name("a").unwrap().field_type.to_string(), "double");
}

#[test]
fn a_time_finer_than_its_column_is_rejected() {
    for text in hard_values::instants() {
        assert_eq!(row("timestamptz", &format!(r#"{{"a":{text:?}}}"#)).is_none(), text.len() > 27, "{text}");
    }
}

#[test]
fn a_field_without_a_column_is_dropped_only_on_request() {
    let omitted = |allows_unmatched, json: &str| {
        let matching = Matching { allows_unmatched, ..matching() };
        Row::of(Part::of(&data(json)), &schema("int"), &matching)
            .map(|row| row.omitted)
            .map_err(|error| error.to_string())
    };
    assert_eq!(omitted(false, r#"{"a":1,"c":null}"#), Ok(0));
    assert!(omitted(false, r#"{"a":1,"b":false}"#).unwrap_err().contains("evolve-schema-enabled"));
    assert_eq!(omitted(true, r#"{"a":1,"b":false,"c":null}"#), Ok(1));
}

#[test]
fn a_hard_integer_is_unchanged_or_refused() {
    for digits in hard_values::integers() {
        let expected =
            digits.parse::<i64>().ok().map(|number| Struct::from_iter([Some(Literal::long(number))]));
        assert_eq!(row("long", &format!(r#"{{"a":{digits}}}"#)), expected, "{digits}");
    }
}

#[test]
fn keys_that_are_equal_in_their_column_are_refused() {
    let map = schema(
        json!({ "type": "map", "key-id": 2, "key": "int", "value-id": 3, "value": "int", "value-required": false }),
    );
    let error = |json| Row::of(Part::of(&data(json)), &map, &matching()).err().map(|error| error.to_string());
    assert_eq!(error(r#"{"a":{"1":1,"2.0":1}}"#), None);
    for json in [r#"{"a":{"1":1,"1.0":2}}"#, r#"{"a":{"1":null,"1.0":null}}"#] {
        assert_eq!(error(json).unwrap(), "field a: two keys are equal in the type of the column");
    }
}

#[test]
fn the_times_of_debezium_share_a_column_in_any_unit() {
    let record = |name: &str| {
        let time = connect_model::Schema::from(Type::Int64).named(format!("io.debezium.time.{name}"));
        let schema = connect_model::Schema::structure([Field::new("a", time)]).unwrap();
        Data::new(schema, Value::Struct(vec![Value::Int64(7)]))
    };
    let table = widened(None, 0, [Part::of(&record("Timestamp"))], &matching()).unwrap().unwrap();
    assert_eq!(table.field_by_name("a").unwrap().field_type.to_string(), "timestamp");
    for (name, micros) in [("Timestamp", 7000), ("MicroTimestamp", 7)] {
        let row = Row::of(Part::of(&record(name)), &table, &matching()).unwrap();
        assert_eq!(row.cells, Struct::from_iter([Some(Literal::long(micros))]));
    }
    assert_eq!(
        widened(Some(&schema("int")), 1, [Part::of(&record("MicroTimestamp"))], &matching()),
        Ok(None)
    );
}

#[test]
fn a_column_takes_one_field_by_any_of_its_names() {
    let found = [r#"{"A":1}"#, r#"{"x":null,"former":1}"#, r#"{"a":1,"A":1}"#, "{}", "1"]
        .map(|json| row("int", json).is_some());
    assert_eq!(found, [true, true, false, false, false]);
}

#[test]
fn only_values_with_a_type_add_columns() {
    let record = data(r#"{"A":1,"none":[null,{}],"list":[{"x":1},{"x":1.5,"y":""}]}"#);
    let wider = widened(Some(&schema("int")), 7, [Part::of(&record)], &matching()).unwrap().unwrap();
    let kind = |name| {
        wider
            .field_by_name(name)
            .map(|it| format!("{} {} {}", it.id, it.field_type, it.required))
            .unwrap_or_default()
    };
    assert_eq!(
        ["a", "A", "none", "list.x", "list.y"].map(kind),
        ["1 int true", "", "", "8 double false", "10 string false"]
    );
    assert_eq!(widened(Some(&wider), 11, [Part::of(&record)], &matching()), Ok(None));
}

#[test]
fn a_new_column_holds_all_numbers_of_its_record() {
    for (numbers, wanted) in [
        ("1,2.5", "double"),
        ("9007199254740993,0.5,0.25", "decimal(38, 2)"),
        ("1,18446744073709551615", "decimal(38, 0)"),
        ("52.520007999999997", "double"),
        ("1e300,9007199254740993", "string"),
    ] {
        let record = data(&format!(r#"{{"a":[{numbers}]}}"#));
        let table = widened(None, 0, [Part::of(&record)], &matching()).unwrap().unwrap();
        let found = table.field_by_name("a.element").unwrap().field_type.to_string();
        assert_eq!(found.replace(' ', ""), wanted.replace(' ', ""));
        assert!(Row::of(Part::of(&record), &table, &matching()).is_ok(), "{numbers}");
    }
}

#[test]
fn a_numeric_without_a_scale_becomes_a_string_with_all_digits() {
    let parts = [Field::new("scale", Type::Int32), Field::new("value", Type::Bytes)];
    let number =
        connect_model::Schema::structure(parts).unwrap().named("io.debezium.data.VariableScaleDecimal");
    let value = Value::Struct(vec![Value::Int32(4), bytes::Bytes::from("09").into()]);
    let schema = connect_model::Schema::structure([Field::new("a", number)]).unwrap();
    let record = Data::new(schema, Value::Struct(vec![value]));
    let table = widened(None, 0, [Part::of(&record)], &matching()).unwrap().unwrap();
    let row = Row::of(Part::of(&record), &table, &matching()).unwrap();
    assert_eq!(row.cells, Struct::from_iter([Some(Literal::string("1.2345"))]));
}

#[test]
fn later_rows_widen_a_new_column_and_add_none() {
    let rows =
        [r#"{"a":10,"b":{"c":1}}"#, r#"{"a":"x","d":1}"#, r#"{"a":10.50,"b":{"c":2,"e":1}}"#].map(data);
    let table = widened(None, 0, rows.iter().map(Part::of), &matching()).unwrap().unwrap();
    let kind = |name| table.field_by_name(name).map(|it| it.field_type.to_string()).unwrap_or_default();
    assert_eq!(["a", "b.c", "b.e", "d"].map(kind), ["double", "long", "", ""]);
}

#[test]
fn a_record_cannot_make_a_table_unusable() {
    let deep = format!("{}1{}", r#"{"a":"#.repeat(100), "}".repeat(100));
    let wide = Vec::from_iter((0..1001).map(|at| format!(r#""{at}":[1]"#))).join(",");
    for json in [&deep, &format!("{{{wide}}}"), r#"{"":1}"#, r#"{"a.b":1,"a":{"b":1}}"#] {
        assert!(widened(None, 1, [Part::of(&data(json))], &matching()).is_err(), "{json:.40}");
    }
    let exact = Matching { ignores_case: false, ..matching() };
    assert!(widened(Some(&schema("int")), 1, [Part::of(&data(r#"{"A":1}"#))], &exact).is_err());
}

#[test]
fn days_before_1970_end_at_midnight_and_endless_times_have_no_partition() {
    let spec =
        PartitionSpec::builder(schema("timestamp")).add_partition_field("a", "day", Transform::Day).unwrap();
    let partitioner = Partitioner::new(&schema("timestamp"), &spec.build().unwrap()).unwrap();
    let day = |time: i64| partitioner.of(&Struct::from_iter([Some(Literal::long(time))])).ok();
    assert_eq!(day(-86_400_500_000), Some(Struct::from_iter([Some(Literal::date(-2))])));
    assert_eq!(day(i64::MAX), None);
}

#[test]
fn a_row_is_read_back_from_its_columns_with_its_null_structs_lists_and_maps() {
    let field = json!({"id": 2, "name": "x", "required": true, "type": "long"});
    for (kind, value) in [
        (json!({"type": "struct", "fields": [field]}), json!({"2": 7})),
        (
            json!({"type": "list", "element-id": 2, "element-required": false, "element": "int"}),
            json!([1, null]),
        ),
        (
            json!({"type": "map", "key-id": 2, "key": "string", "value-id": 3, "value-required": false, "value": "uuid"}),
            json!({"keys": ["a", "b"], "values": ["b68a35a7-17ad-35b3-af2a-ae46edb4545a", null]}),
        ),
    ] {
        let column = NestedField::optional(1, "a", serde_json::from_value(kind).unwrap());
        let schema = Schema::builder().with_fields([column.into()]).build().unwrap();
        let fields = iceberg::arrow::schema_to_arrow_schema(&schema).unwrap().fields;
        let cell = Literal::try_from_json(value, &schema.as_struct().fields()[0].field_type).unwrap();
        let rows = [None, cell].map(|cell| Struct::from_iter([cell]));
        let batch = super::batch(&fields, rows.to_vec()).unwrap();
        assert_eq!([0, 1].map(|at| super::first_row(batch.slice(at, 1), &schema).unwrap()), rows);
    }
}
