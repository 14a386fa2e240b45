//! The tests of `java-pattern`. Those of the backtracking engine are with its users.

mod java_verdicts;

use java_pattern::{LinearPattern, MissingGroup, Options};

fn compiled(pattern: &str) -> LinearPattern {
    LinearPattern::new(pattern).expect(pattern)
}

#[test]
fn patterns_match_as_in_java() {
    let new = |pattern: &str| LinearPattern::new(pattern).ok();
    java_verdicts::check_whole(Options::LINEAR, |pattern, text| Some(new(pattern)?.matches(text)));
    java_verdicts::check_part(Options::LINEAR, |pattern, text| Some(new(pattern)?.occurs_in(text)));
}

#[test]
fn stored_patterns_in_the_syntax_of_the_engine_keep_working() {
    for (pattern, matching, other) in [
        (r"(?P<user>\w+)", "anna", "änna"),
        (r"(?<first_name>.+)", "anna", ""),
        (r"[[:alpha:]]+", "xyz", ":"),
        (r"\p{Greek}\u{41}", "αA", "aA"),
        (r"[\w--\d]", "a", "1"),
        (r"[A-[]", "[", "-"),
        (r"\b{start}a**", "aa", "b"),
        // With Java's meaning of the flag, this pattern is too large.
        (r"(?U)\w{1,255}", "anna", "-"),
    ] {
        let found = compiled(pattern);
        assert!(found.matches(matching) && !found.matches(other), "{pattern}");
    }
}

#[test]
fn the_end_of_a_text_is_after_its_last_line_break() {
    assert!(!compiled("a$").occurs_in("a\n"));
}

#[test]
fn a_comment_ends_with_its_line() {
    assert!(compiled("(?x)a # (\n # [\r b").matches("ab"));
}

#[test]
fn an_error_does_not_show_the_translation() {
    assert_eq!(LinearPattern::new(r".\p{None}").unwrap_err().to_string(), "Unicode property not found");
}

#[test]
fn deep_and_large_patterns_are_refused() {
    let nested = |open: &str, close: &str| format!("{}a{}", open.repeat(20_000), close.repeat(20_000));
    for pattern in [nested("(", ")"), nested("[", "]"), "((a{1000}){1000}){1000}".to_owned()] {
        assert!(LinearPattern::new(&pattern).is_err(), "{pattern:.30}");
    }
}

#[test]
fn a_replacement_names_groups_that_exist() {
    let pattern = compiled("(?<first>a)(b)?");
    let replaced = |text, missing| Some(pattern.replace("aa", &pattern.replacement(text, missing)?, 1));
    assert_eq!(replaced(r"<${first}$2$12\$>", MissingGroup::Refused).unwrap(), "<aa2$>a");
    assert_eq!(replaced("$3", MissingGroup::Text).unwrap(), "$3a");
    for wrong in ["$3", "$", "$x", "${second}", "${first", "\\"] {
        assert_eq!(replaced(wrong, MissingGroup::Refused), None, "{wrong}");
    }
}
