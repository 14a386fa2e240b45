//! The partitions in the data directories, independent of the metadata.

use std::path::{Path, PathBuf};

use io::Disk;
use io::disk::OpenMode;
use record::Pointer;
use storage::checkpoint::PartitionMetadataFile;
use storage::log_dirs::{DirectoryKind, DirectoryName};
use types::{TopicPartition, Uuid};

use super::known_topics::KnownTopics;
use super::log_scan;
use crate::METADATA_LOG_DIRECTORY;

/// A partition's directory that is in use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct UnknownPartition {
    pub(super) path: PathBuf,
    pub(super) partition: TopicPartition,
    pub(super) topic_id: Uuid,
}

/// The partitions in a data directory that never occurred in the metadata. One without a topic id proves nothing: any
/// directory may be named like a partition.
pub(super) fn unknown(
    disk: &Disk,
    data_directory: &Path,
    known: &KnownTopics,
) -> std::io::Result<Vec<UnknownPartition>> {
    let found = in_use(disk, data_directory)?.into_iter().filter(|(_, partition)| !known.has(partition));
    let unknown = found.filter_map(|(path, partition)| {
        let topic_id = topic_id(disk, &path).filter(|id| known.lacks(&partition, *id))?;
        Some(UnknownPartition { path, partition, topic_id })
    });
    Ok(unknown.collect())
}

/// The directories in a data directory that are named like a partition in use.
pub(super) fn in_use(disk: &Disk, data_directory: &Path) -> std::io::Result<Vec<(PathBuf, TopicPartition)>> {
    let directories = disk.read_directory(data_directory)?.into_iter().filter(|entry| entry.is_directory);
    let others = directories.filter(|entry| entry.name != METADATA_LOG_DIRECTORY);
    let partitions = others.filter_map(|entry| {
        let name = DirectoryName::parse(&entry.name).filter(|name| name.kind == DirectoryKind::Current)?;
        Some((data_directory.join(&entry.name), name.partition))
    });
    Ok(partitions.collect())
}

/// The id in its `partition.metadata`, if that can be read.
pub(super) fn topic_id(disk: &Disk, partition: &Path) -> Option<Uuid> {
    PartitionMetadataFile::new(disk.clone(), partition).read().ok().flatten()
}

/// Whether the log in a partition's directory has pointers of a diskless topic. A segment with pointers begins with one.
pub(crate) fn has_pointers(disk: &Disk, partition: &Path) -> bool {
    log_scan::segments(disk, partition).unwrap_or_default().iter().any(|(_, path)| {
        let mut first = [0; Pointer::SIZE];
        disk.open(path, OpenMode::Read).and_then(|file| file.read_exact_at(&mut first, 0)).is_ok()
            && Pointer::parse(&first).is_some()
    })
}

/// Whether the metadata log is older than the partition and has since removed records before `shortened_at_ms`: then it
/// contained the topic, and the topic was deleted. A disk that returns after a long time has such partitions.
///
/// The metadata file of a partition, also that of the metadata log, is written once, when the log is created, and
/// `bootstrap.checkpoint`, if there is one, when the directory is formatted. A copy is younger, which proves nothing.
pub(super) fn was_forgotten(
    disk: &Disk,
    metadata_directory: &Path,
    partition: &Path,
    shortened_at_ms: Option<i64>,
) -> bool {
    let written = |path: PathBuf| disk.modified_ms(&path).ok();
    let formatted_at_ms = written(metadata_directory.join("bootstrap.checkpoint"))
        .or_else(|| written(metadata_directory.join(METADATA_LOG_DIRECTORY).join("partition.metadata")));
    let made_at_ms = written(partition.join("partition.metadata"));
    match (formatted_at_ms, made_at_ms, shortened_at_ms) {
        (Some(formatted), Some(made), Some(shortened)) => formatted <= made && made < shortened,
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use io::disk::{OpenMode, SimulatedDisk};

    use super::*;

    #[test]
    fn a_topic_is_forgotten_only_by_a_log_that_is_older_and_was_shortened_since() {
        let disk = Disk::Simulated(SimulatedDisk::default());
        let write = |path: &str, at_ms| {
            let path = Path::new(path);
            disk.create_directory(path.parent().expect("below the root")).expect("made");
            disk.open(path, OpenMode::CreateNew).expect("made").set_modified_ms(at_ms).expect("written");
        };
        write("/data/bootstrap.checkpoint", 100);
        write("/returned/t-0/partition.metadata", 200);
        let was_forgotten = |shortened_at_ms| {
            was_forgotten(&disk, Path::new("/data"), Path::new("/returned/t-0"), shortened_at_ms)
        };
        assert!(was_forgotten(Some(300)));
        assert!(!was_forgotten(Some(200)), "its creation would be in the log");
        assert!(!was_forgotten(None), "the log is whole");
        write("/new/bootstrap.checkpoint", 250);
        let by_a_new_log =
            super::was_forgotten(&disk, Path::new("/new"), Path::new("/returned/t-0"), Some(300));
        assert!(!by_a_new_log, "it never knew the topic");
        write("/newer/__cluster_metadata-0/partition.metadata", 100);
        assert!(super::was_forgotten(&disk, Path::new("/newer"), Path::new("/returned/t-0"), Some(300)));
    }
}
