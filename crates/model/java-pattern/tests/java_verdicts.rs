//! Compares a user of patterns with `java.util.regex`. The tests of each user include this file by its path.
//! `cargo xtask golden patterns` writes the table.
#![allow(dead_code, reason = "most users match in only one way")]

use java_pattern::{Engine, LineEnds, Options};

/// `matches` gets a pattern and a text. It returns whether the whole text matches, or `None` if it refuses the pattern.
pub fn check_whole(options: Options, matches: impl Fn(&str, &str) -> Option<bool>) {
    check(options, &["whole"], &matches);
}

/// Compares Java's verdicts with those of a user that searches in the text.
pub fn check_part(options: Options, occurs: impl Fn(&str, &str) -> Option<bool>) {
    check(options, &["whole", "part"], &occurs);
}

fn check(options: Options, matching: &[&str], user: &dyn Fn(&str, &str) -> Option<bool>) {
    let rows = Vec::from_iter(include_str!("../testdata/verdicts.tsv").lines().skip(1));
    assert!(rows.len() > 200, "{} rows", rows.len());
    let mut wrong = Vec::new();
    for row in rows {
        let [needs, pattern, text, verdict] = Vec::from_iter(row.split('\t'))[..] else { panic!("{row}") };
        let expected = match needs {
            "backtracking" if options.engine == Engine::Linear => None,
            "possessive" if options.engine == Engine::Linear => Some(true),
            "line-ends" if options.line_ends == LineEnds::Unix => Some(true),
            _ => (verdict != "invalid").then(|| matching.contains(&verdict)),
        };
        let found = user(pattern, &decoded(text));
        if found != expected {
            wrong.push(format!("{row}: expected {expected:?}, found {found:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// `%000A` is the character with this hexadecimal number.
fn decoded(text: &str) -> String {
    let Some((before, after)) = text.split_once('%') else { return text.to_owned() };
    let letter = u32::from_str_radix(&after[..4], 16).ok().and_then(char::from_u32).expect("a character");
    format!("{before}{letter}{}", decoded(&after[4..]))
}
