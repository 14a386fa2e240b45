//! The folders of `conformance` stay small enough to be read at a glance.

use std::collections::{BTreeMap, BTreeSet};

use crate::tree;

/// Files and folders directly in one folder.
const ENTRIES_MAX: usize = 25;

#[test]
fn no_folder_of_conformance_has_more_than_25_entries() {
    let files = tree::files();
    let mut crowded = entries(files.iter().map(String::as_str));
    crowded.retain(|folder, count| folder.split('/').next() == Some("conformance") && *count > ENTRIES_MAX);
    assert!(crowded.is_empty(), "more than {ENTRIES_MAX} entries, group them by subject: {crowded:?}");
}

#[test]
fn a_folder_is_one_entry_of_its_parent() {
    let files = ["a/one", "a/b/one", "a/b/two", "a/b/c/one"];
    assert_eq!(entries(files.into_iter()), BTreeMap::from([("a", 2), ("a/b", 3), ("a/b/c", 1)]));
}

/// The number of entries in each folder on the paths of these files.
fn entries<'a>(files: impl Iterator<Item = &'a str>) -> BTreeMap<&'a str, usize> {
    let mut names: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for mut path in files {
        while let Some((folder, name)) = path.rsplit_once('/') {
            names.entry(folder).or_default().insert(name);
            path = folder;
        }
    }
    names.into_iter().map(|(folder, names)| (folder, names.len())).collect()
}
