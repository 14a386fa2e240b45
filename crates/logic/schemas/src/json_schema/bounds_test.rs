//! Large and tangled schemas. Small budgets show that the work grows linearly.

use super::{JsonSchema, Policy, compare};
use crate::json::DEPTH_MAX;
use crate::{Direction, Strictness};

fn list(count: usize, item: impl Fn(usize) -> String) -> String {
    (0..count).map(item).collect::<Vec<_>>().join(",")
}

/// `count` definitions like `link`, in which NEXT refers to the following one, and then `last`.
fn chain(count: usize, link: &str, last: &str) -> String {
    let links = list(count, |at| link.replace("NEXT", &format!(r##"{{"$ref":"#/d/{}"}}"##, at + 1)));
    format!(r##"{{"$ref":"#/d/0","d":[{links},{last}]}}"##)
}

fn kinds(old: &str, new: &str, steps_max: usize) -> Vec<&'static str> {
    let [old, new] = [old, new].map(|text| JsonSchema::parse(text, &[], Strictness::New).unwrap());
    let found = compare::incompatibilities(
        &new.nodes,
        &old.nodes,
        Direction::Backward,
        Policy::Strict,
        steps_max,
        &mut 0,
    );
    found.iter().map(|it| it.kind).collect()
}

/// The kinds if all numbers become integers.
fn narrowed(old: &str, steps_max: usize) -> Vec<&'static str> {
    kinds(old, &old.replace("number", "integer"), steps_max)
}

const NUMBER: &str = r#"{"type":"number"}"#;

#[test]
fn ten_thousand_references_are_followed_to_their_end() {
    assert_eq!(kinds(&chain(10_000, "NEXT", NUMBER), r#"{"type":"integer"}"#, 100), ["TYPE_NARROWED"]);
}

#[test]
fn a_change_is_found_in_a_circle_of_ten_thousand_arrays() {
    let new = chain(10_000, r#"{"items":NEXT}"#, r##"{"items":{"$ref":"#"},"maxItems":1}"##);
    assert_eq!(kinds(r##"{"items":{"$ref":"#"}}"##, &new, 300_000), ["MAX_ITEMS_ADDED"]);
}

#[test]
fn the_deepest_nesting_fits_on_the_stack() {
    let text = r#"{"items":"#.repeat(DEPTH_MAX - 1) + NUMBER + &"}".repeat(DEPTH_MAX - 1);
    assert_eq!(narrowed(&text, 10_000), ["TYPE_NARROWED"]);
    assert_eq!(JsonSchema::parse(&text, &[], Strictness::New).unwrap().normalized(), text);
}

#[test]
fn a_megabyte_of_changed_properties_gives_a_hundred_incompatibilities() {
    let properties = list(2000, |at| format!(r#""{at}":{{"type":"number","title":"{}"}}"#, "x".repeat(500)));
    assert_eq!(narrowed(&format!(r#"{{"properties":{{{properties}}}}}"#), 50_000), ["TYPE_NARROWED"; 100]);
}

#[test]
fn exponentially_many_ways_to_a_definition_take_few_steps() {
    let unions = chain(100, r#"{"oneOf":[{"items":NEXT},{"items":[NEXT]}]}"#, NUMBER);
    assert_eq!(narrowed(&unions, 30_000), ["COMBINED_TYPE_SUBSCHEMAS_CHANGED"]);
    assert_eq!(narrowed(&chain(100, r#"{"items":[NEXT,NEXT]}"#, NUMBER), 100_000).len(), 100);
    let circles = chain(100, r#"{"items":[NEXT,NEXT]}"#, r##"{"$ref":"#"}"##);
    let limited = circles.replacen(r#""items""#, r#""maxItems":1,"items""#, 1);
    assert_eq!(kinds(&circles, &limited, 10_000), ["MAX_ITEMS_ADDED"]);
}

#[test]
fn a_long_union_is_not_compared_all_with_all() {
    let old =
        format!(r#"{{"oneOf":[{}]}}"#, list(500, |at| format!(r#"{{"type":"number","maximum":{at}}}"#)));
    assert!(kinds(&old, &old.replace('[', "[false,"), 10_000).is_empty());
    assert_eq!(narrowed(&old, 30_000), ["COMBINED_TYPE_SUBSCHEMAS_CHANGED"]);
}

#[test]
fn a_comparison_beyond_its_budget_is_never_compatible() {
    let old = format!(r#"{{"oneOf":[{}]}}"#, list(50, |at| format!(r#"{{"const":{at}}}"#)));
    let new = format!(r#"{{"oneOf":[{}]}}"#, list(50, |at| format!(r#"{{"const":{},"title":""}}"#, 49 - at)));
    assert!(kinds(&old, &new, compare::STEPS_MAX).is_empty());
    assert_eq!(kinds(&old, &new, 10_000), ["COMPARISON_TOO_COMPLEX"]);
    for steps_max in 0..150 {
        assert!(!narrowed(r#"{"items":{"type":["number","null"]}}"#, steps_max).is_empty());
    }
}

#[test]
fn a_long_address_cannot_be_multiplied() {
    let inner = list(400, |at| format!(r#"{{"$id":"{at}"}}"#));
    let text = format!(r#"{{"$id":"urn:{}/","allOf":[{inner}]}}"#, "a".repeat(100_000));
    assert!(
        JsonSchema::parse(&text, &[], Strictness::New).unwrap_err().to_string().contains("exceed 32 MiB")
    );
}
