//! Recognizes an older copy of the only voter's metadata log. It would assign producer ids again, and the partitions would drop the
//! batches of new producers as duplicates.

use std::path::{Path, PathBuf};

use storage::checkpoint::{CleanShutdownFile, LeaderEpochCheckpoint};
use types::Offset;

use super::{Inspected, KnownNodes, log_scan, partitions};

/// A partition's directory with a leader epoch that the metadata log in `directory`, which ends at `end`, has not reached. What cannot be
/// read proves nothing.
pub(super) fn find(at: Inspected<'_>, directory: &Path, end: Offset) -> Option<PathBuf> {
    // A broker epoch is an offset of the metadata log. So a start after a clean stop reads no file of a partition.
    let is_last_run_known = |data_directory: &Path| {
        CleanShutdownFile::new(at.disk.clone(), data_directory).read().is_some_and(|epoch| epoch.0 < end.0)
    };
    let doubtful = at.log_directories.iter().filter(|path| !is_last_run_known(path));
    let logs =
        Vec::from_iter(doubtful.flat_map(|path| partitions::in_use(at.disk, path).unwrap_or_default()));
    // Recoveries by older versions did not raise the epochs.
    if logs.is_empty() || !log_scan::replaced_segments(at.disk, directory).ok()?.is_empty() {
        return None;
    }
    let known = KnownNodes::read_partitions(at.disk, at.metadata_directory).ok()?;
    // Any other replica of the metadata log may lag.
    if known.voter_ids != [at.node_id] {
        return None;
    }
    logs.into_iter().find_map(|(path, name)| {
        let topic = known.image.topics.by_name(&name.topic)?;
        let partition = topic.partition(name.partition).filter(|it| it.replicas.contains(&at.node_id))?;
        let last = LeaderEpochCheckpoint::new(at.disk.clone(), &path).read().ok()?.pop()?;
        (last.epoch > partition.leader_epoch && partitions::topic_id(at.disk, &path) == Some(topic.id))
            .then_some(path)
    })
}
