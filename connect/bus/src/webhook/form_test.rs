//! What events and settings can do to a request.

use serde_json::json;

use super::*;

fn form(url: &str, header: &str) -> Result<Form, String> {
    let webhook = Webhook {
        url: url.into(),
        headers: [(header.into(), "by <a> <b>".into())].into(),
        ..Webhook::default()
    };
    Form::new(&webhook, &[("a".into(), "$.a".into())].into())
}

#[test]
fn the_text_of_an_event_stays_text() {
    let event = json!({ "a": "../x?y&z#\r\nHost: <a>" }).to_string();
    let request = form("https://example.org/<a>?q=<a>", "x")
        .unwrap()
        .request(&Message::default(), &|| Ok(&event))
        .unwrap();
    let escaped = "..%2Fx%3Fy%26z%23%0D%0AHost%3A%20%3Ca%3E";
    assert_eq!(request.uri().to_string(), format!("/{escaped}?q={escaped}"));
    assert_eq!(request.headers()["x"], "by ../x?y&z#%0D%0AHost:%20<a> <b>");
}

#[test]
fn a_variable_cannot_name_another_resource() {
    let form = form("https://example.org/users/<a>", "x").unwrap();
    for value in [json!(".."), json!("."), json!(""), json!(null), json!("a".repeat(9000))] {
        let event = json!({ "a": value }).to_string();
        assert!(form.request(&Message::default(), &|| Ok(&event)).is_err(), "{value}");
    }
    assert_eq!(form.request(&Message::default(), &|| Ok(r#"{"a": 7}"#)).unwrap().uri(), "/users/7");
    assert!(form.request(&Message::of("a\r\nb: c", ""), &|| Ok(r#"{"a": 7}"#)).is_err());
}

#[test]
fn mistakes_are_refused_when_a_rule_is_saved() {
    let hosts = [
        "<a>.example.org",
        "example.org<a>",
        "example.org:99999",
        "u:p@example.org",
        "example.org/<b>",
        "example.org/a b",
    ];
    hosts.iter().for_each(|rest| assert!(form(&format!("https://{rest}"), "x").is_err(), "{rest}"));
    for header in ["Host", "webhook-id", "content-length", "a b"] {
        assert!(form("https://example.org", header).is_err(), "{header}");
    }
    assert!(form("http://[::1]:81?a=1", "x").is_ok());
}

#[test]
fn a_request_without_variables_does_not_ask_for_the_json_of_its_event() {
    let form = Form::new(&Webhook { url: "https://example.org".into(), ..Webhook::default() }, &[].into());
    assert!(form.unwrap().request(&Message::default(), &|| Err("asked".into())).is_ok());
}

#[test]
fn a_header_has_the_text_of_its_event_if_http_allows_that() {
    let sent = |name: &str, encode_headers, text: &str| {
        let headers = [(name.into(), "<a>".into())].into();
        let webhook =
            Webhook { url: "https://example.org?<a>".into(), headers, encode_headers, ..Webhook::default() };
        let form = Form::new(&webhook, &[("a".into(), "$.a".into())].into()).unwrap();
        let event = json!({ "a": text }).to_string();
        let request = form.request(&Message::default(), &|| Ok(&event)).ok()?;
        assert_eq!(
            percent_encoding::percent_decode_str(request.uri().query().unwrap()).decode_utf8_lossy(),
            text
        );
        String::from_utf8(request.headers()[name].as_bytes().into()).ok()
    };
    for text in hard_values::texts() {
        let fits = !text.starts_with(' ') && !text.contains(|sign: char| sign.is_ascii_control());
        assert_eq!(sent("x", Some(false), &text), fits.then_some(text));
    }
    let all = [("if-match", None), ("if-match", Some(true)), ("ce-subject", Some(false))];
    assert_eq!(
        all.map(|(name, encodes)| sent(name, encodes, "\"v 7\"").unwrap()),
        ["\"v 7\"", "%22v%207%22", "%22v%207%22"]
    );
}

#[test]
fn a_strict_server_gets_a_length_and_a_url_of_ascii() {
    let form = form("https://example.org/ü%20?town=Zürich|{x}", "x").unwrap();
    let request = form.request(&Message::default(), &|| Ok("{}")).unwrap();
    assert_eq!(request.uri(), "/%C3%BC%20?town=Z%C3%BCrich%7C%7Bx%7D");
    assert_eq!(request.headers()[CONTENT_LENGTH], "0");
}
