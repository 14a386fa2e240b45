//! The names of the package are listed one by one, so that a new one is a decision. None may be forgotten.

use std::collections::BTreeSet;

fn exported(source: &str) -> BTreeSet<&str> {
    let lists =
        source.split("\npub use ").skip(1).filter_map(|rest| rest.split(';').next()?.rsplit("::").next());
    lists.flat_map(|list| list.split(['{', '}', ','])).map(str::trim).collect()
}

#[test]
fn all_names_for_applications_are_exported() {
    let public = exported(include_str!("../src/lib.rs"));
    assert!(public.contains("Builder"));
    for inner in
        [include_str!("../../../logic/topology/src/lib.rs"), include_str!("../../streams/src/lib.rs")]
    {
        assert_eq!(&exported(inner) - &public, BTreeSet::new());
    }
}
