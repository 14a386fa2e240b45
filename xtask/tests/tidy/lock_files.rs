//! Packages outside the workspace that use its crates by path have their own lock files, which become outdated by a
//! change of the manifests: `cargo build --locked` would fail, long after the change.

use std::collections::BTreeMap;

use crate::{edges, tree};

/// A package in a lock file.
struct Package<'a> {
    name: &'a str,
    version: &'a str,
    /// The registry; `None` for a path dependency.
    source: Option<&'a str>,
    /// Names, in alphabetical order.
    dependencies: Vec<&'a str>,
}

#[test]
fn every_lock_file_is_in_step_with_the_workspace() {
    let workspace = tree::text("Cargo.lock").expect("the workspace has a lock file");
    let manifests = edges::manifests();
    let mut breaches = Vec::new();
    let mut crates_seen = 0;
    for path in tree::files().into_iter().filter(|path| path.ends_with("/Cargo.lock")) {
        let lock = tree::text(&path).expect("a lock file is text");
        crates_seen += packages(&lock).filter(|package| is_ours(package, &manifests)).count();
        breaches
            .extend(objections(&lock, &workspace, &manifests).into_iter().map(|it| format!("{path}: {it}")));
    }
    assert!(crates_seen > 0, "somebody outside the workspace uses its crates");
    assert!(
        breaches.is_empty(),
        "lock files that `cargo update --workspace`, or `cargo update NAME --precise VERSION`, puts right:\n{}",
        breaches.join("\n")
    );
}

#[test]
fn a_lock_file_that_was_left_behind_is_seen() {
    let manifest = "[dependencies]\nbytes.workspace = true\n[build-dependencies]\nanyhow.workspace = true\n\
                    [dev-dependencies]\nproptest.workspace = true\n";
    let manifests = BTreeMap::from([("log".to_owned(), manifest.to_owned())]);
    let ours = |dependencies: &str| {
        format!("[[package]]\nname = \"log\"\nversion = \"0.1.0\"\ndependencies = [\n{dependencies}]\n")
    };
    let theirs = |name: &str, version: &str| {
        format!("\n[[package]]\nname = \"{name}\"\nversion = \"{version}\"\nsource = \"registry\"\n")
    };
    let log = ours(" \"anyhow\",\n \"bytes\",\n \"proptest\",\n");
    let workspace = [log, theirs("bytes", "1.2.0"), theirs("syn", "2.0.0"), theirs("syn", "3.0.0")].concat();
    let found = |lock: String| objections(&lock, &workspace, &manifests);

    let in_step = ours(" \"anyhow\",\n \"bytes 1.2.0\",\n");
    assert_eq!(found(in_step.clone() + &theirs("bytes", "1.2.0")), [""; 0]);
    assert_eq!(found(in_step.clone() + &theirs("syn", "2.0.1")), [""; 0], "there are several");
    assert_eq!(found(in_step.clone() + &theirs("log", "0.4.0")), [""; 0], "another crate of that name");
    assert_eq!(found(in_step.clone() + &theirs("bytes", "0.5.6")), [""; 0], "a second version");
    assert_eq!(found(in_step + &theirs("bytes", "1.2.1")), ["bytes is 1.2.1, and 1.2.0 in the workspace"]);
    assert_eq!(
        found(ours(" \"bytes\",\n")),
        [r#"log depends on ["bytes"], and on ["anyhow", "bytes"] by its manifest"#]
    );
}

/// The differences between a lock file and the workspace's, and the manifests of the workspace's crates. If the
/// workspace has several versions of a crate, any may be the right one. A library of a connector may need a version that is
/// incompatible with the workspace's.
fn objections(lock: &str, workspace: &str, manifests: &BTreeMap<String, String>) -> Vec<String> {
    let mut found = Vec::new();
    let workspace: Vec<_> = packages(workspace).collect();
    for package in packages(lock) {
        let Package { name, version, source, dependencies } = &package;
        let same = workspace.iter().filter(|it| (it.name, it.source) == (*name, *source));
        let versions: Vec<&str> = same.map(|it| it.version).collect();
        if let [expected] = versions[..]
            && expected != *version
            && (source.is_none() || series(expected) == series(version))
        {
            found.push(format!("{name} is {version}, and {expected} in the workspace"));
        }
        if !is_ours(&package, manifests) {
            continue;
        }
        let mut expected = edges::built_for_users(&manifests[*name]);
        // A lock file has an optional dependency only if its feature is on.
        let is_optional =
            |it: &str| manifests[*name].contains(&format!("\n{it} = {{ workspace = true, optional = true"));
        expected.retain(|it| !is_optional(it) || dependencies.contains(&it.as_str()));
        if *dependencies != expected {
            found.push(format!("{name} depends on {dependencies:?}, and on {expected:?} by its manifest"));
        }
    }
    found
}

/// What compatible versions share: all up to the first number that is not 0.
fn series(version: &str) -> &str {
    let zeros = version.len() - version.trim_start_matches("0.").len();
    version[zeros..].find('.').map_or(version, |dot| &version[..zeros + dot])
}

/// Whether it is a crate of the workspace.
fn is_ours(package: &Package<'_>, manifests: &BTreeMap<String, String>) -> bool {
    package.source.is_none() && manifests.contains_key(package.name)
}

/// Cargo writes each field, and each dependency, on a line of its own.
fn packages(lock: &str) -> impl Iterator<Item = Package<'_>> {
    lock.split("[[package]]\n").skip(1).map(|package| {
        let field =
            |start: &str| package.lines().find_map(|line| line.strip_prefix(start)?.strip_suffix('"'));
        // The version follows the name if there are several.
        let dependencies =
            package.lines().filter_map(|line| line.strip_prefix(" \"")?.split(['"', ' ']).next());
        Package {
            name: field("name = \"").expect("a package has a name"),
            version: field("version = \"").expect("a package has a version"),
            source: field("source = \""),
            dependencies: dependencies.collect(),
        }
    })
}
