//! Events on their way from a request to their views.

#[path = "../../../../crates/model/json-reader/tests/reader/unusual.rs"]
mod unusual;

use serde_json::{Value, json};

use super::*;
use crate::fixtures::account;

const HEAD: &str = r#""specversion":"1.0","id":"1","source":"s","type":"t""#;

fn seen(headers: &[(&'static str, &str)], body: &str) -> Result<String, String> {
    let headers =
        headers.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect();
    let message = messages_of(&headers, &body.to_owned().into())?.remove(0);
    Ok(Event { message, ticket: Ticket::default() }.json("shop"))
}

fn value(json: &str) -> Value {
    serde_json::from_str(json).unwrap()
}

#[test]
fn a_structured_event_comes_back_from_the_binary_mode() {
    for rest in [
        r#""datacontenttype":"application/json","data":"text""#,
        r#""datacontenttype":"application/json","data":null"#,
        r#""datacontenttype":"text/plain","data":"{\"a\":1}\n""#,
        r#""data_base64":"/wA=","partitionkey":"ä""#,
        r#""time":"2026-01-01T00:00:00.5+01:00""#,
    ] {
        let event = format!("{{{HEAD},{rest}}}");
        assert_eq!(value(&seen(&[(CONTENT_TYPE, STRUCTURED)], &event).unwrap()), value(&event));
    }
    let long = "1.000000000000000000000001";
    assert!(seen(&[], &format!(r#"{{{HEAD},"data":{long}}}"#)).unwrap().contains(long));
}

/// Both doors give rules the members as they were written.
fn check_doors(rest: &str) {
    let event = format!("{{{HEAD},{rest}}}");
    let produced = Event { message: Message::of(STRUCTURED, event.clone()), ticket: Ticket::default() };
    assert_eq!(produced.json("shop"), event);
    let posted = seen(&[(CONTENT_TYPE, STRUCTURED)], &event).unwrap();
    assert_eq!(value(&posted), value(&event));
    for name in ["extra", "data"] {
        let digits = |json| Members::parse(json).unwrap().json(name).filter(|it| !it.starts_with('"'));
        assert_eq!(digits(&posted), digits(&event));
    }
}

#[test]
fn hard_values_are_the_same_through_http_and_from_a_producer() {
    let doubles =
        hard_values::doubles().into_iter().chain(hard_values::seeded(1).take(200).map(f64::from_bits));
    let texts = [hard_values::texts(), hard_values::dates(), hard_values::instants()].concat();
    let others =
        doubles.map(Value::from).chain(texts.into_iter().map(Value::from)).chain([json!(false), json!(null)]);
    for json in others.map(|it| it.to_string()).chain(hard_values::integers()).chain(hard_values::decimals())
    {
        for kind in [JSON, "text/plain"] {
            check_doors(&format!(r#""extra":{json},"datacontenttype":"{kind}","data":{json}"#));
        }
    }
    for bytes in hard_values::bytes() {
        for kind in ["", r#","datacontenttype":"application/octet-stream""#] {
            check_doors(&format!(r#""data_base64":"{}"{kind}"#, types::base64::encode(&bytes)));
        }
    }
}

#[test]
fn a_header_that_is_declared_as_typed_cannot_become_structure() {
    for text in [r#"1,"type":"x""#, "[1]", "007", ""] {
        let message =
            Message::default().named("1", "s", "t").with("ce_a", text).with(event_rules::TYPED, "a,\"");
        assert_eq!(value(&Event { message, ticket: Ticket::default() }.json("shop"))["a"], text);
    }
}

#[test]
fn an_invalid_event_is_refused_with_its_attribute() {
    for (rest, word) in [
        (r#""id":"""#, "id"),
        (r#""specversion":"0.3""#, "specversion"),
        (r#""time":"today""#, "time"),
        (r#""traceId":"1""#, "traceId"),
        (r#""list":[]"#, "list"),
        (r#""data":1,"data_base64":"AA==""#, "both"),
        (r#""datacontenttype":"application/cloudevents+json""#, "datacontenttype"),
    ] {
        let error = seen(&[(CONTENT_TYPE, BATCH)], &format!("[{{{HEAD}}},{{{HEAD},{rest}}}]")).unwrap_err();
        assert!(error.starts_with("event 2: ") && error.contains(word), "{error}");
    }
}

#[test]
fn headers_are_decoded_and_the_json_of_curl_is_json() {
    let headers =
        [("ce-specversion", "1.0"), ("ce-id", r#""a \"b\"""#), ("ce-source", "%C3%A4%0A"), ("ce-type", "t")];
    assert_eq!(
        value(&seen(&headers, "").unwrap()),
        json!({ "specversion": "1.0", "id": "a \"b\"", "source": "ä\n", "type": "t" })
    );
    let plain = seen(&[(CONTENT_TYPE, "application/x-www-form-urlencoded")], r#"{"n":1}"#).unwrap();
    assert_eq!(value(&plain)["data"], json!({ "n": 1 }));
}

#[test]
fn the_envelope_of_a_replayed_event_survives_a_queue() {
    let message = Message::of_envelope("1", "s\"", "t", 61_000, &["r".into()], r#"{"n":1}"#.into());
    let event = Event { message, ticket: Ticket { replay: Some("again".into()), ..Ticket::default() } };
    assert_eq!(Event::unpacked(event.clone().packed()), event);
    let expected = json!({
        "version": "0", "id": "1", "detail-type": "t", "source": "s\"", "account": "1", "time": "1970-01-01T00:01:01Z",
        "region": "here", "resources": ["r"], "replay-name": "again", "detail": { "n": 1 },
    });
    assert_eq!(value(&account().envelope(&event.json("shop"), 0).unwrap()), expected);
}

#[test]
fn unusual_json_is_read_as_the_table_says() {
    unusual::check("bus", |document, member| {
        let members = Members::parse(document).ok();
        assert_eq!(is_json(document.as_bytes()), members.is_some());
        let members = members?;
        Some(match member.starts_with('"') {
            true => members.text("a")? == member.trim_matches('"'),
            false => members.json("a") == Some(member),
        })
    });
}

#[test]
fn a_new_member_leaves_the_others_as_they_were_written() {
    let members = Members::parse(r#"{"data": [1.50, "\u0041"], "a\"": 1e999}"#).unwrap();
    assert_eq!(members.with_text("b", "\n"), r#"{"a\"":1e999,"b":"\n","data":[1.50, "\u0041"]}"#);
}
