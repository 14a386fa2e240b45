//! The invariants of groups. Each is a function; a random run calls it where it could be violated.

use std::collections::{BTreeMap, BTreeSet};

use coordinator::Token;
use group_coordinator::AnyGroup;
use group_coordinator::classic::ClassicState;

use crate::groups::fixture::Fixture;

/// The promises of the coordinator in a run so far.
#[derive(Debug, Default)]
pub struct History {
    /// The owners of partitions, by group and generation.
    owners: BTreeMap<(String, i32), BTreeMap<i32, String>>,
    /// The highest offset whose commit was acknowledged, by group and partition.
    acknowledged: BTreeMap<(String, i32), i64>,
    asked: BTreeSet<Token>,
    answered: BTreeSet<Token>,
}

impl History {
    /// A request was sent.
    pub fn ask(&mut self, token: Token) {
        assert!(self.asked.insert(token), "tokens are not reused");
    }

    /// The commit of `offset` was acknowledged.
    pub fn acknowledge(&mut self, group: &str, partition: i32, offset: i64) {
        let known = self.acknowledged.entry((group.to_owned(), partition)).or_insert(offset);
        *known = offset.max(*known);
    }
}

/// Within one generation of a group, a partition has one owner.
pub fn no_partition_has_two_owners(
    history: &mut History,
    group: &str,
    generation: i32,
    partition: i32,
    member: &str,
) {
    let owners = history.owners.entry((group.to_owned(), generation)).or_default();
    let owner = owners.entry(partition).or_insert_with(|| member.to_owned());
    assert_eq!(owner, member, "one owner of {group}-{partition} in generation {generation}");
}

/// Acknowledged commits survive crashes; so the offsets that consumers read never decrease.
pub fn acknowledged_commits_survive(history: &History, group: &str, partition: i32, committed: Option<i64>) {
    let acknowledged = history.acknowledged.get(&(group.to_owned(), partition)).copied();
    assert!(
        committed >= acknowledged,
        "{group}-{partition}: {acknowledged:?} was acknowledged, {committed:?} is committed"
    );
}

/// A commit by a member of the generation never decreases an offset.
pub fn offsets_never_regress(history: &History, group: &str, partition: i32, offset: i64) {
    let acknowledged = history.acknowledged.get(&(group.to_owned(), partition)).copied().unwrap_or(0);
    assert!(
        offset >= acknowledged,
        "{group}-{partition}: {offset} accepted after {acknowledged} was acknowledged"
    );
}

/// No request is answered twice, nor without having been sent.
pub fn every_request_is_answered_at_most_once(history: &mut History, token: Token) {
    assert!(history.asked.contains(&token), "{token:?} was never sent");
    assert!(history.answered.insert(token), "{token:?} is answered twice");
}

/// In the end every request has a response, except those whose client has gone away.
pub fn every_request_is_answered(history: &History, gone: &BTreeSet<Token>) {
    let missing: Vec<_> =
        history.asked.difference(&history.answered).filter(|token| !gone.contains(token)).collect();
    assert!(missing.is_empty(), "without an answer: {missing:?}");
}

/// Whether every group is stable with exactly the running clients as its members.
pub fn every_group_is_stable(fixture: &Fixture) -> bool {
    let Some(shard) = fixture.coordinator.runtime.shard() else { return false };
    fixture.groups().iter().all(|(group_id, clients)| match shard.groups().get(group_id) {
        Some(AnyGroup::Classic(group)) => {
            let is_whole = clients.iter().all(|client| client.is_steady(group.generation()));
            is_whole && group.state() == ClassicState::Stable && group.member_count() == clients.len()
        }
        _ => false,
    })
}
