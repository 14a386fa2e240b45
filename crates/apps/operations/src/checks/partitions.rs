//! Checks of partitions: whether they have a leader, and all their replicas.

use std::collections::BTreeMap;

use client::admin::NodeDescription;
use terminal::output::words;
use types::{NodeId, TopicPartition};

use super::finding::{Finding, State};
use crate::first_few::{named, some_of};
use crate::holders::Holdings;
use crate::replicas::TopicReplicas;

/// The partitions without a leader.
pub(super) fn offline(topics: &[TopicReplicas]) -> Vec<TopicPartition> {
    let mut found = Vec::new();
    for TopicReplicas { topic, .. } in topics {
        let offline = topic.partitions.iter().filter(|partition| partition.leader.is_none());
        found.extend(offline.map(|partition| TopicPartition::new(topic.name.as_str(), partition.index)));
    }
    found
}

/// Checks the partitions of these topics. `holdings` has the partitions without a leader, and `brokers` are the registered brokers.
pub(super) fn check(
    topics: &[TopicReplicas],
    holdings: &Holdings,
    brokers: &[NodeDescription],
) -> Vec<Finding> {
    let all = || topics.iter().flat_map(|topic| topic.topic.partitions.iter().map(move |it| (topic, it)));
    let mut findings = Vec::new();
    let offline: Vec<String> = offline(topics).iter().map(ToString::to_string).collect();
    if let Some(first) = offline.first() {
        findings.push(
            Finding::new(
                "partitions",
                State::Problem,
                counted(offline.len(), "has no leader", "have no leader"),
            )
            .seen(named(&offline))
            .seen(holders(holdings, brokers))
            .help(format!("milena why partition {first}")),
        );
    }
    let behind: Vec<String> = all()
        .map(|(topic, partition)| (topic, partition.index, topic.counts(partition)))
        .filter(|(_, _, replicas)| replicas.is_under_replicated())
        .map(|(topic, index, replicas)| {
            let (name, in_sync, expected) = (&topic.topic.name, replicas.in_sync, replicas.expected());
            format!("{name}-{index}: {in_sync} of {expected} replicas are in sync")
        })
        .collect();
    if let Some((first, _)) = behind.first().and_then(|line| line.split_once(": ")) {
        let text = counted(behind.len(), "is under-replicated", "are under-replicated");
        findings.push(
            Finding::new("partitions", State::Problem, text)
                .seen(named(&behind))
                .help(format!("milena why partition {first}")),
        );
    }
    if findings.is_empty() {
        let count = all().count();
        let text = format!("all {count} partitions have a leader, and all replicas are in sync");
        findings.push(Finding::new("partitions", State::Fine, text));
    }
    findings
}

/// A line for each node that has the records of partitions without a leader. No other check names a node that was unregistered.
fn holders(holdings: &Holdings, brokers: &[NodeDescription]) -> Vec<String> {
    let mut by_node: BTreeMap<NodeId, Vec<String>> = BTreeMap::new();
    for (name, held) in holdings.iter().filter(|(_, held)| held.partition.leader.is_none()) {
        held.holders.iter().for_each(|node| by_node.entry(*node).or_default().push(name.to_string()));
    }
    let line = |(node, partitions): (NodeId, Vec<String>)| {
        let is_registered = brokers.iter().any(|broker| broker.id == node);
        let state = if is_registered {
            ""
        } else {
            "; it is unregistered, and registers again when it starts with its data directories"
        };
        format!("node {node} has the records of {}{state}", some_of(partitions))
    };
    by_node.into_iter().map(line).collect()
}

fn counted(count: usize, of_one: &str, of_many: &str) -> String {
    format!("{} {}", words::counted(count, "partition"), if count == 1 { of_one } else { of_many })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replicas;

    fn topic(partitions: &[(Option<i32>, &[i32])]) -> TopicReplicas {
        let partitions = partitions.iter().map(|(leader, in_sync)| (*leader, &[1, 2][..], *in_sync));
        replicas::fixture::topic(1, &partitions.collect::<Vec<_>>())
    }

    #[test]
    fn partitions_without_leader_and_missing_replicas_are_separate_findings() {
        let findings =
            check(&[topic(&[(Some(1), &[1, 2]), (None, &[]), (Some(2), &[2])])], &Holdings::new(), &[]);
        let words: Vec<(State, &str)> =
            findings.iter().map(|finding| (finding.state, finding.text.as_str())).collect();
        assert_eq!(
            words,
            [
                (State::Problem, "1 partition has no leader"),
                (State::Problem, "1 partition is under-replicated"),
            ]
        );
        assert_eq!(findings[0].help.as_deref(), Some("milena why partition t-1"));
        assert_eq!(findings[1].evidence, ["t-2: 1 of 2 replicas are in sync"]);
        let fine = check(&[topic(&[(Some(1), &[1, 2])])], &Holdings::new(), &[]);
        assert_eq!((fine.len(), fine[0].state), (1, State::Fine));
    }
}
