//! The layout of a topology in a cluster: how many partitions each internal topic needs, and how many tasks each subtopology has.
//!
//! 1. A repartition topic has the partition count that the application sets. If the application sets none, the subtopology that writes the
//!    topic decides: the topic gets as many partitions as that subtopology's largest input.
//! 2. Topics that are joined get equal partition counts. The user's topics cannot be changed, so a joined repartition topic takes the count
//!    of the user's topics.
//! 3. A subtopology has a task for each partition of its largest input topic. Each changelog topic has a partition for each task.
//!
//! The counts depend on the order in which subtopologies are visited, so Milena has to use the same order as Kafka. A coordinator assigns
//! no tasks if an existing internal topic does not have the computed number of partitions. With another order, Milena could reject the
//! internal topics that Kafka has created, and vice versa.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use types::TopicName;
use types::java_order::{HashOrder, hash_of_text};
use waits::TopicsFault;

use super::request::Refusal;
use super::task::Task;
use super::topology::{InternalTopic, Subtopology, Topology};
use crate::GroupError;
use crate::cluster::ClusterView;

/// The limit on the size of a layout: `tasks × input topics`, summed over all subtopologies. The limit bounds the work for an assignment,
/// and the size of the list of endpoints.
const INPUTS_MAX: i64 = 1_000_000;

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Layout {
    /// The layout of each subtopology, by id. Empty if source topics are missing or partition counts conflict.
    pub(super) parts: BTreeMap<Arc<str>, SubtopologyLayout>,
    /// The partition count of each internal topic.
    pub(super) partitions: BTreeMap<TopicName, i32>,
    /// The internal topics to create.
    pub(super) missing: Vec<InternalTopic>,
    /// The reason why no tasks can be assigned, and the affected topics. Each topic comes with a remark for the status message, such as
    /// `partitions: 3, needed: 4`. The remark may be empty.
    pub(super) fault: Option<(TopicsFault, BTreeMap<TopicName, String>)>,
}

/// The layout of a subtopology.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct SubtopologyLayout {
    pub(super) tasks: i32,
    pub(super) is_stateful: bool,
    /// The partition count of each topic that the subtopology reads.
    pub(super) inputs: BTreeMap<TopicName, i32>,
}

enum Undecided {
    Invalid(String),
    Fault(TopicsFault, BTreeMap<TopicName, String>),
}

impl Layout {
    /// # Errors
    /// `InvalidTopology`.
    pub(super) fn of(topology: &Topology, cluster: &ClusterView) -> Result<Self, Refusal> {
        let all = &topology.subtopologies;
        let order =
            HashOrder::of_map_grown_to(all.len()).order_by_hash(all.iter().map(|it| hash_of_text(&it.id)));
        let all: Vec<_> = order.into_iter().map(|at| &all[at]).collect();
        match (PartitionCounts { cluster, decided: BTreeMap::new() }).lay_out(&all) {
            Ok(layout) => Ok(layout),
            Err(Undecided::Fault(fault, topics)) => {
                Ok(Self { fault: Some((fault, topics)), ..Self::default() })
            }
            Err(Undecided::Invalid(reason)) => Err(Refusal::new(GroupError::InvalidTopology, reason)),
        }
    }

    pub(super) fn is_ready(&self) -> bool {
        self.fault.is_none()
    }

    /// The layout of the subtopology of a task; `None` if the task does not exist.
    pub(super) fn subtopology_of(&self, task: &Task) -> Option<&SubtopologyLayout> {
        self.parts.get(&task.subtopology).filter(|part| (0..part.tasks).contains(&task.partition))
    }

    /// The topics that the task reads. The task with index `n` reads partition `n` of each input topic of its subtopology, so an input
    /// topic that has no partition `n` is left out.
    pub(super) fn inputs_of(&self, task: &Task) -> impl Iterator<Item = &TopicName> {
        let inputs = self.subtopology_of(task).into_iter().flat_map(|part| &part.inputs);
        inputs.filter(|(_, partitions)| task.partition < **partitions).map(|(topic, _)| topic)
    }
}

/// The partition counts of existing topics, and the counts decided so far for internal topics.
struct PartitionCounts<'a> {
    cluster: &'a ClusterView,
    decided: BTreeMap<TopicName, i32>,
}

impl PartitionCounts<'_> {
    fn lay_out(mut self, all: &[&Subtopology]) -> Result<Layout, Undecided> {
        let sources = all.iter().flat_map(|it| &it.source_topics);
        let absent = without_remarks(sources.filter(|topic| self.existing(topic).is_none()));
        if !absent.is_empty() {
            return Err(Undecided::Fault(TopicsFault::SourcesMissing, absent));
        }
        if let Some(idle) = all.iter().find(|it| it.inputs().next().is_none()) {
            return Err(Undecided::Invalid(format!("subtopology {} reads no topic", idle.id)));
        }
        self.size_repartition_topics(all)?;
        self.copartition(all)?;
        let parts: BTreeMap<_, _> = all.iter().map(|it| (it.id.clone(), self.part(it))).collect();
        let inputs = parts.values().map(|part| i64::from(part.tasks) * part.inputs.len() as i64);
        if inputs.sum::<i64>() > INPUTS_MAX {
            return Err(Undecided::Invalid(format!("the topology reads more than {INPUTS_MAX} partitions")));
        }
        for it in all {
            self.decided
                .extend(it.changelog_topics.iter().map(|topic| (topic.name.clone(), parts[&it.id].tasks)));
        }
        let mut partitions = BTreeMap::new();
        let mut missing = BTreeMap::new();
        for topic in all.iter().flat_map(|it| it.internal_topics()) {
            let needed = if topic.partitions == 0 { self.decided[&topic.name] } else { topic.partitions };
            partitions.insert(topic.name.clone(), needed);
            match self.existing(&topic.name) {
                None => {
                    drop(missing.insert(&topic.name, InternalTopic { partitions: needed, ..topic.clone() }))
                }
                Some(found) if found == needed => {}
                Some(found) => {
                    let remark = (topic.name.clone(), format!("partitions: {found}, needed: {needed}"));
                    return Err(Undecided::Fault(TopicsFault::PartitionsDiffer, [remark].into()));
                }
            }
        }
        let fault = (!missing.is_empty())
            .then(|| (TopicsFault::InternalMissing, without_remarks(missing.keys().copied())));
        Ok(Layout { parts, partitions, missing: missing.into_values().collect(), fault })
    }

    /// Decides the partition counts of repartition topics (step 1 in the module's documentation).
    ///
    /// A subtopology passes the largest count among its inputs on to the repartition topics that it writes, unless they already have a
    /// count. An input may itself be a repartition topic whose count is not known yet, so the subtopologies are visited in rounds:
    ///
    /// - If no input has a known count, the subtopology waits for a later round.
    /// - Otherwise the subtopology passes on the largest known count. This is final, even if another input later gets a larger count.
    fn size_repartition_topics(&mut self, all: &[&Subtopology]) -> Result<(), Undecided> {
        let mut readers = BTreeMap::<_, Vec<_>>::new();
        for (at, subtopology) in all.iter().enumerate() {
            for topic in &subtopology.repartition_source_topics {
                readers.entry(&topic.name).or_default().push(at);
                self.decided.extend((topic.partitions != 0).then(|| (topic.name.clone(), topic.partitions)));
            }
        }
        let mut visits: BTreeSet<(usize, usize)> = (0..all.len()).map(|at| (0, at)).collect();
        let mut has_decided = vec![false; all.len()];
        while let Some((round, at)) = visits.pop_first() {
            if has_decided[at] {
                continue;
            }
            let internal =
                all[at].repartition_source_topics.iter().filter_map(|it| self.decided.get(&it.name).copied());
            let Some(widest) = internal.chain(all[at].source_topics.iter().map(|it| self.of(it))).max()
            else {
                continue;
            };
            has_decided[at] = true;
            for sink in &all[at].repartition_sink_topics {
                self.decided.entry(sink.clone()).or_insert(widest);
                let waiting = readers.remove(sink).into_iter().flatten();
                visits.extend(waiting.map(|reader| (round + usize::from(reader <= at), reader)));
            }
        }
        match readers.keys().find(|topic| !self.decided.contains_key(**topic)) {
            Some(topic) => {
                Err(Undecided::Invalid(format!("no source topic leads to the repartition topic {topic}")))
            }
            None => Ok(()),
        }
    }

    /// Gives joined topics equal partition counts (step 2 in the module's documentation).
    ///
    /// A copartition group that contains only repartition topics is a special case. If the application has set a count for any repartition
    /// topic of the topology, the copartition group takes that count, even if that topic is not in the group. That is intended, because
    /// Kafka does the same.
    fn copartition(&mut self, all: &[&Subtopology]) -> Result<(), Undecided> {
        let internal = || all.iter().flat_map(|it| &it.repartition_source_topics);
        let repartitions: BTreeSet<_> = internal().map(|it| &it.name).collect();
        let fixed: BTreeSet<_> = internal().filter(|it| it.partitions != 0).map(|it| &it.name).collect();
        let mut of_fixed = None;
        for group in
            all.iter().flat_map(|it| it.copartition_groups.iter().filter_map(|group| it.copartitioned(group)))
        {
            let Some(widest) = group.iter().map(|topic| self.of(topic)).max() else { continue };
            let count = if group.is_subset(&repartitions) {
                if of_fixed.is_none() {
                    of_fixed = self.common(&fixed)?;
                }
                of_fixed
            } else {
                let is_given = |topic: &&TopicName| !repartitions.contains(topic) || fixed.contains(topic);
                self.common(&group.iter().copied().filter(is_given).collect())?
            };
            self.decided
                .extend(group.intersection(&repartitions).map(|it| ((*it).clone(), count.unwrap_or(widest))));
        }
        Ok(())
    }

    /// The partition count that all `topics` have in common; `None` if `topics` is empty. Fails with `PartitionsDiffer` if the counts
    /// differ.
    fn common(&self, topics: &BTreeSet<&TopicName>) -> Result<Option<i32>, Undecided> {
        let first = topics.first().map(|topic| self.of(topic));
        if topics.iter().all(|topic| Some(self.of(topic)) == first) {
            return Ok(first);
        }
        let remarks =
            topics.iter().map(|topic| ((*topic).clone(), format!("partitions: {}", self.of(topic))));
        Err(Undecided::Fault(TopicsFault::PartitionsDiffer, remarks.collect()))
    }

    fn part(&self, subtopology: &Subtopology) -> SubtopologyLayout {
        let inputs: BTreeMap<_, _> =
            subtopology.inputs().map(|topic| (topic.clone(), self.of(topic))).collect();
        let tasks = inputs.values().copied().fold(0, i32::max);
        SubtopologyLayout { tasks, is_stateful: !subtopology.changelog_topics.is_empty(), inputs }
    }

    fn existing(&self, topic: &str) -> Option<i32> {
        self.cluster.topic(topic).map(|topic| topic.partitions)
    }

    fn of(&self, topic: &str) -> i32 {
        self.existing(topic).or_else(|| self.decided.get(topic).copied()).unwrap_or(0)
    }
}

fn without_remarks<'a>(topics: impl Iterator<Item = &'a TopicName>) -> BTreeMap<TopicName, String> {
    topics.map(|topic| (topic.clone(), String::new())).collect()
}
