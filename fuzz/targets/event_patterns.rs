//! Any patterns and any event (crate `event-rules`): the index agrees with the evaluator, a mismatch has a reason, and JSON is what
//! `serde_json` takes for it.
//!
//! An input is a line with an event, and then a line for each pattern.
#![no_main]

use event_rules::{Matcher, Pattern, Record, Verdict};
use libfuzzer_sys::fuzz_target;
use serde_json::value::RawValue;

fuzz_target!(|input: &str| {
    let (event, patterns) = input.split_once('\n').unwrap_or((input, ""));
    let patterns = Vec::from_iter(patterns.lines().take(8).filter_map(|text| Pattern::parse(text).ok()));
    let matcher = Matcher::new(&patterns);
    let value = Some(event.as_bytes());
    let headers = &[(&b"content-type"[..], Some(&b"application/cloudevents+json"[..]))];
    let record = Record { topic: "t", partition: 0, offset: 0, timestamp_ms: 0, key: value, value, headers };
    matcher.find(&record.event()).expect("every record is an event");

    let is_object = serde_json::from_str::<&RawValue>(event).is_ok_and(|it| it.get().starts_with('{'));
    let found = match matcher.find(event) {
        Ok(found) => found,
        Err(error) => return assert!(!is_object || error.reason.contains("nesting"), "{error}"),
    };
    assert!(is_object);
    for (number, pattern) in patterns.iter().enumerate().filter(|(it, _)| !found.undecided.contains(it)) {
        match pattern.judge(event).expect("the matcher has read it") {
            Verdict::Matches => assert!(found.matched.contains(&number)),
            Verdict::Differs(reasons) => {
                assert!(!found.matched.contains(&number));
                assert!(!String::from_iter(reasons.iter().map(ToString::to_string)).is_empty());
            }
            Verdict::Undecided(_) => {}
        }
    }
});
