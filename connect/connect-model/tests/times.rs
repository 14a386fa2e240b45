//! `TimestampConverter` and its patterns shift no time. The expected values are model-labelled.

use connect_model::java::DateFormat;
use serde_json::json;

use crate::transforms::{outcome, single};

#[test]
fn a_string_is_read_exactly_or_not_at_all() {
    for (pattern, text, time_ms) in [
        ("yyyy-MM-dd HH:mm:ss.SSSSSS", "2026-11-21 15:00:00.123456", Some(1_795_273_200_123)),
        ("ss.SSS", "01.5", Some(1500)),
        ("yyyy-MM-dd", "2024-02-29", Some(1_709_164_800_000)),
        ("yyyy-MM-dd", "0001-01-01", Some(-719_162 * 86_400_000)),
        ("yyyy-MM-dd", "2026-02-30", None),
        ("yyyy-MM-dd", "2026-13-01", None),
        ("yyyy-MM-DD", "2026-03-05", None),
        ("YYYY-MM-dd", "1970-02-01", Some(31 * 86_400_000)),
        ("HH:mm", "01:60", None),
        ("HH:mm", "01:00+02:00", None),
        ("HH:mm", "01:00Z", Some(3_600_000)),
        ("HH:mmXXX", "03:00+02:00", Some(3_600_000)),
        ("hh:mm", "12:00", Some(43_200_000)),
        ("hh:mm a", "12:00 AM", Some(0)),
    ] {
        assert_eq!(DateFormat::new(pattern).unwrap().parse(text), time_ms, "{text} as {pattern}");
    }
}

#[test]
fn a_fraction_and_a_year_are_written_as_readers_expect() {
    let format = DateFormat::new("YYYY-MM-dd 'S' ss.S ss.SSSSSS").unwrap();
    assert_eq!(format.format(1_798_574_400_045), "2026-12-29 S 00.0 00.045000");
    assert!(format.format(-719_162 * 86_400_000).starts_with("0001-01-01"));
}

#[test]
fn a_time_keeps_the_precision_of_its_target() {
    let named = |kind: &str, name: &str| format!(r#"{{"type":"{kind}","name":"io.debezium.time.{name}"}}"#);
    let micros = format!("{} ~ 1234567", named("int64", "MicroTimestamp"));
    let zoned = format!(r#"{} ~ "1970-01-01T01:00:01.000000002+01:00""#, named("string", "ZonedTimestamp"));
    for (settings, input, expected) in [
        ("unix format=s.S unix.precision=microseconds", r#""1.234567""#, Some(json!(1_234_567))),
        ("unix unix.precision=nanoseconds", &zoned, Some(json!(1_000_000_002))),
        ("string format=s.SSSSSS", &micros, Some(json!("1.234567"))),
        ("string format=yyyy", "-62135596800001", None),
        ("Timestamp", &micros, Some(json!(1234))),
        ("unix format=yyyy unix.precision=nanoseconds", r#""9999""#, None),
    ] {
        let mut chain = single(&format!("TimestampConverter$Value target.type={settings}"));
        assert_eq!(outcome(&mut chain, input).ok(), expected, "{input} to {settings}");
    }
}
