//! Partitions of this broker whose logs are missing at its start. A missing log is replaced by an empty one only if it cannot be
//! in a data directory that is offline now: that directory may return, with records that were acknowledged.
//!
//! The metadata names the directory of each replica by its id (KIP-858), so that nothing has to be remembered on the disk.

use std::collections::{BTreeMap, BTreeSet};

use metadata::{DirectoryId, MetadataImage, PartitionImage};
use storage::log_dirs::{FoundLog, LogDirs};
use types::{NodeId, TopicIdPartition, TopicPartition, Uuid};

use crate::partitions::Partitions;
use crate::partitions::unopened_logs::Unopened;

/// A replica without a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AbsentLog {
    /// The partition by its topic's id.
    pub id: TopicIdPartition,
    /// The partition by its topic's name.
    pub name: TopicPartition,
    /// The directory that the metadata names; `None` if it names none.
    pub directory: Option<Uuid>,
}

/// The replicas of a broker that have no log. Their logs may be in a directory that is not `online`, or were in an online
/// directory and are lost.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AbsentLogs {
    /// To be left alone until their directory is back, or given up.
    pub offline: Vec<AbsentLog>,
    /// An empty log has to be created.
    pub gone: Vec<AbsentLog>,
}

impl AbsentLogs {
    /// Sorts the replicas for which `has_log` returns false. `is_any_offline`: a configured directory is offline, which may
    /// contain the logs for which the metadata names no directory.
    ///
    /// If a broker has no logs at all, and none of the directories that the metadata names, its directories have been replaced by
    /// empty ones: partitions that other brokers lead are copied from them, and are in neither list.
    pub fn sort(
        image: &MetadataImage,
        node_id: NodeId,
        online: &[Uuid],
        is_any_offline: bool,
        has_log: impl Fn(&TopicPartition) -> bool,
    ) -> Self {
        let mut absent = Self::default();
        let mut unnamed = Vec::new();
        let mut led_elsewhere = Vec::new();
        let mut is_replaced = !is_any_offline;
        for topic in image.topics.iter() {
            for (index, partition) in &topic.partitions {
                let name = TopicPartition { topic: topic.name.clone(), partition: *index };
                if !partition.replicas.contains(&node_id) {
                    continue;
                }
                let directory = named_directory(partition, node_id);
                let has_log = has_log(&name);
                if has_log || directory.is_some_and(|directory| online.contains(&directory)) {
                    is_replaced = false;
                }
                if has_log {
                    continue;
                }
                let id = TopicIdPartition { topic_id: topic.id, partition: *index };
                let log = AbsentLog { id, name, directory };
                match directory {
                    None => unnamed.push(log),
                    // Nothing is lost: its records come from there. It may never have had any, for a controller names the only
                    // directory of a broker when it makes a topic, whether the broker runs or not.
                    Some(directory)
                        if online.contains(&directory) && is_led_elsewhere(partition, node_id) => {}
                    Some(directory) if online.contains(&directory) => absent.gone.push(log),
                    Some(_) if is_led_elsewhere(partition, node_id) => led_elsewhere.push(log),
                    Some(_) => absent.offline.push(log),
                }
            }
        }
        if !is_replaced {
            absent.offline.append(&mut led_elsewhere);
        }
        // Elsewhere they are new: the broker had not made them yet when it stopped.
        if is_any_offline || !absent.offline.is_empty() {
            absent.offline.extend(unnamed);
        }
        absent
    }
}

fn is_led_elsewhere(partition: &PartitionImage, node_id: NodeId) -> bool {
    partition.leader.is_some_and(|leader| leader != node_id)
}

fn named_directory(partition: &PartitionImage, node_id: NodeId) -> Option<Uuid> {
    let names_none = [DirectoryId::UNASSIGNED, DirectoryId::MIGRATING];
    partition.directory(node_id).filter(|directory| !names_none.contains(directory))
}

/// Notes and logs the partitions that wait for a directory, and those that start with an empty log. Returns the number of those
/// that wait.
pub(crate) fn note(partitions: &Partitions, claimed: &[FoundLog]) -> usize {
    let (dirs, metadata) = (partitions.log_dirs(), partitions.metadata());
    let found: BTreeSet<&TopicPartition> = claimed.iter().map(|found| &found.name.partition).collect();
    let has_log = |partition: &TopicPartition| found.contains(partition);
    let is_any_offline = !dirs.offline().is_empty();
    let absent =
        AbsentLogs::sort(&metadata.image(), metadata.node_id(), &dirs.online_ids(), is_any_offline, has_log);
    for log in &absent.gone {
        partitions.context().bucket.gone.lock().insert(log.id);
        let path = log.directory.and_then(|id| path_of(dirs, id)).unwrap_or_default();
        dirs.note_finding(&log.name, format!("its log in {path}: an empty one replaces it"));
    }
    let mut by_reason: BTreeMap<String, Vec<&AbsentLog>> = BTreeMap::new();
    for log in &absent.offline {
        let reason = why_offline(dirs, log.directory);
        partitions.unopened_logs().note(log.id, Unopened::Offline(reason.clone()));
        by_reason.entry(reason).or_default().push(log);
    }
    for (reason, logs) in by_reason {
        tracing::error!(code = "directory-failed", partitions = logs.len(), first = %logs[0].name, reason, "partitions are not served");
    }
    absent.offline.len()
}

fn path_of(dirs: &LogDirs, id: Uuid) -> Option<String> {
    let directory = dirs.directories().iter().find(|directory| directory.id() == Some(id));
    directory.map(|directory| directory.path().display().to_string())
}

/// Which directory may hold the log, and what helps.
fn why_offline(dirs: &LogDirs, named: Option<Uuid>) -> String {
    let offline = dirs.offline();
    let told: Vec<String> =
        offline.iter().map(|it| format!("{} ({})", it.path.display(), it.reason)).collect();
    match (offline.as_slice(), named) {
        ([only], _) => format!(
            "the log may be in a data directory that is offline, {}; if this is permanently lost: milena storage \
             forget {}",
            told[0],
            only.path.display()
        ),
        ([], Some(id)) => format!(
            "the log is in a data directory that is no longer in log.dirs, with the id {id}; if this is permanently \
             lost: milena storage forget {id}"
        ),
        (_, Some(id)) => format!(
            "the log may be in one of the data directories that are offline, {}; if this is permanently lost: milena \
             storage forget {id}",
            told.join(", ")
        ),
        (_, None) => {
            format!("the log may be in one of the data directories that are offline: {}", told.join(", "))
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use metadata::ImageLoader;
    use protocol::records::partition_record::PartitionRecord;
    use protocol::records::topic_record::TopicRecord;
    use types::Offset;

    use super::*;

    const HERE: Uuid = Uuid::from_halves(5, 1);
    const ELSEWHERE: Uuid = Uuid::from_halves(5, 2);

    /// A topic `t` with a partition in each of these directories of node 1, and this leader.
    fn image(directories: &[Uuid], leader: i32) -> Arc<MetadataImage> {
        let topic_id = Uuid::from_halves(1, 1);
        let topic = TopicRecord { name: "t".to_owned(), topic_id, ..Default::default() };
        let mut loader = ImageLoader::default();
        loader.replay(&topic.into(), Offset(0)).expect("fits");
        for (index, directory) in directories.iter().enumerate() {
            let record = PartitionRecord {
                partition_id: i32::try_from(index).expect("few"),
                topic_id,
                replicas: vec![1, 2],
                isr: vec![1, 2],
                leader,
                directories: vec![*directory, ELSEWHERE],
                ..Default::default()
            };
            loader.replay(&record.into(), Offset(1)).expect("fits");
        }
        loader.image()
    }

    fn check(directories: &[Uuid], is_any_offline: bool, offline: &[i32], gone: &[i32]) {
        check_led_by(1, directories, is_any_offline, offline, gone);
    }

    fn check_led_by(leader: i32, directories: &[Uuid], is_any_offline: bool, offline: &[i32], gone: &[i32]) {
        let image = image(directories, leader);
        let absent = AbsentLogs::sort(&image, NodeId(1), &[HERE], is_any_offline, |_| false);
        let indexes = |logs: &[AbsentLog]| logs.iter().map(|log| log.name.partition.0).collect::<Vec<_>>();
        assert_eq!((indexes(&absent.offline).as_slice(), indexes(&absent.gone).as_slice()), (offline, gone));
    }

    #[test]
    fn a_log_is_made_anew_only_where_no_other_can_be() {
        check(&[HERE, DirectoryId::UNASSIGNED], false, &[], &[0]);
        check(&[HERE, DirectoryId::UNASSIGNED], true, &[1], &[0]);
        check(&[ELSEWHERE, HERE], false, &[0], &[1]);
        check(&[ELSEWHERE, DirectoryId::UNASSIGNED], false, &[0, 1], &[]);
        check(&[DirectoryId::LOST], false, &[0], &[]);
    }
    #[test]
    fn a_log_that_is_copied_from_another_broker_is_not_lost() {
        check_led_by(2, &[HERE, ELSEWHERE], false, &[1], &[]);
        check_led_by(-1, &[HERE], false, &[], &[0]);
    }

    #[test]
    fn a_broker_with_empty_directories_for_all_that_it_had_copies_what_others_lead() {
        check_led_by(2, &[ELSEWHERE, ELSEWHERE], false, &[], &[]);
        check_led_by(2, &[ELSEWHERE], true, &[0], &[]);
        check_led_by(-1, &[ELSEWHERE], false, &[0], &[]);
    }
}
