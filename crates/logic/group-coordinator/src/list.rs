//! ListGroups, for one shard.

use std::borrow::Borrow;
use std::collections::BTreeSet;

use crate::ListedGroup;
use crate::groups::AnyGroup;

/// The states of groups of every type.
const STATES: [&str; 8] = [
    "Empty",
    "PreparingRebalance",
    "CompletingRebalance",
    "Stable",
    "Dead",
    "Assigning",
    "Reconciling",
    "NotReady",
];
const TYPES: [&str; 4] = ["classic", "consumer", "share", "streams"];

/// Which groups ListGroups returns. Every shard gets a copy, so that it keeps no words that a client has made up.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupFilter {
    /// `None` lets all pass.
    states: Option<BTreeSet<&'static str>>,
    types: Option<BTreeSet<&'static str>>,
}

impl GroupFilter {
    /// Groups in one of these states (KIP-518) and of one of these types (KIP-848), compared without case; no words let all pass.
    pub fn new(states: &[String], types: &[String]) -> Self {
        Self { states: known(states, &STATES), types: known(types, &TYPES) }
    }

    fn passes(&self, listed: &ListedGroup) -> bool {
        self.states.as_ref().is_none_or(|states| states.contains(listed.state))
            && self.types.as_ref().is_none_or(|types| types.contains(listed.group_type))
    }
}

fn known(words: &[String], names: &[&'static str]) -> Option<BTreeSet<&'static str>> {
    let known = |word: &String| {
        // Kafka's brokers know this state by the first name, and its clients send the second.
        let word = if word.trim().eq_ignore_ascii_case("not_ready") { "NotReady" } else { word.trim() };
        names.iter().copied().find(|name| name.eq_ignore_ascii_case(word))
    };
    (!words.is_empty()).then(|| words.iter().filter_map(known).collect())
}

/// The groups that pass, by id. `groups` are all that exist, as committed or with uncommitted changes.
pub(crate) fn list<G: Borrow<AnyGroup>>(
    groups: impl Iterator<Item = (impl AsRef<str>, G)>,
    filter: &GroupFilter,
) -> Vec<ListedGroup> {
    let mut listed: Vec<_> = groups
        .map(|(id, group)| describe(id.as_ref(), group.borrow()))
        .filter(|listed| filter.passes(listed))
        .collect();
    listed.sort_unstable_by(|one, other| one.group_id.cmp(&other.group_id));
    listed
}

fn describe(group_id: &str, group: &AnyGroup) -> ListedGroup {
    let group = group.as_group();
    ListedGroup {
        group_id: group_id.to_owned(),
        protocol_type: group.protocol_type().to_owned(),
        state: group.state_name(),
        group_type: group.type_name(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_that_name_nothing_are_not_kept_and_match_nothing() {
        let words: Vec<String> = (0..1_000).map(|number| format!("state {number}")).collect();
        let filter = GroupFilter::new(&words, &[]);
        assert_eq!((filter.states, filter.types), (Some(BTreeSet::new()), None));
        let filter = GroupFilter::new(&[" stable".to_owned()], &["Classic".to_owned()]);
        assert_eq!((filter.states, filter.types), (Some(["Stable"].into()), Some(["classic"].into())));
    }
}
