//! Where rules send an event.

use serde_json::{Value, json};

use super::*;
use crate::event::{HOPS, Members};
use crate::fixtures::{account, event, rule_set};

fn to(topic: &str) -> Value {
    json!({ "targets": [{ "id": "1", "topic": topic }] })
}

fn outputs(rules: &RuleSet, event: &Event, scope: Scope<'_>) -> String {
    let all =
        rules.route(&Viewed::new("shop", &account(), event, None), scope).into_iter().map(|it| match it {
            Output::Topic(topic, ..) | Output::Queue(topic, _) => topic,
            Output::Letter(_, Event { ticket, .. }) => {
                format!("letter:{}/{}", ticket.route.rule, ticket.route.target)
            }
        });
    Vec::from_iter(all).join(" ")
}

#[test]
fn an_event_meets_the_version_of_its_offset_and_a_replay_the_newest() {
    let rules = rule_set(&[
        ("a", &[(2, to("old")), (4, json!({ "enabled": false })), (5, to("new"))]),
        ("b", &[(9, to("b"))]),
    ]);
    let live = [1, 2, 3, 4, 5, 9].map(|offset| outputs(&rules, &event(offset, "", "{}"), Scope::Live));
    assert_eq!(live, ["", "old", "old", "", "new", "new b"]);
    assert_eq!(outputs(&rules, &event(1, "", "{}"), Scope::Replay(&["a".into()])), "new");
    let mut after_a_cut = event(1, "", "{}");
    after_a_cut.ticket.leader_epoch = Some(4);
    assert_eq!(outputs(&rules, &after_a_cut, Scope::Live), "new b");
    let mut recreated = event(0, "", "{}");
    recreated.ticket.run = "another topic".into();
    assert_eq!(outputs(&rules, &recreated, Scope::Live), "new b");
}

#[test]
fn what_one_rule_cannot_do_is_a_letter_and_the_others_go_on() {
    let hook = json!({ "targets": [{ "id": "hook", "webhook": { "url": "https://example.org" } }] });
    let rules = rule_set(&[
        ("failing", &[(0, json!({ "condition": "event.data.missing > 1" }))]),
        ("kept", &[(0, hook.clone())]),
        ("removed", &[(0, hook), (7, to("later"))]),
    ]);
    assert_eq!(outputs(&rules, &event(1, "", "{}"), Scope::Live), "letter:failing/ hook letter:removed/hook");
}

#[test]
fn a_letter_goes_back_only_to_its_own_route() {
    let both = json!({ "targets": [{ "id": "1", "topic": "one" }, { "id": "2", "topic": "two" }] });
    let rules = rule_set(&[("a", &[(5, both)]), ("b", &[(5, to("b"))])]);
    let routes = [("a", "2"), ("a", ""), ("", ""), ("a", "3"), ("ab", "1")];
    let again =
        routes.map(|(rule, target)| outputs(&rules, &on(&event(0, "", "{}"), rule, target), Scope::Again));
    assert_eq!(again, ["two", "one two", "one two b", "letter:a/3", "letter:ab/1"]);
}

#[test]
fn the_ninth_rule_of_a_loop_makes_a_letter() {
    let (rules, mut looping) = (rule_set(&[("a", &[(0, to("shop"))])]), event(0, "", "{}"));
    for _ in 0..8 {
        let routed = rules.route(&Viewed::new("shop", &account(), &looping, None), Scope::Live).pop();
        let Some(Output::Topic(_, message, _)) = routed else { panic!("{routed:?}") };
        looping.message = message;
    }
    assert_eq!(looping.message.header_text(HOPS), Some("8"));
    assert_eq!(outputs(&rules, &looping, Scope::Live), "letter:a/1");
}

#[test]
fn each_rule_sees_its_own_view() {
    let with = |view: &str, name: &str| {
        [(
            0,
            json!({ "view": view, "pattern": { name: { "n": [1] } }, "targets": [{ "id": "1", "topic": name }] }),
        )]
    };
    let rules = rule_set(&[
        ("a", &with("cloudevents", "data")),
        ("b", &with("eventbridge", "detail")),
        ("c", &with("eventbridge", "data")),
    ]);
    assert_eq!(outputs(&rules, &event(0, "", r#"{"n": 1}"#), Scope::Live), "data detail");
}

#[test]
fn an_event_with_too_many_headers_is_one_letter() {
    let (rules, mut wide) = (rule_set(&[("a", &[(0, to("a"))]), ("b", &[(0, to("b"))])]), event(0, "", "{}"));
    wide.message.headers.resize(HEADERS_MAX, ("h".into(), None));
    assert_eq!(outputs(&rules, &wide, Scope::Live), "a b");
    wide.message.headers.push(("h".into(), None));
    assert_eq!(outputs(&rules, &wide, Scope::Live), "letter:/");
}

#[test]
fn an_undecoded_event_of_a_replay_goes_back_only_to_its_rules() {
    let rules = rule_set(&[("a", &[(0, to("a"))]), ("b", &[(0, to("b"))])]);
    let letters = undecoded(event(0, "", "{}"), "unknown schema", Scope::Replay(&["b".into()]));
    let [Output::Letter(_, letter)] = &letters[..] else { panic!("{letters:?}") };
    assert_eq!(outputs(&rules, letter, Scope::Again), "b");
}

#[test]
fn a_template_keeps_hard_values_and_can_tell_a_missing_one_from_null() {
    for (is_empty, missing) in [(false, "null"), (true, r#""""#)] {
        let variables = json!({ "a": "$.data", "b": "$.none" });
        let target = json!({ "id": "1", "topic": "t", "template": "[<a>,<b>]", "variables": variables, "empty_if_missing": is_empty });
        let rules = rule_set(&[("a", &[(0, json!({ "targets": [target] }))])]);
        let texts = hard_values::texts().iter().map(|text| json!(text).to_string()).collect();
        for json in [hard_values::integers(), hard_values::decimals(), texts, vec!["null".into()]].concat() {
            let routed =
                rules.route(&Viewed::new("shop", &account(), &event(0, "", &json), None), Scope::Live).pop();
            let Some(Output::Topic(_, message, _)) = routed else { panic!("{routed:?}") };
            assert_eq!(message.value.unwrap(), format!("[{json},{missing}]"));
        }
    }
}

#[test]
fn a_rule_of_the_first_release_still_compares_attributes_with_strings() {
    let sent = r#"{"specversion":"1.0","id":"1","source":"s","type":"t","priority":5,"note":null}"#;
    let sent = Event { message: Members::parse(sent).unwrap().binary().unwrap(), ..event(0, "", "") };
    for (member, text, expected) in [
        ("pattern", r#"{"priority":["5"]}"#, ["", "out"]),
        ("pattern", r#"{"priority":[{"anything-but":"5"}]}"#, ["out", ""]),
        ("pattern", r#"{"$or":[{"note":[{"exists":false}]},{"id":["2"]}]}"#, ["", "out"]),
        ("condition", "event.priority == '5'", ["letter:a/", "out"]),
        ("pattern", r#"{"type":["t"]}"#, ["out", "out"]),
    ] {
        let mut rule = to("out");
        rule[member] = text.into();
        let new = rule_set(&[("a", &[(0, rule)])]);
        let mut bus = BusState::clone(&new.bus);
        let mut entry = bus.rules["a"].entry.clone();
        entry.versions[0].is_explicit = false;
        let stored = StoredRule::new("shop", "a", entry).unwrap();
        assert_eq!(stored.current().rule.text_attributes.is_some(), expected[0] != expected[1], "{text}");
        bus.rules.insert("a".into(), Arc::new(stored));
        let old = RuleSet::new(Arc::new(bus), None);
        assert_eq!([new, old].map(|rules| outputs(&rules, &sent, Scope::Live)), expected, "{text}");
    }
}
