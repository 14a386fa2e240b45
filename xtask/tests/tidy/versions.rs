//! Downloads, images and transcripts in the manual and in `packaging` have the workspace's version.

use crate::tree;

const VERSION: &str = env!("CARGO_PKG_VERSION");
/// What stands before a version of Milena.
const PREFIXES: [&str; 6] = ["download/v", "milena-", "milena_", "milena:", "milena ", "REPOSITORY:"];
/// The tag in docs/testing.md for a library that expects a version of Confluent's image.
const CONFLUENT_TAG: &str = "8.0.0";

#[test]
fn downloads_and_images_have_the_version_of_the_workspace() {
    let mut breaches = Vec::new();
    for path in tree::files().iter().filter(|path| describes_the_present(path)) {
        let Some(text) = tree::text(path) else { continue };
        let others = versions(&text).filter(|version| ![VERSION, CONFLUENT_TAG].contains(version));
        breaches.extend(others.map(|version| format!("{path}: {version}")));
    }
    assert!(breaches.is_empty(), "Cargo.toml has the version {VERSION}, unlike:\n{}", breaches.join("\n"));
}

#[test]
fn versions_are_found_in_names_and_ports_are_not() {
    let text = "download/v1.0.0/milena-2.0.0.tar.gz milena_3.0.0_amd64.deb milena:4.0.10-shell milena:9092";
    assert_eq!(Vec::from_iter(versions(text)), ["1.0.0", "2.0.0", "3.0.0", "4.0.10"]);
}

fn describes_the_present(path: &str) -> bool {
    ["README.md", "docs/", "packaging/"].iter().any(|start| path.starts_with(start))
        && !path.starts_with("docs/decisions/")
}

fn versions(text: &str) -> impl Iterator<Item = &str> {
    PREFIXES
        .into_iter()
        .flat_map(move |prefix| text.split(prefix).skip(1))
        .filter_map(|rest| rest.split(|letter: char| !letter.is_ascii_digit() && letter != '.').next())
        .map(|number| number.trim_end_matches('.'))
        .filter(|number| number.split('.').count() == 3)
}
