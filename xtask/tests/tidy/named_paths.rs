//! All paths in ARCHITECTURE.md and docs/tasks.md exist.

use crate::tree;

#[test]
fn every_path_of_the_architecture_page_exists() {
    let page = tree::text("ARCHITECTURE.md").expect("ARCHITECTURE.md exists");
    let tasks = tree::text("docs/tasks.md").expect("the page of tasks exists");
    let missing: Vec<&str> =
        paths(&page).chain(paths(&tasks)).filter(|path| !tree::root().join(path).exists()).collect();
    assert!(
        missing.is_empty(),
        "ARCHITECTURE.md or docs/tasks.md names what does not exist:\n{}",
        missing.join("\n")
    );
    assert!(page.lines().count() < 400, "ARCHITECTURE.md is a bird's-eye view: fewer than 400 lines");
}

#[test]
fn only_quoted_paths_count() {
    let page =
        "see `crates/system/io/src`, `Disk::open` and `docs/differences.md`, not crates/none or `a/b c`";
    assert_eq!(paths(page).collect::<Vec<_>>(), ["crates/system/io/src", "docs/differences.md"]);
}

/// Paths in back quotes: they start at a top-level directory of the repository and contain no space.
fn paths(page: &str) -> impl Iterator<Item = &str> {
    const TOPS: [&str; 7] = ["crates/", "connect/", "xtask/", "conformance/", "docs/", "fuzz/", ".ci/"];
    page.split('`')
        .skip(1)
        .step_by(2)
        .filter(|quoted| TOPS.iter().any(|top| quoted.starts_with(top)))
        .filter(|quoted| !quoted.contains([' ', '<', '*', '{']))
}
