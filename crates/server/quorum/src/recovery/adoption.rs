//! Which partitions' directories are added to the metadata.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use metadata::{DirectoryId, MetadataImage, MetadataRecord};
use protocol::records::partition_record::PartitionRecord;
use protocol::records::topic_record::TopicRecord;
use storage::log_dirs::{DirectoryKind, DirectoryName};
use types::{NodeId, TopicPartition, Uuid};

use super::found::FoundPartition;
use super::kept::Kept;

/// A topic with partitions that the metadata did not contain.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AdoptedTopic {
    /// Its name.
    pub name: String,
    /// Its id.
    pub id: Uuid,
    /// The partitions whose records are available again.
    pub partitions: BTreeSet<i32>,
    /// Partitions in between without a directory: they start empty.
    pub empty: BTreeSet<i32>,
    /// The metadata did not contain the topic at all: its settings are lost.
    pub is_new: bool,
}

/// A directory that is not added.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeftDirectory {
    /// Its path.
    pub path: PathBuf,
    /// Why.
    pub reason: &'static str,
}

/// The plan for the directories.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Adoption {
    pub(super) topics: Vec<AdoptedTopic>,
    pub(super) left: Vec<LeftDirectory>,
    /// Directories that are renamed back to their partition.
    pub(super) renames: Vec<(PathBuf, PathBuf)>,
}

/// The number of partitions that a topic is expected to have at most.
const PARTITIONS_MAX: i32 = 100_000;

impl Adoption {
    pub(super) fn is_empty(&self) -> bool {
        self.topics.is_empty()
    }
}

/// Adds partitions that only exist as directories to the metadata in `kept`.
pub(super) fn adopt(kept: &mut Kept, found: Vec<FoundPartition>, node: NodeId) -> Adoption {
    let mut adoption = Adoption::default();
    let mut in_use: BTreeSet<TopicPartition> =
        found.iter().filter(|it| is_in_use(it)).map(|it| it.name.partition.clone()).collect();
    let mut topics: BTreeMap<Uuid, Vec<FoundPartition>> = BTreeMap::new();
    for partition in found {
        topics.entry(partition.topic_id).or_default().push(partition);
    }
    // If two topics have the same name, the one in use keeps it.
    let mut topics: Vec<_> = topics.into_iter().collect();
    topics.sort_by_key(|(_, directories)| !directories.iter().any(is_in_use));
    for (id, mut directories) in topics {
        directories.sort_by_key(|it| (!is_in_use(it), it.path.clone()));
        let known = kept.image.topics.by_id(id).map(|topic| topic.name.to_string());
        let name = known.clone().unwrap_or_else(|| directories[0].name.partition.topic.to_string());
        let refused = match (&known, kept.image.topics.by_name(&name)) {
            (None, _) if kept.deleted.was_deleted(id) => Some("its topic was deleted"),
            (None, Some(_)) => Some("another topic has its name now"),
            _ => None,
        };
        if let Some(reason) = refused {
            for directory in directories {
                let path = match is_in_use(&directory) && known.is_none() {
                    // The new metadata does not contain the deletion of the topic: a start would refuse the directory.
                    true => {
                        let aside = set_aside(&directory);
                        adoption.renames.push((directory.path, aside.clone()));
                        aside
                    }
                    false => directory.path,
                };
                adoption.left.push(LeftDirectory { path, reason });
            }
            continue;
        }
        let mut chosen: BTreeMap<i32, FoundPartition> = BTreeMap::new();
        let mut taken_back = BTreeSet::new();
        for directory in directories {
            let index = directory.name.partition.partition;
            let partition = TopicPartition { topic: name.as_str().into(), partition: index };
            if !is_in_use(&directory) {
                if !in_use.insert(partition.clone()) {
                    let reason = "its partition has another log";
                    adoption.left.push(LeftDirectory { path: directory.path, reason });
                    continue;
                }
                let to = directory.path.with_file_name(DirectoryName::current(partition).to_string());
                adoption.renames.push((directory.path.clone(), to));
                taken_back.insert(index.0);
            }
            chosen.insert(index.0, directory);
        }
        let of_topic = kept.image.topics.by_id(id).map(|topic| topic.partitions.keys().map(|index| index.0));
        let partitions_known: BTreeSet<i32> = of_topic.into_iter().flatten().collect();
        let missing = missing(&partitions_known, chosen.keys().copied());
        for record in records(&kept.image, &name, id, known.is_none(), &missing, &chosen, node) {
            kept.image.replay(&record).expect("the topic and its partitions were not there");
        }
        taken_back.extend(missing.iter().copied().filter(|index| chosen.contains_key(index)));
        if !taken_back.is_empty() {
            let empty = missing.into_iter().filter(|index| !chosen.contains_key(index)).collect();
            let is_new = known.is_none();
            adoption.topics.push(AdoptedTopic { name, id, partitions: taken_back, empty, is_new });
        }
    }
    adoption.topics.sort_by(|one, other| one.name.cmp(&other.name));
    adoption
}

/// The partitions without a record: those found, and all before the last one.
fn missing(known: &BTreeSet<i32>, found: impl Iterator<Item = i32>) -> Vec<i32> {
    let found: BTreeSet<i32> = found.collect();
    let last = found.iter().chain(known).max().copied();
    // A larger number is damage: it must not need the memory for so many partitions.
    let before_last = last.filter(|last| *last < PARTITIONS_MAX).map_or(0..0, |last| 0..last);
    let all: BTreeSet<i32> = before_last.chain(found).collect();
    all.difference(known).copied().collect()
}

/// The name that a start would give to the directory of an unknown partition.
fn set_aside(found: &FoundPartition) -> PathBuf {
    let name = &found.name.partition;
    let marked = DirectoryName::marked(name.clone(), DirectoryKind::Stray, *found.topic_id.as_bytes());
    found.path.with_file_name(marked.to_string())
}

fn is_in_use(found: &FoundPartition) -> bool {
    found.name.kind == DirectoryKind::Current
}

/// The records of the topic, if it is new, and of the partitions with these numbers. The node is their leader, as after
/// a crash: when it registers, it is elected again as the last known leader, with or without eligible leader replicas.
fn records(
    image: &MetadataImage,
    name: &str,
    topic_id: Uuid,
    is_new: bool,
    missing: &[i32],
    found: &BTreeMap<i32, FoundPartition>,
    node: NodeId,
) -> Vec<MetadataRecord> {
    let topic = TopicRecord { name: name.to_owned(), topic_id, ..Default::default() };
    let mut records: Vec<MetadataRecord> = is_new.then(|| topic.into()).into_iter().collect();
    for &partition_id in missing {
        let found = found.get(&partition_id);
        let directory = found.map_or(DirectoryId::UNASSIGNED, |found| found.directory_id);
        let with_directory = image.metadata_version().has_directory_assignment();
        let partition = PartitionRecord {
            partition_id,
            topic_id,
            replicas: vec![node.0],
            isr: vec![node.0],
            leader: node.0,
            partition_epoch: 0,
            leader_epoch: found.map_or(0, |found| found.leader_epoch.0),
            directories: if with_directory { vec![directory] } else { Vec::new() },
            ..Default::default()
        };
        records.push(partition.into());
    }
    records
}

#[cfg(test)]
mod tests {
    #[test]
    fn gaps_are_filled_unless_a_number_is_damaged() {
        let missing = |known: &[i32], found: &[i32]| {
            super::missing(&known.iter().copied().collect(), found.iter().copied())
        };
        assert!(missing(&[], &[]).is_empty());
        assert_eq!(missing(&[1], &[3]), [0, 2, 3]);
        assert_eq!(missing(&[0, 4], &[2]), [1, 2, 3]);
        assert_eq!(missing(&[0], &[i32::MAX]), [i32::MAX]);
        assert_eq!(missing(&[i32::MAX], &[1]), [1]);
    }
}
