//! The tasks of a classic group, and the partitions of its internal topics. In a streams group, the coordinator decides.
//!
//! 1. A new repartition topic gets the count of the widest input of its writer, unless the application sets one.
//! 2. Joined topics need equal counts. Only new repartition topics can adapt.
//! 3. A subtopology has a task for each partition of its widest input, and its changelogs a partition for each task.

use std::collections::BTreeMap;

use topology::runtime::TaskId;
use topology::{InternalTopic, Subtopology};
use types::{PartitionIndex, TopicName};

use super::topics::{KnownTopics, counts_of, own_changelogs, widest_of};

/// Numbers of partitions by the names of sources.
type Counts = BTreeMap<TopicName, i32>;

#[derive(Debug, Default)]
pub(crate) struct Layout {
    /// Each task, and whether it has changelogs.
    pub tasks: BTreeMap<TaskId, bool>,
    /// The internal topics to create, with their numbers of partitions.
    pub missing: Vec<(InternalTopic, i32)>,
}

/// All named source topics exist. Fails with a text for the user if the counts conflict.
pub(crate) fn lay_out(parts: &[Subtopology], known: &KnownTopics) -> Result<Layout, String> {
    let (mut layout, mut counts) = (Layout::default(), inherited_counts(parts, known));
    for part in parts {
        for group in &part.copartition_groups {
            copartition(part, group, known, &mut counts)?;
        }
        for topic in part.sources.iter().flat_map(|source| &source.repartition) {
            let name = &topic.name;
            let count = topic.partitions.or(widest_of(known, name)).or(counts.get(name).copied());
            let count = count.ok_or_else(|| {
                format!(
                    "{name} takes its number of partitions from a pattern; create a topic that matches it"
                )
            })?;
            layout.need(topic, count, known)?;
            counts.insert(name.clone(), count);
        }
        let tasks = widest_input(part, &counts).unwrap_or(0);
        // The widest topic of a pattern may have been deleted. The state of its tasks then waits for another.
        let may_shrink = part.sources.iter().any(|source| source.is_pattern());
        for topic in own_changelogs(part) {
            let kept = known.get(&topic.name).filter(|_| may_shrink).map_or(0, |it| it.partitions);
            layout.need(topic, tasks.max(kept), known)?;
        }
        let has_changelogs = part.stores.iter().any(|store| store.changelog.is_some());
        let task =
            |index| (TaskId { subtopology: part.id, partition: PartitionIndex(index) }, has_changelogs);
        layout.tasks.extend((0..tasks).map(task));
    }
    Ok(layout)
}

impl Layout {
    fn need(&mut self, topic: &InternalTopic, count: i32, known: &KnownTopics) -> Result<(), String> {
        match known.get(&topic.name).map(|it| it.partitions) {
            None => self.missing.extend((count > 0).then(|| (topic.clone(), count))),
            Some(found) if found == count => {}
            Some(found) => {
                return Err(format!(
                    "{} has {found} partitions and needs {count}. Keys would move to other tasks, so reset the \
                     application with kafka-streams-application-reset",
                    topic.name
                ));
            }
        }
        Ok(())
    }
}

/// Step 1. As in Kafka, the first count that reaches a topic is final.
fn inherited_counts(parts: &[Subtopology], known: &KnownTopics) -> Counts {
    let mut counts = Counts::new();
    for source in parts.iter().flat_map(|part| &part.sources) {
        let count =
            source.repartition.as_ref().map_or_else(|| widest_of(known, &source.name), |it| it.partitions);
        counts.extend(count.map(|count| (source.name.clone(), count)));
    }
    // No chain of repartition topics is longer than the list of subtopologies.
    for part in parts.iter().flat_map(|_| parts) {
        let Some(widest) = widest_input(part, &counts) else { continue };
        for sink in &part.repartition_sinks {
            counts.entry(sink.clone()).or_insert(widest);
        }
    }
    counts
}

/// Step 2.
fn copartition(
    part: &Subtopology,
    group: &[TopicName],
    known: &KnownTopics,
    counts: &mut Counts,
) -> Result<(), String> {
    let mut given = Vec::new();
    for source in part.sources.iter().filter(|source| group.contains(&source.name)) {
        let set = source.repartition.as_ref().and_then(|topic| topic.partitions);
        given.extend(
            set.map_or_else(|| counts_of(known, &source.name), |count| vec![(source.name.clone(), count)]),
        );
    }
    if let Some([(one, count), (other, other_count)]) = given.windows(2).find(|pair| pair[0].1 != pair[1].1) {
        return Err(format!("{one} and {other} are joined, but have {count} and {other_count} partitions"));
    }
    let widest = group.iter().filter_map(|name| counts.get(name).copied()).max();
    if let Some(count) = given.first().map(|(_, count)| *count).or(widest) {
        counts.extend(group.iter().map(|name| (name.clone(), count)));
    }
    Ok(())
}

fn widest_input(part: &Subtopology, counts: &Counts) -> Option<i32> {
    part.sources.iter().filter_map(|source| counts.get(&source.name).copied()).max()
}

#[cfg(test)]
mod tests {
    use topology::Builder;

    use super::*;
    use crate::rules::topics::KnownTopic;

    /// The number of tasks and the missing topics, or the conflict.
    fn check(declare: fn(&Builder), existing: &[(&str, i32)], expected: &str) {
        let app = Builder::new("a");
        declare(&app);
        let topology = app.build().unwrap();
        let known = existing.iter().map(|(name, partitions)| {
            let reader = topology.source_of(name).map(|(id, source)| (id, source.name.clone()));
            ((*name).into(), KnownTopic { id: types::Uuid::ZERO, partitions: *partitions, reader })
        });
        match lay_out(&topology.describe().subtopologies, &known.collect()) {
            Ok(Layout { tasks, missing }) => {
                let missing =
                    String::from_iter(missing.iter().map(|(it, count)| format!(" {}:{count}", it.name)));
                assert_eq!(format!("{}{missing}", tasks.len()), expected);
            }
            Err(conflict) => assert!(conflict.starts_with(expected), "{conflict}"),
        }
    }

    #[test]
    fn a_repartition_topic_follows_its_writer_until_it_exists() {
        let count = |app: &Builder| {
            app.stream_matching::<i32, i32>("in.*").group_by("r", |_, it| *it).count("s").to("out")
        };
        check(count, &[("in1", 3), ("in2", 2)], "6 a-r-repartition:3 a-s-changelog:3");
        check(count, &[("in1", 5), ("a-r-repartition", 3)], "8 a-s-changelog:3");
        check(count, &[("a-r-repartition", 3), ("a-s-changelog", 3)], "3");
        check(count, &[], "a-r-repartition takes its number of partitions from a pattern");
    }

    #[test]
    fn joined_topics_have_equal_counts() {
        let join = |app: &Builder| {
            let table = app.table::<i32, i32>("s", "rows");
            app.stream::<i32, i32>("in").repartition("r").join(&table, |_, row| row).to("out");
        };
        check(join, &[("in", 5), ("rows", 2)], "7 a-r-repartition:2 a-s-changelog:2");
        check(
            join,
            &[("in", 5), ("rows", 3), ("a-r-repartition", 2)],
            "rows and a-r-repartition are joined, but have 3 and 2",
        );
        check(
            join,
            &[("in", 5), ("rows", 2), ("a-s-changelog", 3)],
            "a-s-changelog has 3 partitions and needs 2",
        );
    }

    #[test]
    fn the_state_of_a_pattern_outlives_its_widest_topic_but_cannot_grow() {
        let count =
            |app: &Builder| app.stream_matching::<i32, i32>("in.*").group_by_key().count("s").to("out");
        check(count, &[], "0");
        check(count, &[("in1", 2), ("a-s-changelog", 3)], "2");
        check(count, &[("in1", 4), ("a-s-changelog", 3)], "a-s-changelog has 3 partitions and needs 4");
    }
}
