//! The invariants.

use std::collections::BTreeMap;

use coordinator::Token;
use group_coordinator::consumer::ConsumerGroupDescription;
use group_coordinator::{Cluster, GroupShard};
use types::{Offset, PartitionIndex, TopicPartition, Uuid};

use crate::consumers::client::{Asked, Client};
use crate::consumers::fixture::Fixture;

/// The observations so far.
#[derive(Debug, Default)]
pub struct History {
    /// The last epoch that each incarnation of a member received.
    epochs: BTreeMap<String, i32>,
    committed: BTreeMap<(String, TopicPartition), Offset>,
}

/// The epoch of a member never decreases, except when it joins again.
pub fn member_epochs_never_regress(history: &mut History, client: &Client, asked: &Asked) {
    let Asked::Heartbeat { epoch } = asked else { return };
    if *epoch == 0 {
        history.epochs.remove(&client.member_id);
    }
    if client.epoch > 0 {
        let before = history.epochs.insert(client.member_id.clone(), client.epoch);
        assert!(before.is_none_or(|before| before <= client.epoch), "{client:?} after {before:?}");
    }
}

/// A member's partitions have no other owner in the group, and none before they are revoked; and partitions that a
/// member with the consumer protocol reads are read by no other such member. A classic member may continue to read, as
/// in Kafka, if its group becomes a classic one and a consumer group again before it has joined: then the target
/// assignment counts as owned.
pub fn no_partition_has_two_owners(fixture: &Fixture) {
    let Some(shard) = fixture.coordinator.runtime.shard() else { return };
    for (group_id, clients) in fixture.groups() {
        let Some(described) = describe(shard, group_id) else { continue };
        let mut owners = BTreeMap::<(Uuid, PartitionIndex), &str>::new();
        for member in &described.members {
            let partitions = member
                .assignment
                .iter()
                .flat_map(|topic| topic.partitions.iter().map(|partition| (topic.topic_id, *partition)));
            for partition in partitions {
                let other = owners.insert(partition, &member.member_id);
                assert_eq!(other, None, "{partition:?} is {}'s, too", member.member_id);
            }
        }
        let mut readers = BTreeMap::<(Uuid, PartitionIndex), &Client>::new();
        let is_member =
            |client: &&&Client| described.members.iter().any(|it| it.member_id == client.member_id);
        for client in clients.iter().filter(is_member).filter(|client| client.epoch > 0 && !client.is_classic)
        {
            for partition in client.owned.keys() {
                if let Some(other) = readers.insert(*partition, client) {
                    panic!("{partition:?} is read by {} and {} of {described:?}", other.name, client.name);
                }
            }
        }
    }
}

/// The committed offset of a partition never decreases.
pub fn offsets_never_regress(fixture: &mut Fixture) {
    let Some(shard) = fixture.coordinator.runtime.shard() else { return };
    for client in &fixture.clients {
        for (topic, partition) in client.owned.keys() {
            let Some(topic) = fixture.cluster.topic_name(*topic) else { continue };
            let partition = TopicPartition { topic, partition: *partition };
            let Some(committed) = shard.offsets().get(&client.group, &partition) else { continue };
            let key = (client.group.clone(), partition);
            // A crash of the coordinator may lose unacknowledged state.
            let before = fixture.history.committed.entry(key).or_insert(committed.offset);
            assert!(committed.offset >= *before || fixture.has_faults, "{committed:?} after {before:?}");
            *before = committed.offset;
        }
    }
}

/// A shard that is loaded from the log describes every group in the same way.
pub fn the_log_tells_what_the_shard_knows(fixture: &Fixture) {
    let Some(shard) = fixture.coordinator.runtime.shard() else { return };
    let loaded = fixture.replayed();
    for group_id in fixture.groups().into_keys() {
        assert_eq!(describe(&loaded, group_id), describe(shard, group_id), "{group_id}");
    }
    assert_eq!(loaded.groups().ids(), shard.groups().ids());
}

/// All members have their assignment, and everything is read; if classic members assign the partitions themselves, only
/// that they are stable.
pub fn every_group_is_stable(fixture: &Fixture) -> bool {
    let Some(shard) = fixture.coordinator.runtime.shard() else { return false };
    fixture.groups().into_iter().all(|(group_id, clients)| {
        let is_stable = match describe(shard, group_id) {
            Some(described) => {
                described.state == "Stable"
                    && described.members.len() == clients.len()
                    && described.members.iter().all(|member| member.assignment == member.target)
                    && has_everything(fixture, &clients)
            }
            None => classic_state(shard, group_id) == Some(("Stable", clients.len())),
        };
        is_stable && clients.iter().all(|client| client.epoch > 0)
    })
}

/// Whether each subscribed partition has one reader.
fn has_everything(fixture: &Fixture, clients: &[&Client]) -> bool {
    let mut read: Vec<_> = clients.iter().flat_map(|client| client.owned.keys()).collect();
    read.sort_unstable();
    let subscribed = clients.iter().flat_map(|client| &client.topics);
    let mut topics: Vec<_> = subscribed.filter_map(|topic| fixture.cluster.topic(topic)).collect();
    topics.sort_by_key(|topic| topic.id);
    topics.dedup();
    let all: usize = topics.iter().map(|topic| topic.partitions as usize).sum();
    read.windows(2).all(|two| two[0] != two[1]) && read.len() == all
}

pub fn describe(shard: &GroupShard, group_id: &str) -> Option<ConsumerGroupDescription> {
    match shard.groups().get(group_id)? {
        group_coordinator::AnyGroup::Consumer(_) => {}
        _ => return None,
    }
    shard.describe_consumer(group_id)
}

fn classic_state(shard: &GroupShard, group_id: &str) -> Option<(&'static str, usize)> {
    match shard.groups().get(group_id)? {
        group_coordinator::AnyGroup::Classic(group) => Some((group.state().name(), group.member_count())),
        _ => None,
    }
}

/// A request is answered once.
pub fn a_request_is_answered_once(answered: &mut std::collections::BTreeSet<Token>, token: Token) {
    assert!(answered.insert(token), "{token:?} is answered twice");
}
