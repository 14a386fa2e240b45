//! Any text gets a result or an error, within limits, and stays text.

use event_rules::{Condition, Matcher, Pattern, Transform, Verdict};
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::events::record;
use crate::transforms::TRIGGER;

fn many(count: usize, item: impl Fn(usize) -> String) -> String {
    Vec::from_iter((0..count).map(item)).join(",")
}

fn judge(pattern: &str, event: &str) -> Verdict {
    Pattern::parse(pattern).unwrap().judge(event).unwrap()
}

#[test]
fn large_and_deep_patterns_are_refused() {
    let refusal = |pattern: String| Pattern::parse(&pattern).unwrap_err().reason;
    assert!(refusal(format!(r#"{{"a": [{}]}}"#, many(2500, |_| "1".into()))).contains("4,096 characters"));
    assert!(refusal(r#"{"a":"#.repeat(200)).contains("at most 128 levels"));
    let choice = |number| format!(r#""{number}": {{"$or": [{{"a": [1]}}, {{"b": [1]}}]}}"#);
    assert!(refusal(format!("{{{}}}", many(10, choice))).contains("1,000 combinations"));
    assert!(Pattern::parse(&format!("{{{}{}}}", " ".repeat(9000), many(9, choice))).is_ok());
    assert!(Matcher::default().find(&format!(r#"{{"a": {}"#, "[".repeat(1 << 20))).is_err());
}

/// A search of all combinations would run out of steps.
#[test]
fn large_arrays_are_decided() {
    let items = many(20_000, |number| format!(r#"{{"a": 1, "b": {number}}}"#));
    let event = format!(r#"{{"x": [{items}], "y": [{items}]}}"#);
    assert_eq!(
        judge(r#"{"x": {"a": [1], "b": [19999]}, "y": {"a": [1], "b": [19999]}}"#, &event),
        Verdict::Matches
    );
    assert!(matches!(judge(r#"{"x": {"a": [1]}, "y": {"a": [1]}, "z": [1]}"#, &event), Verdict::Differs(_)));
    assert!(matches!(
        judge(r#"{"x": {"a": [1], "b": [{"exists": true}]}, "y": {"a": [1], "b": [-1]}}"#, &event),
        Verdict::Differs(_)
    ));
}

#[test]
fn a_costly_pattern_is_undecided_and_spares_the_others() {
    let tests = many(150, |number| format!(r#"{{"wildcard":"*b{number}*"}}"#));
    let patterns = [format!(r#"{{"a": [{tests}]}}"#), r#"{"a": [{"prefix": "a"}]}"#.into()]
        .map(|it| Pattern::parse(&it).unwrap());
    let found = Matcher::new(&patterns).find(&format!(r#"{{"a": "{}"}}"#, "a".repeat(100_000))).unwrap();
    assert_eq!((found.undecided, found.matched), (vec![0], vec![1]));
}

/// Texts of the tokens of JSON, patterns, paths and templates.
fn soup() -> impl Strategy<Value = String> {
    let tokens = r#"{ } [ ] : , " \ "a" {"a":[ ]} {"prefix": {"numeric":[">", {"anything-but": {"wildcard": "$or" "*" 1 -0 1e e .5 null \u00e4 \ud800 ä <a> < > $ .a [*] ['"#;
    let tokens = Vec::from_iter(tokens.split(' ').chain([" ", "\n", "\0"]));
    prop::collection::vec(prop::sample::select(tokens), 0..10).prop_map(|tokens| tokens.concat())
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 3000, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn json_is_what_serde_takes_for_it(text in soup()) {
        let event = format!(r#"{{"a": {text}}}"#);
        let is_json = serde_json::from_str::<serde::de::IgnoredAny>(&event).is_ok();
        prop_assert_eq!(Matcher::default().find(&event).is_ok(), is_json);
        prop_assert_eq!(Pattern::parse(r#"{"a": [1]}"#).unwrap().judge(&event).is_ok(), is_json);
    }

    #[test]
    fn any_value_makes_an_event_that_any_rule_can_read(text in soup(), value in soup()) {
        let record = record(value.as_bytes(), &[]);
        let event = record.event();
        if let Ok(pattern) = Pattern::parse(&format!(r#"{{"data": [{text}]}}"#)) {
            pattern.judge(&event).unwrap();
        }
        for transform in [Transform::part(&text), Transform::template(&text, &[("a", "$.data")])].into_iter().flatten() {
            transform.apply(&event, TRIGGER).unwrap();
        }
    }

    #[test]
    fn the_text_of_an_event_stays_text_in_a_template(text in soup()) {
        let template = Transform::template(r#"{"a": <a>, "b": "(<a>)"}"#, &[("a", "$.a")]).unwrap();
        let event = json!({"a": text}).to_string();
        let result: Value = serde_json::from_str(&template.apply(&event, TRIGGER).unwrap()).unwrap();
        prop_assert_eq!(result, json!({"a": text, "b": format!("({text})")}));
    }
}

#[test]
fn unusual_json_is_read_as_the_table_says() {
    crate::unusual::check("patterns", |document, member| {
        let pattern = Pattern::parse(&format!(r#"{{"a":[{member}]}}"#)).unwrap();
        Some(Matcher::new([&pattern]).find(document).ok()?.matched == [0])
    });
    // The first condition skips the other members, and the second builds their values.
    for more in ["", "&& event.size() > 0"] {
        crate::unusual::check("cel", |document, member| {
            Condition::parse(&format!("event.a == {member} {more}")).unwrap().holds(document).ok()
        });
    }
}
