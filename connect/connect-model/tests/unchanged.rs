//! The hard values pass converters and transforms unchanged or are rejected, with the default settings.

use connect_model::converters::JsonFormat;
use connect_model::transforms::Verdict;
use connect_model::{Data, Decimal, Field, Logical, Record, Schema, Type, Value};
use types::rfc3339;

use crate::golden::{Exact, config, converter};
use crate::transforms::{outcome, record, single};

fn numbers() -> Vec<String> {
    [hard_values::integers(), hard_values::decimals()].concat()
}

fn samples() -> Vec<Data> {
    let seeded = || hard_values::seeded(1).take(100);
    let mut all = vec![Data::new(Type::Boolean, false)];
    for long in hard_values::longs().into_iter().chain(seeded().map(u64::cast_signed)) {
        all.extend([
            Data::new(Type::Int64, long),
            Data::new(Type::Int32, long as i32),
            Data::new(Type::Int16, long as i16),
        ]);
    }
    for double in hard_values::doubles().into_iter().chain(seeded().map(f64::from_bits)) {
        all.extend([Data::new(Type::Float64, double), Data::new(Type::Float32, double as f32)]);
    }
    for number in numbers().iter().map(|digits| Decimal::parse(digits).unwrap()) {
        all.push(Data::new(Logical::Decimal { scale: number.scale() }, number));
    }
    for date in hard_values::dates() {
        all.push(Data::new(Logical::Date, Value::Date(rfc3339::days(&date).unwrap() as i32)));
    }
    for time in hard_values::instants().iter().map(|text| rfc3339::instant(text).unwrap()) {
        all.push(Data::new(
            Logical::Timestamp,
            Value::Timestamp(time.seconds * 1000 + time.nanos / 1_000_000),
        ));
    }
    all.extend(hard_values::bytes().into_iter().map(|it| Data::new(Type::Bytes, Value::Bytes(it.into()))));
    all.extend(hard_values::texts().into_iter().map(|text| Data::new(Type::String, text)));
    all.push(Data::new(Schema::from(Type::Int32).optional().with_default(7), Value::Null));
    all
}

/// Unlike `==`, this tells the two zeros apart, and finds NaN equal to itself.
#[track_caller]
fn assert_same(got: &Value, wanted: &Value, way: &str) {
    assert_eq!(format!("{got:?}"), format!("{wanted:?}"), "{way}");
}

fn structure<const N: usize>(fields: [(&str, Data); N]) -> Data {
    let schema =
        Schema::structure(fields.iter().map(|(name, it)| Field::new(*name, it.schema.clone().unwrap())));
    Data::new(schema.unwrap().optional(), Value::Struct(fields.map(|(_, it)| it.value).into()))
}

fn string(text: &str) -> Data {
    Data::new(Schema::from(Type::String).optional(), text)
}

fn outbox_row(payload: Data) -> Data {
    structure([
        ("id", string("1")),
        ("aggregatetype", string("order")),
        ("aggregateid", string("a")),
        ("payload", payload),
    ])
}

fn event(op: &str, after: Data) -> Data {
    let before = Data { value: Value::Null, ..after.clone() };
    let event = structure([("before", before), ("after", after), ("op", string(op))]);
    Data { schema: event.schema.map(|schema| schema.named("shop.Envelope")), ..event }
}

/// `settings` are a class and its keys. The record has the header `old`, which names the field `id`.
fn transform(settings: &str) -> impl FnMut(Data) -> (Verdict, Data) + use<> {
    let mut chain = single(settings);
    let blank = record("null", &mut Exact::new());
    move |value| {
        let mut record = Record { value, ..blank.clone() };
        (chain.apply(&mut record).unwrap(), record.value)
    }
}

#[test]
fn each_converter_reads_what_it_has_written() {
    let samples = samples();
    for (class, keys, only) in [
        ("Json", "", None),
        ("Json", "decimal.format=NUMERIC", None),
        ("Json", "schemas.enable=false", Some("int64")),
        ("Json", "schemas.enable=false", Some("string")),
        ("String", "", Some("string")),
        ("String", "converter.encoding=UTF-16", Some("string")),
        ("String", "converter.encoding=UTF-16LE", Some("string")),
        ("ByteArray", "", Some("bytes")),
        ("Boolean", "", Some("boolean")),
        ("Short", "", Some("int16")),
        ("Integer", "", Some("int32")),
        ("Long", "", Some("int64")),
        ("Float", "", Some("float32")),
        ("Double", "", Some("float64")),
    ] {
        let mut converter = converter(class, &config(keys));
        for data in samples.iter().filter(|it| only.is_none_or(|name| it.value.type_name() == name)) {
            let bytes = converter.write(data, &mut Vec::new()).unwrap().map(bytes::Bytes::copy_from_slice);
            assert_same(&converter.read(bytes.as_ref()).unwrap().value, &data.value, class);
        }
    }
}

#[test]
fn numbers_without_a_schema_keep_their_values() {
    let read = |text: &str| JsonFormat::default().read(None, text.as_bytes()).unwrap();
    for digits in numbers().iter().map(String::as_str).chain(["1e400", "1e-400"]) {
        let printed = Data::schemaless(read(digits)).to_string();
        assert!(Decimal::parse(&printed).unwrap().has_value_of(&Decimal::parse(digits).unwrap()), "{digits}");
    }
    for double in hard_values::doubles().into_iter().filter(|it| it.is_finite()).map(Value::Float64) {
        assert_same(&read(&Data::schemaless(double.clone()).to_string()), &double, "JSON");
    }
}

#[test]
fn a_float64_holds_the_17_digits_that_c_prints_for_it() {
    let double = |text| Value::exact_number(text, Type::Float64);
    assert_eq!(double("52.520007999999997"), Some(Value::Float64(52.520_008)));
    assert_eq!(double("9.300000000000001"), Some(Value::Float64(9.3)));
    assert_eq!(["52.520007999999998", "9007199254740993"].map(double), [None, None]);
}

#[test]
fn converters_keep_the_digits_of_numbers() {
    for (class, keys) in [("Json", "schemas.enable=false"), ("SimpleHeader", "")] {
        let mut converter = converter(class, &config(keys));
        for digits in
            hard_values::integers().into_iter().chain(["19.5".into(), "1234567890.123456789".into()])
        {
            assert_eq!(converter.read(Some(&digits.clone().into())).unwrap().to_string(), digits);
        }
    }
}

#[test]
fn a_header_is_written_as_it_was_read() {
    let mut headers = converter("SimpleHeader", &config(""));
    let others = ["[1,2.5]", r#"{"a":1,"a":2}"#, r#"["a\\b"]"#, "2026-12-29T00:00:00.000Z", "1970-01-01"]
        .map(String::from);
    for text in [numbers(), hard_values::texts(), hard_values::instants(), others.into()].concat() {
        let data = headers.read(Some(&text.clone().into())).unwrap();
        assert_eq!(headers.write(&data, &mut Vec::new()).unwrap(), Some(text.as_bytes()));
    }
}

#[test]
fn a_string_converter_rejects_what_its_encoding_lacks() {
    for (encoding, bytes) in
        [("UTF-8", &b"\xFF"[..]), ("US-ASCII", b"\x80"), ("UTF-16", b"a"), ("UTF-16", b"\xD8\0")]
    {
        let mut strings = converter("String", &config(&format!("converter.encoding={encoding}")));
        assert!(strings.read(Some(&bytes.into())).is_err(), "{encoding}");
    }
    let mut latin = converter("String", &config("converter.encoding=ISO-8859-1"));
    assert!(latin.write(&string("€"), &mut Vec::new()).is_err());
    assert_eq!(Data::schemaless(Value::Timestamp(5)).to_string(), "Thu Jan 01 00:00:00.005 UTC 1970");
}

#[test]
fn a_default_stands_only_for_a_missing_member_of_a_required_field() {
    let read = |optional: bool, payload: &str| {
        let field = format!(r#"{{"field":"a","type":"int8","optional":{optional},"default":7}}"#);
        let json = format!(r#"{{"schema":{{"type":"struct","fields":[{field}]}},"payload":{payload}}}"#);
        converter("Json", &config(""))
            .read(Some(&json.into()))
            .map(|data| data.value)
            .map_err(|it| it.to_string())
    };
    assert_eq!(read(true, r#"{"a":null}"#), Ok(Value::Struct(vec![Value::Null])));
    assert_eq!(read(false, "{}"), Ok(Value::Struct(vec![Value::Int8(7)])));
    assert!(read(false, r#"{"a":null}"#).unwrap_err().contains("replace.null.with.default"));
    assert_eq!(read(true, r#"{"b":1}"#), Err("field b: the schema has no such field".into()));
}

#[test]
fn a_cast_keeps_the_value_or_fails() {
    for (kind, input, expected) in [
        ("int8", "127", Some("127")),
        ("int8", "128", None),
        ("int32", "4294967297", None),
        ("int32", "2.0", Some("2")),
        ("int32", "19.99", None),
        ("int64", "1e19", None),
        ("int64", "18446744073709551617", None),
        ("float32", "0.1", Some("0.1")),
        ("float32", "0.123456789", None),
        ("float32", "16777217", None),
        ("float32", "1e300", None),
        ("float64", r#""19.90""#, Some("19.9")),
        ("float64", "9007199254740993", None),
        ("float64", "1234567890.123456789", None),
        ("boolean", "1", Some("true")),
        ("boolean", r#""1""#, Some("true")),
        ("boolean", "0.5", None),
        ("boolean", r#""yes""#, None),
    ] {
        let cast = outcome(&mut single(&format!("Cast$Value spec={kind}")), input);
        assert_eq!(cast.ok().map(|json| json.to_string()).as_deref(), expected, "{input} to {kind}");
    }
}

#[test]
fn no_field_of_a_map_is_overwritten_or_invented() {
    for (settings, input, cause) in [
        ("Flatten$Value", r#"{"a.b":1,"a":{"b":2}}"#, "the same name"),
        ("ReplaceField$Value renames=a:b", r#"{"a":1,"b":2}"#, "the same name"),
        ("InsertField$Value topic.field=a", r#"{"a":1}"#, "already has another value"),
        ("ExtractField$Value field=b", r#"{"a":1}"#, "no field b"),
        ("ValueToKey fields=b", r#"{"a":1}"#, "no field b"),
    ] {
        assert!(outcome(&mut single(settings), input).unwrap_err().contains(cause), "{settings}");
    }
    for settings in
        ["Flatten$Value", "Cast$Value spec=b:int8", "TimestampConverter$Value field=b target.type=unix"]
    {
        assert_eq!(outcome(&mut single(settings), r#"{"a":{}}"#).unwrap().to_string(), r#"{"a":{}}"#);
    }
}

#[test]
fn a_transform_keeps_the_values_that_it_only_moves() {
    let samples = samples();
    let row: fn(Data) -> Data = outbox_row;
    let insert: fn(Data) -> Data = |payload| event("c", outbox_row(payload));
    for (settings, input, field) in [
        ("Cast$Value spec=id:int32", row, Some("payload")),
        ("ExtractField$Value field=payload", row, None),
        ("HeaderFrom$Value fields=id headers=id operation=move", row, Some("payload")),
        ("InsertField$Value topic.field=topic", row, Some("payload")),
        ("MaskField$Value fields=id", row, Some("payload")),
        ("ReplaceField$Value renames=payload:new", row, Some("new")),
        ("SetSchemaMetadata$Value schema.version=2", row, Some("payload")),
        ("TimestampConverter$Value field=id target.type=unix format=d", row, Some("payload")),
        ("ValueToKey fields=payload", row, Some("payload")),
        ("Flatten$Value", insert, Some("after.payload")),
        ("ExtractNewRecordState delete.tombstone.handling.mode=rewrite", insert, Some("payload")),
        ("ExtractNewRecordState drop.fields.header.name=old", insert, Some("payload")),
        ("EventRouter", insert, None),
    ] {
        let mut apply = transform(settings);
        for data in &samples {
            let result = apply(input(data.clone())).1;
            assert_same(
                field.map_or(&result.value, |name| result.field(name).unwrap()),
                &data.value,
                settings,
            );
        }
    }
}

#[test]
fn a_payload_is_expanded_only_if_it_keeps_its_values() {
    let mut apply = transform("EventRouter table.expand.json.payload=true");
    for (json, expanded) in [
        ("1234567890123456789", Some(Value::Int64(1_234_567_890_123_456_789))),
        ("19.90", Some(19.9.into())),
        ("[1,0.5]", Some(Value::Array(vec![1.0.into(), 0.5.into()]))),
        ("12345678901234567891", None),
        ("100000000000000000000", None),
        ("0.10000000000000001", None),
        ("null", Some(Value::Null)),
        ("[]", Some(Value::Array(Vec::new()))),
        ("1e400", None),
        ("[9007199254740993,0.5]", None),
        (r#"[0.5,"NaN"]"#, None),
    ] {
        let payload = format!(r#"{{"ticket":{json}}}"#);
        let (verdict, result) = apply(event("c", outbox_row(string(&payload))));
        assert_eq!(verdict.warning.is_some(), expanded.is_none(), "{json}");
        assert_eq!(result.value, expanded.map_or(payload.into(), |it| Value::Struct(vec![it])));
    }
}

#[test]
fn a_setting_lets_an_expansion_round_only_fractions() {
    let expand = |rounding: &str, payload: &str| {
        let mut apply =
            transform(&format!("EventRouter table.expand.json.payload=true milena.rounding={rounding}"));
        apply(event("c", outbox_row(string(payload)))).1.value
    };
    assert_eq!(expand("none", "[0.10]"), Value::Array(vec![0.1.into()]));
    assert_eq!(expand("none", "[0.10000000000000001]"), "[0.10000000000000001]".into());
    assert_eq!(expand("approximate", "[0.10000000000000001]"), Value::Array(vec![0.1.into()]));
    assert_eq!(expand("approximate", "[100000000000000000001]"), "[100000000000000000001]".into());
}

#[test]
fn a_truncated_table_and_an_updated_outbox_are_errors() {
    let truncation = event("t", Data { value: Value::Null, ..outbox_row(string("")) });
    assert_eq!(transform("EventRouter")(truncation.clone()).0, Verdict::DROP);
    for (class, value, key) in [
        ("ExtractNewRecordState", truncation, "skipped.operations"),
        ("EventRouter", event("u", outbox_row(string(""))), "table.op.invalid.behavior"),
    ] {
        let error = single(class).apply(&mut Record { value, ..Record::default() }).unwrap_err();
        assert!(error.to_string().contains(key), "{error}");
    }
}
