//! AlterPartition: a leader reports the in-sync replicas, and whether it has recovered (KIP-497, KIP-704).
//!
//! The leader proposes a whole ISR for the leader epoch and the partition epoch that it knows. Any change since then
//! causes a refusal, so that two changes never overwrite each other. A replica joins only with the incarnation that the
//! leader has seen fetching (KIP-903). A reassignment is complete as soon as its new replicas are in sync.

use std::collections::BTreeSet;

use metadata::{LeaderRecoveryState, MetadataRecord, PartitionImage};
use types::{BrokerEpoch, LeaderEpoch, NodeId, PartitionIndex, Uuid};

use crate::{Controller, ControllerError, Decision};

/// A replica that the leader considers in sync.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InSyncReplica {
    /// Its broker.
    pub broker: NodeId,
    /// The epoch of the broker that fetched; `None` (−1 on the wire, and before version 3) skips its check.
    pub broker_epoch: Option<BrokerEpoch>,
}

/// A leader's proposal for one partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PartitionAlteration {
    /// The topic.
    pub topic_id: Uuid,
    /// The partition.
    pub partition: PartitionIndex,
    /// The epoch in which the broker leads.
    pub leader_epoch: LeaderEpoch,
    /// The partition epoch that the leader knows.
    pub partition_epoch: i32,
    /// The proposed ISR.
    pub isr: Vec<InSyncReplica>,
    /// Whether it still recovers from an unclean election.
    pub leader_recovery_state: LeaderRecoveryState,
}

/// A partition after its leader's proposal was accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names are those of PartitionImage")]
pub struct AlteredPartition {
    pub leader: Option<NodeId>,
    pub leader_epoch: LeaderEpoch,
    pub isr: Vec<NodeId>,
    pub leader_recovery_state: LeaderRecoveryState,
    pub partition_epoch: i32,
}

/// The result of each alteration, in the order of the request.
pub type AlterPartitionsOutcome = Vec<Result<AlteredPartition, ControllerError>>;

impl Controller {
    /// Decides on the ISRs that a leader proposes; the results are in the order of the request.
    ///
    /// [`ControllerError::NewLeaderElected`] is a refusal that changes the partition: its reassignment is complete, and
    /// the sender is no longer the leader.
    ///
    /// # Errors
    /// [`ControllerError::StaleBrokerEpoch`] for a broker that is not registered with this epoch.
    pub fn decide_alter_partitions(
        &self,
        broker: NodeId,
        broker_epoch: BrokerEpoch,
        alterations: &[PartitionAlteration],
    ) -> Result<Decision<AlterPartitionsOutcome>, ControllerError> {
        self.check_broker_epoch(broker, broker_epoch)?;
        let (mut records, mut changed) = (Vec::new(), BTreeSet::new());
        let mut alter = |asked: &PartitionAlteration| {
            let key = (asked.topic_id, asked.partition);
            if changed.contains(&key) {
                let (current, found) = (asked.partition_epoch.saturating_add(1), asked.partition_epoch);
                return Err(ControllerError::StalePartitionEpoch { current, found });
            }
            let records_before = records.len();
            let result = self.alter_partition(broker, asked, &mut records);
            if records.len() > records_before {
                changed.insert(key);
            }
            result
        };
        let outcome = alterations.iter().map(&mut alter).collect();
        records.extend(self.reassigned_pairs(&records));
        Ok(Decision::sequence(records, outcome))
    }

    fn alter_partition(
        &self,
        broker: NodeId,
        asked: &PartitionAlteration,
        records: &mut Vec<MetadataRecord>,
    ) -> Result<AlteredPartition, ControllerError> {
        let unknown = ControllerError::UnknownTopicId { id: asked.topic_id };
        let topic = self.image().topics.by_id(asked.topic_id).ok_or(unknown)?;
        let index = asked.partition;
        let partition =
            topic.partition(index).ok_or(ControllerError::UnknownPartition { partition: index.0 })?;
        check_epochs(broker, partition, asked)?;
        check_isr(broker, partition, asked)?;
        asked.isr.iter().try_for_each(|replica| self.check_may_be_in_sync(replica))?;
        let may_lead = |node| self.can_lead(partition, node);
        let record = self.changed(topic, index, partition, self.topic_rules(topic), &may_lead, |change| {
            change.isr = asked.isr.iter().map(|replica| replica.broker).collect();
            change.leader_recovery_state = asked.leader_recovery_state;
            change.is_from_leader = true;
        });
        let after = match &record {
            Some(MetadataRecord::PartitionChange(change)) => partition.changed(change),
            _ => Ok(partition.as_ref().clone()),
        };
        let after = after.expect("a decision's records replay");
        records.extend(record);
        // The leader is in the ISR that it proposes: nothing but the end of a reassignment replaces it.
        if after.leader != Some(broker) {
            return Err(ControllerError::NewLeaderElected);
        }
        Ok(altered(after))
    }

    fn check_may_be_in_sync(&self, replica: &InSyncReplica) -> Result<(), ControllerError> {
        let reason = match self.image().cluster.broker(replica.broker) {
            None => "it is not registered",
            Some(broker) if broker.in_controlled_shutdown => "it is stopping",
            Some(broker) if broker.fenced => "it is fenced",
            Some(broker) if replica.broker_epoch.is_some_and(|epoch| epoch != broker.epoch) => {
                "it has started again since it fetched"
            }
            Some(_) => return Ok(()),
        };
        Err(ControllerError::IneligibleReplica { broker: replica.broker, reason })
    }
}

/// Whether the broker leads the partition in its current state, and knows that state.
fn check_epochs(
    broker: NodeId,
    partition: &PartitionImage,
    asked: &PartitionAlteration,
) -> Result<(), ControllerError> {
    // A leader learns epochs from the active controller only. A leader with a higher one has found another controller.
    if asked.leader_epoch > partition.leader_epoch {
        let (known, found) = (partition.leader_epoch.0, asked.leader_epoch.0);
        return Err(ControllerError::EpochAhead { epoch: "leader", known, found });
    }
    if asked.partition_epoch > partition.partition_epoch {
        let (known, found) = (partition.partition_epoch, asked.partition_epoch);
        return Err(ControllerError::EpochAhead { epoch: "partition", known, found });
    }
    if asked.leader_epoch < partition.leader_epoch {
        let (current, found) = (partition.leader_epoch, asked.leader_epoch);
        return Err(ControllerError::FencedLeaderEpoch { current, found });
    }
    if partition.leader != Some(broker) {
        return Err(invalid(format!("broker {broker} does not lead the partition")));
    }
    if asked.partition_epoch < partition.partition_epoch {
        let (current, found) = (partition.partition_epoch, asked.partition_epoch);
        return Err(ControllerError::StalePartitionEpoch { current, found });
    }
    Ok(())
}

/// Whether the proposal is valid.
fn check_isr(
    broker: NodeId,
    partition: &PartitionImage,
    asked: &PartitionAlteration,
) -> Result<(), ControllerError> {
    let distinct: BTreeSet<_> = asked.isr.iter().map(|replica| replica.broker).collect();
    if distinct.len() != asked.isr.len() || !distinct.iter().all(|it| partition.replicas.contains(it)) {
        return Err(invalid("the ISR repeats a broker or has one without a replica".to_owned()));
    }
    if !distinct.contains(&broker) {
        return Err(invalid("the ISR lacks the leader".to_owned()));
    }
    if asked.leader_recovery_state == LeaderRecoveryState::Recovering {
        if distinct.len() > 1 {
            return Err(invalid("no follower is in sync with a leader that recovers".to_owned()));
        }
        if partition.leader_recovery_state == LeaderRecoveryState::Recovered {
            return Err(invalid("a leader that has recovered does not recover again".to_owned()));
        }
    }
    Ok(())
}

fn invalid(reason: String) -> ControllerError {
    ControllerError::InvalidRequest { reason }
}

fn altered(partition: PartitionImage) -> AlteredPartition {
    AlteredPartition {
        leader: partition.leader,
        leader_epoch: partition.leader_epoch,
        isr: partition.isr,
        leader_recovery_state: partition.leader_recovery_state,
        partition_epoch: partition.partition_epoch,
    }
}

#[cfg(test)]
mod tests {
    use types::ErrorCode;

    use super::*;
    use crate::fixture::{Cluster, code_of};

    /// Three brokers; partition 0 of `t` has the replicas 1 and 2; 1 is the leader and the only one in sync.
    fn cluster() -> Cluster {
        let mut cluster = Cluster::of(3);
        cluster.assign("t", &[&[1, 2]]);
        cluster.fence(NodeId(2));
        cluster.unfence(NodeId(2));
        cluster
    }

    /// The leader's request for this ISR.
    fn proposal(cluster: &Cluster, isr: &[i32]) -> PartitionAlteration {
        cluster.alteration("t", 0, &isr.iter().copied().map(NodeId).collect::<Vec<_>>())
    }

    fn alter(cluster: &mut Cluster, broker: i32, asked: PartitionAlteration) -> ErrorCode {
        code_of(cluster.alter_partition(NodeId(broker), asked))
    }

    #[test]
    fn a_replica_that_has_caught_up_joins_the_isr() {
        let mut cluster = cluster();
        let asked = proposal(&cluster, &[1, 2]);
        let altered = cluster.alter_partition(NodeId(1), asked).expect("the leader may ask");
        let partition = cluster.partition("t", 0);
        assert_eq!(partition.isr, [NodeId(1), NodeId(2)]);
        assert_eq!(altered, super::altered(partition));
    }

    #[test]
    fn a_proposal_for_another_state_of_the_partition_is_refused() {
        let mut cluster = cluster();
        let known = proposal(&cluster, &[1, 2]);
        let mut check = |edit: &dyn Fn(&mut PartitionAlteration), broker, expect| {
            let mut asked = known.clone();
            edit(&mut asked);
            assert_eq!(alter(&mut cluster, broker, asked), expect);
        };
        check(&|it| it.topic_id = Uuid::ZERO, 1, ErrorCode::UnknownTopicId);
        check(&|it| it.partition = PartitionIndex(9), 1, ErrorCode::UnknownTopicOrPartition);
        check(&|it| it.leader_epoch.0 += 1, 1, ErrorCode::NotController);
        check(&|it| it.partition_epoch += 1, 1, ErrorCode::NotController);
        check(&|it| it.leader_epoch.0 -= 1, 1, ErrorCode::FencedLeaderEpoch);
        check(&|_| {}, 2, ErrorCode::InvalidRequest);
        check(&|it| it.partition_epoch -= 1, 1, ErrorCode::InvalidUpdateVersion);
        check(&|_| {}, 1, ErrorCode::None);
        check(&|_| {}, 1, ErrorCode::InvalidUpdateVersion);
    }

    #[test]
    fn an_isr_that_cannot_be_is_refused() {
        let mut cluster = cluster();
        for isr in [&[][..], &[2], &[1, 1], &[1, 3]] {
            let asked = proposal(&cluster, isr);
            assert_eq!(alter(&mut cluster, 1, asked), ErrorCode::InvalidRequest, "{isr:?}");
        }
        let mut recovering = proposal(&cluster, &[1]);
        recovering.leader_recovery_state = LeaderRecoveryState::Recovering;
        assert_eq!(alter(&mut cluster, 1, recovering), ErrorCode::InvalidRequest);
    }

    #[test]
    fn a_broker_is_in_sync_only_while_it_takes_part_and_in_the_incarnation_that_fetched() {
        let mut cluster = cluster();
        let mut earlier = proposal(&cluster, &[1, 2]);
        earlier.isr[1].broker_epoch = earlier.isr[1].broker_epoch.map(|epoch| BrokerEpoch(epoch.0 - 1));
        assert_eq!(alter(&mut cluster, 1, earlier.clone()), ErrorCode::IneligibleReplica);
        cluster.fence(NodeId(2));
        earlier.isr[1].broker_epoch = None;
        assert_eq!(alter(&mut cluster, 1, earlier.clone()), ErrorCode::IneligibleReplica);
        cluster.unfence(NodeId(2));
        assert_eq!(alter(&mut cluster, 1, earlier), ErrorCode::None);
    }

    #[test]
    fn the_leader_that_loses_its_place_with_the_end_of_a_reassignment_is_told() {
        let mut cluster = Cluster::of(3);
        cluster.assign("t", &[&[1, 2]]);
        cluster.reassign("t", 0, &[3, 2]);
        let asked = proposal(&cluster, &[1, 2, 3]);
        assert_eq!(alter(&mut cluster, 1, asked), ErrorCode::NewLeaderElected);
        let partition = cluster.partition("t", 0);
        assert_eq!((partition.leader, partition.isr), (Some(NodeId(3)), vec![NodeId(2), NodeId(3)]));
    }

    #[test]
    fn a_leader_that_was_elected_uncleanly_has_followers_in_sync_after_it_has_recovered() {
        let mut cluster = cluster();
        cluster.set_topic_config("t", "unclean.leader.election.enable", "true");
        cluster.fence(NodeId(1));
        cluster.unfence(NodeId(1));
        let recovering = cluster.partition("t", 0);
        assert_eq!(recovering.leader_recovery_state, LeaderRecoveryState::Recovering);
        let leader = recovering.leader.expect("2 leads, though it lacks records").0;
        let asked = proposal(&cluster, &[1, 2]);
        assert_eq!(alter(&mut cluster, leader, asked), ErrorCode::InvalidRequest);
        let mut recovered = proposal(&cluster, &[leader]);
        recovered.leader_recovery_state = LeaderRecoveryState::Recovered;
        assert_eq!(alter(&mut cluster, leader, recovered), ErrorCode::None);
        let asked = proposal(&cluster, &[1, 2]);
        assert_eq!(alter(&mut cluster, leader, asked), ErrorCode::None);
    }

    #[test]
    fn a_partition_changes_once_in_a_request_and_earlier_incarnations_change_nothing() {
        let cluster = cluster();
        let asked = proposal(&cluster, &[1, 2]);
        let broker = cluster.controller.image().cluster.broker(NodeId(1)).expect("it is registered");
        let twice = [asked.clone(), asked.clone()];
        let decided = cluster.controller.decide_alter_partitions(broker.id, broker.epoch, &twice);
        let mut decided = decided.expect("the epoch is right");
        assert_eq!(decided.records.len(), 1);
        assert_eq!(code_of(decided.response.remove(1)), ErrorCode::InvalidUpdateVersion);
        let stale = cluster.controller.decide_alter_partitions(broker.id, BrokerEpoch(0), &[asked]);
        assert_eq!(code_of(stale), ErrorCode::StaleBrokerEpoch);
    }
}
