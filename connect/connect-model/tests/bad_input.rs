//! Bad input gives an error, within the 2 MB of a test's stack. The expected values are model-labelled.

use connect_model::converters::JsonFormat;
use connect_model::java::{DateFormat, Pattern};
use connect_model::transforms::Chain;
use connect_model::{Type, Value};

use crate::golden::{Exact, bytes, class_and_config, config, converter, lines, text};
use crate::transforms::{chain, record};

#[test]
fn json_that_java_reads_as_another_value_is_refused() {
    for input in [
        r#"{"type":"int8"} ~ 300"#,
        r#"{"type":"int32"} ~ "1""#,
        r#"{"type":"int32"} ~ 1.5"#,
        r#"{"type":"int32"} ~ 1e999999999"#,
        r#"{"type":"int64"} ~ 99999999999999999999"#,
    ] {
        assert!(Exact::new().read(input).is_err(), "{input}");
    }
    assert!(JsonFormat::default().read(None, b"{} {}").is_err());
}

#[test]
fn nesting_has_a_limit_that_fits_the_stack() {
    let nested =
        |start: &str, middle: &str, end: &str, depth| start.repeat(depth) + middle + &end.repeat(depth);
    let typed = |depth| {
        nested(r#"{"type":"array","items":"#, r#"{"type":"int8"}"#, "}", depth)
            + " ~ "
            + &nested("[", "1", "]", depth)
    };
    let (mut exact, mut headers) = (Exact::new(), converter("SimpleHeader", &config("")));
    for (depth, fits) in [(127, true), (10_000, false)] {
        let object = nested(r#"{"a":"#, "1", "}", depth);
        for input in [&typed(depth), &object] {
            assert_eq!(
                exact
                    .read(input)
                    .is_ok_and(|data| exact.show(&data).is_some() && data.to_string().contains('1')),
                fits
            );
        }
        assert_eq!(headers.read(Some(&object.into())).unwrap().value.kind() == Some(Type::Map), fits);
    }
}

#[test]
fn a_small_record_cannot_become_a_huge_one() {
    let long = "x".repeat(50_000);
    let defaults = format!(
        r#"{{"type":"array","items":{{"type":"string","default":"{long}","optional":true}}}} ~ [{}null]"#,
        "null,".repeat(1000)
    );
    assert!(Exact::new().read(&defaults).unwrap_err().to_string().contains("times as large"));
    let members: Vec<_> = (0..1000).map(|name| format!(r#""{name}":1"#)).collect();
    let mut wide = record(&format!(r#"{{"{long}":{{{}}}}}"#, members.join(",")), &mut Exact::new());
    let mut flatten = Chain::new(&config("transforms=t transforms.t.type=Flatten$Value")).unwrap();
    assert!(flatten.apply(&mut wide).unwrap_err().to_string().contains("16 MiB"));
}

#[test]
fn extreme_times_and_patterns_do_not_panic() {
    let format = DateFormat::new("G y Y MMM w W D d F E u").unwrap();
    assert!(format.format(i64::MIN).starts_with("BC") && format.format(i64::MAX).starts_with("AD"));
    assert_eq!(DateFormat::new("y M").unwrap().parse("2147483647 2147483647"), None);
    assert!(Pattern::new(&"(".repeat(10_000)).is_err());
}

#[test]
fn damaged_bytes_do_not_panic() {
    for case in lines("reads") {
        let ((class, config), input) = (class_and_config(&case), bytes(&case["input"]).unwrap_or_default());
        let mut converter = converter(&class, &config);
        for at in (0..input.len()).step_by(1 + input.len() / 30) {
            let _ = converter.read(Some(&input.slice(..at)));
            let _ = converter.read(Some(&[&input[..at], "é".as_bytes(), &input[at + 1..]].concat().into()));
        }
    }
}

#[test]
fn values_that_do_not_fit_their_schemas_do_not_panic() {
    let mut exact = Exact::new();
    for case in lines("transforms") {
        let Some(mut chain) = chain(&case) else { continue };
        let original = record(text(&case["inputs"][0]), &mut exact);
        for part in [Value::Null, 1.into(), Value::Struct(Vec::new())] {
            for value in [Value::Struct(vec![part.clone(); 6]), part] {
                let mut record = original.clone();
                (record.key.value, record.value.value) = (value.clone(), value);
                let _ = chain.apply(&mut record);
                exact.show(&record.value);
            }
        }
    }
}

#[test]
fn unusual_json_is_read_as_the_table_says() {
    crate::unusual::check("connect", |document, member| {
        let read = |json: &str| JsonFormat::default().read(None, json.as_bytes());
        let Value::Map(members) = read(document).ok()? else { return Some(false) };
        Some(members.get("a") == Some(&read(member).unwrap()))
    });
}
