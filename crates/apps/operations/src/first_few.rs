//! Shortens long lists of names in messages.

/// How many names are shown; the others are only counted.
const NAMED_MAX: usize = 5;

/// The first few names, then one entry that counts the others.
pub fn named(all: &[String]) -> impl Iterator<Item = String> {
    let rest = all.len().saturating_sub(NAMED_MAX);
    let first = all.iter().take(NAMED_MAX).cloned().collect::<Vec<_>>();
    first.into_iter().chain((rest > 0).then(|| format!("and {rest} more")))
}

/// The first few of many, and the number of the others.
pub fn some_of(all: impl IntoIterator<Item = impl ToString>) -> String {
    let all: Vec<String> = all.into_iter().map(|it| it.to_string()).collect();
    named(&all).collect::<Vec<_>>().join(", ")
}

#[test]
fn many_partitions_are_not_all_named() {
    let all: Vec<String> = (0..7).map(|number| number.to_string()).collect();
    assert_eq!(named(&all).last().as_deref(), Some("and 2 more"));
    assert_eq!(named(&all[..5]).count(), 5);
}
