//! Any paths and templates (crate `event-rules`): a path gives JSON, and no event changes the structure of a template's object.
//!
//! An input is a line with an event, one with the path of the variable `a`, and then a template.
#![no_main]

use std::collections::BTreeMap;

use event_rules::{Matcher, Transform, TransformError, Trigger};
use libfuzzer_sys::fuzz_target;
use serde_json::value::RawValue;

const TRIGGER: Trigger<'_> = Trigger { rule_name: "rule", rule_arn: "arn", ingested_ms: 0 };

fuzz_target!(|input: &str| {
    let [event, path, text] = Vec::from_iter(input.splitn(3, '\n'))[..] else { return };
    let is_event = Matcher::default().find(event).is_ok();
    for transform in [Transform::part(path), Transform::constant(text)].into_iter().flatten() {
        let result = transform.apply(event, TRIGGER);
        assert!(!is_event || is_json(&result.expect("the event is valid")));
    }
    let Ok(template) = Transform::template(text, &[("a", path)]) else { return };
    match template.apply(event, TRIGGER) {
        Ok(result) if is_event && text.starts_with('{') => {
            assert!(is_json(&result), "{result}");
            assert_eq!(names(&result), names(&template.apply("{}", TRIGGER).expect("it is an event")));
        }
        Ok(_) | Err(TransformError::TooLarge(_)) => {}
        Err(error) => assert!(!is_event, "{error}"),
    }
});

fn is_json(text: &str) -> bool {
    serde_json::from_str::<&RawValue>(text).is_ok()
}

/// `None` if one has half of a surrogate pair.
fn names(object: &str) -> Option<Vec<String>> {
    Some(serde_json::from_str::<BTreeMap<String, &RawValue>>(object).ok()?.into_keys().collect())
}
