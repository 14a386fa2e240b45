//! Properties that hold for all schemas, on generated ones.

use proptest::collection::{btree_set, vec};
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::RngSeed;

use super::{JsonSchema, Policy};
use crate::{Direction, Strictness};

/// Members of a schema, in which X and Y stand for schemas.
const MEMBERS: &str = r##""type":"object" "type":"integer" "type":["null","array"] "enum":[1.0,{"b":1,"a":2}] "const":-0.0
    "maximum":12e-9 "multipleOf":0.50 "minLength":2 "pattern":"^[é]" "required":["a"] "default":1e2 "$ref":"#" "$id":"../é#a"
    "properties":{"b":X,"a":Y} "properties":{"a":X} "patternProperties":{"b":X} "additionalProperties":X "items":X "items":[X,Y]
    "unevaluatedProperties":Y "dependencies":{"a":X} "contains":X "not":X "if":X "oneOf":[X,Y] "anyOf":[Y,X] "allOf":[X,Y]
    "anyOf":[] "$schema":"https://json-schema.org/draft/2019-09/schema""##;

fn schemas() -> impl Strategy<Value = String> {
    let leaves =
        select(&["true", "false", r##"{"$ref":"#"}"##, r#"{"type":"number"}"#]).prop_map(str::to_owned);
    (0..3).fold(leaves.boxed(), |inner, _| {
        let members = vec(select(MEMBERS.split_whitespace().collect::<Vec<_>>()), 1..4);
        (members, inner.clone(), inner)
            .prop_map(|(members, x, y)| {
                format!("{{{}}}", members.join(", ").replace('X', &x).replace('Y', &y))
            })
            .boxed()
    })
}

fn parse(text: &str) -> JsonSchema {
    JsonSchema::parse(text, &[], Strictness::New).expect(text)
}

fn reads(reader: &JsonSchema, writer: &JsonSchema, policy: Policy) -> bool {
    reader.incompatibilities(writer, Direction::Backward, policy, &mut 0).is_empty()
}

/// Whether each writer has a reader of its own that includes its bits, by trying all assignments.
fn can_be_matched(writers: &[u8], readers: &[u8]) -> bool {
    let [writer, others @ ..] = writers else { return true };
    let without = |at: usize| [&readers[..at], &readers[at + 1..]].concat();
    (0..readers.len()).any(|at| writer & !readers[at] == 0 && can_be_matched(others, &without(at)))
}

fn union_of_enums(sets: &[u8]) -> JsonSchema {
    let branch = |set: &u8| format!(r#"{{"enum":{:?}}}"#, [0, 1, 2, 4, 8].map(|bit| set & bit));
    parse(&format!(r#"{{"anyOf":[{}]}}"#, sets.iter().map(branch).collect::<Vec<_>>().join(",")))
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn a_schema_is_compatible_with_its_texts_which_are_fixed_points(text in schemas()) {
        let schema = parse(&text);
        for printed in [schema.canonical(), schema.normalized()] {
            let again = parse(&printed);
            prop_assert_eq!((again.canonical(), again.normalized()), (printed, schema.normalized()));
            prop_assert!(reads(&again, &schema, Policy::Strict) && reads(&schema, &again, Policy::Strict));
        }
    }

    #[test]
    fn the_lenient_policy_allows_all_that_the_strict_one_does(new in schemas(), old in schemas()) {
        let (new, old) = (parse(&new), parse(&old));
        prop_assert!(reads(&new, &old, Policy::Lenient) >= reads(&new, &old, Policy::Strict));
    }

    #[test]
    fn a_damaged_schema_causes_no_panic(text in schemas(), from: Index, to: Index) {
        // The text stays JSON if two strings change places, so the damage reaches the keywords.
        let mut pieces: Vec<_> = text.split('"').collect();
        let [from, to] = [from, to].map(|at| at.index(pieces.len() / 2) * 2 + 1);
        pieces.swap(from, to);
        for strictness in [Strictness::New, Strictness::Stored] {
            if let Ok(damaged) = JsonSchema::parse(&pieces.join("\""), &[], strictness) {
                prop_assert!(reads(&damaged, &damaged, Policy::Strict));
                reads(&damaged, &parse(&text), Policy::Strict);
            }
        }
    }

    #[test]
    fn branches_are_matched_if_any_assignment_fits(old in btree_set(0..12_u8, 1..6), new in btree_set(3..16_u8, 4..7)) {
        let (old, new) = (Vec::from_iter(old), Vec::from_iter(new.into_iter().rev()));
        prop_assert_eq!(reads(&union_of_enums(&new), &union_of_enums(&old), Policy::Strict), can_be_matched(&old, &new));
    }
}
