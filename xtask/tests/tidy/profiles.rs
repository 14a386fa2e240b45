//! The profile `dist` inherits the levels of single crates from `release`, also those that save only build time.

use std::collections::BTreeMap;

use crate::tree;

#[test]
fn no_crate_is_shipped_without_optimisation() {
    let manifest = tree::text("Cargo.toml").expect("the workspace has a manifest");
    let mut shipped = levels(&manifest, "release");
    assert!(!shipped.is_empty(), "the profile release has levels by crate");
    shipped.extend(levels(&manifest, "dist"));
    shipped.retain(|_, level| ["0", "1"].contains(level));
    assert!(shipped.is_empty(), "[profile.dist.package] needs a line for each of {shipped:?}");
}

/// Cargo forgets the profile's `strip` for a package with a line of its own.
#[test]
fn the_programs_have_no_level_of_their_own() {
    let manifest = tree::text("Cargo.toml").expect("the manifest");
    for profile in ["release", "dist"] {
        let named = levels(&manifest, profile);
        assert!(["milena", "milena-connect"].iter().all(|it| !named.contains_key(it)), "{profile}");
    }
}

/// The level of optimisation of each crate that a profile names.
fn levels<'a>(manifest: &'a str, profile: &str) -> BTreeMap<&'a str, &'a str> {
    let heading = format!("[profile.{profile}.package]");
    let section = manifest.lines().skip_while(|line| *line != heading).skip(1);
    let lines = section.take_while(|line| !line.starts_with('['));
    lines.filter_map(|line| line.strip_suffix(" }")?.split_once(" = { opt-level = ")).collect()
}
