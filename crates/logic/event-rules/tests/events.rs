//! Records as events, and conditions.

use event_rules::{Condition, Record};
use serde_json::{Value, json};

pub fn record<'a>(value: &'a [u8], headers: &'a [(&'a [u8], Option<&'a [u8]>)]) -> Record<'a> {
    Record {
        topic: "orders",
        partition: 2,
        offset: 7,
        timestamp_ms: 1500,
        key: None,
        value: Some(value),
        headers,
    }
}

fn event(value: &[u8], headers: &[(&str, &str)]) -> Value {
    let headers =
        Vec::from_iter(headers.iter().map(|(name, value)| (name.as_bytes(), Some(value.as_bytes()))));
    serde_json::from_str(&Record { key: Some(b"k"), ..record(value, &headers) }.event()).unwrap()
}

#[test]
fn a_plain_record_is_an_event_of_its_topic() {
    let expected = json!({
        "specversion": "1.0", "id": "orders-2-7", "source": "orders", "type": "orders", "time": "1970-01-01T00:00:01.500Z",
        "partitionkey": "k", "data": {"total": 5},
    });
    assert_eq!(event("\u{feff}{\"total\": 5}\r\n".as_bytes(), &[("ce_type", "ignored")]), expected);
    assert_eq!(event(br#"1,"type":"x""#, &[])["data"], r#"1,"type":"x""#);
    assert_eq!(event(b"5", &[("content-type", "text/plain")])["data"], "5");
    assert_eq!(event(b"\xff", &[])["data_base64"], "/w==");
    assert!(!Record { value: None, ..record(b"", &[]) }.event().contains("data"));
}

#[test]
fn cloud_events_are_read_in_both_modes() {
    let headers =
        [("ce_specversion", "1.0"), ("ce_type", "a"), ("ce_type", "b\""), ("ce_data", "x"), ("ce_\"", "x")];
    let content_type = "Application/Vnd.Order+JSON; charset=utf-8";
    assert_eq!(
        event(
            b"[1]",
            &[&headers[..], &[("content-type", content_type), ("ce_partitionkey", "own")]].concat()
        ),
        json!({"specversion": "1.0", "type": "b\"", "datacontenttype": content_type, "partitionkey": "own", "data": [1]})
    );
    let structured = [("content-type", "application/cloudevents+json; charset=UTF-8")];
    assert_eq!(event(br#"{"type": "a"}"#, &structured), json!({"type": "a"}));
    assert_eq!(event(b"{cut", &structured)["data"], "{cut");
}

#[test]
fn only_declared_and_whole_json_is_taken_out_of_base64() {
    let with = |kind: &str, data: &[u8]| json!({"data_base64": types::base64::encode(data), "datacontenttype": kind, "type": "a"});
    let read =
        |it: &Value| event(it.to_string().as_bytes(), &[("content-type", "application/cloudevents+json")]);
    assert_eq!(
        read(&with("text/json", b"[1]")),
        json!({"data": [1], "datacontenttype": "text/json", "type": "a"})
    );
    for kept in
        [with("text/plain", b"[1]"), with("text/json", br#"1,"source":"b""#), with("text/json", b"\xff")]
    {
        assert_eq!(read(&kept), kept);
    }
}

#[test]
fn a_condition_compares_fields_of_the_event() {
    let condition = Condition::parse("has(event.data) && event.data.paid < event.data.total").unwrap();
    assert_eq!(condition.holds(r#"{"data": {"paid": 1, "total": 2.5}}"#), Ok(true));
    assert_eq!(condition.holds("{}"), Ok(false));
    assert!(condition.holds(r#"{"data": {}}"#).is_err());
    assert_eq!(
        Condition::parse("record.offset > 1").unwrap_err().to_string(),
        "column 1: unknown variable `record`; the only one is `event`"
    );
}

#[test]
fn a_condition_judges_a_record_as_its_whole_event() {
    let binary: [(&[u8], _); 2] = [(b"ce_specversion", Some(&b"1.0"[..])), (b"ce_type", Some(b"paid"))];
    let structured: [(&[u8], _); 1] = [(b"content-type", Some(&b"application/cloudevents+json"[..]))];
    for text in [
        "event.data.n > 1",
        "has(event.data)",
        "event.data == '1,'",
        "event.type == 'paid'",
        "size(event) > 2",
    ] {
        let condition = Condition::parse(text).unwrap();
        for value in [&br#"{"n":2}"#[..], br#"{"data":{"n":2}}"#, b"1,", b"\xff"] {
            for headers in [&[][..], &binary, &structured] {
                let record = record(value, headers);
                assert_eq!(condition.holds_for(&record), condition.holds(&record.event()), "{text}");
            }
        }
    }
    let fields = |text| Condition::parse(text).unwrap().data_fields().map(|names| names.join(" "));
    assert_eq!(fields("event.data.a.b < event.data['c']").as_deref(), Some("a c"));
    assert_eq!((fields("size(event.data) > 1"), fields("size(event) > 1")), (None, None));
}

#[test]
fn a_number_in_a_string_is_never_silently_unequal_to_itself() {
    let holds = |text| Condition::parse(text).unwrap().holds(r#"{"id":"20"}"#).map_err(|it| it.to_string());
    for text in ["event.id == 20", "20.0 != event.id", "event.id in [7, 20]"] {
        assert!(holds(text).is_err_and(|reason| reason.contains("int()")), "{text}");
    }
    for text in [
        "int(event.id) == 20",
        "event.id != 7",
        "event.id in [20, '20']",
        "event.id == 20 || event.id == '20'",
    ] {
        assert_eq!(holds(text), Ok(true), "{text}");
    }
}
