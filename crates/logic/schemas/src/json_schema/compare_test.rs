//! Verdicts for each kind of change, and their words.

use super::{JsonSchema, Policy};
use crate::{Direction, Strictness};

fn schema(text: &str, draft: Option<&str>) -> JsonSchema {
    let mut text = text.to_owned();
    for (short, name) in [("STR", "string"), ("INT", "integer"), ("NUM", "number")] {
        text = text.replace(short, &format!(r#"{{"type":"{name}"}}"#));
    }
    if let Some(draft) = draft {
        text = text.replacen('{', &format!(r#"{{"$schema":"{draft}","#), 1);
    }
    JsonSchema::parse(&text, &[], Strictness::New).expect(&text)
}

fn verdict(new: &JsonSchema, old: &JsonSchema, direction: Direction, policy: Policy) -> String {
    let found = new.incompatibilities(old, direction, policy, &mut 0);
    found.iter().map(|it| format!(" {}{}", it.kind, it.path.replacen("#/", "@", 1))).collect()
}

#[test]
fn each_change_in_the_table_gets_its_kinds_and_paths() {
    let mut draft = None;
    for line in
        include_str!("testdata/changes.txt").lines().filter(|it| !it.is_empty() && !it.starts_with('#'))
    {
        let [writer, reader, expected] = line.split(['|', '<']).collect::<Vec<_>>()[..] else {
            draft = Some(line.strip_prefix("draft ").expect(line));
            continue;
        };
        let (writer, reader) = (schema(writer, draft), schema(reader, draft));
        let lenient = expected.split(' ').filter(|it| !it.starts_with('~')).collect::<Vec<_>>().join(" ");
        for (policy, expected) in [(Policy::Strict, expected.replace('~', "")), (Policy::Lenient, lenient)] {
            assert_eq!(verdict(&reader, &writer, Direction::Backward, policy), expected, "{line}");
            assert_eq!(verdict(&writer, &reader, Direction::Forward, policy), expected, "{line}");
        }
        if line.contains('<') {
            assert_eq!(
                verdict(&writer, &reader, Direction::Backward, Policy::Strict),
                "",
                "reversed: {line}"
            );
        }
    }
}

fn words(new: &str, old: &str, direction: Direction) -> [String; 2] {
    let found =
        schema(new, None).incompatibilities(&schema(old, None), direction, Policy::Strict, &mut 0).remove(0);
    [found.reason, found.advice]
}

#[test]
fn the_words_name_the_cause_inside_a_branch_and_follow_the_direction() {
    let wide = r#"{"properties":{"lines":{"type":["array","null"],"items":{"properties":{"unit":{"type":"string","enum":["g","kg"]}}}}}}"#;
    let narrow = &wide.replace(r#""g","#, "");
    assert_eq!(
        words(narrow, wide, Direction::Backward),
        [
            r#""lines[].unit" can be "g" in the old schema, but not in the new schema"#,
            r#"keep "g" in "enum""#
        ]
    );
    assert_eq!(
        words(wide, narrow, Direction::Forward),
        [
            r#""lines[].unit" can be "g" in the new schema, but not in the old schema"#,
            r#"remove "g" from "enum""#
        ]
    );
}

#[test]
fn the_lenient_policy_is_advised_only_where_it_helps() {
    let advice = |new, old| words(new, old, Direction::Backward)[1].clone();
    assert!(advice(r#"{"properties":{"a":STR}}"#, r#"{"type":"object"}"#).contains("LENIENT"));
    assert!(!advice(r#"{"items":[STR]}"#, r#"{"type":"array"}"#).contains("LENIENT"));
}
