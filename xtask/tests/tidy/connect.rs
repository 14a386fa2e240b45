//! The worker shares a workspace with `milena`: it reuses that build, and neither program gets the other's crates.

use std::collections::BTreeMap;
use std::process::Command;

use crate::tree;

/// Libraries whose features differ between the programs. With equal features, `milena` would link further libraries. Of our crates, only
/// `cloud-storage` is above them.
const BUILT_TWICE: [&str; 3] = ["half", "num-traits", "rand"];

#[test]
fn the_worker_reuses_the_libraries_of_milena() {
    let of_worker = packages("milena-connect");
    let mut differing = packages("milena");
    differing.retain(|package, features| of_worker.get(package).is_some_and(|others| others != features));
    let names: Vec<&str> = differing.keys().map(|package| name(package)).collect();
    assert_eq!(names, BUILT_TWICE, "the crate shared-features makes features equal");
}

#[test]
fn the_tests_reuse_the_build_of_a_first_look() {
    let of_tests = selected(&["--workspace", "--edges=dev"]);
    let mut differing = selected(&["--package=milena", "--features=as-tested"]);
    differing.retain(|package, features| of_tests.get(package) != Some(features));
    let names: Vec<&str> = differing.keys().map(|package| name(package)).collect();
    assert_eq!(names, ["milena", "shared-features"], "the feature as-tested makes features equal");
}

#[test]
fn neither_program_has_the_crates_of_the_other() {
    for (program, folder) in [("milena", "connect"), ("milena-connect", "crates/server")] {
        let folder = format!("({}/", tree::root().join(folder).display());
        let found: Vec<_> =
            packages(program).into_keys().filter(|package| package.contains(&folder)).collect();
        assert!(found.is_empty(), "{program} depends on {found:?}");
    }
}

/// With the feature, an object of a user with the name `$serde_json::private::RawValue` is parsed twice, without the limit on depth.
#[test]
fn serde_json_has_no_raw_values() {
    let found = packages("milena").into_iter().find(|(package, _)| name(package) == "serde_json");
    assert!(found.is_some_and(|(_, features)| !features.contains("raw_value")));
}

#[test]
fn every_file_of_connect_has_a_header() {
    let mut files = tree::files();
    files.retain(|path| path.starts_with("connect/") && path.ends_with(".rs"));
    assert!(!files.is_empty(), "the files are found");
    files.retain(|path| !tree::text(path).is_some_and(|text| text.starts_with("//!")));
    assert!(files.is_empty(), "files that do not say what they are for: {files:?}");
}

/// The packages that a program links, as `NAME vVERSION (PATH)`, with their features.
fn packages(program: &str) -> BTreeMap<String, String> {
    selected(&["--package", program])
}

fn selected(options: &[&str]) -> BTreeMap<String, String> {
    let asked = Command::new(env!("CARGO"))
        .args(["tree", "--locked", "--edges=normal,no-proc-macro", "--prefix=none", "--format={p}|{f}|"])
        .arg("--target=x86_64-unknown-linux-gnu")
        .args(options)
        .current_dir(tree::root())
        .output()
        .expect("cargo runs");
    assert!(asked.status.success(), "{}", String::from_utf8_lossy(&asked.stderr));
    let listed = String::from_utf8_lossy(&asked.stdout);
    let rows = listed.lines().filter_map(|line| line.rsplit_once('|')?.0.rsplit_once('|'));
    rows.map(|(package, features)| (package.to_owned(), features.to_owned())).collect()
}

/// The name in a key of [`packages`].
fn name(package: &str) -> &str {
    package.split(' ').next().unwrap_or(package)
}
