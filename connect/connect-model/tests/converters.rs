//! Converters, numbers and dates, compared with Java.

use connect_model::java::{DateFormat, float_text};
use connect_model::{Data, Decimal, Logical, Type, Value};

use crate::golden::{Exact, bytes, class_and_config, compare_except, config, converter, latin, lines, text};

#[test]
fn converters_write_the_bytes_of_java() {
    let mut exact = Exact::new();
    compare_except("writes", lines("writes"), |case| {
        let ((class, config), data) = (class_and_config(case), exact.read(text(&case["input"])).unwrap());
        converter(&class, &config).write(&data, &mut b"old".to_vec()).ok().map(latin)
    });
}

#[test]
fn converters_read_what_java_reads() {
    let mut exact = Exact::new();
    compare_except("reads", lines("reads"), |case| {
        let (class, config) = class_and_config(case);
        exact.show(&converter(&class, &config).read(bytes(&case["input"]).as_ref()).ok()?)
    });
}

#[test]
fn dates_are_those_of_java() {
    // Java's dates are Julian until 1582, and its `Y` without `w` is the year of a week. `times.rs` tests ours.
    const YEAR_1583_MS: i64 = -12_212_553_600_000;
    let is_julian = |time: &serde_json::Value| time.as_i64().is_some_and(|time_ms| time_ms < YEAR_1583_MS);
    let mut cases = lines("dates");
    cases.retain(|case| {
        !is_julian(&case["input"]) && !is_julian(&case["result"]) && case["pattern"] != "YYYY-MM-dd"
    });
    compare_except("dates", cases, |case| {
        let format = DateFormat::new(text(&case["pattern"])).unwrap();
        match case["input"].as_i64() {
            Some(time_ms) => Some(format.format(time_ms).into()),
            None => format.parse(text(&case["input"])).map(Into::into),
        }
    });
}

#[test]
fn numbers_are_those_of_java() {
    for case in lines("numbers") {
        let [double, float, decimal, bytes] =
            ["double", "float", "decimal", "bytes"].map(|name| text(&case[name]));
        assert_eq!(float_text(double.parse::<f64>().unwrap()), double);
        assert_eq!(types::java_numbers::double_text(double.parse().unwrap()), double);
        assert_eq!(float_text(float.parse::<f32>().unwrap()), float);
        let number = Decimal::parse(decimal).unwrap();
        assert_eq!(number.to_string(), decimal);
        assert_eq!(types::base64::encode(&number.to_bytes()), bytes);
        assert_eq!(Decimal::from_bytes(&number.to_bytes(), number.scale()), Some(number));
    }
}

#[test]
fn records_with_the_same_schema_text_share_their_schema() {
    let (mut exact, mut cache, mut derived) =
        (Exact::new(), connect_model::SchemaCache::default(), Vec::new());
    for (payload, name) in ["b", "a", "b", "c", "a", "c"].into_iter().enumerate() {
        let schema =
            exact.read(&format!(r#"{{"type":"int8","name":"{name}"}} ~ {payload}"#)).unwrap().schema.unwrap();
        assert_eq!(
            cache.get(&schema, || {
                derived.push(name);
                Ok::<_, ()>(name)
            }),
            Ok(&name)
        );
    }
    assert_eq!(derived, ["b", "a", "c"]);
}

#[test]
fn a_change_event_is_written_without_an_allocation() {
    let case = lines("transforms").pop().unwrap();
    let event = crate::transforms::record(text(&case["inputs"][0]), &mut Exact::new()).value;
    assert!(event.field("after").is_some());
    let (mut json, mut buffer) = (converter("Json", &config("")), Vec::new());
    let mut write = || assert!(json.write(&event, &mut buffer).is_ok());
    write();
    assert_eq!(allocation_counter::measure(write).count_total, 0);
}

#[test]
fn headers_keep_what_java_loses() {
    let mut headers = converter("SimpleHeaderConverter", &config(""));
    for text in ["12:30", "1,2", "[1] and more", "1234-56-78", "007", "1.50", "1e3", " 1", "null", "[1, 2]"] {
        assert_eq!(headers.read(Some(&text.into())), Ok(Data::new(Type::String, text)));
    }
    assert_eq!(headers.read(Some(&"0.123456789".into())), Ok(Data::new(Type::Float64, 0.123_456_789)));
    let binary = bytes::Bytes::from_static(b"\xFF");
    assert_eq!(headers.read(Some(&binary)), Ok(Data::new(Type::Bytes, binary)));
    let date = Data::new(Logical::Date, Value::Date(-1));
    assert_eq!(latin(headers.write(&date, &mut Vec::new()).unwrap()), "1969-12-31");
}

#[test]
fn the_converter_of_debezium_leaves_all_but_bytes_to_its_delegate() {
    use connect_model::converters::{Role, build};
    use connect_model::{Data, Type, Value};

    let written = |more: &str, data: &Data| {
        let config = crate::golden::config(&format!("value.converter=BinaryDataConverter {more}"));
        build(Role::Value, &config).unwrap().write(data, &mut Vec::new()).ok().flatten().map(Vec::from)
    };
    let json = "value.converter.delegate.converter.type=JsonConverter value.converter.delegate.converter.type.schemas.enable=false";
    let (bytes, text) = (Data::new(Type::Bytes, Value::Bytes("a".into())), Data::new(Type::String, "a"));
    assert_eq!(written(json, &bytes).unwrap(), b"a");
    assert_eq!(written(json, &text).unwrap(), br#""a""#);
    assert_eq!(written("", &text), None);
}
