//! Strings that are escaped for output.

use json_reader::{HexCase, Scalar, escape, push_quoted};

use crate::Reader;

fn quoted(text: &str, case: HexCase) -> String {
    let mut json = String::new();
    push_quoted(&mut json, text, case);
    json
}

#[test]
fn only_what_json_requires_is_escaped() {
    let text = "\"\\\n\r\t\x08\x0c\x1f/\x7fü😀";
    assert_eq!(quoted(text, HexCase::Lower), "\"\\\"\\\\\\n\\r\\t\\b\\f\\u001f/\x7fü😀\"");
    assert_eq!(quoted("\x1f", HexCase::Upper), r#""\u001F""#);
}

#[test]
fn an_escaped_string_reads_back_unchanged() {
    let text = String::from_iter(('\0'..='\u{ff}').chain(['😀']));
    let json = quoted(&text, HexCase::Upper);
    assert!(matches!(Reader::new(&json).scalar(), Ok(Scalar::Text(read)) if read == text));
}

#[test]
fn a_character_above_the_basic_plane_is_a_surrogate_pair() {
    let mut json = Vec::new();
    escape('😀', HexCase::Upper, |byte| json.push(byte));
    assert_eq!(json, br"\uD83D\uDE00");
}
