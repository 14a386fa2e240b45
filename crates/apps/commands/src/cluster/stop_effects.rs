//! What the stop of one node would do to clients: the rule of `milena cluster can-restart`, `status` and `restart`.

use std::collections::BTreeSet;

use client::admin::{PartitionDescription, QuorumDescription, QuorumReplica};
use operations::replicas::TopicReplicas;
use terminal::output::{Value, words};
use types::NodeId;

/// A voter that runs fetches at least twice a second, and then has all that the leader had at its last fetch.
const SILENT_MS: i64 = 3_000;

/// One effect of the stop.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StopEffect {
    /// A partition, or the cluster's metadata.
    pub(crate) subject: String,
    pub(super) kind: EffectKind,
    pub(crate) reason: String,
    /// Whether it can pass while nobody changes the cluster.
    pub(crate) may_pass: bool,
}

/// What clients would notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum EffectKind {
    /// The partition could not be written or read.
    Unavailable,
    /// Producers with `acks=all` would get errors.
    NotWritable,
    /// Nothing could be decided: no partition would get a new leader.
    NoController,
}

impl EffectKind {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Unavailable => "unavailable",
            Self::NotWritable => "not writable",
            Self::NoController => "no controller",
        }
    }
}

impl StopEffect {
    pub(super) fn item(&self) -> Value {
        Value::object([
            ("subject", self.subject.as_str().into()),
            ("effect", self.kind.name().into()),
            ("reason", self.reason.as_str().into()),
            ("may_pass", self.may_pass.into()),
        ])
    }
}

/// The effects on partitions. `in_service`: the brokers that run.
pub(super) fn on_partitions(
    node: NodeId,
    in_service: &BTreeSet<NodeId>,
    topics: &[TopicReplicas],
) -> Vec<StopEffect> {
    let on_topic = |topic: &TopicReplicas| {
        let effect = |partition: &PartitionDescription| on_partition(node, in_service, topic, partition);
        topic.topic.partitions.iter().filter_map(effect).collect::<Vec<_>>()
    };
    topics.iter().flat_map(on_topic).collect()
}

fn on_partition(
    node: NodeId,
    in_service: &BTreeSet<NodeId>,
    topic: &TopicReplicas,
    partition: &PartitionDescription,
) -> Option<StopEffect> {
    if !partition.in_sync_replicas.contains(&node) {
        return None;
    }
    let is_left = |replica: &&NodeId| **replica != node && in_service.contains(*replica);
    let left = partition.in_sync_replicas.iter().filter(is_left).count();
    let others = partition.replicas.len() - 1;
    // Of a topic whose settings may not be read, the worst is assumed.
    let needed = match topic.has_known_minimum {
        true => topic.counts(partition).needed_in_sync(),
        false => partition.replicas.len(),
    };
    let (kind, reason, may_pass) = match left {
        0 if others == 0 => (EffectKind::Unavailable, "it has no other replica".to_owned(), false),
        0 => (EffectKind::Unavailable, "no other replica is in sync".to_owned(), true),
        left if left < needed => {
            let minimum = match topic.has_known_minimum {
                true => format!("is {needed}"),
                false => "cannot be read: this needs the DESCRIBE_CONFIGS permission".to_owned(),
            };
            let reason = format!(
                "{} in sync, and min.insync.replicas {minimum}",
                words::counted(left, "other replica")
            );
            (EffectKind::NotWritable, reason, others >= needed)
        }
        _ => return None,
    };
    Some(StopEffect { subject: format!("{}-{}", topic.topic.name, partition.index), kind, reason, may_pass })
}

/// The effect on the controllers, if the node is one of them. `stopped`: brokers that do not run, of which the leader of the quorum may
/// not know yet.
pub(super) fn on_quorum(
    node: NodeId,
    quorum: &QuorumDescription,
    stopped: &BTreeSet<NodeId>,
) -> Option<StopEffect> {
    quorum.voters.iter().find(|voter| voter.node == node)?;
    let (all, needed) = (quorum.voters.len(), quorum.voters.len() / 2 + 1);
    let is_left = |voter: &&QuorumReplica| {
        voter.node != node && !stopped.contains(&voter.node) && is_voting(voter, quorum)
    };
    let left = quorum.voters.iter().filter(is_left).count();
    let reason = match all {
        1 => "it is the only controller".to_owned(),
        _ => format!("{left} of {all} controllers would be left, and {needed} are needed"),
    };
    (left < needed).then(|| StopEffect {
        subject: "metadata".to_owned(),
        kind: EffectKind::NoController,
        reason,
        may_pass: all > needed,
    })
}

/// Whether a controller runs and has the whole metadata log, according to the leader. One that still copies it cannot replace
/// another one. Both times are of the leader's clock.
pub(super) fn is_voting(voter: &QuorumReplica, quorum: &QuorumDescription) -> bool {
    let newest = quorum.voters.iter().filter_map(|voter| voter.last_fetch_ms).max();
    let is_recent = |(newest, caught_up): (i64, i64)| newest - caught_up <= SILENT_MS;
    voter.node == quorum.leader || newest.zip(voter.last_caught_up_ms).is_some_and(is_recent)
}

#[cfg(test)]
mod tests {
    use operations::replicas::fixture;
    use types::{LeaderEpoch, Offset, Uuid};

    use super::*;

    #[track_caller]
    fn check(
        min_in_sync: usize,
        partition: (Option<i32>, &[i32], &[i32]),
        expected: Option<(EffectKind, bool)>,
    ) {
        let in_service = [1, 2, 3].map(NodeId).into();
        let effects = on_partitions(NodeId(1), &in_service, &[fixture::topic(min_in_sync, &[partition])]);
        let found: Vec<_> = effects.iter().map(|effect| (effect.kind, effect.may_pass)).collect();
        assert_eq!(found, Vec::from_iter(expected), "{effects:?}");
    }

    #[test]
    fn a_partition_needs_enough_other_replicas() {
        check(2, (Some(1), &[1, 2, 3], &[1, 2, 3]), None);
        check(2, (Some(2), &[2, 3], &[2, 3]), None);
        check(1, (Some(1), &[1, 2], &[1, 2]), None);
        check(2, (Some(2), &[1, 2, 3], &[2]), None);
        check(2, (Some(1), &[1, 2, 3], &[1, 2]), Some((EffectKind::NotWritable, true)));
        check(2, (Some(1), &[1, 2], &[1, 2]), Some((EffectKind::NotWritable, false)));
        check(1, (Some(1), &[1, 2], &[1]), Some((EffectKind::Unavailable, true)));
        check(1, (Some(1), &[1], &[1]), Some((EffectKind::Unavailable, false)));
        // Node 4 is in sync according to the metadata, but does not run.
        check(1, (Some(1), &[1, 4], &[1, 4]), Some((EffectKind::Unavailable, true)));
    }

    #[test]
    fn a_majority_of_the_controllers_has_to_stay() {
        let voter = |node, last_caught_up_ms| QuorumReplica {
            node: NodeId(node),
            directory_id: Uuid::ZERO,
            log_end: Some(Offset(9)),
            last_fetch_ms: (node != 1).then_some(50_000),
            last_caught_up_ms,
        };
        let quorum = |voters: Vec<QuorumReplica>| QuorumDescription {
            leader: NodeId(1),
            leader_epoch: LeaderEpoch(3),
            high_watermark: Offset(9),
            voters,
            observers: Vec::new(),
        };
        let three = |last| quorum(vec![voter(1, None), voter(2, Some(50_000)), voter(3, Some(last))]);
        assert_eq!(on_quorum(NodeId(1), &three(49_600), &BTreeSet::new()), None);
        assert_eq!(on_quorum(NodeId(4), &three(10_000), &BTreeSet::new()), None, "it is no controller");
        assert_eq!(on_quorum(NodeId(3), &three(10_000), &BTreeSet::new()), None, "it does not help anyway");
        let refused =
            on_quorum(NodeId(2), &three(10_000), &BTreeSet::new()).expect("only the leader would be left");
        assert_eq!((refused.kind, refused.may_pass), (EffectKind::NoController, true));
        assert!(on_quorum(NodeId(2), &three(50_000), &[NodeId(3)].into()).is_some(), "it has just stopped");
        let single = on_quorum(NodeId(1), &quorum(vec![voter(1, None)]), &BTreeSet::new())
            .expect("it is the only one");
        assert!(!single.may_pass);
    }

    #[test]
    fn an_unreadable_minimum_allows_only_a_single_replica_less() {
        let mut topic = fixture::topic(1, &[(Some(1), &[1, 2, 3], &[1, 2, 3])]);
        let brokers = [1, 2, 3].map(NodeId).into();
        assert_eq!(on_partitions(NodeId(1), &brokers, std::slice::from_ref(&topic)), []);
        topic.has_known_minimum = false;
        let effects = on_partitions(NodeId(1), &brokers, &[topic]);
        assert!(effects[0].reason.contains("DESCRIBE_CONFIGS"), "{effects:?}");
    }
}
