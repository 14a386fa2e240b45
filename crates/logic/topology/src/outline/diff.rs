//! Compares two outlines.

use std::collections::BTreeMap;
use std::fmt;

use super::Outline;
use super::rules::{self, Impact};

/// The differences between two versions of an application. `Display` explains each.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Diff {
    /// It is empty if the outlines are equal.
    pub differences: Vec<Difference>,
    /// Whether a streams group (KIP-1071) refuses the new version, because the topics of its subtopologies differ.
    pub needs_migration: bool,
}

/// A change between two versions of an application. Its texts are for people, and may change.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Difference {
    /// What has changed.
    pub change: String,
    /// What happens to state and offsets.
    pub consequence: &'static str,
    /// How serious that is.
    pub impact: Impact,
}

impl Outline {
    /// What happens if the application with this outline is stopped, and `new` is started in its place.
    pub fn diff(&self, new: &Self) -> Diff {
        let mut diff = Diff { differences: Vec::new(), needs_migration: false };
        let mut note =
            |change, (impact, consequence)| diff.differences.push(Difference { change, consequence, impact });
        for ((kind, name), old, new) in unequal(&self.0, &new.0) {
            let (Some(old), Some(new)) = (old, new) else {
                match old {
                    Some(_) => note(format!("{kind} {name} is removed"), rules::removed(*kind)),
                    None => note(format!("{kind} {name} is added"), rules::added(*kind)),
                }
                diff.needs_migration |= old.or(new).is_some_and(|facts| rules::group_knows(*kind, facts));
                continue;
            };
            let is_known = rules::group_knows(*kind, old) || rules::group_knows(*kind, new);
            for (fact, before, after) in unequal(old, new) {
                let [before, after] =
                    [before, after].map(|value| value.map_or("none".into(), |value| format!("`{value}`")));
                note(
                    format!("{kind} {name}: {fact} was {before}, and is {after}"),
                    rules::changed(*kind, fact, new),
                );
                diff.needs_migration |= is_known && rules::group_compares(fact);
            }
        }
        // The application is the first part. Another one has a new group.
        diff.needs_migration &= self.0.keys().next() == new.0.keys().next();
        diff
    }
}

/// The keys whose values differ, with the old and the new value.
fn unequal<'a, K: Ord, V: PartialEq>(
    old: &'a BTreeMap<K, V>,
    new: &'a BTreeMap<K, V>,
) -> impl Iterator<Item = (&'a K, Option<&'a V>, Option<&'a V>)> {
    let keys = old.keys().chain(new.keys().filter(|key| !old.contains_key(key)));
    keys.map(|key| (key, old.get(key), new.get(key))).filter(|(_, old, new)| old != new)
}

impl Diff {
    /// The most serious impact. A migration needs at least a review.
    pub fn impact(&self) -> Impact {
        let least = if self.needs_migration { Impact::Review } else { Impact::Harmless };
        self.differences.iter().map(|difference| difference.impact).fold(least, Impact::max)
    }
}

impl fmt::Display for Diff {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for Difference { change, consequence, impact } in &self.differences {
            writeln!(f, "{impact:?}: {change}\n  {consequence}")?;
        }
        if self.needs_migration {
            writeln!(
                f,
                "A streams group rejects the new topology. Stop all instances, and migrate the group with its offsets."
            )?;
        }
        Ok(())
    }
}
