//! The codes that commands of `milena` may print after `error[` are exactly those in the table of docs/errors.md. The
//! codes of a start have their own sections there (`crates/apps/milena/tests/start_failures.rs`), those of a broker are
//! Kafka's.

use std::collections::BTreeSet;

use crate::tree;

const PAGE: &str = "docs/errors.md";
const HEADING: &str = "## Codes of commands\n";
/// The beginnings of the paths of files with failures of commands.
const COMMANDS: &[&str] = &[
    "crates/apps/commands/src/",
    "crates/apps/connection/src/",
    "crates/apps/operations/src/",
    "crates/apps/record-formats/src/",
    "crates/apps/record-loops/src/",
    "crates/apps/command-line/src/completions",
    "crates/apps/command-line/src/doctor/",
    "crates/apps/command-line/src/explain",
    "crates/apps/command-line/src/licenses",
    "crates/apps/command-line/src/log/",
    "crates/apps/command-line/src/man",
    "crates/apps/command-line/src/storage/",
    "crates/apps/web-console/src/",
    "crates/apps/terminal/src/cluster_failure",
    "crates/apps/terminal/src/failure",
    "crates/apps/terminal/src/output/report",
];

#[test]
fn the_codes_of_commands_are_those_of_the_page() {
    let (in_source, on_page) = (codes_in_source(), codes_on_page());
    assert!(in_source.len() > 20, "the codes are found: {in_source:?}");
    let unexplained: Vec<_> = in_source.difference(&on_page).filter(|code| !has_section(code)).collect();
    let gone: Vec<_> = on_page.difference(&in_source).collect();
    assert!(
        unexplained.is_empty() && gone.is_empty(),
        "{PAGE}: without a line {unexplained:?}, of nobody {gone:?}"
    );
}

/// Services have codes of a start, too.
fn has_section(code: &str) -> bool {
    tree::text(PAGE).unwrap_or_default().contains(&format!("\n## {code}\n"))
}

/// The second column of the page's table: a code in backticks.
fn codes_on_page() -> BTreeSet<String> {
    let page = tree::text(PAGE).unwrap_or_default();
    let (_, behind) = page.split_once(HEADING).expect("the page has a table of codes");
    let section = behind.split("\n## ").next().unwrap_or_default();
    let rows = section.lines().filter_map(|line| line.strip_prefix("| `")?.split_once("` |"));
    rows.map(|(code, _)| code.to_owned()).collect()
}

/// The first literal of a failure's constructor.
fn codes_in_source() -> BTreeSet<String> {
    let is_read =
        |path: &String| path.ends_with(".rs") && COMMANDS.iter().any(|begin| path.starts_with(begin));
    let mut codes = BTreeSet::new();
    for path in tree::files().into_iter().filter(is_read) {
        let text = tree::text(&path).unwrap_or_default();
        for made in ["Failure::usage(", "Failure::runtime(", "Failure::not_found("] {
            codes.extend(text.split(made).skip(1).filter_map(literal_in_front));
        }
        for made in ["Failure::new(", "Self::new("] {
            let behind_class = |rest: &str| literal_in_front(rest.split_once(',')?.1);
            codes.extend(text.split(made).skip(1).filter_map(behind_class));
        }
    }
    codes
}

/// Whether `rest` begins, after white space, with a literal.
fn literal_in_front(rest: &str) -> Option<String> {
    let (literal, _) = rest.trim_start().strip_prefix('"')?.split_once('"')?;
    Some(literal.to_owned())
}
