//! The workspace `connect` cannot inherit from the root. It repeats the root's package fields, lints and versions, and each of its
//! files has a header.

use std::collections::BTreeMap;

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

/// With another profile or level, `cargo xtask dist` would compile a library twice.
#[test]
fn connect_ships_libraries_with_the_profile_of_the_root() {
    let [root, connect, lock] =
        ["Cargo.toml", "connect/Cargo.toml", "connect/Cargo.lock"].map(|path| tree::text(path).expect(path));
    for name in ["[profile.release]", "[profile.dist]"] {
        assert_eq!(table(&connect, name), table(&root, name), "{name}");
    }
    let [mut differing, of_connect] = [&root, &connect].map(|manifest| {
        BTreeMap::from_iter(
            [table(manifest, "[profile.release.package]"), table(manifest, "[profile.dist.package]")]
                .concat(),
        )
    });
    let is_library = |name: &str| {
        lock.split("[[package]]\n")
            .any(|it| it.starts_with(&format!("name = \"{name}\"")) && it.contains("\nsource = "))
    };
    differing.retain(|name, level| is_library(name) && of_connect.get(name) != Some(level));
    assert!(differing.is_empty(), "[profile.dist.package] of connect needs {differing:?}");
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
