//! Which target keeps its id, and with that its queue and its secret.

use operations::workers::{items, text};
use schemas::json::{Comments, Json};

use super::edit::Edit;
use super::saved::address;
use super::secrets::shown_report;

const RULE: &str = r#"{"later":1,"targets":[{"id":"1","webhook":{"url":"http://a","headers":{"x":"1"}}},{"id":"2","topic":"t"}]}"#;

fn json(text: &str) -> Json {
    Json::parse(text, Comments::Refused).expect("JSON")
}

fn targets(edit: &Edit) -> String {
    let rule = edit.apply(&json(RULE)).expect("it applies");
    Vec::from_iter(items(&rule, "targets").iter().map(|it| format!("{}={}", text(it, "id"), address(it))))
        .join(" ")
}

#[test]
fn a_new_target_takes_the_place_of_another_only_if_that_is_clear() {
    for (only, to, expected) in [
        (None, "t http://a", "2=t 1=http://a"),
        (None, "http://b t", "1=http://b 2=t"),
        (None, "http://b", "3=http://b"),
        (None, "u t", "3=u 2=t"),
        (None, "http://b http://c t", "3=http://b 4=http://c 2=t"),
        (Some("1"), "u", "1=u 2=t"),
        (Some("crm"), "http://b", "1=http://a 2=t crm=http://b"),
    ] {
        let edit = Edit {
            only: only.map(Into::into),
            to: to.split(' ').map(Into::into).collect(),
            ..Edit::default()
        };
        assert_eq!(targets(&edit), expected);
    }
}

#[test]
fn the_targets_of_a_file_without_ids_are_known_by_their_addresses() {
    let file = json(r#"{"targets":[{"webhook":{"url":"http://b"}},{"webhook":{"url":"http://a"}}]}"#);
    assert_eq!(targets(&Edit { file: Some(file), ..Edit::default() }), "3=http://b 1=http://a");
}

#[test]
fn what_is_not_named_stays() {
    let edit = Edit { of_webhooks: vec![("headers", json(r#"{"y":"2"}"#))], ..Edit::default() };
    assert_eq!(edit.apply(&json(RULE)), Ok(json(&RULE.replace(r#""x":"1""#, r#""x":"1","y":"2""#))));
    assert!(Edit { only: Some("2".into()), ..edit }.apply(&json(RULE)).is_err(), "a topic has no headers");
}

#[test]
fn a_header_replaces_one_whose_name_differs_only_in_case() {
    let edit = Edit { of_webhooks: vec![("headers", json(r#"{"X":"2"}"#))], ..Edit::default() };
    assert_eq!(edit.apply(&json(RULE)), Ok(json(&RULE.replace(r#""x":"1""#, r#""X":"2""#))));
}

#[test]
fn the_secrets_of_a_webhook_are_hidden_and_survive_a_change() {
    let target = |id: &str, secret: &str| {
        let url = format!("https://a.example/hook/{secret}?token={secret}");
        format!(
            r#"{{"id":"{id}","webhook":{{"url":"{url}","headers":{{"x-api-key":"{secret}","x-who":"ann"}}}}}}"#
        )
    };
    let rule =
        |[one, two]: [&str; 2]| format!(r#"{{"targets":[{},{}]}}"#, target("1", one), target("2", two));
    let report = |rule: &str| json(&format!(r#"{{"rule":{rule}}}"#));
    let (real, hidden) = (rule(["Made1up", "Made2up"]), rule(["[hidden]"; 2]));
    assert!(shown_report(&report(&real)) == report(&hidden));

    let (real, url) = (json(&real), "https://a.example/hook/[hidden]?token=[hidden]".to_owned());
    let from_file = Edit { file: Some(json(&hidden)), ..Edit::default() };
    assert!(from_file.apply(&real) == Ok(real.clone()));
    assert!(from_file.apply(&Json::Null).is_err_and(|reason| reason.contains("write the secret")));
    let to = |count: usize| Edit { to: vec![url.clone(); count], ..Edit::default() }.apply(&real);
    assert!(to(2) == Ok(real.clone()));
    assert!(to(1).is_err_and(|reason| reason.contains("several targets")));
}
