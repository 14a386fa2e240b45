//! The workspace `connect` cannot inherit from the root. It repeats the root's package fields, lints and versions, and each of its
//! files has a header.

use crate::tree;

#[test]
fn connect_has_the_lints_and_versions_of_the_root() {
    let [root, connect] = ["Cargo.toml", "connect/Cargo.toml"]
        .map(|path| tree::text(path).expect("a workspace has a manifest"));
    for name in ["[workspace.package]", "[workspace.lints.rust]", "[workspace.lints.clippy]"] {
        assert_eq!(table(&connect, name), table(&root, name), "{name}");
    }
    let of_root = table(&root, "[workspace.dependencies]");
    for (name, value) in table(&connect, "[workspace.dependencies]") {
        if let Some((_, expected)) = of_root.iter().find(|entry| entry.0 == name) {
            assert_eq!(
                value.replace("../", ""),
                *expected,
                "{name}: add features in the manifest of the crate"
            );
        }
    }
}

#[test]
fn every_file_of_connect_has_a_header() {
    let mut files = tree::files();
    files.retain(|path| path.starts_with("connect/") && path.ends_with(".rs"));
    assert!(!files.is_empty(), "the files are found");
    files.retain(|path| !tree::text(path).is_some_and(|text| text.starts_with("//!")));
    assert!(files.is_empty(), "files that do not say what they are for: {files:?}");
}

/// The keys and values in a table of a manifest.
fn table<'a>(manifest: &'a str, name: &str) -> Vec<(&'a str, &'a str)> {
    let lines =
        manifest.lines().skip_while(|line| *line != name).skip(1).take_while(|line| !line.starts_with('['));
    lines.filter(|line| !line.starts_with('#')).filter_map(|line| line.split_once(" = ")).collect()
}
