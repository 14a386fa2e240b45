//! The codes of `milena why` are exactly those in docs/why.md.

use std::collections::BTreeSet;

use crate::tree;

const PAGE: &str = "docs/why.md";
/// The files with the codes of waits.
const WAITS: &str = "crates/model/waits/src/";
/// The prefixes of codes, before the dot.
const SUBJECTS: [&str; 4] = ["group", "partition", "team", "transaction"];

#[test]
fn the_codes_of_waits_are_those_of_the_page() {
    let (in_source, on_page) = (codes_in_source(), codes_on_page());
    for subject in SUBJECTS {
        assert!(in_source.iter().any(|code| code.starts_with(subject)), "codes of {subject} are found");
    }
    let unexplained: Vec<_> = in_source.difference(&on_page).collect();
    let gone: Vec<_> = on_page.difference(&in_source).collect();
    assert!(
        unexplained.is_empty() && gone.is_empty(),
        "{PAGE}: without a line {unexplained:?}, of nobody {gone:?}"
    );
}

#[test]
fn a_code_is_a_subject_and_words() {
    assert!(is_code("group.loading") && is_code("partition.log-not-opened-yet"));
    assert!(!is_code("group.initial.rebalance.delay.ms") && !is_code("node.id") && !is_code("group."));
}

/// The first column of the page's tables: a code in backticks.
fn codes_on_page() -> BTreeSet<String> {
    let page = tree::text(PAGE).unwrap_or_default();
    let rows = page.lines().filter_map(|line| line.strip_prefix("| `")?.split_once("` |"));
    rows.map(|(code, _)| code.to_owned()).collect()
}

/// All codes in quotation marks.
fn codes_in_source() -> BTreeSet<String> {
    let mut codes = BTreeSet::new();
    for path in tree::files().into_iter().filter(|path| path.starts_with(WAITS)) {
        let text = tree::text(&path).unwrap_or_default();
        codes.extend(text.split('"').filter(|quoted| is_code(quoted)).map(str::to_owned));
    }
    codes
}

fn is_code(text: &str) -> bool {
    let is_word = |word: &str| !word.is_empty() && word.chars().all(|letter| letter.is_ascii_lowercase());
    text.split_once('.')
        .is_some_and(|(subject, words)| SUBJECTS.contains(&subject) && words.split('-').all(is_word))
}
