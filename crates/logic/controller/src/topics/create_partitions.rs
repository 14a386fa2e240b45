//! CreatePartitions: existing topics get more partitions.

use config::INTERNAL_TOPICS;
use metadata::{MetadataRecord, PartitionImage};
use types::{LeaderEpoch, NodeId, PartitionIndex};

use super::counts;
use super::partition_budget::PartitionBudget;
use crate::batch_records::BatchRecords;
use crate::error::AssignmentError;
use crate::{Charge, Controller, ControllerError, Decision, Random};

/// A topic that needs more partitions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PartitionsToAdd {
    /// The topic's name.
    pub topic: String,
    /// Its new total number of partitions.
    pub count: i32,
    /// The replicas of each new partition, in order; `None`: automatic placement.
    pub assignments: Option<Vec<Vec<NodeId>>>,
}

/// Whether each topic got its partitions, by its name.
pub type PartitionsOutcome = Vec<(String, Result<(), ControllerError>)>;

impl Controller {
    /// Adds partitions, or only validates the request. Repeated topics are refused, and those whose partitions do not
    /// fit into the batch of the metadata log after those of the previous topics. As in Kafka, `charge` is called in both cases.
    pub fn decide_create_partitions(
        &self,
        topics: &[PartitionsToAdd],
        validate_only: bool,
        charge: Charge<'_>,
        random: Random<'_>,
    ) -> Decision<PartitionsOutcome> {
        let times = counts(topics.iter().map(|topic| &topic.topic));
        let repeated = times.iter().filter(|(_, times)| **times > 1);
        let mut outcomes: PartitionsOutcome =
            repeated.map(|(name, _)| ((*name).clone(), Err(ControllerError::DuplicateTopicName))).collect();
        let mut records = BatchRecords::default();
        let mut budget = self.partition_budget();
        for topic in topics.iter().filter(|topic| times[&topic.topic] == 1) {
            let is_allowed = self.check_not_mirror(&topic.topic, "partitions");
            let added = is_allowed.and_then(|()| self.add_partitions(topic, &mut budget, charge, random));
            let result = added.and_then(|added| records.add(added));
            outcomes.push((topic.topic.clone(), result));
        }
        match validate_only {
            true => Decision::unchanged(outcomes),
            false => Decision::atomic(records.into_vec(), outcomes),
        }
    }

    /// The records that give a mirror as many partitions as its source has.
    pub(crate) fn grow_mirror(
        &self,
        topic: &str,
        count: i32,
        mut budget: PartitionBudget<'_>,
        random: Random<'_>,
    ) -> Result<Vec<MetadataRecord>, ControllerError> {
        let wanted = PartitionsToAdd { topic: topic.to_owned(), count, assignments: None };
        self.add_partitions(&wanted, &mut budget, &mut |_| Ok(()), random)
    }

    fn add_partitions(
        &self,
        wanted: &PartitionsToAdd,
        budget: &mut PartitionBudget<'_>,
        charge: Charge<'_>,
        random: Random<'_>,
    ) -> Result<Vec<MetadataRecord>, ControllerError> {
        let topic = self.image().topics.by_name(&wanted.topic).ok_or(ControllerError::UnknownTopic)?;
        let present = topic.partitions.len();
        let asked = usize::try_from(wanted.count).unwrap_or(0);
        if asked == present {
            return Err(ControllerError::SamePartitionCount { count: present });
        }
        if asked < present {
            let (name, asked) = (wanted.topic.clone(), wanted.count);
            return Err(ControllerError::FewerPartitions { name, count: present, asked });
        }
        if INTERNAL_TOPICS.contains(&wanted.topic.as_str()) {
            let (name, count) = (wanted.topic.clone(), present);
            return Err(ControllerError::CoordinatorPartitionCount { name, count });
        }
        let added = asked - present;
        if added as u64 > super::PARTITIONS_PER_REQUEST_MAX {
            let allowed = super::PARTITIONS_PER_REQUEST_MAX;
            return Err(ControllerError::TooManyPartitions { asked: added as u64, allowed });
        }
        if let Some(assigned) = wanted.assignments.as_ref().map(Vec::len)
            && assigned != added
        {
            return Err(ControllerError::InvalidAssignment(AssignmentError::AssignmentCount {
                added,
                assigned,
            }));
        }
        charge(added)?;
        // The same number of replicas as the existing partitions have after their moves.
        let staying =
            |it: &PartitionImage| it.replicas.iter().filter(|id| !it.removing_replicas.contains(id)).count();
        let factor = topic.partitions.values().next().map_or(1, |partition| staying(partition));
        let is_tiered = self.topic_config(topic).remote_storage_enable;
        let partitions = match &wanted.assignments {
            Some(assignments) => self
                .assigned_additions(assignments, present, factor)
                .map_err(ControllerError::InvalidAssignment)?,
            None => self.placed(added, i16::try_from(factor).unwrap_or(i16::MAX), is_tiered, random)?,
        };
        if is_tiered {
            self.check_remote_storage(&mut partitions.iter())?;
        }
        budget.take(&wanted.topic, added)?;
        // All partitions of a former mirror are writable from the same epoch on.
        let leader_epoch = LeaderEpoch(self.image().links.mirror(topic.id).map_or(0, |it| it.own_epoch));
        let record = |(index, partition): (usize, PartitionImage)| {
            let partition = PartitionImage { leader_epoch, ..partition };
            self.partition_record(topic.id, PartitionIndex((present + index) as i32), &partition)
        };
        Ok(partitions.into_iter().enumerate().map(record).collect())
    }

    fn assigned_additions(
        &self,
        assignments: &[Vec<NodeId>],
        present: usize,
        factor: usize,
    ) -> Result<Vec<PartitionImage>, AssignmentError> {
        let mut partitions = Vec::with_capacity(assignments.len());
        for (index, replicas) in assignments.iter().enumerate() {
            self.check_manual_assignment(replicas, Some(factor))?;
            let partition = (present + index) as i32;
            let new = self.new_partition(replicas.clone());
            partitions.push(new.ok_or(AssignmentError::NoActiveBroker { partition })?);
        }
        Ok(partitions)
    }
}

#[cfg(test)]
mod tests {
    use types::ErrorCode;

    use super::*;
    use crate::fixture::{Cluster, code_of, no_quota};
    use crate::partitions::reassign::Reassignment;

    fn more(topic: &str, count: i32, assignments: Option<&[&[i32]]>) -> PartitionsToAdd {
        let replicas = |ids: &&[i32]| ids.iter().copied().map(NodeId).collect();
        let assignments = assignments.map(|rows| rows.iter().map(replicas).collect());
        PartitionsToAdd { topic: topic.to_owned(), count, assignments }
    }

    fn check(cluster: &Cluster, wanted: PartitionsToAdd, expect: ErrorCode) {
        let decided = cluster.controller.decide_create_partitions(
            std::slice::from_ref(&wanted),
            false,
            &mut no_quota,
            &mut cluster.random(),
        );
        assert_eq!(code_of(decided.response[0].1.clone()), expect, "{wanted:?}");
        assert_eq!(decided.records.is_empty(), expect != ErrorCode::None);
    }

    #[test]
    fn new_partitions_follow_the_old_ones() {
        let mut cluster = Cluster::of(3);
        cluster.create("t", 2, 2);
        let wanted = [more("t", 4, Some(&[&[3, 1], &[2, 3]]))];
        let decided =
            cluster.controller.decide_create_partitions(&wanted, false, &mut no_quota, &mut cluster.random());
        cluster.append(&decided.records);
        assert_eq!(cluster.partition("t", 2).replicas, [NodeId(3), NodeId(1)]);
        assert_eq!(cluster.partition("t", 3).leader, Some(NodeId(2)));
    }

    #[test]
    fn a_move_under_way_gives_new_partitions_no_further_replica() {
        let mut cluster = Cluster::of(2);
        cluster.create("t", 1, 1);
        let other = NodeId(3 - cluster.partition("t", 0).replicas[0].0);
        let moved =
            Reassignment { topic: "t".to_owned(), partition: PartitionIndex(0), replicas: Some(vec![other]) };
        let decided = cluster.controller.decide_reassign(&[moved], true);
        cluster.append(&decided.records);
        assert_eq!(cluster.partition("t", 0).replicas.len(), 2);
        check(&cluster, more("t", 2, Some(&[&[1]])), ErrorCode::None);
        check(&cluster, more("t", 2, Some(&[&[1, 2]])), ErrorCode::InvalidReplicaAssignment);
    }

    #[test]
    fn fewer_or_as_many_partitions_and_bad_assignments_are_refused() {
        let mut cluster = Cluster::of(2);
        cluster.create("t", 2, 2);
        check(&cluster, more("t", 3, None), ErrorCode::None);
        check(&cluster, more("t", 2, None), ErrorCode::InvalidPartitions);
        check(&cluster, more("t", 1, None), ErrorCode::InvalidPartitions);
        check(&cluster, more("t", -1, None), ErrorCode::InvalidPartitions);
        check(&cluster, more("x", 3, None), ErrorCode::UnknownTopicOrPartition);
        check(&cluster, more("t", i32::MAX, None), ErrorCode::PolicyViolation);
        check(&cluster, more("t", 4, Some(&[&[1, 2]])), ErrorCode::InvalidReplicaAssignment);
        check(&cluster, more("t", 3, Some(&[&[1]])), ErrorCode::InvalidReplicaAssignment);
        check(&cluster, more("t", 3, Some(&[&[1, 9]])), ErrorCode::InvalidReplicaAssignment);
    }

    #[test]
    fn internal_topics_keep_their_partitions() {
        let mut cluster = Cluster::of(1);
        for topic in INTERNAL_TOPICS {
            cluster.create(topic, 5, 1);
            check(&cluster, more(topic, 6, None), ErrorCode::PolicyViolation);
            check(&cluster, more(topic, 5, None), ErrorCode::InvalidPartitions);
        }
    }

    #[test]
    fn topics_whose_partitions_fit_into_the_batch_get_them_and_the_others_are_refused() {
        let mut cluster = Cluster::of(1);
        for topic in ["a", "b", "c"] {
            cluster.create(topic, 1, 1);
        }
        let wanted = [more("a", 9_001, None), more("b", 1_002, None), more("c", 1_001, None)];
        let decided =
            cluster.controller.decide_create_partitions(&wanted, false, &mut no_quota, &mut cluster.random());
        let codes: Vec<_> = decided.response.into_iter().map(|(_, result)| code_of(result)).collect();
        assert_eq!(codes, [ErrorCode::None, ErrorCode::PolicyViolation, ErrorCode::None]);
        assert_eq!(decided.records.len(), 10_000);
    }

    #[test]
    fn validating_adds_nothing_and_repeated_topics_are_refused() {
        let mut cluster = Cluster::of(1);
        cluster.create("t", 1, 1);
        let twice = [more("t", 2, None), more("t", 3, None)];
        let refused =
            cluster.controller.decide_create_partitions(&twice, false, &mut no_quota, &mut cluster.random());
        assert_eq!(refused.response, [("t".to_owned(), Err(ControllerError::DuplicateTopicName))]);
        let once = cluster.controller.decide_create_partitions(
            &twice[..1],
            true,
            &mut no_quota,
            &mut cluster.random(),
        );
        assert_eq!((once.response, once.records), (vec![("t".to_owned(), Ok(()))], vec![]));
    }
}
